/**
 * Records in the shared database which instances run, and at which of them each reservation and each seeker is:
 *
 * - `i/<token>` has an instance's private URL, its heartbeat, and the versions of its buckets of seekers. The token is
 *   random, and new in each process.
 * - `c/<reservation id>` has the token of the instance that granted it last, and the peer that holds it.
 * - `c/<token>/<bucket>` has some of that instance's seekers (offers.ts).
 *
 * All are soft state. Each round, an instance writes again what is missing of its own, so an outage, a restored
 * backup, and a sweep that took it for dead all heal. No instance reads another's clock.
 */
import type { Clock } from '../../../../base/clock.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { KeyedMutex } from '../../../../base/util/keyed-mutex.ts';
import type { RendezvousCluster } from '../../../../network/peers/overlays/rendezvous.ts';
import type { RelayServer } from '../../../../network/relay/relay-server.ts';
import {
  bytesOf,
  only,
  pagesOf,
  textOf,
  under,
  type KeeperDatabase,
} from '../../../../store/keeper/keeper-database.ts';
import { bucketsOf, OtherOffers, OwnOffers, type Introducer } from './offers.ts';

const INSTANCES = 'i/';
const RESERVATIONS = 'c/';
/** An instance counts as dead once another has seen the same heartbeat in this many rounds of its own: a minute. */
export const DEAD_ROUNDS = 12;
/** A later round repeats a write that has lost this many races. */
const MAX_TRIES = 3;
/** The records that one round corrects, and those that it sweeps. A long round would delay the heartbeat. */
const MAX_REPAIRS = 256;
/** The most claims that wait for the database, so that requests for reservations cannot fill its queue. */
const MAX_PENDING = 512;
/** Changes of seekers gather for this long before a write or a read, so that no user sets the rate of queries. */
export const GATHER_MS = 50;

export interface Home {
  readonly token: string;
  /** Empty for an instance without `--instance-url`. */
  readonly url: string;
}

export type Misconfiguration = 'no-instance-url' | 'same-instance-url';
type Task = 'beat' | 'follow';
type Reservations = Pick<RelayServer, 'reservations' | 'forget'>;

export interface RegistryPort {
  readonly server: Reservations;
  readonly rendezvous: Introducer;
  readonly clock: Clock;
  warn(what: Misconfiguration): void;
}

export class Registry {
  readonly #database: KeeperDatabase;
  readonly #self: Home;
  readonly #port: RegistryPort;
  readonly #ownOffers: OwnOffers;
  readonly #otherOffers: OtherOffers;
  /** Keeps the writes of the heartbeat from overlapping, and likewise the reads of the others' seekers. */
  readonly #turns = new KeyedMutex();
  readonly #due = new Set<Task>();
  /** The reservations whose record may name this instance. */
  readonly #written = new Set<string>();
  /** Those that were granted here, and have yet to replace another instance's record. */
  readonly #fresh = new Set<string>();
  readonly #reconciling = new Map<string, Promise<boolean>>();
  /** The other instances' records, each with the round in which it last changed. */
  #others = new Map<string, { readonly text: string; readonly round: number }>();
  /** Reservations and buckets of instances that are gone, whose records the next rounds delete. */
  #orphans: string[] = [];
  #round = 0;
  /** The heartbeat that this instance has last tried to write. */
  #heartbeat = '';
  #hasLeft = false;

  constructor(database: KeeperDatabase, self: Home, port: RegistryPort) {
    this.#database = database;
    this.#self = self;
    this.#port = port;
    this.#ownOffers = new OwnOffers(self.token, () => this.#soon('beat'));
    this.#otherOffers = new OtherOffers(database, port.rendezvous);
    database.onHint?.((key) => {
      if (key.startsWith(INSTANCES)) return this.#soon('follow');
      const call = key.slice(RESERVATIONS.length);
      if (key.startsWith(RESERVATIONS) && this.#written.has(call)) this.#reconcile(call).catch(() => undefined);
    });
  }

  get instances(): number {
    return this.#others.size + 1;
  }

  /** Takes this instance's seekers, for the others. */
  get seekers(): RendezvousCluster {
    return this.#ownOffers;
  }

  /** Moves a reservation that was just granted to this instance. @returns `false` if another peer holds it */
  async claim(call: string): Promise<boolean> {
    this.#fresh.add(call);
    // Above the bound, the next round writes the record.
    return this.#reconciling.size >= MAX_PENDING || this.#reconcile(call);
  }

  /** The other instance at which a reservation lives, if it has registered an address. */
  async homeOf(call: string): Promise<Home | undefined> {
    return this.#homeAt(fieldsOf(await this.#read(RESERVATIONS + call))[0]);
  }

  /** Those of the reservations that have a {@link homeOf}, with one read for all, and one for each instance. */
  async elsewhere(calls: readonly string[]): Promise<readonly string[]> {
    const records = await this.#database.get(calls.map((call) => RESERVATIONS + call));
    const tokens = records.map((record) => fieldsOf(record)[0]);
    const homes = await Promise.all([...new Set(tokens)].map((token) => this.#homeAt(token)));
    return calls.filter((_, at) => homes.some((home) => home !== undefined && home.token === tokens[at]));
  }

  async #homeAt(token: string): Promise<Home | undefined> {
    if (token === '' || token === this.#self.token) return undefined;
    const [url] = fieldsOf(await this.#read(INSTANCES + token));
    // A record with this instance's own URL is that of its predecessor.
    return url === '' || url === this.#self.url ? undefined : { token, url };
  }

  /** Sends a heartbeat, makes up for lost hints and failed writes, and sweeps. Rounds must not overlap. */
  async round(): Promise<void> {
    for (const call of this.#fresh) if (this.#holderOf(call) === undefined) this.#fresh.delete(call);
    await this.#turns.run('beat', () => this.#beat());
    this.#round += 1;
    await this.#sweepInstances();
    const calls = [...new Set([...this.#written, ...this.#port.server.reservations.keys()])];
    const records = await this.#database.get(calls.map((call) => RESERVATIONS + call));
    const wrong = calls.filter((call, i) => this.#fresh.has(call) || textOf(records[i]) !== this.#recordFor(call));
    if (this.#round % DEAD_ROUNDS === 0) this.#orphans = await this.#findOrphans();
    const repairs = [...wrong.slice(0, MAX_REPAIRS), ...this.#orphans.splice(0, MAX_REPAIRS)];
    await Promise.all(repairs.map((call) => this.#reconcile(call)));
    await this.#turns.run('follow', () => this.#follow());
  }

  /** Ends the forwarding to this instance, and withdraws its seekers. The others sweep its reservations. */
  leave(): Promise<void> {
    this.#hasLeft = true;
    return this.#turns.run('beat', async () => {
      const guard = INSTANCES + this.#self.token;
      const clears = [only(guard), under(bucketsOf(this.#self.token))];
      await this.#database.commit({ guard, was: await this.#read(guard), clears });
    });
  }

  /** At most one run of each task waits. The next round makes up for one that fails. */
  #soon(task: Task): void {
    if (this.#due.has(task)) return;
    this.#due.add(task);
    const run = (): Promise<void> => {
      this.#due.delete(task);
      return task === 'beat' ? this.#beat() : this.#follow();
    };
    this.#port.clock.after(GATHER_MS, () => void this.#turns.run(task, run).catch(() => undefined));
  }

  /** Writes the heartbeat, in one commit with the buckets whose versions it changes. */
  async #beat(): Promise<void> {
    if (this.#hasLeft) return;
    const guard = INSTANCES + this.#self.token;
    const was = await this.#read(guard);
    // The last commit has failed, or a sweep or a restored backup has undone it.
    if (textOf(was) !== this.#heartbeat) this.#ownOffers.rewriteAll();
    const { versions, puts, clears } = this.#ownOffers.takeChanges();
    this.#heartbeat = `${this.#self.url} ${this.#round} ${versions}`;
    await this.#database.commit({ guard, was, clears, puts: [[guard, bytesOf(this.#heartbeat)], ...puts] });
    if (this.#ownOffers.hasChanges) this.#soon('beat');
  }

  async #follow(): Promise<void> {
    const records = await this.#database.range(...under(INSTANCES));
    const heartbeats = records.map(([key, record]) => [key.slice(INSTANCES.length), fieldsOf(record)[2]] as const);
    await this.#otherOffers.follow(heartbeats.filter(([token]) => token !== this.#self.token));
  }

  #reconcile(call: string): Promise<boolean> {
    const running = this.#reconciling.get(call) ?? this.#settle(call).finally(() => this.#reconciling.delete(call));
    this.#reconciling.set(call, running);
    return running;
  }

  /** Writes or deletes a record, or ends a reservation that has moved. @returns `false` if another peer holds it */
  async #settle(call: string): Promise<boolean> {
    const key = RESERVATIONS + call;
    for (let tries = 0; tries < MAX_TRIES; tries += 1) {
      const was = await this.#read(key);
      const [token, recordedPeer] = fieldsOf(was);
      const isElsewhere = token !== this.#self.token && (await this.#isRegistered(token));
      const peer = this.#holderOf(call);
      // A reservation id is public, so only the same peer may move it.
      if (isElsewhere && !(peer === recordedPeer && this.#fresh.has(call))) {
        this.#written.delete(call);
        if (peer !== undefined) this.#port.server.forget(peer);
        return peer === undefined || peer === recordedPeer;
      }
      if (!(await this.#swap(key, was, this.#recordFor(call)))) continue;
      this.#fresh.delete(call);
      if (peer === undefined) this.#written.delete(call);
      else this.#written.add(call);
      break;
    }
    return true;
  }

  async #sweepInstances(): Promise<void> {
    const records = await this.#database.range(...under(INSTANCES));
    const before = this.#others;
    this.#others = new Map();
    for (const [key, record] of records) {
      if (key === INSTANCES + this.#self.token) continue;
      const text = textOf(record);
      const last = before.get(key);
      const round = last?.text === text ? last.round : this.#round;
      if (last !== undefined && last.text !== text) this.#compareUrl(fieldsOf(record)[0]);
      if (this.#round - round < DEAD_ROUNDS) this.#others.set(key, { text, round });
      else await this.#swap(key, record, undefined);
    }
  }

  /** @param url that of another instance which is running now */
  #compareUrl(url: string): void {
    if (this.#self.url === '') this.#port.warn('no-instance-url');
    else if (url === this.#self.url) this.#port.warn('same-instance-url');
  }

  async #findOrphans(): Promise<string[]> {
    const orphans: string[] = [];
    for await (const page of pagesOf(this.#database, under(RESERVATIONS))) {
      for (const [key, record] of page) {
        if (key.startsWith(bucketsOf(this.#self.token))) continue;
        const call = key.slice(RESERVATIONS.length);
        const [token] = fieldsOf(record);
        if (!this.#written.has(call) && !this.#others.has(INSTANCES + token)) orphans.push(call);
      }
      if (orphans.length >= DEAD_ROUNDS * MAX_REPAIRS) break;
    }
    return orphans;
  }

  #holderOf(call: string): PeerId | undefined {
    return this.#port.server.reservations.get(call)?.peer;
  }

  #recordFor(call: string): string | undefined {
    const peer = this.#holderOf(call);
    return peer === undefined ? undefined : `${this.#self.token} ${peer}`;
  }

  async #isRegistered(token: string): Promise<boolean> {
    return token !== '' && (await this.#read(INSTANCES + token)) !== undefined;
  }

  async #read(key: string): Promise<Uint8Array | undefined> {
    const [value] = await this.#database.get([key]);
    return value;
  }

  /** @param text `undefined` deletes the record */
  async #swap(guard: string, was: Uint8Array | undefined, text: string | undefined): Promise<boolean> {
    if (textOf(was) === (text ?? '')) return true;
    if (text === undefined) return this.#database.commit({ guard, was, clears: [only(guard)] });
    return this.#database.commit({ guard, was, puts: [[guard, bytesOf(text)]] });
  }
}

function fieldsOf(record: Uint8Array | undefined): readonly [string, string, string] {
  const [first = '', second = '', third = ''] = textOf(record).split(' ', 3);
  return [first, second, third];
}
