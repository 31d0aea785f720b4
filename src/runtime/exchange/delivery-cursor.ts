/**
 * The app's cursor in the log. Rumors are handed over in the log's order, except that one may wait for an earlier one
 * of its author. It waits in the log: the saved cursor stays before it, so a crash or a failed write brings it again,
 * and the seen-set then knows the rumors that went ahead. Sans-I/O.
 *
 *     … handed | pending and handled ones, mixed … readTo | unread …
 */
import type { DeliveryOrder, Place } from '../../base/delivery-order.ts';
import type { RumorLog } from './rumor-log.ts';

/** The longest wait, from a rumor's arrival (our choice: the timeout of a Want, and a few round trips). */
export const GAP_WAIT_MS = 2_000;
/** No rumor waits for one that is further behind it in the log (our choice: a peer's flow-control window). */
export const MAX_READ_AHEAD = 2_048;

export interface CursorPort<Rumor> {
  /** @returns `undefined` while the rumor is being loaded, and `null` if the app does not get it */
  read(slot: number): Rumor | null | undefined;
  order(): DeliveryOrder<Rumor> | undefined;
}

interface Pending {
  readonly number: number;
  readonly place: Place | undefined;
}

export class DeliveryCursor<Rumor> {
  /** The number of the rumor that the app is handling now; 0 if there is none. */
  inHand = 0;
  /** When the next wait ends, as of the last {@link next}. */
  dueMs: number = Infinity;
  /** Cleared for good as the node closes. */
  mayWait = true;
  readonly #log: RumorLog<Rumor>;
  readonly #port: CursorPort<Rumor>;
  #readTo = 0;
  /** The rumors up to `#readTo` that the app has yet to handle, ascending. */
  #pending: Pending[] = [];

  constructor(log: RumorLog<Rumor>, port: CursorPort<Rumor>) {
    this.#log = log;
    this.#port = port;
  }

  /** The app has handled every rumor up to this number. */
  get handed(): number {
    return this.#pending.length === 0 ? this.#readTo : (this.#pending[0]?.number ?? 1) - 1;
  }

  /** The rumors that wait for a gap, or behind one that does. */
  get waitingCount(): number {
    return this.#pending.filter(({ number }) => number !== this.inHand).length;
  }

  isHandled(number: number): boolean {
    return number <= this.#readTo && !this.#pending.some((one) => one.number === number);
  }

  /** Reads the log again after this number. */
  moveTo(handed: number): void {
    this.#readTo = handed;
    this.#pending = [];
    this.inHand = 0;
  }

  /** The app has finished the rumor in hand. */
  handled(): void {
    if (this.inHand > this.#readTo) this.#readTo = this.inHand;
    else this.evicted(this.inHand);
    this.inHand = 0;
  }

  evicted(number: number): void {
    const at = this.#pending.findIndex((one) => one.number === number);
    if (at >= 0) this.#pending.splice(at, 1);
  }

  /** Puts the next rumor in hand. @returns `undefined` if none is due, and `null` for one that the app does not get */
  next(nowMs: number): Rumor | null | undefined {
    const { rumors, written } = this.#log;
    this.dueMs = Infinity;
    if (this.#pending.length === 0) {
      const number = rumors.from(this.#readTo + 1);
      const rumor = number > written ? undefined : this.#port.read(rumors.slotOf(number));
      if (rumor === undefined) return undefined;
      const place = rumor === null ? undefined : this.#port.order()?.placeOf(rumor);
      if (place === undefined || !this.#waits({ number, place }, nowMs)) {
        this.inHand = number;
        return rumor;
      }
      this.#pending.push({ number, place });
      this.#readTo = number;
    }
    const chosen = this.#readAhead() ? this.#choose(nowMs) : undefined;
    const rumor = chosen && this.#port.read(rumors.slotOf(chosen.number));
    if (chosen !== undefined && rumor !== undefined) this.inHand = chosen.number;
    return rumor;
  }

  /** Notes the places of the later rumors, one of which may fill a gap. @returns `false` while one is being loaded */
  #readAhead(): boolean {
    const { rumors, written } = this.#log;
    const last = Math.min(written, this.handed + MAX_READ_AHEAD);
    for (let number = rumors.from(this.#readTo + 1); number <= last; number = rumors.from(number + 1)) {
      const rumor = this.#port.read(rumors.slotOf(number));
      if (rumor === undefined) return false;
      if (rumor !== null) this.#pending.push({ number, place: this.#port.order()?.placeOf(rumor) });
      this.#readTo = number;
    }
    return true;
  }

  /**
   * The first pending rumor that need not wait, or else the lowest of its author. The past waits as a whole, so that a
   * newcomer reads a conversation in the log's order.
   */
  #choose(nowMs: number): Pending | undefined {
    const { rumors, written } = this.#log;
    const isOver = !this.mayWait || written > this.handed + MAX_READ_AHEAD;
    const stalled = new Set<string>();
    let isPastStalled = false;
    for (const one of this.#pending) {
      if (one.place === undefined) return one;
      if (stalled.has(one.place.author)) continue;
      const slot = rumors.slotOf(one.number);
      const arrivedMs = rumors.arrivedMs(slot);
      const lowest = this.#lowestOf(one, one.place);
      const isPast = this.#port.order()?.isPast(rumors.birthOf(slot)) === true;
      // A clock that is set back must not prolong the wait.
      if (isOver || Math.abs(nowMs - arrivedMs) >= GAP_WAIT_MS) return lowest;
      if (!this.#waits(lowest, nowMs) && !(isPast && isPastStalled)) return lowest;
      stalled.add(one.place.author);
      isPastStalled ||= isPast;
      this.dueMs = Math.min(this.dueMs, Math.min(arrivedMs, nowMs) + GAP_WAIT_MS);
    }
    return undefined;
  }

  #lowestOf(first: Pending, { author, count }: Place): Pending {
    let [lowest, lowestCount] = [first, count];
    for (const one of this.#pending)
      if (one.place?.author === author && one.place.count < lowestCount) [lowest, lowestCount] = [one, one.place.count];
    return lowest;
  }

  #waits({ number, place }: Pending, nowMs: number): boolean {
    const { rumors } = this.#log;
    return (
      place !== undefined && this.#port.order()?.waits(place, rumors.birthOf(rumors.slotOf(number)), nowMs) === true
    );
  }
}
