/** Persists the address book, and signs and renews this node's own address record. */
import { Buffer } from '#platform';
import type { Clock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { ContactBook } from '../../hyparview/contacts/contact-book.ts';
import type { OverlayContact } from '../../hyparview/messages.ts';
import type { Store } from '../../../store/store.ts';
import { isDialable, parseAddress } from '../../../transport/address/address.ts';
import { isRelayAddress } from '../../../transport/address/relay-and-lan-url-paths.ts';
import type { Identity } from '../../../transport/identity.ts';
import { AddressBook } from './address-book.ts';
import type { LearnResult } from './address-book.ts';
import { MAX_RECORD_ADDRESSES, MAX_RECORD_BYTES, RECORD_LIFE_MS, makeAddressRecord } from './address-record.ts';
import type { AddressRecord, RecordReason } from './address-record.ts';

export const BOOK_KEY = 'address-book';
/** The key, in the node's database, of the sequence number of this node's latest address record. */
const SEQ_KEY = 'address-seq';
/**
 * How long changes to the address book are collected before they are written to disk (our choice). A crash may lose
 * them, but the node learns them again when it connects.
 */
const WRITE_DELAY_MS = 1_000;
/**
 * How long changes to the lists of topics' members are batched before they are written to disk (our choice). The lists
 * change often while an overlay forms. With 200 topics, a write each second would take a third of an idle node's CPU
 * time.
 */
const TOPICS_WRITE_DELAY_MS = 10_000;

/**
 * The most bytes that the addresses may take in an address record. It is the record's size limit, minus 192 bytes for
 * the signature, the public key and the headers of the encoded fields.
 */
const MAX_ADDRESSES_BYTES = MAX_RECORD_BYTES - 192;

export type CheckedContact =
  | { readonly ok: true; readonly contact: OverlayContact }
  | { readonly ok: false; readonly reason: RecordReason | 'not-dialable' };

export interface AddressManagerOptions {
  readonly identity: Identity;
  readonly store: Store;
  readonly clock: Clock;
  readonly maxRecords: number;
  readonly maxTopicRecords: number;
  isPal(peer: PeerId): boolean;
  /**
   * Whether this node may dial the address when it comes from a peer that is no pal. The check keeps strangers from
   * directing dials into private networks.
   */
  allows(address: string): boolean;
  /** Whether the address leads through a relay or broker that the app names. */
  isAtAppRelay(address: string): boolean;
  /** This node has signed a new address record, which all linked peers must get. */
  renewed(record: Uint8Array): void;
}

export class AddressManager {
  readonly #options: AddressManagerOptions;
  readonly #contacts = new WeakMap<AddressRecord, OverlayContact>();
  #book: AddressBook;
  #own: readonly string[] = [];
  #record: Uint8Array;
  #lastSeq = 0;
  #expiresMs = 0;
  #cancelRenewal: () => void = () => undefined;
  #cancelWrite: (() => void) | undefined;
  #cancelTopicsWrite: (() => void) | undefined;

  constructor(options: AddressManagerOptions) {
    this.#options = options;
    this.#book = new AddressBook({ ...options, self: options.identity.id });
    this.#record = this.#sign();
  }

  /**
   * Reads the address book from disk. If it is damaged, we report that and start with an empty one, which fills again
   * as peers connect.
   */
  async load(damaged: (error: HearsayError) => void): Promise<void> {
    const { store, identity, clock } = this.#options;
    // Peers keep the address record with the highest sequence number. Numbers come from the clock, which may have been
    // ahead in an earlier run, so numbering continues from the saved one.
    this.#lastSeq = Math.max(this.#lastSeq, Number(new TextDecoder().decode(await store.readMeta(SEQ_KEY))) || 0);
    const bytes = await store.readMeta(BOOK_KEY);
    try {
      if (bytes !== undefined)
        this.#book = AddressBook.fromBytes(bytes, { ...this.#options, self: identity.id }, clock.now());
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      damaged(error);
    }
  }

  /** Where others can dial us, best first. */
  get own(): readonly string[] {
    return this.#own;
  }

  /** This node's current signed address record. */
  get record(): Uint8Array {
    return this.#record;
  }

  /**
   * Sets this node's addresses and signs a new record. Leaves out addresses that cannot be dialled, and those at the
   * end of the list if the record cannot hold them all. Relay addresses have priority, because they work from
   * everywhere.
   */
  announce(addresses: readonly string[]): void {
    const dialable = [...new Set(addresses)].filter((address) => isDialable(parseAddress(address)));
    const byWorth = [...dialable.filter(isRelayAddress), ...dialable.filter((address) => !isRelayAddress(address))];
    const kept = byWorth.filter(
      (_, index) => index < MAX_RECORD_ADDRESSES && byteLength(byWorth.slice(0, index + 1)) <= MAX_ADDRESSES_BYTES,
    );
    this.#own = dialable.filter((address) => kept.includes(address));
    this.#renew();
  }

  /**
   * Call it after the machine has slept or its clock has changed. It signs a new address record for this node if the
   * current one has less than half of its lifetime left, or more than a full lifetime, as when the clock was set back.
   * Peers refuse a record that has expired, or whose expiry is too far in the future.
   */
  woke(): void {
    const leftMs = this.#expiresMs - this.#options.clock.now();
    if (leftMs < RECORD_LIFE_MS / 2 || leftMs > RECORD_LIFE_MS) this.#renew();
  }

  /** Where to dial a peer, best first. */
  of(peer: PeerId): readonly string[] {
    return this.#book.addressesOf(peer, this.#options.clock.now());
  }

  /**
   * Where to dial a member of an overlay, best first. Also uses the address record in the contact itself, because the
   * address book may have had no room for it.
   */
  ofContact({ peer, record }: OverlayContact): readonly string[] {
    const { clock, allows } = this.#options;
    const read = record === undefined ? undefined : this.#book.read(record, clock.now());
    const told =
      read?.ok === true && read.record.id === peer ? read.record.addresses.filter((address) => allows(address)) : [];
    return [...new Set([...this.of(peer), ...told])];
  }

  /** The peer as an overlay contact, with its newest unexpired address record if the address book has one. */
  contact(peer: PeerId): OverlayContact {
    return { peer, record: this.#book.recordOf(peer, this.#options.clock.now()) };
  }

  /**
   * Verifies the address record of a topic's member, and refuses it if this node could not dial that member. Never
   * throws.
   */
  checkContact(record: Uint8Array): CheckedContact {
    const { clock, identity, isPal, allows } = this.#options;
    const read = this.#book.read(record, clock.now());
    if (!read.ok) return read;
    const { id, dialable, addresses } = read.record;
    // Accept a stranger's address record only if it has an address that this node may dial: one at which the stranger
    // was reached before, or one that passes the filter that keeps strangers from directing dials into private
    // networks. Pals are exempt from this check. So is this node's own record, which the HyParView core discards
    // anyway.
    const mayWork = (address: string): boolean => allows(address) || this.hasWorked(id, address);
    const isUseful = dialable && (id === identity.id || isPal(id) || addresses.some(mayWork));
    if (!isUseful) return { ok: false, reason: 'not-dialable' };
    // The result pairs the peer's id with the bytes of its address record. Cache that pair for each address record, so
    // that the overlays of all topics share one copy in memory.
    const contact = this.#contacts.get(read.record) ?? { peer: id, record: record.slice() };
    this.#contacts.set(read.record, contact);
    return { ok: true, contact };
  }

  /** Returns the part of the address book that lists the peers which this node knows to be members of the topic. */
  topic(topic: string): ContactBook {
    return this.#book.topic(topic);
  }

  /** Schedules a write of the address book to disk. Call this after changing the known members of a topic. */
  topicChanged(): void {
    this.#cancelTopicsWrite ??= this.#options.clock.after(TOPICS_WRITE_DELAY_MS, () => this.#write());
  }

  /**
   * Records that the peer was reached at the address. A new address is saved to disk at once: it may come from an
   * invite, and be the only one known for the peer.
   */
  worked(peer: PeerId, address: string): void {
    if (this.#book.worked(peer, address, this.#options.clock.now())) this.#write();
    else this.#writeSoon();
  }

  /** Whether we reached the peer at the address before. */
  hasWorked(peer: PeerId, address: string): boolean {
    return this.#book.hasWorked(peer, address);
  }

  /** How long ago we last reached the peer, if we ever did. */
  reachedMs(peer: PeerId): number | undefined {
    const atMs = this.#book.workedMs(peer);
    return atMs === 0 ? undefined : this.#options.clock.now() - atMs;
  }

  /**
   * Stores an address record, as `AddressBook.learn` does, and schedules a write of the address book.
   * @param from the peer that sent the record
   */
  learn(record: Uint8Array, from?: PeerId): LearnResult {
    const isFirst = from !== undefined && this.#options.isPal(from) && this.of(from).length === 0;
    const learnt = this.#book.learn(record, this.#options.clock.now(), from);
    if (learnt.ok && learnt.changed) this.#writeSoon();
    if (isFirst) this.befriended();
    return learnt;
  }

  /**
   * Writes pending changes of the address book at once. Call it when the user has added a pal, because that pal may
   * never send its address again.
   */
  befriended(): void {
    if (this.#cancelWrite !== undefined) this.#write();
  }

  close(): void {
    this.#cancelRenewal();
    if (this.#cancelWrite !== undefined || this.#cancelTopicsWrite !== undefined) this.#write();
  }

  /** Signs a new address record, and schedules the next at half its lifetime, so that no peer holds an expired one. */
  #renew(): void {
    this.#record = this.#sign();
    this.#options.store.writeMeta(SEQ_KEY, new TextEncoder().encode(String(this.#lastSeq)));
    this.#cancelRenewal();
    this.#cancelRenewal = this.#options.clock.after(RECORD_LIFE_MS / 2, () => this.#renew());
    this.#options.renewed(this.#record);
  }

  #sign(): Uint8Array {
    const nowMs = this.#options.clock.now();
    this.#lastSeq = Math.max(this.#lastSeq + 1, nowMs);
    this.#expiresMs = nowMs + RECORD_LIFE_MS;
    return makeAddressRecord(this.#options.identity, {
      seq: this.#lastSeq,
      expiresMs: this.#expiresMs,
      addresses: this.#own,
      // A friend's relay is spared the dials of a whole overlay. The app's own is there for them.
      dialable: this.#own.some((address) => !isRelayAddress(address) || this.#options.isAtAppRelay(address)),
    });
  }

  #writeSoon(): void {
    this.#cancelWrite ??= this.#options.clock.after(WRITE_DELAY_MS, () => this.#write());
  }

  #write(): void {
    this.#cancelWrite?.();
    this.#cancelTopicsWrite?.();
    this.#cancelWrite = this.#cancelTopicsWrite = undefined;
    this.#options.store.writeMeta(BOOK_KEY, this.#book.toBytes());
  }
}

/** The encoded size of addresses in a record, with 3 bytes for the header of each string. */
function byteLength(addresses: readonly string[]): number {
  return addresses.reduce((sum, address) => sum + Buffer.byteLength(address) + 3, 0);
}
