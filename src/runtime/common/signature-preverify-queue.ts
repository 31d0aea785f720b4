/**
 * A bounded FIFO queue of received frames that wait while WebCrypto verifies their signatures asynchronously. This
 * pre-verification only fills a cache, which speeds up the synchronous verification on delivery. So a frame may be
 * delivered before its pre-verification has finished, but never out of order. I/O adapter.
 */

/**
 * With more than `MAX_FRAMES` frames or `MAX_BYTES` bytes queued, all frames are delivered at once (our choice). Their
 * signatures are then verified synchronously, which applies backpressure.
 */
const MAX_FRAMES = 256;
const MAX_BYTES: number = 4 * 1_024 * 1_024;

interface Waiting {
  readonly bytes: number;
  readonly deliver: () => void;
  isReady: boolean;
}

export class SignaturePreverifyQueue {
  readonly #waiting: Waiting[] = [];
  #bytes = 0;

  /**
   * Queues a received frame. `deliver` is called once, after all earlier frames have been delivered.
   * @param preverify starts verifying the frame's signatures asynchronously, and returns `undefined` if it has none
   */
  add(bytes: number, preverify: () => Promise<unknown> | undefined, deliver: () => void): void {
    const frame = { bytes, deliver, isReady: false };
    this.#waiting.push(frame);
    this.#bytes += bytes;
    if (this.#waiting.length > MAX_FRAMES || this.#bytes > MAX_BYTES) return this.flush();
    const ready = (): void => {
      frame.isReady = true;
      while (this.#waiting[0]?.isReady === true) this.#deliverNext();
    };
    const verified = preverify();
    if (verified === undefined) ready();
    else verified.then(ready, ready);
  }

  /** Delivers all frames now. */
  flush(): void {
    while (this.#waiting.length > 0) this.#deliverNext();
  }

  #deliverNext(): void {
    const { bytes, deliver } = this.#waiting.shift()!;
    this.#bytes -= bytes;
    deliver();
  }
}
