/**
 * One relayed circuit: splices a caller's connection to a callee's, with a rate limit and backpressure in each
 * direction. The messages are end-to-end encrypted, so the relay cannot read them. I/O adapter.
 */
import type { Clock } from '../../base/clock.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { Connection } from '../../transport/transport.ts';
import { TokenBucket } from '../../base/util/token-bucket.ts';

/** The rate limit's overhead for each message, so that empty ones count too (our choice: about a packet's headers). */
const MESSAGE_COST_BYTES = 64;
/** The shortest throttling pause, so that a rate-limited circuit does not keep the relay busy. */
const MIN_PAUSE_MS = 20;

export type CircuitLimits = Pick<
  NodeLimits,
  'maxCarriedBytesPerSecond' | 'maxCarriedBurstBytes' | 'maxCarriedBufferedBytes'
>;

export class Circuit {
  readonly #ends: readonly [Connection, Connection];
  readonly #pipes: readonly Pipe[];
  readonly #onEnd: () => void;
  #openEnds = 2;
  /** Whether a message was forwarded since the last call of {@link wasUsed}. */
  #wasUsed = true;
  /** Gets the size of each forwarded message. */
  onForwarded: ((bytes: number) => void) | undefined;

  /** @param onEnd called when both ends are closed */
  constructor(caller: Connection, callee: Connection, clock: Clock, limits: CircuitLimits, onEnd: () => void) {
    this.#ends = [caller, callee];
    this.#onEnd = onEnd;
    const [out, back] = [new Pipe(caller, callee, clock, limits), new Pipe(callee, caller, clock, limits)];
    this.#pipes = [out, back];
    this.#splice(caller, callee, out, back);
    this.#splice(callee, caller, back, out);
  }

  get isThrottled(): boolean {
    return this.#pipes.some((pipe) => pipe.isThrottled);
  }

  /** Whether the circuit has forwarded a message since this method was last called, for the relay's idle timeout. */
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
        this.onForwarded?.(message.length);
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

/** One direction of a circuit. Backpressure: it stops reading above its rate limit, or while the receiver is full. */
class Pipe {
  readonly #from: Connection;
  readonly #to: Connection;
  readonly #clock: Clock;
  readonly #maxBufferedBytes: number;
  readonly #bucket: TokenBucket;
  #paused = false;
  /** Cancels the timer of a rate-limit pause. Defined only during such a pause. */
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

  get isThrottled(): boolean {
    return this.#cancelPause !== undefined;
  }

  forward(message: Uint8Array): void {
    this.#to.send(message);
    const waitMs = this.#bucket.take(message.length + MESSAGE_COST_BYTES, this.#clock.now());
    if (waitMs > 0) this.#throttle(waitMs);
    if (waitMs > 0 || this.#to.bufferedBytes > this.#maxBufferedBytes) this.#pause();
  }

  /** Resumes reading if the rate limit allows it and the receiver's buffer has drained to half. */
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
