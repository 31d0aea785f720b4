/**
 * The address book: for each peer its newest signed record and the addresses that worked, and for each topic the
 * members we know. In RAM only; addresses.ts keeps its bytes on disk.
 */
import * as z from 'zod/mini';
import { ofLargestOwner } from '../../../base/util/largest-owner.ts';
import { HearsayError } from '../../../base/errors.ts';
import { isPeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/keep-newest.ts';
import { decodePayload, encodePayload } from '../../../marks/payload.ts';
import { ContactBook } from '../../hyparview/contacts/contact-book.ts';
import { MAX_ADDRESS_LENGTH, parseAddress } from '../../../transport/address/address.ts';
import { MAX_RECORD_LIFE_MS } from './address-record.ts';
import type { AddressRecord, ReadRecord, RecordReason } from './address-record.ts';
import { AddressRecordCache } from './record-cache.ts';

/** Addresses remembered of one peer because they worked (our choice). */
export const MAX_WORKED = 8;
/** Topics remembered. We forget the one joined longest ago first (our choice: more than the 200 in our benchmarks). */
const MAX_TOPICS = 256;

/** `changed`: the record is newer than the one we had. */
export type LearnResult =
  | { readonly ok: true; readonly id: PeerId; readonly changed: boolean }
  | { readonly ok: false; readonly reason: RecordReason | 'ourselves' | 'full' };

export interface AddressBookOptions {
  readonly self: PeerId;
  /** Peers that are not pals, see `limits.maxAddressRecords`. Pals come on top, bounded by `limits.maxPals`. */
  readonly maxRecords: number;
  /** Peers of one topic, see `limits.maxTopicRecords`. */
  readonly maxTopicRecords: number;
  /** Whether our user added this peer. Anybody can add us, so that does not count. */
  isPal(peer: PeerId): boolean;
  /** Whether we dial this address if a stranger tells us about it. */
  allows(address: string): boolean;
}

interface KnownRecord {
  readonly bytes: Uint8Array;
  /** The record has expired by then. For a saved one this is an upper bound, which needs no verification. */
  readonly untilMs: number;
  /** `undefined` if the saved bytes turn out to be invalid or expired. */
  readonly read: AddressRecord | undefined;
}

interface KnownPeer {
  /** Most recent first. */
  readonly worked: readonly string[];
  /** When one last worked, ms since 1970, or 0. */
  readonly workedMs: number;
  /** When the entry was last written, ms since 1970. */
  readonly writtenMs: number;
  readonly record: KnownRecord | undefined;
  /** The peer that told us of it. "" if that was long ago, or in an overlay. */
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
  /** The first `worked` of the peers are those that we have reached. */
  topics: z
    .array(
      z.object({ topic: z.string(), peers: z.array(z.custom<PeerId>(isPeerId)), worked: z.int().check(z.minimum(0)) }),
    )
    .check(z.maxLength(MAX_TOPICS)),
});

export class AddressBook {
  readonly #options: AddressBookOptions;
  readonly #reader = new AddressRecordCache();
  readonly #entries = new Map<PeerId, KnownPeer>();
  /** Least recently used first. They hold ids only; the addresses are in the entries. */
  readonly #topics = new Map<string, ContactBook>();

  constructor(options: AddressBookOptions) {
    this.#options = options;
  }

  /** Peers in the book. */
  get size(): number {
    return this.#entries.size;
  }

  /**
   * Where to dial a peer, best first: addresses that worked, then those in its record. A stranger's private addresses
   * are left out unless they worked, because a record must not make us dial machines behind our own firewall.
   */
  addressesOf(peer: PeerId, nowMs: number): string[] {
    const entry = this.#entries.get(peer);
    if (entry === undefined) return [];
    const trusted = this.#options.isPal(peer);
    const told = liveRecord(entry, nowMs)?.read?.addresses ?? [];
    return [...new Set([...entry.worked, ...told.filter((address) => trusted || this.#options.allows(address))])];
  }

  /** The newest record of a peer, as it signed it, to pass on to others. */
  recordOf(peer: PeerId, nowMs: number): Uint8Array | undefined {
    const entry = this.#entries.get(peer);
    return entry === undefined ? undefined : liveRecord(entry, nowMs)?.bytes;
  }

  /** Notes that we reached the peer at the address. @returns whether that is new, as far as we remember */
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

  /** Reads a record without keeping it. Never throws. */
  read(bytes: Uint8Array, nowMs: number): ReadRecord {
    return this.#reader.read(bytes, nowMs);
  }

  /**
   * Keeps a record if it is newer. It may come from any peer, because it is signed. If a peer sends its own, that one
   * counts in any case: its clock may have been ahead when it made the last one. Never throws.
   * @param from the peer that sent it
   */
  learn(bytes: Uint8Array, nowMs: number, from: PeerId | '' = ''): LearnResult {
    const result = this.read(bytes, nowMs);
    if (!result.ok) return result;
    const { record } = result;
    const { id } = record;
    if (id === this.#options.self) return { ok: false, reason: 'ourselves' };
    const before = this.#entries.get(id) ?? BLANK;
    // Also if ours has expired: an older record that lasts longer must not replace it.
    const known = before.record?.read?.seq ?? -1;
    if (from === id ? known === record.seq : known >= record.seq) return { ok: true, id, changed: false };
    const kept = { bytes: bytes.slice(), untilMs: record.expiresMs, read: record };
    this.#entries.set(id, { ...before, writtenMs: nowMs, record: kept, from });
    this.#trim(nowMs);
    return this.#entries.has(id) ? { ok: true, id, changed: true } : { ok: false, reason: 'full' };
  }

  /** The members that we know of a topic. @param topic its name on the wire */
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
   * Reads the bytes of {@link toBytes}, without records that have expired.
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
        // Times from a clock that was ahead would keep these entries for as long.
        workedMs: Math.min(workedMs, nowMs),
        writtenMs: Math.min(writtenMs, nowMs),
        from: '',
        record: record === null || untilMs <= nowMs ? undefined : book.#unread(record, untilMs, nowMs),
      });
    }
    for (const { topic, peers, worked } of read.data.topics) {
      const contacts = book.topic(topic);
      for (const [at, peer] of peers.entries()) contacts.restore({ peer, record: undefined }, at < worked);
    }
    book.#trim(nowMs);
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
   * Drops strangers beyond the bound: first those with nothing left to dial, then those we never reached, then those
   * reached longest ago. Of those we never reached, the peer that told us of the most loses the oldest, so that it
   * cannot push out what others told us.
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

function liveRecord({ record }: KnownPeer, nowMs: number): KnownPeer['record'] {
  return (record?.read?.expiresMs ?? -Infinity) > nowMs ? record : undefined;
}
