/**
 * The asking side of the rendezvous for open topics (docs/protocol/topics.md#rendezvous): sends Seeks to bootstrap
 * nodes and pals, and hands the peers that they name to the topics. Only a relay of the app gets the topics' tags,
 * since it could infer the topics from its circuits anyway. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { INTRODUCE_MS, PROBE_STRANGER_MS } from '../../hyparview/contacts/rendezvous-introducer.ts';
import { MAX_ANSWERS, MAX_TAGS, type SoughtTags } from '../../hyparview/contacts/tag-introducer.ts';
import type { OverlayContact } from '../../hyparview/messages.ts';
import { sample } from '../../hyparview/random-choice.ts';
import type { RelayStanding } from '../connections/connection-manager-types.ts';
import { nameOf } from '../wire/topic-names.ts';
import type { Seek, Strangers } from './overlay-codec.ts';
import type { TopicOverlay } from './topic-overlay.ts';

export type SoughtOverlay = Pick<TopicOverlay, 'confirmed' | 'introduced' | 'isAlone' | 'isLeaf' | 'meet' | 'probe'>;

export interface MemberSeekerPort {
  readonly clock: Pick<Clock, 'after'>;
  readonly random: Random;
  /** The open topics for which this node wants introductions, by their names on the wire. */
  topics(): ReadonlyMap<string, SoughtOverlay>;
  /** Peers with a link that may know others: bootstrap nodes and pals. */
  hosts(): readonly PeerId[];
  standingAt(host: PeerId): RelayStanding;
  send(host: PeerId, seek: Seek): void;
}

/** The delay before a blind Seek, and between two Seeks. One covers all topics that open meanwhile (our choice). */
const SEEK_MS = 1_000;
/** How long a choice among too many topics stands: until a relay can have answered for each of its tags. */
const ROTATE_MS = (MAX_TAGS / MAX_ANSWERS + 1) * INTRODUCE_MS;
/** The tags that go first to topics without a neighbour. Newcomers must also find the others (our choice). */
const LONELY_TAGS = (MAX_TAGS * 3) / 4;
/** The most strangers that wait for a probe (our choice: eight nodes may introduce peers at once). */
const MAX_WAITING = 64;
/** The most nodes to remember as introducers (our choice: more than anybody configures). */
const MAX_INTRODUCERS = 256;
/** The pause before a stranger is dialled again (our choice: longer than a stall that a link survives). */
const REDIAL_MS = 30_000;
/** The most dials of one introduced stranger, which may have a firewall (our choice). */
const MAX_DIALS = 3;

/** A host that has had a Seek on its present link. */
interface AskedHost {
  /** The topic of each tag in the last Seek. */
  topics: ReadonlyMap<number, string>;
  /** Whether it reads tags. Any other host answers each Seek with all its seekers. */
  readsTags: boolean;
  isDue: boolean;
  /** The topics for which the next Seek asks again. */
  readonly again: Set<string>;
  /** The topics that were new in the last Seeks, until the host confirms one. */
  unconfirmed: readonly string[];
}

/** A peer from a blind introduction, which may be in any topic or none. */
interface Stranger {
  readonly contact: OverlayContact;
  /** Whether to probe it even in topics that have enough neighbours. */
  readonly isUrgent: boolean;
  readonly dials: number;
}

export class MemberSeeker {
  readonly #port: MemberSeekerPort;
  readonly #asked = new Map<PeerId, AskedHost>();
  readonly #introducers = new Set<PeerId>();
  readonly #waiting: Stranger[] = [];
  /** The latest strangers that were probed. Nobody names them again, so a failed dial is repeated from here. */
  readonly #probed = new Map<PeerId, Stranger>();
  readonly #unreached = new Map<PeerId, Stranger>();
  readonly #timers = new Map<() => void, () => void>();
  #isClosed = false;

  constructor(port: MemberSeekerPort) {
    this.#port = port;
  }

  /** Whether the peer has answered a Seek. Such a node also remembers declined Joins, so none is repeated. */
  introduces(peer: PeerId): boolean {
    return this.#introducers.has(peer);
  }

  /** Whether a linked host says who is in this node's topics. */
  get hasRelay(): boolean {
    return [...this.#asked.values()].some(({ readsTags }) => readsTags);
  }

  /** Schedules a new Seek to all hosts, because a topic has `opened`, or this node's addresses have changed. */
  seekAnew(opened?: string): void {
    for (const host of this.#asked.values()) {
      host.isDue = true;
      // The host has not learnt that the topic was closed, and so would see no news in it.
      if (opened !== undefined && [...host.topics.values()].includes(opened)) host.again.add(opened);
    }
    this.seek();
  }

  /** Tells the hosts that read tags that a topic has closed, or that it wants its members named `again`. */
  update(again?: string): void {
    for (const host of this.#asked.values()) {
      host.isDue ||= host.readsTags;
      if (host.readsTags && again !== undefined) host.again.add(again);
    }
    if (this.hasRelay) this.seek();
  }

  /** Schedules a Seek to the hosts that have had none on their link. */
  seek(): void {
    this.#once(this.#seekAtRelays, 0);
    this.#once(this.#seekAtAll, SEEK_MS);
  }

  linkDown(peer: PeerId): void {
    this.#asked.delete(peer);
  }

  /** Handles a Strangers message. @returns the reason, if some of its contacts are ignored */
  told(from: PeerId, message: Strangers<OverlayContact>): 'unasked-strangers' | 'too-many-strangers' | undefined {
    const { contacts, byTag, tag, later: isUrgent = false } = message;
    const host = this.#asked.get(from);
    if (host === undefined) return 'unasked-strangers';
    host.readsTags ||= byTag === true;
    this.#introducers.add(from);
    keepNewest(this.#introducers, MAX_INTRODUCERS);
    if (tag !== undefined)
      return void this.#port
        .topics()
        .get(host.topics.get(tag) ?? '')
        ?.introduced(from, contacts);
    if (byTag === true) this.#confirmed(from, host);
    return this.#queue(contacts.map((contact) => ({ contact, isUrgent, dials: 0 }))) ? undefined : 'too-many-strangers';
  }

  #confirmed(from: PeerId, host: AskedHost): void {
    const [topics, { unconfirmed }] = [this.#port.topics(), host];
    host.unconfirmed = [];
    for (const topic of unconfirmed) topics.get(topic)?.confirmed(from);
  }

  dialFailed(peer: PeerId): void {
    const stranger = this.#probed.get(peer);
    this.#probed.delete(peer);
    if (stranger === undefined || stranger.dials >= MAX_DIALS) return;
    this.#unreached.set(peer, stranger);
    keepNewest(this.#unreached, MAX_WAITING);
    this.#once(this.#redial, REDIAL_MS);
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#timers.values()) cancel();
  }

  readonly #seekAtRelays = (): void => {
    const relays = this.#port.hosts().filter((host) => ['relay', 'full'].includes(this.#port.standingAt(host)));
    if (relays.filter((host) => this.#seekAt(host, true)).length > 0) this.#once(this.#seekAtRelays, SEEK_MS);
  };

  readonly #seekAtAll = (): void => {
    const standings = this.#port.hosts().map((host) => [host, this.#port.standingAt(host)] as const);
    for (const [host, standing] of standings) if (standing === 'other') this.#seekAt(host, false);
    this.#once(this.#seekAtRelays, 0);
    // A reservation decides whether the Seek has tags, and whether others can dial this node. Its failure has no event.
    if (standings.some(([, standing]) => standing === 'reserving')) this.#once(this.#seekAtAll, SEEK_MS);
  };

  /** @returns whether a Seek was due */
  #seekAt(peer: PeerId, hasTags: boolean): boolean {
    const asked = this.#asked.get(peer);
    if (asked?.isDue === false) return false;
    const open = this.#port.topics();
    if (open.size === 0 && asked?.readsTags !== true) return false;
    const topics = new Map(hasTags ? this.#choose(open).map((topic) => [tagOf(topic, peer), topic]) : []);
    const tagsOf = (holds: (topic: string) => boolean): number[] =>
      [...topics].flatMap(([tag, topic]) => (holds(topic) ? tag : []));
    const tags: SoughtTags = {
      member: tagsOf((topic) => open.get(topic)?.isLeaf === false),
      leaf: tagsOf((topic) => open.get(topic)?.isLeaf === true),
      again: tagsOf((topic) => asked?.again.has(topic) === true),
    };
    const unconfirmed = [...topics].flatMap(([tag, topic]) =>
      asked?.topics.has(tag) !== true || asked.unconfirmed.includes(topic) ? topic : [],
    );
    const readsTags = hasTags && asked?.readsTags === true;
    this.#asked.set(peer, { topics, readsTags, isDue: false, again: new Set(), unconfirmed });
    this.#port.send(peer, { type: 'Seek', ...(hasTags && { tags }) });
    return true;
  }

  /** Beyond the bound, topics take turns. The choice is random, since two nodes that rotate in step may never meet. */
  #choose(open: ReadonlyMap<string, SoughtOverlay>): readonly string[] {
    const all = [...open.keys()];
    if (all.length <= MAX_TAGS) return all;
    this.#once(this.#rotate, ROTATE_MS);
    const { random } = this.#port;
    const lonely = all.filter((topic) => open.get(topic)?.isAlone === true);
    const first = new Set(sample(lonely, LONELY_TAGS, random));
    const others = all.filter((topic) => !first.has(topic));
    return [...first, ...sample(others, MAX_TAGS - first.size, random)];
  }

  readonly #rotate = (): void => this.update();

  /** @returns whether all had room */
  #queue(strangers: readonly Stranger[]): boolean {
    const room = MAX_WAITING - this.#waiting.length;
    this.#waiting.push(...strangers.slice(0, room));
    if (this.#waiting.length > 0) this.#once(this.#probeNext, PROBE_STRANGER_MS);
    return strangers.length <= room;
  }

  readonly #probeNext = (): void => {
    const stranger = this.#waiting.shift();
    if (stranger === undefined) return;
    const { contact, isUrgent, dials } = stranger;
    this.#probed.set(contact.peer, { ...stranger, dials: dials + 1 });
    keepNewest(this.#probed, MAX_WAITING);
    for (const overlay of this.#port.topics().values())
      if (isUrgent) overlay.probe(contact);
      else overlay.meet(contact);
    if (this.#waiting.length > 0) this.#once(this.#probeNext, PROBE_STRANGER_MS);
  };

  readonly #redial = (): void => {
    this.#queue([...this.#unreached.values()]);
    this.#unreached.clear();
  };

  /** Schedules an action, unless it is scheduled already. */
  #once(act: () => void, delayMs: number): void {
    if (this.#isClosed || this.#timers.has(act)) return;
    const cancel = this.#port.clock.after(delayMs, () => {
      this.#timers.delete(act);
      act();
    });
    this.#timers.set(act, cancel);
  }
}

/** A tag is the same for all members at one host, and differs between hosts, which therefore cannot compare theirs. */
export function tagOf(topic: string, host: PeerId): number {
  return parseInt(nameOf(topic, host, host).slice(0, 8), 16);
}
