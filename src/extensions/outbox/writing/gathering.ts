/**
 * Decides when an open app's forwards wait for each other, since each envelope costs every reader all its slots.
 * docs/protocol/outboxes.md has the rules. Sans-I/O.
 */

/** A page may end at any moment for this long after its start, or after it was hidden (our choice). */
export const VISIT_MS = 600_000;
/** The longest wait of a forward (our choice). */
export const GATHER_MS = 900_000;
/** Forwards follow a write for this long, since an edit's head must not leave without its version (our choice). */
const FOLLOW_MS = 3_000;
/** More forwards than this are worth their slots (our choices). */
export const MAX_GATHERED = 256;
export const MAX_GATHERED_BYTES: number = 256 * 1024;

export class Gathering {
  readonly #startMs: number;
  #hiddenMs = -Infinity;
  /** When the outbox last took all rumors. */
  #wroteMs = -Infinity;

  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  get untilMs(): number {
    return this.#wroteMs + GATHER_MS;
  }

  isOn(nowMs: number): boolean {
    return nowMs > this.#wroteMs + FOLLOW_MS && nowMs < this.untilMs;
  }

  wrote(nowMs: number): void {
    const isVisit = nowMs < Math.max(this.#startMs, this.#hiddenMs) + VISIT_MS;
    if (!isVisit && Math.abs(nowMs - this.#wroteMs) > FOLLOW_MS) this.#wroteMs = nowMs;
  }

  /** Nothing waits until the outbox has taken all rumors again. */
  end(): void {
    this.#wroteMs = -Infinity;
  }

  setHidden(isHidden: boolean, nowMs: number): void {
    this.#hiddenMs = isHidden ? nowMs : -Infinity;
    if (isHidden) this.end();
  }
}
