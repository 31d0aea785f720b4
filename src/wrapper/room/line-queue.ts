/**
 * The private lines that one member has yet to acknowledge, sent by go-back-N. A line names the one before it while
 * that is unacknowledged, and the member takes it only behind that one. Sans-I/O.
 */

/** The lines that await their answers (our choice: far below `limits.maxPendingPokes`). */
const WINDOW = 64;
/** The pause after a failed attempt (our choice: about the time of a reload). */
export const RETRY_MS = 1_000;
/** The lines are given up once this long has passed without an acknowledgement, while the member is here. */
export const STALLED_MS = 30_000;
/** The same while it is not (our choice: a node that has just started lists everybody within two seconds). */
export const ABSENT_MS = 10_000;
/** The same after this node's own outage (our choice: the member may share it, and dials again within 30 s). */
const RETURN_MS = 45_000;
/** The longest wait through an outage, and the age at which a start gives up a saved line: that of a room's history. */
export const MAX_LINE_AGE_MS = 600_000;

export interface Line {
  /** Rises with each line of the app. */
  readonly number: number;
  readonly rumor: Uint8Array;
}

export interface Sending extends Line {
  readonly previous: number | null;
}

export class LineQueue {
  /** In order. */
  readonly #lines = new Map<number, Line>();
  /** The lines of the present attempt that have no answer yet. */
  readonly #inFlight = new Set<number>();
  /** Set from a failure until the next attempt, which begins once all of this one is answered. */
  #retryMs: number | undefined;
  #progressMs: number;
  #offlineMs = -Infinity;

  constructor(nowMs: number) {
    this.#progressMs = nowMs;
  }

  get lines(): readonly Line[] {
    return [...this.#lines.values()];
  }

  get isEmpty(): boolean {
    return this.#lines.size === 0;
  }

  add(line: Line): void {
    this.#lines.set(line.number, line);
  }

  /** @param isFinal the member has taken the line, or refused it for good @returns the line, if that has ended it */
  answered(number: number, isFinal: boolean, nowMs: number): Line | undefined {
    const line = this.#inFlight.delete(number) ? this.#lines.get(number) : undefined;
    if (line === undefined) return undefined;
    if (!isFinal) return void (this.#retryMs = nowMs + RETRY_MS);
    this.#lines.delete(number);
    this.#progressMs = nowMs;
    return line;
  }

  /** This node reaches nobody now, so the member's silence says nothing. */
  offline(nowMs: number): void {
    this.#offlineMs = nowMs;
  }

  /** A line in flight may still arrive, so nothing is given up before its answer. */
  isOverdue(isHere: boolean, nowMs: number): boolean {
    return this.#inFlight.size === 0 && nowMs >= this.#giveUpMs(isHere);
  }

  /** When the queue needs a review, unless an answer comes first or the member appears. */
  dueMs(isHere: boolean): number {
    if (this.#inFlight.size > 0) return Infinity;
    return Math.min(this.#giveUpMs(isHere), isHere ? (this.#retryMs ?? Infinity) : Infinity);
  }

  /** The lines to send now, to a member who is here. */
  take(nowMs: number): readonly Sending[] {
    if (this.#retryMs !== undefined && (this.#inFlight.size > 0 || nowMs < this.#retryMs)) return [];
    this.#retryMs = undefined;
    const taken: Sending[] = [];
    let previous: number | null = null;
    for (const line of this.#lines.values()) {
      if (this.#inFlight.size >= WINDOW) break;
      if (!this.#inFlight.has(line.number)) taken.push({ ...line, previous });
      this.#inFlight.add(line.number);
      previous = line.number;
    }
    return taken;
  }

  #giveUpMs(isHere: boolean): number {
    const afterOutageMs = Math.min(this.#offlineMs + RETURN_MS, this.#progressMs + MAX_LINE_AGE_MS);
    return Math.max(afterOutageMs, this.#progressMs + (isHere ? STALLED_MS : ABSENT_MS));
  }
}
