/** Keeps the apps' records, the user's trust and the friends' device lists current for the backups. I/O adapter. */
import { isConfirmed } from '../../../base/confirmed-clock.ts';
import type { BackupRecord, BackupSource } from '../../../base/backup-records.ts';
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { EvictedCode } from '../outbox-losses.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { halfOf } from '../apps/attached-app.ts';
import { RUMOR_LIFE_MS } from '../core/read-position.ts';
import type { Entry } from '../format/entries.ts';
import { contextOf, kindIn } from '../format/outbox-keys.ts';
import type { OutboxPort } from '../outbox-port.ts';
import { inParallel } from '../relays/in-parallel.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';
import type { AppWriter, Outcome } from '../writing/app-writer.ts';
import { BODY_WIDTH } from '../writing/body-uploads.ts';
import { listed } from '../writing/rumor-lister.ts';
import { BackupChain } from './backup-chain.ts';
import { pagesOf } from './trust-pages.ts';

export interface BackupWriterPort extends Pick<OutboxPort, 'clock' | 'backups'> {
  readonly records: OutboxRecords;
  evicted(code: EvictedCode): void;
}

export const FRIENDS_CONTEXT: string = /* @__PURE__ */ contextOf('backup', 'friends');
/** A record on this subject applies to all others, and so is read first. */
export const HEADER = 'header';
/** The mark of a page of the user's trust. */
export const TRUST = 'trust';

export class BackupWriter {
  readonly #port: BackupWriterPort;
  /** By context. */
  readonly #chains = new Map<string, BackupChain>();
  /** The sources whose chains lack only their latest changes. */
  #compared = new WeakSet<BackupSource>();
  #readers: readonly PeerId[] = [];

  constructor(port: BackupWriterPort) {
    this.#port = port;
  }

  isDue(source: BackupSource | undefined): boolean {
    return source !== undefined && this.#readers.length > 0 && (source.hasChanges || !this.#compared.has(source));
  }

  /** A revoked backup loses its slots, also in the chains of apps that do not run. */
  review(): void {
    const { backups, records } = this.#port;
    const readers = backups?.readers();
    if (readers === undefined) return;
    if (readers.some((reader) => !this.#readers.includes(reader))) this.#compared = new WeakSet();
    this.#readers = readers;
    for (const [context, chain] of records.chains)
      if (kindIn(context) === 'backup') chain.bar((reader) => readers.includes(reader));
  }

  /** Their header shows a restored device that this one has kept records for it. */
  writeFriends(): void {
    if (this.#readers.length === 0) return;
    const chain = this.#chainOf(FRIENDS_CONTEXT);
    const trust = this.#port.backups?.trust();
    const pages = new Map(trust === undefined ? [] : pagesOf(trust).map((page, at) => [`${TRUST}/${at}`, page]));
    for (const subject of pages.size > 0 ? chain.subjects : [])
      if (subject.startsWith(TRUST) && !pages.has(subject)) chain.delete(subject);
    for (const [subject, data] of [[HEADER, null] as const, ...pages, ...(this.#port.backups?.deviceLists() ?? [])])
      chain.put(subject, [entryOf(subject, data)], this.#readers, this.#port.clock.now());
  }

  async write(writer: AppWriter, sessions: readonly KeeperSession[]): Promise<Outcome> {
    const source = writer.app.backupSource;
    if (source === undefined || !this.isDue(source)) return 'done';
    const chain = this.#chainOf(contextOf('backup', writer.app.topic));
    const changed = source.takeChanges();
    const subjects =
      changed && this.#compared.has(source) ? changed : [...new Set([...source.subjects(), ...chain.subjects])];
    this.#compared.add(source);
    const results = await inParallel(subjects, BODY_WIDTH, async (subject) => {
      const record = source.recordOf(subject);
      // An item that a wrong clock has hidden will return.
      if (record === undefined) return isConfirmed(this.#port.clock) ? void chain.delete(subject) : undefined;
      const references = await this.#referencesTo(record, chain.entriesOf(subject, this.#readers), writer, sessions);
      if (references === undefined) return 'failed';
      return void chain.put(
        subject,
        [entryOf(subject, record.data), ...references],
        this.#readers,
        this.#port.clock.now(),
      );
    });
    if (chain.noteLeftOut(this.#readers, this.#port.clock.now())) this.#port.evicted('backup-records');
    if (!results.includes('failed')) return 'done';
    this.#compared.delete(source);
    return 'failed';
  }

  uploaded(): void {
    for (const chain of this.#chains.values()) chain.deleteSuperseded();
  }

  /** `undefined` if no relay has answered. */
  async #referencesTo(
    { rumor }: BackupRecord,
    before: readonly Entry[] | undefined,
    { uploads }: AppWriter,
    sessions: readonly KeeperSession[],
  ): Promise<readonly Entry[] | undefined> {
    if (rumor === undefined) return [];
    const id = halfOf(rumor.id);
    const known = before?.find((entry) => entry.type === 'reference' && primitives().isSame(entry.id, id));
    if (known !== undefined) return [known];
    // Each hop keeps a body at the relay for a further life of a rumor.
    const hops = Math.max(0, Math.floor((rumor.untilMs - this.#port.clock.now()) / RUMOR_LIFE_MS));
    const listing = await listed({ type: 'rumor', id, hops, body: rumor.bytes }, uploads, sessions);
    if (listing.state === 'failed') return undefined;
    return 'entry' in listing ? [{ ...listing.entry, hops: 0 }] : [];
  }

  #chainOf(context: string): BackupChain {
    const chain = this.#chains.get(context) ?? new BackupChain(this.#port.records.chain(context));
    this.#chains.set(context, chain);
    return chain;
  }
}

function entryOf(subject: string, data: unknown): Entry {
  const [mark = subject] = subject.split(/[ /]/);
  return { type: 'poke', mark, payload: encodePayload(data, Infinity).slice() };
}
