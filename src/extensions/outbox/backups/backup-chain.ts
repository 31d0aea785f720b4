/** Keeps one envelope for each subject in a chain that only this device's backups can read. Sans-I/O. */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import { MAX_CONTENT_BYTES, sizeOf, type OwnChain, type OwnEnvelope } from '../core/own-chain.ts';
import { encodeEntries, entriesIn, type Entry } from '../format/entries.ts';
import { envelopeBytes } from '../format/envelope.ts';

/** The most bytes of one chain's current records (our choice: about 8,000 items and replies). */
export const MAX_BACKUP_BYTES: number = 8 * 1024 * 1024;
/** A record ends with its subject, and never by the clock. */
const FOREVER = Number.MAX_SAFE_INTEGER;
const LOST = 'lost';

export class BackupChain {
  readonly #chain: OwnChain;
  readonly #maxBytes: number;
  /** The serial of each subject's current envelope. */
  readonly #current = new Map<string, number>();
  /** A relay gets deletions ahead of additions, so these stay until it has their successors. */
  #superseded: OwnEnvelope[] = [];
  #supersededBytes = 0;
  readonly #leftOut = new Set<string>();

  constructor(chain: OwnChain, maxBytes: number = MAX_BACKUP_BYTES) {
    this.#chain = chain;
    this.#maxBytes = maxBytes;
    const live = [...chain.envelopes].filter(({ slots }) => slots.length > 0);
    for (const [subject = '', same] of groupBy(live, (envelope) => envelope.subject))
      for (const { serial } of same) this.#replace(subject, serial);
  }

  get subjects(): readonly string[] {
    return [...this.#current.keys()].filter((subject) => subject !== LOST);
  }

  /** The entries that all of these readers can find on a subject. */
  entriesOf(subject: string, readers: readonly PeerId[]): readonly Entry[] | undefined {
    const content = this.#contentFor(subject, readers);
    return content && entriesIn(content);
  }

  put(subject: string, entries: readonly Entry[], readers: readonly PeerId[], nowMs: number): void {
    const content = encodeEntries(entries);
    const before = this.#contentFor(subject, readers);
    if (before !== undefined && primitives().isSame(before, content)) return;
    const bytes = this.#chain.bytes - this.#supersededBytes + envelopeBytes(readers.length, content.length);
    const hasRoom = bytes <= this.#maxBytes || this.#current.has(subject) || subject === LOST;
    if (!hasRoom || content.length > MAX_CONTENT_BYTES) return void this.#leftOut.add(subject);
    this.#leftOut.delete(subject);
    this.#chain.add({ to: readers, content, untilMs: FOREVER, subject }, nowMs);
    this.#replace(subject, this.#chain.head.serial);
  }

  delete(subject: string): void {
    const envelope = this.#envelopeOf(subject);
    if (envelope !== undefined) this.#chain.delete([envelope]);
    this.#current.delete(subject);
    this.#leftOut.delete(subject);
  }

  /** Tells the readers whether some records have found no room. @returns whether that is so */
  noteLeftOut(readers: readonly PeerId[], nowMs: number): boolean {
    if (this.#leftOut.size === 0) this.delete(LOST);
    else this.put(LOST, [{ type: 'lost', count: 1 }], readers, nowMs);
    return this.#leftOut.size > 0;
  }

  deleteSuperseded(): void {
    if (!this.#chain.isConfirmed) return;
    this.#chain.delete(this.#superseded.flatMap(({ serial }) => this.#chain.envelope(serial) ?? []));
    this.#superseded = [];
    this.#supersededBytes = 0;
  }

  #replace(subject: string, serial: number): void {
    const before = this.#envelopeOf(subject);
    this.#current.set(subject, serial);
    if (before === undefined) return;
    if (before.added > this.#chain.head.confirmed) return void this.#chain.delete([before]);
    this.#superseded.push(before);
    this.#supersededBytes += sizeOf(before);
  }

  #contentFor(subject: string, readers: readonly PeerId[]): Uint8Array | undefined {
    const envelope = this.#envelopeOf(subject);
    const listed = envelope === undefined ? [] : this.#chain.readersOf(envelope);
    return readers.every((reader) => listed.includes(reader)) ? envelope?.content : undefined;
  }

  #envelopeOf(subject: string): OwnEnvelope | undefined {
    return this.#chain.envelope(this.#current.get(subject) ?? 0);
  }
}
