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

/** How long an instance name, port and salt are used before they rotate. */
export const ROTATE_MS: number = 15 * 60_000;
/** How many times each new mDNS announcement or query is sent, because Wi-Fi loses packets. */
const SEND_COUNT = 2;
const RESEND_MS = 1_000;
/** The least time between two announcements (our choice: two delayed ones still let pals connect within a second). */
const ANNOUNCE_INTERVAL_MS = 250;
/** The least time between two queries (our choice: few are needed, since a pal that arrives announces itself). */
const QUERY_INTERVAL_MS = 1_000;
/** Failed dials repeat a query at doubling intervals (RFC 6762, 5.2), up to this (our choice: as for redials). */
const MAX_REQUERY_MS = 60_000;
/** The query interval during a search for people. A person who has not answered for `GONE_MS` leaves the list. */
const LOOK_INTERVAL_MS = 10_000;
const GONE_MS = 35_000;

/**
 * The window of the rate limits on new announcements. Each costs a hash for every unlinked pal, and the limits keep
 * that below half a second of CPU a minute.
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
  /** A pal has no link, a topic has no neighbour, or this node changed networks. */
  | { readonly type: 'Missed' }
  | { readonly type: 'DialFailed' }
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
  /** Dial a host whose tags match a topic in which this node has no neighbour. */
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
  #missedMs = -Infinity;
  #isLooking = false;
  /** Blinded ids seen so far, each with the pal that it matched, if any. */
  readonly #known = new Map<string, SeenBlindedId>();
  /** Tag lists that have been matched against this node's topics. */
  readonly #seenTags = new Set<string>();
  /** The number of new announcements in the current window, by host. */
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
      case 'DialFailed':
        return this.#onDialFailed();
      case 'TopicOpened':
        // Rotation is delayed, because several topics often open at once and one new announcement covers all.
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

  /** Forgets unrecognised announcements and queries again: they may belong to pals that were not missing before. */
  #onMissed(): void {
    for (const [disguise, { peer }] of this.#known) if (peer === undefined) this.#known.delete(disguise);
    this.#seenTags.clear();
    this.#missedMs = this.#nowMs;
    if (this.#lacksAnybody) this.#query(SEND_COUNT);
  }

  #onDialFailed(): void {
    const pauseMs = Math.min(MAX_REQUERY_MS, Math.max(0, this.#queriedMs - this.#missedMs));
    if (this.#nowMs - this.#queriedMs >= pauseMs && this.#lacksAnybody) this.#query(1);
  }

  get #lacksAnybody(): boolean {
    return this.#port.missing().length + this.#port.lonely().length > 0;
  }

  #onLookChanged(isLooking: boolean): void {
    this.#isLooking = isLooking;
    this.#people.clear();
    // Rotate, so that the public display name cannot be linked to earlier or later announcements.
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

  /** Whether an announcement has tags that were not matched yet. A node has different tags at each of its addresses. */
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
      // Only the host that announced a person can withdraw the announcement.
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

  /** Emits the rotation, announcement and query that are due, and sets the timer for the next one. */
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
