/**
 * Detects free riders: neighbours that forward almost nothing, so that the overlay can replace one of them.
 *
 * A correct neighbour can look like a free rider: if it always receives rumors from this node first, it has nothing to
 * send back. So free riders are reported only while few other neighbours contribute, and at most once a minute.
 * Sans-I/O.
 */

const CHECK_INTERVAL_MS = 60_000;
/** The new rumors needed to judge a neighbour (our choice: a correct one sends about 13, a free rider under 2). */
const JUDGE_AFTER = 16;
/**
 * A free rider sends less than this share of the rumors (our choice: among many authors, a correct neighbour sends four
 * in five).
 */
const SHARE = 1 / 8;
/** With this many forwarding neighbours, free riders are tolerated (our choice: two each allow a partition). */
const ENOUGH = 3;

export interface Contribution<Neighbour> {
  readonly neighbour: Neighbour;
  /** How many rumors the neighbour has sent to this node so far, including duplicates. */
  readonly brought: number;
  /** A pal is never reported as a free rider. */
  readonly isPal: boolean;
}

interface Window {
  heard: number;
  brought: number;
  isSilent: boolean;
}

export class FreeRiderDetector<Neighbour> {
  #windows = new Map<Neighbour, Window>();
  #nextMs = -Infinity;

  /**
   * Finds the free riders, at most once a minute and only if fewer than `ENOUGH` neighbours forward. Pals are exempt.
   * @param heard the number of new rumors received so far, from all peers
   * @param all lists the neighbours, oldest first
   */
  find(nowMs: number, heard: number, all: () => readonly Contribution<Neighbour>[]): readonly Neighbour[] {
    if (nowMs < this.#nextMs) return [];
    this.#nextMs = nowMs + CHECK_INTERVAL_MS;
    const neighbours = all();
    this.#windows = new Map(
      neighbours.map(({ neighbour, brought }) => [neighbour, this.#judged(neighbour, heard, brought)]),
    );
    const silent = neighbours.filter(({ neighbour }) => this.#windows.get(neighbour)!.isSilent);
    if (neighbours.length - silent.length >= ENOUGH) return [];
    return silent.flatMap(({ neighbour, isPal }) => (isPal ? [] : neighbour));
  }

  #judged(neighbour: Neighbour, heard: number, brought: number): Window {
    const before = this.#windows.get(neighbour);
    if (before === undefined) return { heard, brought, isSilent: false };
    const rumors = heard - before.heard;
    if (rumors < JUDGE_AFTER) return before;
    return { heard, brought, isSilent: brought - before.brought < rumors * SHARE };
  }
}
