/**
 * Finds pals and people in the same network. Shell: the neighbourhood decides. In browsers, no-nearby.ts takes its
 * place.
 */
import { isIPv4 } from 'node:net';
import { localHosts, onWake } from '#platform';
import { BehaviorSubject, filter, Observable, ReplaySubject, share, takeUntil } from 'rxjs';
import type { Subscriber } from 'rxjs';
import { primitives } from '../../base/crypto/index.ts';
import { assertNever, HearsayError } from '../../base/errors.ts';
import { readHex } from '../../base/ids.ts';
import { gateAt } from '../../transport/address/door.ts';
import type { Listening } from '../../transport/transport.ts';
import { MAX_TAGS, readService, serviceOf } from './announcement.ts';
import type { Announcement } from './announcement.ts';
import { disguiseOf, memberMark } from './disguise.ts';
import type { MemberMark } from './disguise.ts';
import { loadMulticast, LocalNetwork } from './local-network.ts';
import { Neighbourhood } from './neighbourhood.ts';
import type { NearbyEffect, NearbyInput } from './neighbourhood.ts';
import type { Nearby, NearbyPerson, NearbyPort } from './port.ts';
import { Search } from './search.ts';

/** How long a search for people lasts. */
const SEARCH_MS: number = 10 * 60_000;
const LOOPBACK = '127.0.0.1';

/** A name, a port and a salt, which we use for 15 minutes. */
interface Appearance {
  readonly announcement: Announcement;
  /** Tags for members of our topics, by our address in each network. */
  readonly members: ReadonlyMap<string, readonly string[]>;
  readonly gate: Listening;
}

export function makeNearby(port: NearbyPort): Nearby {
  return new NearbyInNetwork(port);
}

class NearbyInNetwork implements Nearby {
  readonly people$: Observable<readonly NearbyPerson[]>;
  readonly #port: NearbyPort;
  readonly #core: Neighbourhood;
  #network: LocalNetwork | undefined;
  #own: Appearance | undefined;
  #search: { readonly search: Search; readonly subscriber: Subscriber<readonly NearbyPerson[]> } | undefined;
  #cancelTimer: () => void = () => undefined;
  /** Whatever opens or closes something waits for the last that did. */
  #last: Promise<void> = Promise.resolve();
  readonly #stopWaking: () => void;
  readonly #isClosed = new BehaviorSubject(false);

  constructor(port: NearbyPort) {
    this.#port = port;
    this.#core = new Neighbourhood({
      missing: () => port.missing(),
      isDisguise: (disguise, peer) => disguiseOf(peer, disguise).shown === disguise,
      lonely: () => port.topics().flatMap(({ topic, isAlone }) => (isAlone ? topic : [])),
      isMember: (host, { id, members = [] }, topic) => members.includes(memberMark(topic, id, host).tag),
    });
    this.#stopWaking = onWake(() => this.#later(() => this.#reopen()));
    this.people$ = new Observable<readonly NearbyPerson[]>((subscriber) => this.#look(subscriber)).pipe(
      takeUntil(this.#isClosed.pipe(filter(Boolean))),
      share({ connector: () => new ReplaySubject(1) }),
    );
  }

  async start(): Promise<void> {
    if (!this.#port.showsPals) return;
    await this.#open();
    this.#step({ type: 'Missed' });
    await this.#inTurn(() => this.#renew());
  }

  missed(): void {
    if (this.#port.showsPals) this.#step({ type: 'Missed' });
  }

  topicOpened(): void {
    if (this.#port.showsPals) this.#step({ type: 'TopicOpened' });
  }

  async close(): Promise<void> {
    this.#isClosed.next(true);
    this.#stopWaking();
    await this.#inTurn(() => this.#disappear());
  }

  // People.

  #look(subscriber: Subscriber<readonly NearbyPerson[]>): () => void {
    const search = new Search(this.#port);
    const begun = this.#inTurn(async () => {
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
      this.#later(async () => {
        this.#search = undefined;
        await search.end();
        if (this.#network === undefined) return;
        this.#step({ type: 'LookChanged', isLooking: false });
        if (!this.#port.showsPals) await this.#disappear();
      });
    };
  }

  // The network.

  #inTurn(work: () => Promise<void> | void): Promise<void> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    return done;
  }

  #later(work: () => Promise<void>): void {
    this.#inTurn(work).catch((error: unknown) => this.#failed(error));
  }

  async #open(): Promise<void> {
    if (this.#network !== undefined) return;
    const makeSocket = await loadMulticast();
    this.#network = new LocalNetwork(makeSocket, this.#hosts(), {
      onAsked: () => this.#step({ type: 'Asked' }),
      onTold: (host, service, isGone) => {
        const announcement = readService(service);
        if (announcement !== undefined) this.#step({ type: 'Told', host, announcement, isGone });
      },
      onError: (error) => this.#failed(error),
    });
  }

  /** We may be in another network. */
  async #reopen(): Promise<void> {
    if (this.#network === undefined || this.#isClosed.value) return;
    await this.#disappear();
    await this.#open();
    await this.#renew();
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

  async #renew(): Promise<void> {
    if (this.#isClosed.value || this.#network === undefined) return;
    const { id, name, showsPals, host } = this.#port;
    const { shown, key } = disguiseOf(id, randomDigits());
    const ownId = randomDigits();
    const marks = this.#marks(ownId);
    const keys = new Set([key, ...[...marks.values()].flat().map((mark) => mark.key)]);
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
      showsPals ? Array.from(marks, ([at, each]) => [at, withNoise(each.map(({ tag }) => tag))]) : [],
    );
    this.#own = { announcement, members, gate };
    this.#step({ type: 'Renewed', id: announcement.id });
  }

  /** How members of our topics recognise us at each of our addresses. */
  #marks(id: string): ReadonlyMap<string, readonly MemberMark[]> {
    // With more topics, chance chooses: the hashes are new each time.
    const topics = this.#port
      .topics()
      .map(({ topic }) => ({ topic, dice: memberMark(topic, id, '').key }))
      .sort((a, b) => (a.dice < b.dice ? -1 : 1))
      .slice(0, MAX_TAGS);
    return new Map(this.#hosts().map((host) => [host, topics.map(({ topic }) => memberMark(topic, id, host))]));
  }

  async #withdraw(): Promise<void> {
    const own = this.#own;
    this.#own = undefined;
    if (own === undefined) return;
    await Promise.all([own.gate.close(), this.#network?.untell(serviceOf(own.announcement))]);
  }

  async #disappear(): Promise<void> {
    this.#cancelTimer();
    await this.#withdraw();
    await this.#network?.close();
    this.#network = undefined;
  }

  #step(input: NearbyInput): void {
    if (this.#network === undefined) return;
    for (const effect of this.#core.step(input, performance.now())) this.#perform(effect);
  }

  #tell(): void {
    const own = this.#own;
    if (own === undefined) return;
    this.#network?.tell((host) => serviceOf({ ...own.announcement, members: own.members.get(host) }));
  }

  #perform(effect: NearbyEffect): void {
    switch (effect.type) {
      case 'Ask':
        return this.#network?.ask();
      case 'Tell':
        return this.#tell();
      case 'Renew':
        return this.#later(() => this.#renew());
      case 'Meet':
        return this.#port.meet(
          effect.peer,
          gateAt(
            `ws://${effect.host}:${effect.announcement.port}`,
            disguiseOf(effect.peer, effect.announcement.disguise ?? '').key,
          ),
        );
      case 'Visit':
        return this.#port.visit(
          effect.topic,
          gateAt(
            `ws://${effect.host}:${effect.announcement.port}`,
            memberMark(effect.topic, effect.announcement.id, effect.host).key,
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

/** Always as many tags, sorted, so that nobody can count our topics. */
function withNoise(tags: readonly string[]): readonly string[] {
  const noise = Array.from({ length: MAX_TAGS - tags.length }, () => randomDigits().slice(0, 8));
  return [...tags, ...noise].sort();
}

function randomDigits(): string {
  return readHex(primitives().randomBytes(8), 0, 8);
}
