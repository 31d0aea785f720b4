/**
 * Replicates each instance's seekers to the rendezvous of the others, so that room mates meet at any instance.
 *
 * An instance hashes its seekers into buckets, and its heartbeat lists the version of each bucket that has any. The
 * others read only the buckets whose version has changed. A bucket is one record, which only its instance writes:
 *
 *     c/<token>/<bucket>    <token> <version> <offer> <offer> …
 *
 * It has the prefix and the first field of a reservation's record, so every release sweeps it after its instance.
 */
import { createHash } from 'node:crypto';
import { isPeerId, type PeerId } from '../../../../base/ids.ts';
import type { OfferedSeeker, Rendezvous, RendezvousCluster } from '../../../../network/peers/overlays/rendezvous.ts';
import {
  bytesOf,
  only,
  textOf,
  type Entry,
  type KeeperDatabase,
  type KeyRange,
} from '../../../../store/keeper/keeper-database.ts';

/** A bucket has eight seekers at the default of `--max-users`. */
const BUCKETS = 256;
/** A commit takes no further bucket once it has this many offers. A long one would delay the heartbeat. */
export const OFFERS_PER_COMMIT = 512;
const BUCKETS_PER_READ = 32;

export type Introducer = Pick<Rendezvous, 'offeredElsewhere' | 'withdrawnElsewhere'>;

/** The part of a heartbeat's commit that publishes offers. */
export interface OfferChanges {
  /** The versions of all buckets after the commit, for the heartbeat. */
  readonly versions: string;
  readonly puts: readonly Entry[];
  readonly clears: readonly KeyRange[];
}

export const bucketsOf = (token: string): string => `c/${token}/`;

/** The seekers of this instance. The limit on links bounds them. */
export class OwnOffers implements RendezvousCluster {
  readonly #token: string;
  readonly #onChange: () => void;
  readonly #buckets = Array.from({ length: BUCKETS }, () => new Map<PeerId, string>());
  /** Empty for a bucket without a record. No version is used twice. */
  readonly #versions = Array.from({ length: BUCKETS }, () => '');
  readonly #unwritten = new Set<number>();
  #commits = 0;

  constructor(token: string, onChange: () => void) {
    this.#token = token;
    this.#onChange = onChange;
  }

  get hasChanges(): boolean {
    return this.#unwritten.size > 0;
  }

  offer(seeker: OfferedSeeker): void {
    this.#set(seeker.peer, encode(seeker));
  }

  withdraw(peer: PeerId): void {
    this.#set(peer, undefined);
  }

  /** Call it when the database may lack a change that was taken, or may have lost a record. */
  rewriteAll(): void {
    for (let at = 0; at < BUCKETS; at += 1) this.#unwritten.add(at);
  }

  takeChanges(): OfferChanges {
    this.#commits += 1;
    const version = this.#commits.toString(36);
    const puts: Entry[] = [];
    const clears: KeyRange[] = [];
    let count = 0;
    for (const at of this.#unwritten) {
      if (count >= OFFERS_PER_COMMIT) break;
      const key = bucketsOf(this.#token) + at;
      const offers = [...(this.#buckets[at]?.values() ?? [])];
      if (offers.length === 0) clears.push(only(key));
      else puts.push([key, bytesOf([this.#token, version, ...offers].join(' '))]);
      this.#versions[at] = offers.length === 0 ? '' : version;
      this.#unwritten.delete(at);
      count += offers.length;
    }
    return { versions: this.#versions.join(','), puts, clears };
  }

  #set(peer: PeerId, offer: string | undefined): void {
    // Users do not know the token, so they cannot choose ids that crowd one bucket.
    const hash = createHash('sha256').update(this.#token + peer);
    const at = hash.digest().readUInt32BE() % BUCKETS;
    const bucket = this.#buckets[at];
    if (bucket === undefined || bucket.get(peer) === offer) return;
    if (offer === undefined) bucket.delete(peer);
    else bucket.set(peer, offer);
    this.#unwritten.add(at);
    this.#onChange();
  }
}

/** The seekers of the other instances, as this one has last read them. */
export class OtherOffers {
  readonly #database: KeeperDatabase;
  readonly #introducer: Introducer;
  /** By the key of the record. */
  readonly #buckets = new Map<string, { readonly version: string; readonly offers: ReadonlySet<string> }>();
  /** Oldest first. A peer that has moved has two, until its former instance notices or counts as dead. */
  readonly #offers = new Map<PeerId, string[]>();

  constructor(database: KeeperDatabase, introducer: Introducer) {
    this.#database = database;
    this.#introducer = introducer;
  }

  /** Calls must not overlap. @param heartbeats the token of each other instance, with its buckets' versions */
  async follow(heartbeats: readonly (readonly [token: string, versions: string])[]): Promise<void> {
    const listed = new Map<string, string>();
    for (const [token, versions] of heartbeats)
      for (const [at, version] of versions.split(',', BUCKETS).entries())
        if (version !== '') listed.set(bucketsOf(token) + at, version);
    const changed = [...listed].filter(([key, version]) => this.#buckets.get(key)?.version !== version);
    while (changed.length > 0) {
      const some = changed.splice(0, BUCKETS_PER_READ);
      // A record may be newer than the heartbeat, or gone. Then a later heartbeat lists another version.
      const records = await this.#database.get(some.map(([key]) => key));
      for (const [i, [key, version]] of some.entries()) this.#replace(key, version, offersIn(records[i]));
    }
    for (const key of this.#buckets.keys()) if (!listed.has(key)) this.#replace(key, '', new Set());
  }

  #replace(key: string, version: string, offers: ReadonlySet<string>): void {
    const before = this.#buckets.get(key)?.offers ?? new Set();
    if (version === '') this.#buckets.delete(key);
    else this.#buckets.set(key, { version, offers });
    // Additions go first, so that a changed offer is never withdrawn in between.
    for (const offer of offers) if (!before.has(offer)) this.#change(offer, (all) => all.push(offer));
    for (const offer of before) if (!offers.has(offer)) this.#change(offer, (all) => all.splice(all.indexOf(offer), 1));
  }

  #change(offer: string, edit: (offersOfPeer: string[]) => unknown): void {
    const [peer] = offer.split(',', 1);
    if (!isPeerId(peer)) return;
    const all = this.#offers.get(peer) ?? [];
    const before = all.at(-1);
    edit(all);
    const newest = all.at(-1);
    if (newest === undefined) {
      this.#offers.delete(peer);
      this.#introducer.withdrawnElsewhere(peer);
    } else {
      this.#offers.set(peer, all);
      if (newest !== before) this.#introducer.offeredElsewhere(decode(peer, newest));
    }
  }
}

function offersIn(record: Uint8Array | undefined): ReadonlySet<string> {
  return new Set(textOf(record).split(' ').slice(2));
}

/** `<peer>,<record in base64>,<tags>`, with a dot after each tag. A blind seeker has no third field. */
function encode({ peer, record, tags }: OfferedSeeker): string {
  const blind = `${peer},${Buffer.from(record).toString('base64')}`;
  return tags === undefined ? blind : `${blind},${tags.map((tag) => `${tag}.`).join('')}`;
}

function decode(peer: PeerId, offer: string): OfferedSeeker {
  const [, record = '', tags] = offer.split(',');
  return {
    peer,
    record: new Uint8Array(Buffer.from(record, 'base64')),
    tags: tags?.split('.').slice(0, -1).map(Number),
  };
}
