/**
 * The state machine of LAN discovery: decides when to announce and query by mDNS, and recognises pals and topic
 * members.
 *
 *   - Announced identifiers are random, and rotate every 15 minutes.
 *   - Any host on the LAN can send anything. So new announcements are rate-limited per host, and all state is bounded.
 *
 * Sans-I/O.
 */
import { ofLargestOwner } from '../../base/util/fair-eviction.ts';
import { assertNever } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { Announcement } from './dns-sd-record.ts';

/**
 * How long this node keeps its mDNS instance name, listening port and blinded peer id. It then changes all three, so
 * that observers cannot track it.
 */
export const ROTATE_MS: number = 15 * 60_000;
/** How many times each new mDNS announcement or query is sent, because Wi-Fi loses packets. */
const SEND_COUNT = 2;
const RESEND_MS = 1_000;
/**
 * The least time between two mDNS announcements, however many queries arrive (our choice). It is short enough that two
 * pals on a LAN connect within a second, even if this limit delays two announcements before one pal dials the other.
 */
const ANNOUNCE_INTERVAL_MS = 250;
/**
 * The least time between two mDNS queries (our choice). Few queries are needed: a pal that joins the LAN announces
 * itself unasked, so this node mainly queries when a pal has lost its link, or a topic its neighbours.
 */
const QUERY_INTERVAL_MS = 1_000;
/**
 * The mDNS query interval while the user searches the LAN for new people. A person who has not answered for `GONE_MS`
 * is removed from the results.
 */
const LOOK_INTERVAL_MS = 10_000;
const GONE_MS = 35_000;

/**
 * The window of the rate limits on new mDNS announcements, per host and in all. Checking whether an announcement is
 * from a pal costs one hash for every pal without a link. The limits keep that below half a second of CPU a minute.
 */
const WINDOW_MS = 60_000;
const MAX_NEW_PER_HOST = 16;
const MAX_NEW = 256;
const MAX_SOUGHT = 1_000;
const MAX_KNOWN = 1_000;
const MAX_PEOPLE = 64;
/** The least time between two dials of one announced pal. */
const DIAL_INTERVAL_MS = 5_000;

/** A person on the LAN whose node announces a display name, because that person is also looking for new pals. */
export interface DiscoveredPerson {
  readonly id: string;
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export type NearbyInput =
  /** This node has changed the random mDNS instance name and the port that it announces. */
  | { readonly type: 'Rotated'; readonly id: string }
  /** A host sent an mDNS query for hearsay nodes. */
  | { readonly type: 'QueryReceived' }
  /** A host announced a node. `isGone`: it withdrew the announcement. */
  | {
      readonly type: 'AnnouncementReceived';
      readonly host: string;
      readonly announcement: Announcement;
      readonly isGone: boolean;
    }
  /**
   * There is reason to search the local network for peers again: this node has no link to one of its pals, has no
   * neighbour in one of its topics, or has moved to another network.
   */
  | { readonly type: 'Missed' }
  | { readonly type: 'TopicOpened' }
  /** The user started or stopped searching the LAN for new people. */
  | { readonly type: 'LookChanged'; readonly isLooking: boolean }
  | { readonly type: 'TimerFired' };

export type NearbyEffect =
  | { readonly type: 'Query' }
  | { readonly type: 'Announce' }
  /** Choose a new mDNS instance name, listening port and blinded peer id, so that observers cannot track this node. */
  | { readonly type: 'Rotate' }
  | { readonly type: 'Meet'; readonly peer: PeerId; readonly host: string; readonly announcement: Announcement }
  /**
   * Dial a host in the local network, in order to find a neighbour for a topic in which this node has none. The host's
   * mDNS announcement lists a salted hash of that topic, so the host appears to be a member.
   */
  | { readonly type: 'Visit'; readonly topic: string; readonly host: string; readonly announcement: Announcement }
  /** Show this list of people to the user. */
  | { readonly type: 'Show'; readonly people: readonly DiscoveredPerson[] }
  /** Set the only timer, replacing an earlier one. */
  | { readonly type: 'SetTimer'; readonly delayMs: number };

export interface DiscoveryPort {
  /** Pals without a link. */
  missing(): readonly PeerId[];
  /** Whether an announced blinded id, which is a salted hash of a peer id, belongs to the peer. */
  isDisguise(disguise: string, peer: PeerId): boolean;
  /** The topics in which we have no neighbour. */
  lonely(): readonly string[];
  isMember(host: string, announcement: Announcement, topic: string): boolean;
}

interface SeenBlindedId {
  readonly peer: PeerId | undefined;
  nextMeetMs: number;
}

export class DiscoveryCore {
  readonly #port: DiscoveryPort;
  #effects: NearbyEffect[] = [];
  #nowMs = 0;
  #own = '';
  #rotateAtMs = Infinity;
  #announceAtMs = Infinity;
  #announcementsLeft = 0;
  #announcedMs = -Infinity;
  #queryAtMs = Infinity;
  #queriesLeft = 0;
  #queriedMs = -Infinity;
  #isLooking = false;
  /**
   * The blinded ids (salted hashes of peer ids) that this node has seen in other nodes' mDNS announcements. Each maps
   * to the pal whose peer id gives that hash, if such a pal was found.
   */
  readonly #known = new Map<string, SeenBlindedId>();
  /**
   * The lists of topic tags (salted hashes of topic names) in other nodes' announcements that were already compared
   * with this node's topics. A repeated announcement then costs no more hashing.
   */
  readonly #seenTags = new Set<string>();
  /**
   * For each host on the LAN, how many of its mDNS announcements in the current rate-limit window had content that this
   * node had not seen before. These are limited because they cost CPU time: an announcement has only salted hashes of a
   * peer id and of topic names, so this node must hash its own pals' ids and topic names to find a match.
   */
  readonly #new = new Map<string, number>();
  #windowMs = -Infinity;
  /** The people found so far while the user searches the LAN for new friends, by mDNS instance name. */
  readonly #people = new Map<string, DiscoveredPerson & { seenMs: number }>();

  constructor(port: DiscoveryPort) {
    this.#port = port;
  }

  /** Advances the machine by one input. `nowMs` is monotonic. */
  step(input: NearbyInput, nowMs: number): readonly NearbyEffect[] {
    this.#effects = [];
    this.#nowMs = nowMs;
    this.#dispatch(input);
    this.#due();
    return this.#effects;
  }

  #dispatch(input: NearbyInput): void {
    switch (input.type) {
      case 'Rotated':
        return this.#onRotated(input.id);
      case 'QueryReceived':
        return this.#announce(1);
      case 'AnnouncementReceived':
        return this.#onAnnouncement(input.host, input.announcement, input.isGone);
      case 'Missed':
        return this.#onMissed();
      case 'TopicOpened':
        // A new topic needs a new mDNS announcement, which includes the topic's tag (salted hash). It is delayed,
        // because several topics often open at once and one announcement covers all.
        this.#rotateAtMs = Math.min(this.#rotateAtMs, this.#nowMs + RESEND_MS);
        return this.#onMissed();
      case 'LookChanged':
        return this.#onLookChanged(input.isLooking);
      case 'TimerFired':
        return;
      default:
        assertNever(input);
    }
  }

  #onRotated(id: string): void {
    this.#own = id;
    this.#rotateAtMs = this.#nowMs + ROTATE_MS;
    this.#announce(SEND_COUNT);
  }

  /**
   * Searches the local network again, after this node has lost its link to a pal or its last neighbour in a topic. To
   * save hashing, each mDNS announcement is checked only once, and only against the pals and topics that have no link
   * at the time. An announcement that matched nothing may match now, so this forgets the earlier checks and sends a new
   * mDNS query.
   */
  #onMissed(): void {
    for (const [disguise, { peer }] of this.#known) if (peer === undefined) this.#known.delete(disguise);
    this.#seenTags.clear();
    if (this.#port.missing().length + this.#port.lonely().length > 0) this.#query(SEND_COUNT);
  }

  #onLookChanged(isLooking: boolean): void {
    this.#isLooking = isLooking;
    this.#people.clear();
    // The user's display name is announced only during a search for new people. Change the announced random identifiers
    // when a search starts or ends, so that observers cannot tie that name to earlier or later announcements.
    this.#effects.push({ type: 'Rotate' });
    if (isLooking) this.#query(SEND_COUNT);
  }

  #onAnnouncement(host: string, announcement: Announcement, isGone: boolean): void {
    if (announcement.id === this.#own) return;
    if (this.#isLooking) this.#notePerson(host, announcement, isGone);
    const { disguise } = announcement;
    const isNew = disguise !== undefined && !this.#known.has(disguise);
    const known = disguise === undefined || isGone ? undefined : this.#recognise(host, disguise);
    if (known !== undefined && this.#hasNewTags(host, announcement, isNew))
      for (const topic of this.#port.lonely().slice(0, MAX_SOUGHT))
        if (this.#port.isMember(host, announcement, topic))
          this.#effects.push({ type: 'Visit', topic, host, announcement });
    if (known?.peer === undefined || known.nextMeetMs > this.#nowMs) return;
    known.nextMeetMs = this.#nowMs + DIAL_INTERVAL_MS;
    this.#effects.push({ type: 'Meet', peer: known.peer, host, announcement });
  }

  #recognise(host: string, disguise: string): SeenBlindedId | undefined {
    const known = this.#known.get(disguise);
    if (known !== undefined || !this.#allowsNew(host)) return known;
    const peer = this.#port
      .missing()
      .slice(0, MAX_SOUGHT)
      .find((each) => this.#port.isDisguise(disguise, each));
    const added = { peer, nextMeetMs: -Infinity };
    this.#known.set(disguise, added);
    keepNewest(this.#known, MAX_KNOWN);
    return added;
  }

  /**
   * Whether an announcement has topic tags (salted hashes of topic names) that were not yet compared with this node's
   * topics, and the rate limit allows the comparison. Even a node that was seen before can have new tags, because they
   * differ for each of its addresses.
   */
  #hasNewTags(host: string, { members }: Announcement, isAllowed: boolean): boolean {
    const tags = members?.join('');
    if (tags === undefined || this.#seenTags.has(tags) || !(isAllowed || this.#allowsNew(host))) return false;
    this.#seenTags.add(tags);
    keepNewest(this.#seenTags, MAX_KNOWN);
    return true;
  }

  #allowsNew(host: string): boolean {
    if (this.#nowMs - this.#windowMs >= WINDOW_MS) {
      this.#windowMs = this.#nowMs;
      this.#new.clear();
    }
    const ofHost = this.#new.get(host) ?? 0;
    const all = [...this.#new.values()].reduce((sum, count) => sum + count, 0);
    if (ofHost >= MAX_NEW_PER_HOST || all >= MAX_NEW) return false;
    this.#new.set(host, ofHost + 1);
    return true;
  }

  #notePerson(host: string, { id, port, name }: Announcement, isGone: boolean): void {
    const before = this.#people.get(id);
    if (isGone || name === undefined) {
      // This mDNS announcement says that a person has left, or no longer gives a name. Remove that person from the list
      // of people found in the local network, but only if the announcement comes from the same IP address as the one
      // that added them.
      if (before?.host === host && this.#people.delete(id)) this.#show();
    } else if (before === undefined) {
      this.#people.set(id, { id, name, host, port, seenMs: this.#nowMs });
      const [oldest] =
        this.#people.size > MAX_PEOPLE ? ofLargestOwner([...this.#people.values()], (person) => person.host) : [];
      if (oldest !== undefined) this.#people.delete(oldest.id);
      this.#show();
    } else if (before.host === host) {
      before.seenMs = this.#nowMs;
    }
  }

  #show(): void {
    this.#effects.push({
      type: 'Show',
      people: Array.from(this.#people.values(), ({ id, name, host, port }) => ({ id, name, host, port })),
    });
  }

  #announce(times: number): void {
    this.#announcementsLeft = Math.max(this.#announcementsLeft, times);
    this.#announceAtMs = Math.min(this.#announceAtMs, Math.max(this.#nowMs, this.#announcedMs + ANNOUNCE_INTERVAL_MS));
  }

  #query(times: number): void {
    this.#queriesLeft = Math.max(this.#queriesLeft, times);
    this.#queryAtMs = Math.min(this.#queryAtMs, Math.max(this.#nowMs, this.#queriedMs + QUERY_INTERVAL_MS));
  }

  /**
   * Emits the effects that are due: changing the announced identifiers, announcing, and querying by mDNS. Then sets the
   * timer for the next one.
   */
  #due(): void {
    if (this.#rotateAtMs <= this.#nowMs) {
      this.#rotateAtMs = Infinity;
      this.#effects.push({ type: 'Rotate' });
    }
    if (this.#announceAtMs <= this.#nowMs) {
      this.#announcementsLeft -= 1;
      this.#announcedMs = this.#nowMs;
      this.#announceAtMs = this.#announcementsLeft > 0 ? this.#nowMs + RESEND_MS : Infinity;
      if (this.#own !== '') this.#effects.push({ type: 'Announce' });
    }
    if (this.#queryAtMs <= this.#nowMs) this.#queryNow();
    const next = Math.min(this.#rotateAtMs, this.#announceAtMs, this.#queryAtMs);
    if (next !== Infinity) this.#effects.push({ type: 'SetTimer', delayMs: next - this.#nowMs });
  }

  #queryNow(): void {
    this.#queriesLeft -= 1;
    this.#queriedMs = this.#nowMs;
    this.#queryAtMs = this.#nowMs + (this.#queriesLeft > 0 ? RESEND_MS : this.#isLooking ? LOOK_INTERVAL_MS : Infinity);
    this.#effects.push({ type: 'Query' });
    const gone = [...this.#people.values()].filter(({ seenMs }) => this.#nowMs - seenMs >= GONE_MS);
    for (const { id } of gone) this.#people.delete(id);
    if (gone.length > 0) this.#show();
  }
}
