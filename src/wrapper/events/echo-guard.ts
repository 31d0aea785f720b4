/**
 * Tells an app's own events from the received ones that its target hands back. Publishing those again would loop, since
 * each publication is a new message. A delivery has one of three states, and is matched by value at most once:
 *
 *     current    its listeners run        to `over` at its echo. Otherwise to `pending`, or `over` if `echoes` is false
 *     pending    it may still come back   to `over` at an equal event, after `ECHO_MS`, or beyond `MAX_PENDING`
 *     over
 *
 * A delivery whose dispatch throws is `over` at once.
 * `#compare` gives the verdict of the first rule that fits an event:
 *
 * 1. It has a delivery's token: an echo, in any state. If rule 3 has taken an equal event for that echo, own, once.
 * 2. `echoes` is false: own.
 * 3. It equals the current delivery: an echo.
 * 4. `echoes` is true, and it has the very data of a pending delivery: an echo.
 * 5. It equals no pending delivery: own.
 * 6. `echoes` is true: an echo. But a target counts as a socket, which hands nothing back, while it has never echoed
 *    and has kept a delivery: for over `FIRST_ECHO_MS`, or until `MAX_PENDING` has pushed it out.
 * 7. It has the id or the very data of an equal pending delivery: an echo.
 * 8. Otherwise own, and the oldest equal delivery is over. Beyond `MAX_REPEATS` such events in a row, a loop.
 *
 * With `promisesEchoes`, `judge` also ends a loop of changed events: it counts the own events that directly follow a
 * delivery of their mark, since that mark's last echo. Invariant: `#byKey` indexes exactly `#pending`. Sans-I/O.
 */
import type { Message } from '../intercept/operator-types.ts';

/** A delivery may come back for this long (our choice). */
export const ECHO_MS = 10_000;
/** An emitter that has handed nothing back after this long is taken for a socket, which never does (our choice). */
const FIRST_ECHO_MS = 2_000;
/** The most deliveries that may still come back (our choice: the most rumors in an app's log). */
export const MAX_PENDING = 16_384;
/**
 * Of events that each equal a delivery just before them, this many in a row are published, and the next is taken for a
 * loop (our choice). More are allowed once the target has been seen to keep a delivery.
 */
export const MAX_REPEATS = 4;
export const MAX_REPEATS_IF_KEPT = 64;

/** `loop`: the event may be an echo or new, and has repeated so often that it is dropped. */
export type EchoVerdict = 'own' | 'echo' | 'loop';

interface Delivery {
  readonly event: Message;
  readonly atMs: number;
  /** Computed once it is needed, which most targets never come to. */
  key?: string;
  /** An equal event was taken for its echo. */
  isGuessed?: boolean;
}

export class EchoGuard {
  readonly #echoes: boolean | undefined;
  readonly #keyOf: (event: Message) => string;
  readonly #tokens = new WeakMap<object, Delivery>();
  /** The delivery whose listeners are running, until it comes back. */
  #current: Delivery | undefined;
  /** Earlier deliveries that have not come back, oldest first. */
  readonly #pending = new Set<Delivery>();
  readonly #byKey = new Map<string, Set<Delivery>>();
  /** By their data, if those are an object. A listener may change it before an asynchronous emitter calls ours. */
  readonly #byData = new WeakMap<object, Delivery>();
  /** For each key: the repeats in a row, and the time of the last. Ordered by that time. */
  readonly #repeats = new Map<string, { readonly count: number; readonly atMs: number }>();
  /** By mark, since its last echo: how often an own event followed a delivery, and whether a delivery came last. */
  readonly #unechoed: Map<string, { count: number; isDelivered: boolean }> | undefined;
  #hasEchoed = false;
  /** A pending delivery has expired, or was dropped for lack of room. `#hasOverflowed` is the latter alone. */
  #hasKept = false;
  #hasOverflowed = false;

  /**
   * @param echoes whether the target hands each delivery back by value, if that is known
   * @param keyOf equal for events that would be published alike
   * @param promisesEchoes whether the app has said that it does. A missing echo then means a changed one
   */
  constructor(echoes: boolean | undefined, keyOf: (event: Message) => string, promisesEchoes: boolean = false) {
    this.#unechoed = promisesEchoes ? new Map() : undefined;
    this.#echoes = echoes;
    this.#keyOf = keyOf;
  }

  /** Whether the listeners of a delivery are running, and it may still come back. */
  get awaitsEcho(): boolean {
    return this.#current !== undefined && this.#echoes !== false;
  }

  /** Whether the target echoes, and a delivery that may still come back was forgotten for lack of room. */
  get mayMissEcho(): boolean {
    return this.#hasOverflowed && (this.#hasEchoed || this.#echoes === true);
  }

  /** Runs `dispatch`, which calls `note` with an object that only a delivery's echo can have. */
  deliver<T>(event: Message, nowMs: number, dispatch: (note: (token: object) => void) => T): T {
    const delivery: Delivery = (this.#current = { event, atMs: nowMs });
    this.#unechoed?.set(event.mark, { count: this.#unechoed.get(event.mark)?.count ?? 0, isDelivered: true });
    try {
      const result = dispatch((token) => this.#tokens.set(token, delivery));
      if (this.#current === delivery && this.#echoes !== false) this.#expect(delivery);
      return result;
    } finally {
      this.#current = undefined;
    }
  }

  judge(event: Message, token: unknown, nowMs: () => number): EchoVerdict {
    const verdict = this.#compare(event, token, nowMs);
    const run = this.#unechoed?.get(event.mark);
    if (verdict !== 'own' || run?.isDelivered !== true) return verdict;
    run.count = (run.count + 1) % (MAX_REPEATS_IF_KEPT + 1);
    run.isDelivered = false;
    return run.count === 0 ? 'loop' : 'own';
  }

  #compare(event: Message, token: unknown, nowMs: () => number): EchoVerdict {
    const known = this.#tokens.get(token as object);
    if (known?.isGuessed === true) {
      // The equal event that was taken for this echo was the app's own, so this one goes in its place.
      known.isGuessed = false;
      return 'own';
    }
    if (known !== undefined) return this.#echo(known);
    if (this.#echoes === false) return 'own';
    const current = this.#current;
    if (
      current?.event.mark === event.mark &&
      (isSame(current.event.data, event.data) || this.#key(current) === this.#keyOf(event))
    ) {
      current.isGuessed = true;
      return this.#echo(current);
    }
    return this.#pending.size + this.#repeats.size === 0 ? 'own' : this.#judgeLate(event, nowMs());
  }

  /** Judges what `outgoing` makes of an event that passed as the app's own. It may undo a change of the target's. */
  judgeOutput(event: Message, output: Message, nowMs: () => number): EchoVerdict {
    const isIdle = this.#current === undefined && this.#pending.size === 0;
    return isIdle || this.#keyOf(event) === this.#keyOf(output) ? 'own' : this.judge(output, undefined, nowMs);
  }

  #judgeLate(event: Message, nowMs: number): EchoVerdict {
    this.#expire(nowMs);
    const same = this.#echoes === true ? this.#byData.get(event.data as object) : undefined;
    if (same?.event.mark === event.mark && this.#pending.has(same)) return this.#echo(same);
    const key = this.#keyOf(event);
    const [oldest] = this.#pending;
    const equal = this.#byKey.get(key) ?? [];
    const [first] = equal;
    const count = (this.#repeats.get(key)?.count ?? 0) + 1;
    this.#repeats.delete(key);
    if (first === undefined) return 'own';
    const isSocket = !this.#hasEchoed && (this.#hasKept || nowMs - oldest!.atMs > FIRST_ECHO_MS);
    if (this.#echoes === true && !isSocket) return this.#echo(first);
    for (const one of equal) if (isFrom(one.event, event)) return this.#echo(one);
    this.#drop(first);
    this.#repeats.set(key, { count, atMs: nowMs });
    return count > (this.#hasKept ? MAX_REPEATS_IF_KEPT : MAX_REPEATS) ? 'loop' : 'own';
  }

  #echo(delivery: Delivery): 'echo' {
    this.#hasEchoed = true;
    this.#unechoed?.delete(delivery.event.mark);
    if (this.#current === delivery) this.#current = undefined;
    else this.#drop(delivery);
    return 'echo';
  }

  #expect(delivery: Delivery): void {
    const key = this.#key(delivery);
    const { data } = delivery.event;
    this.#pending.add(delivery);
    if (typeof data === 'object' && data !== null) this.#byData.set(data, delivery);
    this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Delivery>()).add(delivery));
    this.#expire(delivery.atMs);
  }

  #expire(nowMs: number): void {
    for (const delivery of this.#pending) {
      if (nowMs - delivery.atMs <= ECHO_MS && this.#pending.size <= MAX_PENDING) break;
      this.#hasOverflowed ||= nowMs - delivery.atMs <= ECHO_MS;
      this.#drop(delivery);
      this.#repeats.delete(delivery.key!);
      this.#hasKept = true;
    }
    for (const [key, { atMs }] of this.#repeats) {
      if (nowMs - atMs <= 2 * ECHO_MS && this.#repeats.size <= MAX_PENDING) break;
      this.#repeats.delete(key);
    }
  }

  #drop(delivery: Delivery): void {
    if (!this.#pending.delete(delivery)) return;
    const equal = this.#byKey.get(delivery.key!)!;
    equal.delete(delivery);
    if (equal.size === 0) this.#byKey.delete(delivery.key!);
  }

  #key(delivery: Delivery): string {
    return (delivery.key ??= this.#keyOf(delivery.event));
  }
}

/** Whether an equal event has the delivery's id, or its very data. */
function isFrom(delivered: Message, event: Message): boolean {
  const isObject = typeof event.data === 'object' && event.data !== null;
  return event.id === undefined ? isObject && event.data === delivered.data : event.id === delivered.id;
}

/** An emitter takes the list of `args` apart. */
function isSame(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other)) return Object.is(one, other);
  return one.length === other.length && one.every((item, at) => Object.is(item, other[at]));
}
