/**
 * The address book. For each peer, it holds the peer's newest signed address record, and the addresses at which this
 * node has reached it. For each topic, it holds the known members. The book is kept in memory, and
 * address-manager.ts saves it to disk.
 */
import * as z from 'zod/mini';
import { ofLargestOwner } from '../../../base/util/fair-eviction.ts';
import { HearsayError } from '../../../base/errors.ts';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { decodePayload, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { ContactBook } from '../../hyparview/contacts/contact-book.ts';
import { MAX_ADDRESS_LENGTH, parseAddress } from '../../../transport/address/address.ts';
import {
  MAX_RECORD_LIFE_MS,
  readAddressRecord,
  type AddressRecord,
  type ReadRecord,
  type RecordReason,
} from './address-record.ts';
import { AddressRecordCache } from './address-record-cache.ts';

/** The most addresses to remember for one peer at which a dial has succeeded (our choice). */
export const MAX_WORKED = 8;
/** The most topics to remember; the least recently joined goes first (our choice: the benchmarks use 200). */
const MAX_TOPICS = 256;

/** The result of offering an address record to the address book. `changed`: it replaced the peer's stored record. */
export type LearnResult =
  | { readonly ok: true; readonly id: PeerId; readonly changed: boolean }
  | { readonly ok: false; readonly reason: RecordReason | 'ourselves' | 'full' };

export interface AddressBookOptions {
  readonly self: PeerId;
  /** The most peers that are not pals (`limits.maxAddressRecords`). Pals are bounded by `limits.maxPals`. */
  readonly maxRecords: number;
  /** The most known members of one topic (`limits.maxTopicRecords`). */
  readonly maxTopicRecords: number;
  /** Whether the user added this peer. A peer that merely added the user does not count, since anybody can. */
  isPal(peer: PeerId): boolean;
  /** Whether a stranger's address may be dialled. It keeps strangers from directing dials into private networks. */
  allows(address: string): boolean;
}

interface KnownRecord {
  readonly bytes: Uint8Array;
  /** The time by which the record has expired. For a saved record this is an upper bound that needs no verification. */
  readonly untilMs: number;
  /** The verified record, or `undefined` if the saved bytes turn out to be invalid or expired. */
  readonly read: AddressRecord | undefined;
}

interface KnownPeer {
  /** Addresses at which the peer was reached, most recent first. */
  readonly worked: readonly string[];
  /** When the peer was last reached, in ms since 1970, or 0 if never. */
  readonly workedMs: number;
  /** When the entry was last written, ms since 1970. */
  readonly writtenMs: number;
  readonly record: KnownRecord | undefined;
  /** The peer that sent the record. "" if the record was loaded from disk, or came through an overlay. */
  readonly from: PeerId | '';
}

const BLANK: KnownPeer = Object.freeze({ worked: [], workedMs: 0, writtenMs: 0, record: undefined, from: '' });

const saved = z.object({
  version: z.literal(1),
  entries: z.array(
    z.object({
      peer: z.custom<PeerId>(isPeerId),
      worked: z.array(z.string().check(z.maxLength(MAX_ADDRESS_LENGTH))).check(z.maxLength(MAX_WORKED)),
      workedMs: z.int().check(z.minimum(0)),
      writtenMs: z.int().check(z.minimum(0)),
      record: z.nullable(z.custom<Uint8Array>(isBytes)),
    }),
  ),
  /** In each topic, the first `worked` entries of `peers` are former neighbours. */
  topics: z
    .array(
      z.object({ topic: z.string(), peers: z.array(z.custom<PeerId>(isPeerId)), worked: z.int().check(z.minimum(0)) }),
    )
    .check(z.maxLength(MAX_TOPICS)),
});

export class AddressBook {
  readonly #options: AddressBookOptions;
  readonly #recordCache = new AddressRecordCache();
  readonly #entries = new Map<PeerId, KnownPeer>();
  /** Each topic's known members, least recently used topic first. They hold ids only; `#entries` has the addresses. */
  readonly #topics = new Map<string, ContactBook>();

  constructor(options: AddressBookOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#entries.size;
  }

  /**
   * Where to dial a peer, best first: addresses that worked, then those in its record. A stranger's private ones are
   * left out unless they worked, against request forgery.
   */
  addressesOf(peer: PeerId, nowMs: number): string[] {
    const entry = this.#entries.get(peer);
    if (entry === undefined) return [];
    const trusted = this.#options.isPal(peer);
    const told = liveRecord(entry, nowMs)?.read?.addresses ?? (trusted ? lastAddresses(entry) : []);
    return [...new Set([...entry.worked, ...told.filter((address) => trusted || this.#options.allows(address))])];
  }

  /** A peer's newest unexpired record, as signed, for forwarding to others. */
  recordOf(peer: PeerId, nowMs: number): Uint8Array | undefined {
    const entry = this.#entries.get(peer);
    return entry === undefined ? undefined : liveRecord(entry, nowMs)?.bytes;
  }

  /** Records that the peer was reached at the address. @returns whether the book did not have that address yet */
  worked(peer: PeerId, address: string, nowMs: number): boolean {
    if (peer === this.#options.self) return false;
    const { url } = parseAddress(address);
    const before = this.#entries.get(peer) ?? BLANK;
    const worked = [url, ...before.worked.filter((other) => other !== url)].slice(0, MAX_WORKED);
    this.#entries.set(peer, { ...before, worked, workedMs: nowMs, writtenMs: nowMs });
    this.#trim(nowMs);
    return !before.worked.includes(url);
  }

  /** Whether we reached the peer at the address, as far as we remember. */
  hasWorked(peer: PeerId, address: string): boolean {
    return this.#entries.get(peer)?.worked.includes(parseAddress(address).url) === true;
  }

  /** When an address of the peer last worked, ms since 1970, or 0. */
  workedMs(peer: PeerId): number {
    return this.#entries.get(peer)?.workedMs ?? 0;
  }

  /** Parses and verifies a record without storing it. Never throws. */
  read(bytes: Uint8Array, nowMs: number): ReadRecord {
    return this.#recordCache.read(bytes, nowMs);
  }

  /**
   * Stores a record if it is newer. It may come from any peer, because it is signed. A record from its own signer also
   * replaces a newer one: the signer's clock may have been ahead when it made that one. Never throws.
   * @param from the peer that sent the record
   */
  learn(bytes: Uint8Array, nowMs: number, from: PeerId | '' = ''): LearnResult {
    const result = this.read(bytes, nowMs);
    if (!result.ok) return result;
    const { record } = result;
    const { id } = record;
    if (id === this.#options.self) return { ok: false, reason: 'ourselves' };
    const before = this.#entries.get(id) ?? BLANK;
    // The stored sequence number counts even after expiry: an older record that lasts longer must not replace it.
    const known = before.record?.read?.seq ?? -1;
    if (from === id ? known === record.seq : known >= record.seq) return { ok: true, id, changed: false };
    const kept = { bytes: bytes.slice(), untilMs: record.expiresMs, read: record };
    this.#entries.set(id, { ...before, writtenMs: nowMs, record: kept, from });
    this.#trim(nowMs);
    return this.#entries.has(id) ? { ok: true, id, changed: true } : { ok: false, reason: 'full' };
  }

  /** The known members of a topic. @param topic its name on the wire */
  topic(topic: string): ContactBook {
    const book = this.#topics.get(topic) ?? new ContactBook(this.#options.maxTopicRecords);
    this.#topics.delete(topic);
    this.#topics.set(topic, book);
    keepNewest(this.#topics, MAX_TOPICS);
    return book;
  }

  toBytes(): Uint8Array {
    const topics = [...this.#topics].map(([topic, book]) => ({
      topic,
      peers: book.entries.map(({ peer }) => peer),
      worked: book.workedCount,
    }));
    const entries = [...this.#entries].map(([peer, { worked, workedMs, writtenMs, record }]) => ({
      peer,
      worked,
      workedMs,
      writtenMs,
      record: record?.bytes ?? null,
    }));
    return encodePayload({ version: 1, entries, topics }, Infinity);
  }

  /**
   * Decodes a saved book. The size limit waits for the next change, since a starting node does not know its pals yet.
   * @throws HearsayError `HEARSAY_STORE_DAMAGED`
   */
  static fromBytes(bytes: Uint8Array, options: AddressBookOptions, nowMs: number): AddressBook {
    const decoded = decodePayload(bytes);
    const read = saved.safeParse(decoded.ok ? decoded.value : undefined);
    if (!read.success)
      throw new HearsayError('HEARSAY_STORE_DAMAGED', {
        field: 'address book',
        message: 'The saved address book is unreadable. A new one fills as peers connect.',
      });
    const book = new AddressBook(options);
    for (const { peer, record, workedMs, writtenMs, ...entry } of read.data.entries) {
      const untilMs = Math.min(writtenMs, nowMs) + MAX_RECORD_LIFE_MS;
      book.#entries.set(peer, {
        ...entry,
        // Clamp times from a clock that was ahead, which would shield these entries from eviction.
        workedMs: Math.min(workedMs, nowMs),
        writtenMs: Math.min(writtenMs, nowMs),
        from: '',
        record: record === null ? undefined : book.#unread(record, untilMs, nowMs),
      });
    }
    for (const { topic, peers, worked } of read.data.topics) {
      const contacts = book.topic(topic);
      for (const [at, peer] of peers.entries()) contacts.restore({ peer, record: undefined }, at < worked);
    }
    return book;
  }

  /** A saved record is verified on first use: most belong to peers whom this run never dials. */
  #unread(bytes: Uint8Array, untilMs: number, nowMs: number): KnownRecord {
    let result: ReadRecord | undefined;
    const verified = (): ReadRecord => (result ??= this.read(bytes, nowMs));
    return {
      bytes,
      untilMs,
      get read() {
        const known = verified();
        return known.ok ? known.record : undefined;
      },
    };
  }

  /**
   * Evicts non-pals beyond `maxRecords`: those with nothing to dial, then those never reached, then those reached
   * longest ago. Of the never reached, the busiest sender's oldest goes first, so that it cannot push out others'.
   */
  #trim(nowMs: number): void {
    const strangers = [...this.#entries].filter(([peer]) => !this.#options.isPal(peer));
    let excess = strangers.length - this.#options.maxRecords;
    if (excess <= 0) return;
    const isDead = ([, entry]: readonly [PeerId, KnownPeer]): boolean =>
      entry.workedMs === 0 && (entry.record?.untilMs ?? -Infinity) <= nowMs;
    const order = strangers.sort(
      (a, b) =>
        Number(isDead(b)) - Number(isDead(a)) || a[1].workedMs - b[1].workedMs || a[1].writtenMs - b[1].writtenMs,
    );
    for (; excess > 0; excess -= 1) {
      const unreached = isDead(order[0]!) ? [] : order.filter(([, entry]) => entry.workedMs === 0);
      const [next = order[0]!] = ofLargestOwner(unreached, ([, entry]) => entry.from);
      this.#entries.delete(next[0]);
      order.splice(order.indexOf(next), 1);
    }
  }
}

/** Of an expired record. A pal who has always dialled us has no other address after a long weekend. */
function lastAddresses({ record }: KnownPeer): readonly string[] {
  const read = record && readAddressRecord(record.bytes, undefined);
  return read?.ok === true ? read.record.addresses : [];
}

function liveRecord({ record }: KnownPeer, nowMs: number): KnownPeer['record'] {
  return (record?.read?.expiresMs ?? -Infinity) > nowMs ? record : undefined;
}
