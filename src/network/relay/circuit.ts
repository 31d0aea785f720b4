/**
 * One call that we carry: passes each message from one end to the other, within a budget. It cannot read them. Shell.
 */
import type { Clock } from '../../base/clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { Connection } from '../../transport/transport.ts';
import { TokenBucket } from '../../base/util/token-bucket.ts';

/**
 * The cost of a message besides its bytes (our choice: about the heads of a small packet). Otherwise empty messages
 * would be free.
 */
const MESSAGE_COST_BYTES = 64;
/** The shortest pause, so that a slow call does not keep us busy. */
const MIN_PAUSE_MS = 20;

export type CircuitLimits = Pick<
  NodeLimits,
  'maxCarriedBytesPerSecond' | 'maxCarriedBurstBytes' | 'maxCarriedBufferedBytes'
>;

export class Circuit {
  readonly #ends: readonly [Connection, Connection];
  readonly #onEnd: () => void;
  #openEnds = 2;
  /** Whether something passed since the last look at it. */
  #wasUsed = true;

  /** @param onEnd called when both ends are closed */
  constructor(caller: Connection, callee: Connection, clock: Clock, limits: CircuitLimits, onEnd: () => void) {
    this.#ends = [caller, callee];
    this.#onEnd = onEnd;
    const [out, back] = [new Pipe(caller, callee, clock, limits), new Pipe(callee, caller, clock, limits)];
    this.#splice(caller, callee, out, back);
    this.#splice(callee, caller, back, out);
  }

  /** Whether anything passed since the last call of this. */
  wasUsed(): boolean {
    const passed = this.#wasUsed;
    this.#wasUsed = false;
    return passed;
  }

  /** Closes both ends at once. */
  terminate(): void {
    for (const end of this.#ends) end.terminate();
  }

  #splice(from: Connection, to: Connection, pipe: Pipe, back: Pipe): void {
    from.listen({
      onMessage: (message) => {
        this.#wasUsed = true;
        pipe.forward(message);
      },
      onSent: () => back.resumeIfReady(),
      onClose: (reason) => {
        pipe.stop();
        if (reason === 'closed') to.close();
        else to.terminate();
        this.#openEnds -= 1;
        if (this.#openEnds === 0) this.#onEnd();
      },
    });
  }
}

/**
 * One direction. Past its budget, or while the other end does not read, we stop reading, so that the sender feels it.
 */
class Pipe {
  readonly #from: Connection;
  readonly #to: Connection;
  readonly #clock: Clock;
  readonly #maxBufferedBytes: number;
  readonly #bucket: TokenBucket;
  #paused = false;
  /** Ends the pause that the budget asks for. */
  #cancelPause: (() => void) | undefined;

  constructor(
    from: Connection,
    to: Connection,
    clock: Clock,
    { maxCarriedBytesPerSecond, maxCarriedBurstBytes, maxCarriedBufferedBytes }: CircuitLimits,
  ) {
    this.#from = from;
    this.#to = to;
    this.#clock = clock;
    this.#maxBufferedBytes = maxCarriedBufferedBytes;
    this.#bucket = new TokenBucket(maxCarriedBytesPerSecond, maxCarriedBurstBytes, clock.now());
  }

  forward(message: Uint8Array): void {
    this.#to.send(message);
    const waitMs = this.#bucket.take(message.length + MESSAGE_COST_BYTES, this.#clock.now());
    if (waitMs > 0) this.#throttle(waitMs);
    if (waitMs > 0 || this.#to.bufferedBytes > this.#maxBufferedBytes) this.#pause();
  }

  /** The other end may have read something. */
  resumeIfReady(): void {
    if (!this.#paused || this.#cancelPause !== undefined || this.#to.bufferedBytes > this.#maxBufferedBytes / 2) return;
    this.#paused = false;
    this.#from.resume?.();
  }

  stop(): void {
    this.#cancelPause?.();
  }

  #pause(): void {
    if (this.#paused) return;
    this.#paused = true;
    this.#from.pause?.();
  }

  #throttle(waitMs: number): void {
    this.#cancelPause?.();
    this.#cancelPause = this.#clock.after(Math.max(waitMs, MIN_PAUSE_MS), () => {
      this.#cancelPause = undefined;
      this.resumeIfReady();
    });
  }
}
