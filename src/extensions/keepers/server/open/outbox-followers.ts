/**
 * This instance's subscriptions to outboxes. A device follows all its friends with one request, and hears only of those
 * whose state differs from the one that it knows.
 */
import { readHex, writeHex, type PeerId } from '../../../../base/ids.ts';
import {
  DIGEST_BYTES,
  digestOf,
  FOLLOW_BYTES,
  introducing,
  MAX_FOLLOWED,
  STORE_ID_BYTES,
  WAITING,
  WAITING_ID_BYTES,
  type ChainEnds,
  type OutboxState,
} from '../../outbox-wire.ts';
import type { Subscriber } from '../../../../runtime/host/subscriptions/incoming-subscriptions.ts';
import { under, type KeeperDatabase } from '../../../../store/keeper/keeper-database.ts';
import { factOf } from './facts.ts';
import { asStore, headIn, lastPartOf, senderIndex, storePath } from './records.ts';

interface Follower {
  readonly subscriber: Subscriber;
  readonly paths: Set<string>;
}

interface Followed {
  /** The digest of the state that each follower knows. */
  readonly known: Map<Follower, string>;
  /** The number of the newest read whose result was told. An earlier read may end later. */
  toldRead: number;
}

const HEADS_PER_READ = 256;

export class OutboxFollowers {
  readonly #database: KeeperDatabase;
  readonly #followers = new Map<PeerId, Follower>();
  readonly #followed = new Map<string, Followed>();
  #reads = 0;

  constructor(database: KeeperDatabase) {
    this.#database = database;
  }

  /** A device has one subscription, which replaces its earlier one. */
  async subscribe(subscriber: Subscriber, accept: () => void): Promise<undefined> {
    const { peer } = subscriber;
    const index = await this.#database.range(...under(senderIndex(introducing(peer))));
    const waiting = new Uint8Array(index.length * WAITING_ID_BYTES);
    for (const [at, [key]] of index.entries())
      writeHex(lastPartOf(key).slice(1), waiting, at * WAITING_ID_BYTES, WAITING_ID_BYTES);
    accept();
    subscriber.give(factOf(WAITING, waiting));
    if (subscriber.ended) return;
    const follower: Follower = { subscriber, paths: new Set() };
    this.#followers.get(peer)?.subscriber.end('replaced');
    this.#followers.set(peer, follower);
    subscriber.onEnd(() => this.#leave(follower));
    return undefined;
  }

  /** Resolves once the device has been sent the states that it lacks. @returns the reason for a refusal */
  async follow(src: PeerId, entries: Uint8Array): Promise<string | undefined> {
    const follower = this.#followers.get(src);
    if (follower === undefined) return 'forbidden';
    const digests = new Map<string, string>();
    for (let at = 0; at < entries.length; at += FOLLOW_BYTES)
      digests.set(storePath(readHex(entries, at, STORE_ID_BYTES)), readHex(entries, at + STORE_ID_BYTES, DIGEST_BYTES));
    if (new Set([...follower.paths, ...digests.keys()]).size > MAX_FOLLOWED) return 'full';
    for (const [path, digest] of digests) {
      const followed = this.#followed.get(path) ?? { known: new Map<Follower, string>(), toldRead: 0 };
      this.#followed.set(path, followed);
      followed.known.set(follower, digest);
      follower.paths.add(path);
    }
    await this.check([...digests.keys()]);
    return undefined;
  }

  /** Tells the followers of these stores what has changed. By default it reads all, which makes up for lost hints. */
  async check(paths: readonly string[] = [...this.#followed.keys()]): Promise<void> {
    const due = paths.filter((path) => this.#followed.has(path));
    while (due.length > 0) {
      const some = due.splice(0, HEADS_PER_READ);
      const read = (this.#reads += 1);
      const records = await this.#database.get(some);
      for (const [at, path] of some.entries()) this.#tell(path, records[at], read);
    }
  }

  #tell(path: string, record: Uint8Array | undefined, read: number): void {
    const followed = this.#followed.get(path);
    if (followed === undefined || followed.toldRead > read) return;
    followed.toldRead = read;
    const stored = Object.entries(asStore(headIn(record))?.chains ?? {});
    const chains: ChainEnds = Object.fromEntries(stored.map(([name, { last }]) => [name, last]));
    const digest = digestOf(chains);
    const fact = factOf('outbox', { id: lastPartOf(path), chains } satisfies OutboxState);
    for (const [follower, known] of followed.known) {
      followed.known.set(follower, digest);
      if (known !== digest) follower.subscriber.give(fact);
    }
  }

  #leave(follower: Follower): void {
    const { subscriber, paths } = follower;
    if (this.#followers.get(subscriber.peer) === follower) this.#followers.delete(subscriber.peer);
    for (const path of paths) {
      const known = this.#followed.get(path)?.known;
      if (known?.delete(follower) === true && known.size === 0) this.#followed.delete(path);
    }
  }
}
