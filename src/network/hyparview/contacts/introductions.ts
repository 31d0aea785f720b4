/**
 * Introduces peers to each other that look for members of their topics. Pure. They do not say which topics, so they
 * have to try each other. Each hears of those who came before it, and one that cannot be dialled also of later ones.
 */
import type { PeerId } from '../../../base/ids.ts';
import { MAX_CONTACTS } from '../config.ts';

/** Between two introductions of one peer, up to 8 others each (our choice). */
export const INTRODUCE_MS = 2_000;
/** Between two strangers that a peer tries: as fast as one node introduces them. */
export const PROBE_STRANGER_MS = 250;

interface Seeker {
  /** Rises with everybody who seeks, or seeks again. */
  readonly number: number;
  readonly isDialable: boolean;
  /** Pals only hear of pals, so that strangers do not learn who our friends are. */
  readonly isPal: boolean;
  /** It has heard of all up to this number. */
  toldTo: number;
}

export interface Introduction {
  readonly to: PeerId;
  /** At most 8. */
  readonly about: readonly PeerId[];
}

/** Only peers with a link may seek, which bounds their number. */
export class Introductions {
  /** In the order of their numbers. */
  readonly #seekers = new Map<PeerId, Seeker>();
  #last = 0;

  /** Again, when it has a new topic or a new address: then the others try it anew. */
  seeks(peer: PeerId, isDialable: boolean, isPal: boolean): void {
    this.#last += 1;
    this.#seekers.delete(peer);
    this.#seekers.set(peer, { number: this.#last, isDialable, isPal, toldTo: 0 });
  }

  left(peer: PeerId): void {
    this.#seekers.delete(peer);
  }

  /** @returns the next introductions for everybody. None: nobody has to hear of anybody */
  next(): readonly Introduction[] {
    const all = [...this.#seekers];
    return all.flatMap(([to, seeker]) => {
      const isNews = ([peer, other]: readonly [PeerId, Seeker]): boolean =>
        peer !== to &&
        other.isDialable &&
        other.isPal === seeker.isPal &&
        other.number > seeker.toldTo &&
        (other.number < seeker.number || !seeker.isDialable);
      const news = all.filter(isNews).slice(0, MAX_CONTACTS);
      seeker.toldTo = news.at(-1)?.[1].number ?? this.#last;
      return news.length === 0 ? [] : { to, about: news.map(([peer]) => peer) };
    });
  }
}
