/**
 * Tells an app's own events from the received ones that its target hands back. Publishing those again would loop, since
 * each publication is a new message. A delivery is *open* while an equal event is its echo, and has one echo at most:
 *
 *     `echoes`       the target               a delivery is open
 *     true           an adapter               until its echo, or beyond `MAX_PENDING`
 *     false          an adapter               never
 *     undefined      an emitter, a Subject    until its dispatch has returned, or that promise has settled
 *
 * `#compare` gives the verdict of the first rule that fits an event:
 *
 * 1. It is the first with a delivery's token: an echo. If rule 3 has taken an equal event for that echo, own.
 * 2. `echoes` is false: own.
 * 3. It equals an open delivery: an echo.
 * 4. It has the very data of a delivery that has had no echo, or equal data and its id: an echo.
 * 5. Otherwise own.
 *
 * A target that breaks its rule would loop for ever, so beyond `MAX_REPEATS` rounds the verdict is `loop`. A round is
 * an own event that equals a closed delivery without an echo. If `echoes` is true, it is one that directly follows a
 * delivery of its mark, since that mark's last echo. Invariant: `#byKey` indexes exactly `#pending`. Sans-I/O.
 */
import type { Message } from '../intercept/operator-types.ts';
import { hasMethods } from './port.ts';

/** The rounds of a loop follow each other within this time (our choice). */
export const LOOP_MS = 10_000;
/** The most deliveries that may still come back (our choice: the most rumors in an app's log). */
export const MAX_PENDING = 16_384;
/** The rounds in a row that are published, since an app may well answer "ok" with "ok" (our choice). */
export const MAX_REPEATS = 64;

/** `loop`: the event may be an echo or new, and has repeated so often that it is dropped. */
export type EchoVerdict = 'own' | 'echo' | 'loop';

interface Delivery {
  readonly event: Message;
  readonly atMs: number;
  isOpen: boolean;
  /** Computed once it is needed, which most targets never come to. */
  key?: string;
  /** An equal event was taken for its echo. */
  isMatched?: boolean;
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
  /** For each key: the rounds in a row, and the time of the last. Ordered by that time. */
  readonly #repeats = new Map<string, { readonly count: number; readonly atMs: number }>();
  /** By mark, since its last echo: how often an own event followed a delivery, and whether a delivery came last. */
  readonly #unechoed: Map<string, { count: number; isDelivered: boolean }> | undefined;
  #hasOverflowed = false;

  /** @param keyOf equal for events that would be published alike */
  constructor(echoes: boolean | undefined, keyOf: (event: Message) => string) {
    this.#unechoed = echoes === true ? new Map() : undefined;
    this.#echoes = echoes;
    this.#keyOf = keyOf;
  }

  /** Whether the listeners of a delivery are running, and it may still come back. */
  get awaitsEcho(): boolean {
    return this.#current !== undefined && this.#echoes !== false;
  }

  /** Whether an open delivery was forgotten for lack of room. */
  get mayMissEcho(): boolean {
    return this.#hasOverflowed;
  }

  /**
   * Runs `dispatch`, which calls `note` with an object that only a delivery's echo can have. If it throws, no echo is
   * expected.
   */
  deliver<T>(event: Message, nowMs: number, dispatch: (note: (token: object) => void) => T): T {
    const delivery: Delivery = (this.#current = { event, atMs: nowMs, isOpen: this.#echoes === true });
    this.#unechoed?.set(event.mark, { count: this.#unechoed.get(event.mark)?.count ?? 0, isDelivered: true });
    try {
      const result = dispatch((token) => this.#tokens.set(token, delivery));
      if (this.#current !== delivery || this.#echoes === false) return result;
      if (!delivery.isOpen && hasMethods(result, 'then')) {
        const close = (): void => void (delivery.isOpen = false);
        delivery.isOpen = true;
        (result as PromiseLike<unknown>).then(close, close);
      }
      this.#expect(delivery);
      return result;
    } finally {
      this.#current = undefined;
    }
  }

  judge(event: Message, token: unknown, nowMs: () => number): EchoVerdict {
    const verdict = this.#compare(event, token, nowMs);
    const run = this.#unechoed?.get(event.mark);
    if (verdict !== 'own' || run?.isDelivered !== true) return verdict;
    run.count = (run.count + 1) % (MAX_REPEATS + 1);
    run.isDelivered = false;
    return run.count === 0 ? 'loop' : 'own';
  }

  #compare(event: Message, token: unknown, nowMs: () => number): EchoVerdict {
    const known = this.#tokens.get(token as object);
    this.#tokens.delete(token as object);
    // The equal event that was taken for this echo was the app's own, so this one goes in its place.
    if (known?.isMatched === true) return 'own';
    if (known !== undefined) return this.#echo(known);
    if (this.#echoes === false) return 'own';
    const current = this.#current;
    if (
      current?.event.mark === event.mark &&
      (isSame(current.event.data, event.data) || this.#key(current) === this.#keyOf(event))
    ) {
      current.isMatched = true;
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
    const same = this.#byData.get(event.data as object);
    if (same?.event.mark === event.mark && this.#pending.has(same)) return this.#echo(same);
    const key = this.#keyOf(event);
    const equal = this.#byKey.get(key) ?? [];
    for (const one of equal)
      if (one.isOpen || (event.id !== undefined && event.id === one.event.id)) return this.#echo(one);
    const [first] = equal;
    const count = (this.#repeats.get(key)?.count ?? 0) + 1;
    this.#repeats.delete(key);
    if (first === undefined) return 'own';
    this.#drop(first);
    this.#repeats.set(key, { count, atMs: nowMs });
    return count > MAX_REPEATS ? 'loop' : 'own';
  }

  #echo(delivery: Delivery): 'echo' {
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
      if ((delivery.isOpen || nowMs - delivery.atMs <= LOOP_MS) && this.#pending.size <= MAX_PENDING) break;
      this.#hasOverflowed ||= delivery.isOpen;
      this.#drop(delivery);
    }
    for (const [key, { atMs }] of this.#repeats) {
      if (nowMs - atMs <= LOOP_MS && this.#repeats.size <= MAX_PENDING) break;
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

/** An emitter takes the list of `args` apart. */
function isSame(one: unknown, other: unknown): boolean {
  if (!Array.isArray(one) || !Array.isArray(other)) return Object.is(one, other);
  return one.length === other.length && one.every((item, at) => Object.is(item, other[at]));
}
