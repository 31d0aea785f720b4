/**
 * Rendezvous by topic, at a relay (test/rules.md#introductions). A tag stands for a topic, and a seeker is told about a
 * few members with the same tag, so the work for it does not depend on other topics. Sans-I/O.
 *
 * Of two members, the later is told about the earlier, and dials it. A seeker *waits* for later members if they would
 * not be told about it: it is a leaf, it cannot be dialled, or they seek at another instance, which may not know of it
 * yet.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS } from '../config.ts';
import { sample } from '../random-choice.ts';
import type { Introduction } from './rendezvous-introducer.ts';

/** The most topics that one Seek names (our choice: with `again`, 2.6 kB of an overlay message's 4.6). */
export const MAX_TAGS = 256;
/** The most topics about which one seeker is told in a round (our choice: at most 64 KiB of records). */
export const MAX_ANSWERS = 16;

/** The tags of a seeker's open topics. */
export interface SoughtTags {
  /** The topics in which it may be named to others. */
  readonly member: readonly number[];
  readonly leaf: readonly number[];
  /** Those of both for which it wants members named once more. */
  readonly again: readonly number[];
}

export interface TagIntroduction extends Introduction {
  readonly tag: number;
}

interface Topic {
  /** The dialable members, of all instances, oldest first. */
  readonly members: PeerId[];
  /** For each seeker that waits, how many more members it is told about. */
  readonly waiting: Map<PeerId, number>;
}

interface Seeker {
  readonly tags: ReadonlySet<number>;
  /** Those of `tags` under which it is among the `members`. */
  readonly listed: ReadonlySet<number>;
  readonly isElsewhere: boolean;
}

export class TagIntroducer {
  readonly #random: Random;
  /** Oldest first. The caller bounds their number. */
  readonly #seekers = new Map<PeerId, Seeker>();
  readonly #topics = new Map<number, Topic>();
  /** For each seeker and tag, the members to name. */
  readonly #unsent = new Map<PeerId, Map<number, readonly PeerId[]>>();
  /** How many answers each seeker has had in this round. */
  readonly #answers = new Map<PeerId, number>();
  /** For each blind seeker that came later, the seekers that have yet to be considered, and a bound on their number. */
  readonly #announcements = new Map<PeerId, { readonly seekers: Iterator<[PeerId, Seeker]>; left: number }>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Whether a further round has something to do. */
  get isBusy(): boolean {
    return this.#answers.size > 0 || this.#announcements.size > 0;
  }

  /** Registers a seeker, or its change. @returns whether it has a new topic, or a new role in one */
  seeks(peer: PeerId, { member, leaf, again }: SoughtTags, isDialable: boolean, isElsewhere: boolean = false): boolean {
    if (this.#seekers.get(peer)?.isElsewhere !== isElsewhere) this.left(peer);
    const before = this.#seekers.get(peer);
    const seeker = { tags: new Set([...member, ...leaf]), listed: new Set(isDialable ? member : []), isElsewhere };
    const isSame = (tag: number): boolean =>
      before?.tags.has(tag) === seeker.tags.has(tag) && before.listed.has(tag) === seeker.listed.has(tag);
    for (const tag of before?.tags ?? []) if (!isSame(tag)) this.#leave(peer, tag);
    this.#seekers.set(peer, seeker);
    const added = [...seeker.tags].filter((tag) => !isSame(tag));
    for (const tag of added) this.#enter(peer, seeker, tag);
    for (const tag of new Set(again)) if (seeker.tags.has(tag)) this.#tell(peer, tag, this.#answer(peer, tag));
    return added.length > 0;
  }

  /**
   * Has one member of each topic told about a blind seeker. That seeker probes only a few of those whom it is
   * told about, so it could miss its topic.
   */
  announce(blind: PeerId): void {
    if (this.#seekers.size > 0)
      this.#announcements.set(blind, { seekers: this.#seekers.entries(), left: this.#seekers.size });
  }

  left(peer: PeerId): void {
    for (const tag of this.#seekers.get(peer)?.tags ?? []) this.#leave(peer, tag);
    this.#seekers.delete(peer);
    this.#unsent.delete(peer);
    this.#announcements.delete(peer);
  }

  /** The introductions that may be sent now. The others wait for the next {@link round}. */
  take(): readonly TagIntroduction[] {
    return [...this.#unsent].flatMap(([to, byTag]) => {
      const had = this.#answers.get(to) ?? 0;
      const taken = had === MAX_ANSWERS ? [] : [...byTag].slice(0, MAX_ANSWERS - had);
      this.#answers.set(to, had + taken.length);
      for (const [tag] of taken) byTag.delete(tag);
      if (byTag.size === 0) this.#unsent.delete(to);
      return taken.map(([tag, about]) => ({ to, tag, about }));
    });
  }

  /** Begins a round. @returns its announcements: each blind seeker goes to eight, who then dial it at once */
  round(): readonly Introduction[] {
    this.#answers.clear();
    const news = new Map<PeerId, readonly PeerId[]>();
    for (const blind of this.#announcements.keys()) {
      // One message names eight, so the announcements of further ones wait.
      if ([...news.values()].some(({ length }) => length === MAX_CONTACTS)) break;
      for (const to of this.#nextToTell(blind)) news.set(to, [...(news.get(to) ?? []), blind]);
    }
    return Array.from(news, ([to, about]) => ({ to, about }));
  }

  #nextToTell(blind: PeerId): readonly PeerId[] {
    const announcement = this.#announcements.get(blind);
    const chosen: PeerId[] = [];
    while (announcement !== undefined && chosen.length < MAX_CONTACTS) {
      const next = announcement.seekers.next();
      announcement.left -= 1;
      if (next.done === true || announcement.left < 0) {
        this.#announcements.delete(blind);
        break;
      }
      const [peer, { listed }] = next.value;
      if ([...listed].some((tag) => this.#oldestHere(tag) === peer)) chosen.push(peer);
    }
    return chosen;
  }

  #oldestHere(tag: number): PeerId | undefined {
    return this.#topicOf(tag).members.find((member) => this.#seekers.get(member)?.isElsewhere === false);
  }

  #enter(peer: PeerId, { listed, isElsewhere }: Seeker, tag: number): void {
    const { members, waiting } = this.#topicOf(tag);
    const earlier = isElsewhere ? [] : this.#answer(peer, tag);
    if (earlier.length > 0) this.#tell(peer, tag, earlier);
    if (!listed.has(tag)) return;
    members.push(peer);
    for (const [other, left] of waiting) {
      if (other === peer || (!isElsewhere && this.#seekers.get(other)?.listed.has(tag) === true)) continue;
      this.#tell(other, tag, [peer, ...(this.#unsent.get(other)?.get(tag) ?? [])]);
      if (left > 1) waiting.set(other, left - 1);
      else waiting.delete(other);
    }
  }

  /**
   * Chooses the members to name, and lets the seeker wait for the rest of eight. The oldest is among them, since a
   * flood of new seekers cannot take its place. It comes last, so that not everybody joins through it.
   */
  #answer(peer: PeerId, tag: number): readonly PeerId[] {
    const { members, waiting } = this.#topicOf(tag);
    const others = members.filter((member) => member !== peer);
    const about = [...sample(others.slice(1), MAX_CONTACTS - 1, this.#random), ...others.slice(0, 1)];
    if (about.length < MAX_CONTACTS) waiting.set(peer, MAX_CONTACTS - about.length);
    else waiting.delete(peer);
    return about;
  }

  #tell(peer: PeerId, tag: number, about: readonly PeerId[]): void {
    const byTag = this.#unsent.get(peer) ?? new Map<number, readonly PeerId[]>();
    this.#unsent.set(peer, byTag.set(tag, about.slice(0, MAX_CONTACTS)));
  }

  #leave(peer: PeerId, tag: number): void {
    const { members, waiting } = this.#topicOf(tag);
    const at = members.indexOf(peer);
    if (at >= 0) members.splice(at, 1);
    waiting.delete(peer);
    this.#unsent.get(peer)?.delete(tag);
    if (members.length === 0 && waiting.size === 0) this.#topics.delete(tag);
  }

  #topicOf(tag: number): Topic {
    const topic = this.#topics.get(tag) ?? { members: [], waiting: new Map() };
    this.#topics.set(tag, topic);
    return topic;
  }
}
