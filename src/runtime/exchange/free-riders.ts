/**
 * Finds neighbours that pass nothing on, so that another one can get the place of one of them. Pure.
 *
 * An honest neighbour is silent, too, if it always hears from us first. So we only name them while hardly
 * anybody else brings us anything, and once a minute.
 */

const CHECK_INTERVAL_MS = 60_000;
/** We judge a neighbour after this many rumors of others (our choice: it tells four in five from one in eight). */
const JUDGE_AFTER = 16;
/** Whoever brings less than this share is silent (our choice; among many authors it is four in five). */
const SHARE = 1 / 8;
/** Neighbours that bring something and are enough (our choice: with two each, a topic can still be in pieces). */
const ENOUGH = 3;

export interface Contribution<Neighbour> {
  readonly neighbour: Neighbour;
  /** Rumors that it has brought so far, also those that we had. */
  readonly brought: number;
  /** Pals always keep their place. */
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
   * @param heard how many rumors of others we have got so far
   * @param all asked at most once a minute; the oldest neighbour first
   * @returns those that are silent, if others do not bring enough either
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
