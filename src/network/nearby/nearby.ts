/**
 * LAN discovery of pals, topic members and new people, by mDNS (docs/protocol/friends.md#nearby). Performs the effects
 * of discovery-core.ts. Browsers load no-nearby.ts instead. I/O adapter.
 */
import { isIPv4 } from 'node:net';
import { localHosts, onWake } from '#platform';
import { BehaviorSubject, filter, Observable, ReplaySubject, share, takeUntil, type Subscriber } from 'rxjs';
import { primitives } from '../../base/crypto/index.ts';
import { assertNever, HearsayError } from '../../base/errors.ts';
import { readHex } from '../../base/ids.ts';
import { nearbyAddress } from '../../transport/address/url-paths.ts';
import type { Listening } from '../../transport/transport.ts';
import { MAX_TAGS, readService, serviceOf, type Announcement } from './dns-sd-record.ts';
import { blindedIdOf, topicTag, type TopicTag } from './blinded-ids.ts';
import { loadMulticast, Mdns } from './mdns.ts';
import { DiscoveryCore, type NearbyEffect, type NearbyInput } from './discovery-core.ts';
import type { Nearby, NearbyPerson, NearbyPort } from './nearby-types.ts';
import { PalPairingSession } from './pal-pairing-session.ts';

/** How long one subscription to `node.nearby$` searches the LAN for new people. */
const SEARCH_MS: number = 10 * 60_000;
const LOOPBACK = '127.0.0.1';

/** This node's current announcement and its LAN listener (`gate`). Both are replaced every 15 minutes. */
interface OwnAnnouncement {
  readonly announcement: Announcement;
  /** The announced topic tags, by this node's address in each network. */
  readonly members: ReadonlyMap<string, readonly string[]>;
  readonly gate: Listening;
}

export function makeNearby(port: NearbyPort): Nearby {
  return new MdnsNearby(port);
}

class MdnsNearby implements Nearby {
  readonly people$: Observable<readonly NearbyPerson[]>;
  readonly #port: NearbyPort;
  readonly #core: DiscoveryCore;
  #mdns: Mdns | undefined;
  #own: OwnAnnouncement | undefined;
  #search: { readonly search: PalPairingSession; readonly subscriber: Subscriber<readonly NearbyPerson[]> } | undefined;
  #cancelTimer: () => void = () => undefined;
  /** The tail of the queue that serialises all opening and closing of sockets. */
  #last: Promise<void> = Promise.resolve();
  readonly #stopWaking: () => void;
  readonly #isClosed = new BehaviorSubject(false);

  constructor(port: NearbyPort) {
    this.#port = port;
    this.#core = new DiscoveryCore({
      missing: () => port.missing(),
      isDisguise: (disguise, peer) => blindedIdOf(peer, disguise).shown === disguise,
      lonely: () => port.topics().flatMap(({ topic, isAlone }) => (isAlone ? topic : [])),
      isMember: (host, { id, members = [] }, topic) => members.includes(topicTag(topic, id, host).tag),
    });
    this.#stopWaking = onWake(() => this.#inBackground(() => this.#reopen()));
    this.people$ = new Observable<readonly NearbyPerson[]>((subscriber) => this.#searchPeople(subscriber)).pipe(
      takeUntil(this.#isClosed.pipe(filter(Boolean))),
      share({ connector: () => new ReplaySubject(1) }),
    );
  }

  async start(): Promise<void> {
    if (!this.#port.showsPals) return;
    await this.#open();
    this.#step({ type: 'Missed' });
    await this.#serialize(() => this.#rotate());
  }

  missed(): void {
    if (this.#port.showsPals) this.#step({ type: 'Missed' });
  }

  dialFailed(): void {
    if (this.#port.showsPals) this.#step({ type: 'DialFailed' });
  }

  topicOpened(): void {
    if (this.#port.showsPals) this.#step({ type: 'TopicOpened' });
  }

  async close(): Promise<void> {
    this.#isClosed.next(true);
    this.#stopWaking();
    await this.#serialize(() => this.#stop());
  }

  // Searching the LAN for new people to befriend, for `node.nearby$`.

  #searchPeople(subscriber: Subscriber<readonly NearbyPerson[]>): () => void {
    const search = new PalPairingSession(this.#port);
    const begun = this.#serialize(async () => {
      await this.#open();
      await search.begin();
      this.#search = { search, subscriber };
      subscriber.next([]);
      this.#step({ type: 'LookChanged', isLooking: true });
    });
    begun.catch((error: unknown) => subscriber.error(error));
    const cancel = this.#port.clock.after(SEARCH_MS, () => subscriber.complete());
    return () => {
      cancel();
      this.#inBackground(async () => {
        this.#search = undefined;
        await search.end();
        if (this.#mdns === undefined) return;
        this.#step({ type: 'LookChanged', isLooking: false });
        if (!this.#port.showsPals) await this.#stop();
      });
    };
  }

  // The methods below open and close the mDNS sockets, and announce this node in the local network.

  #serialize(work: () => Promise<void> | void): Promise<void> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    return done;
  }

  #inBackground(work: () => Promise<void>): void {
    this.#serialize(work).catch((error: unknown) => this.#failed(error));
  }

  async #open(): Promise<void> {
    if (this.#mdns !== undefined) return;
    const makeSocket = await loadMulticast();
    this.#mdns = new Mdns(makeSocket, this.#hosts(), {
      onQuery: () => this.#step({ type: 'QueryReceived' }),
      onAnnouncement: (host, service, isGone) => {
        const announcement = readService(service);
        if (announcement !== undefined) this.#step({ type: 'AnnouncementReceived', host, announcement, isGone });
      },
      onError: (error) => this.#failed(error),
    });
  }

  /** Reopens the sockets and announces anew after a wake-up, because the network may have changed. */
  async #reopen(): Promise<void> {
    if (this.#mdns === undefined || this.#isClosed.value) return;
    await this.#stop();
    await this.#open();
    await this.#rotate();
    this.#step({ type: 'Missed' });
  }

  #failed(cause: unknown): void {
    this.#port.failed(
      new HearsayError('HEARSAY_LISTEN_FAILED', {
        field: 'nearby',
        message: 'Pals and people in this network cannot find this node. Another program may use UDP port 5353 alone.',
        cause,
      }),
    );
  }

  #hosts(): readonly string[] {
    const hosts = this.#port.host === LOOPBACK ? [] : localHosts().filter((host) => isIPv4(host));
    return hosts.length > 0 ? hosts : [LOOPBACK];
  }

  async #rotate(): Promise<void> {
    if (this.#isClosed.value || this.#mdns === undefined) return;
    const { id, name, showsPals, host } = this.#port;
    const { shown, key } = blindedIdOf(id, randomDigits());
    const ownId = randomDigits();
    const tags = this.#topicTags(ownId);
    const keys = new Set([key, ...[...tags.values()].flat().map((tag) => tag.key)]);
    const gate = await this.#port.openGate(
      `ws://${host}:0`,
      (given) => this.#search !== undefined || (showsPals && keys.has(given)),
    );
    await this.#withdraw();
    const announcement = {
      id: ownId,
      port: Number(new URL(gate.address).port),
      ...(showsPals && { disguise: shown }),
      ...(this.#search !== undefined && { name }),
    };
    const members = new Map(
      showsPals ? Array.from(tags, ([at, each]) => [at, withDecoys(each.map(({ tag }) => tag))]) : [],
    );
    this.#own = { announcement, members, gate };
    this.#step({ type: 'Rotated', id: announcement.id });
  }

  /** The tags of this node's topics, for each of its local addresses. */
  #topicTags(id: string): ReadonlyMap<string, readonly TopicTag[]> {
    // With more than `MAX_TAGS` topics, a random subset is announced: the hashes differ for each announcement.
    const topics = this.#port
      .topics()
      .map(({ topic }) => ({ topic, rank: topicTag(topic, id, '').key }))
      .sort((a, b) => (a.rank < b.rank ? -1 : 1))
      .slice(0, MAX_TAGS);
    return new Map(this.#hosts().map((host) => [host, topics.map(({ topic }) => topicTag(topic, id, host))]));
  }

  async #withdraw(): Promise<void> {
    const own = this.#own;
    this.#own = undefined;
    if (own === undefined) return;
    await Promise.all([own.gate.close(), this.#mdns?.withdraw(serviceOf(own.announcement))]);
  }

  async #stop(): Promise<void> {
    this.#cancelTimer();
    await this.#withdraw();
    await this.#mdns?.close();
    this.#mdns = undefined;
  }

  #step(input: NearbyInput): void {
    if (this.#mdns === undefined) return;
    for (const effect of this.#core.step(input, performance.now())) this.#perform(effect);
  }

  #announce(): void {
    const own = this.#own;
    if (own === undefined) return;
    this.#mdns?.announce((host) => serviceOf({ ...own.announcement, members: own.members.get(host) }));
  }

  #perform(effect: NearbyEffect): void {
    switch (effect.type) {
      case 'Query':
        return this.#mdns?.query();
      case 'Announce':
        return this.#announce();
      case 'Rotate':
        return this.#inBackground(() => this.#rotate());
      case 'Meet':
        return this.#port.meet(
          effect.peer,
          nearbyAddress(
            `ws://${effect.host}:${effect.announcement.port}`,
            blindedIdOf(effect.peer, effect.announcement.disguise ?? '').key,
          ),
        );
      case 'Visit':
        return this.#port.visit(
          effect.topic,
          nearbyAddress(
            `ws://${effect.host}:${effect.announcement.port}`,
            topicTag(effect.topic, effect.announcement.id, effect.host).key,
          ),
        );
      case 'Show':
        return this.#search?.subscriber.next(effect.people.map((neighbour) => this.#search!.search.person(neighbour)));
      case 'SetTimer':
        this.#cancelTimer();
        this.#cancelTimer = this.#port.clock.after(effect.delayMs, () => this.#step({ type: 'TimerFired' }));
        return;
      default:
        assertNever(effect);
    }
  }
}

/** Pads tags to `MAX_TAGS` with random ones and sorts them, so that observers cannot count this node's topics. */
function withDecoys(tags: readonly string[]): readonly string[] {
  const noise = Array.from({ length: MAX_TAGS - tags.length }, () => randomDigits().slice(0, 8));
  return [...tags, ...noise].sort();
}

function randomDigits(): string {
  return readHex(primitives().randomBytes(8), 0, 8);
}
