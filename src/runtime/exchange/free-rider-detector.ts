/**
 * Detects free riders: neighbours that forward almost nothing, so that the overlay can replace one of them.
 *
 * A correct neighbour can look like a free rider: if it always receives rumors from this node first, it has nothing to
 * send back. So free riders are reported only while few other neighbours contribute, and at most once a minute.
 * Sans-I/O.
 */

const CHECK_INTERVAL_MS = 60_000;
/**
 * A free rider is a neighbour that receives rumors but hardly forwards any. This node judges a neighbour only after
 * receiving this many new rumors from all peers together (our choice). That is enough: counting duplicates, a correct
 * neighbour sends this node about 13 of those 16, and a free rider fewer than 2.
 */
const JUDGE_AFTER = 16;
/**
 * A neighbour that sends less than this share of the rumors that this node receives counts as a free rider
 * (our choice). The margin is wide: in a topic with many authors, a correct neighbour sends this node four in five of
 * all rumors.
 */
const SHARE = 1 / 8;
/**
 * While at least this many neighbours forward rumors, those that do not (free riders) are tolerated (our choice). If
 * each node had only two forwarding neighbours, the overlay could be partitioned.
 */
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
   * Finds the free riders: neighbours that forward almost no rumors to this node. Pals are never reported.
   * @param heard the number of new rumors that this node has received so far, from all peers together
   * @param all lists the neighbours, oldest first. Called at most once a minute
   * @returns the free riders. The list is empty if at least three neighbours (`ENOUGH`) do forward rumors, or if the
   *   last check was less than a minute ago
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
