/** Reads, on a restored device, the records that the backup's maker has kept since. I/O adapter. */
import type { BackupsPort, RecoveredRecord, RecoveryKey } from '../../../base/backup-records.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { dataIn } from '../../../marks/payload-cbor-codec.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import { divided, entriesIn, type Entry } from '../format/entries.ts';
import { envelopeBytes, open } from '../format/envelope.ts';
import { chainNameOf, contextOf, OutboxKeys, storeIdOf } from '../format/outbox-keys.ts';
import type { OutboxPort } from '../outbox-port.ts';
import type { KeeperLinks } from '../relays/keeper-links.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import { MAX_BACKUP_BYTES } from './backup-chain.ts';
import { FRIENDS_CONTEXT, HEADER, TRUST } from './backup-writer.ts';
import { trustIn } from './trust-pages.ts';

export interface BackupReaderPort extends Pick<OutboxPort, 'clock' | 'network'> {
  readonly backups: BackupsPort;
  readonly links: KeeperLinks;
  apps(): readonly AttachedApp[];
  /** An attempt has ended. */
  rested(): void;
}

type Content = readonly Entry[];

/** The records of one event. Each may cost three signatures, and a poke to each friend (our choice). */
const BATCH = 8;
const RETRY_MS = 5_000;
/** How long an app's start waits for a relay that is silent (our choice: as long as for the user's other devices). */
const PATIENCE_MS = 5_000;
/** A chain also has the records that were just superseded. A relay that serves more is making it up. */
const MAX_READ_BYTES = 3 * MAX_BACKUP_BYTES;

export class BackupReader {
  readonly #key: RecoveryKey;
  readonly #port: BackupReaderPort;
  readonly #retry: Alarm;
  #pairKey: Uint8Array | undefined;
  /** Whether the maker has kept records for this backup. Unknown until a relay has shown that. */
  #wasKept: boolean | undefined;
  #isReading = false;
  #isDue = false;
  #batches = 0;
  /** The value of `#batches` at which a wait has last run out, so that a start waits for a silent relay only once. */
  #silentAt: number | undefined;
  #waiting: (() => void)[] = [];

  constructor(key: RecoveryKey, port: BackupReaderPort) {
    this.#key = key;
    this.#port = port;
    this.#retry = new Alarm(port.clock, () => this.review());
  }

  /** Call it after a change of apps or relays. */
  review(): void {
    this.#isDue = true;
    if (!this.#isReading && (this.#hasWork || this.#waiting.length > 0)) void this.#run();
  }

  /** Resolves once the device and its running apps have their records, or no relay is about to bring more. */
  settled(): Promise<void> {
    if (this.#silentAt === this.#batches) return Promise.resolve();
    return new Promise((resolve) => {
      const watch = (batches: number): (() => void) =>
        this.#port.clock.after(PATIENCE_MS, () => {
          if (this.#batches > batches) cancel = watch(this.#batches);
          else {
            this.#silentAt = batches;
            resolve();
          }
        });
      let cancel = watch(this.#batches);
      this.#waiting.push(resolve, () => cancel());
      this.review();
    });
  }

  close(): void {
    this.#retry.stop();
    this.#release();
  }

  get #hasWork(): boolean {
    return !this.#port.backups.hasFriends() || this.#port.apps().some((app) => app.isRecovering);
  }

  async #run(): Promise<void> {
    const { links, clock } = this.#port;
    this.#isReading = true;
    // The relay that is still connecting may have later records than the others.
    while (this.#isDue && this.#hasWork && !links.has('connecting')) {
      this.#isDue = false;
      const { sessions } = links;
      if (sessions.length === 0 && !links.areOutdated) break;
      if (!(await this.#recoverAll(sessions))) this.#retry.set(clock.now() + RETRY_MS);
      this.#port.rested();
    }
    this.#isReading = false;
    if (!this.#hasWork || !links.has('connecting')) this.#release();
  }

  #release(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  /** This and the methods below return `false` or `undefined` if a relay or the disk has failed. */
  async #recoverAll(sessions: readonly KeeperSession[]): Promise<boolean> {
    if (this.#wasKept === undefined && !(await this.#recoverFriends(sessions))) return false;
    for (const app of this.#port.apps()) if (app.isRecovering && !(await this.#recover(app, sessions))) return false;
    return true;
  }

  async #recoverFriends(sessions: readonly KeeperSession[]): Promise<boolean> {
    const { backups, links } = this.#port;
    const contents = await this.#read(FRIENDS_CONTEXT, sessions);
    if (contents === undefined || (contents.length === 0 && !links.areAll(sessions))) return false;
    const marked = (mark: string): readonly unknown[] => contents.filter((one) => markOf(one) === mark).map(dataOf);
    if (!(await backups.takeFriends(marked('friend'), trustIn(marked(TRUST))))) return false;
    this.#batches += 1;
    this.#wasKept = contents.length > 0;
    return true;
  }

  async #recover(app: AttachedApp, sessions: readonly KeeperSession[]): Promise<boolean> {
    const { maker } = this.#key;
    const all = await this.#read(contextOf('backup', app.topic), sessions);
    if (all === undefined) return false;
    const header = dataOf(all.findLast(isHeader) ?? []);
    const contents = all.filter((content) => !isHeader(content));
    // A reply lasts as long as its item or its thread, whose record may be the later one.
    contents.sort((a, b) => Number(markOf(a) === 'letter') - Number(markOf(b) === 'letter'));
    for (const batch of divided(contents, () => 1, BATCH)) {
      const records = await Promise.all(batch.map((content) => recordIn(content, sessions)));
      if (!records.every((record) => record !== undefined)) return false;
      if (!(await app.offers.deliver({ type: 'records', maker, header, records }))) return false;
      this.#batches += 1;
    }
    const isWhole = this.#wasKept === true && !all.some(([entry]) => entry?.type === 'lost');
    return app.offers.deliver({ type: 'recovered', header, isWhole });
  }

  /** The envelopes of a chain at all relays, oldest first. */
  async #read(context: string, sessions: readonly KeeperSession[]): Promise<readonly Content[] | undefined> {
    const { maker, outboxSecret, seed } = this.#key;
    const key = (this.#pairKey ??= new OutboxKeys(seed, this.#port.network).pairWith(maker)?.read);
    const bySerial = new Map<number, Content>();
    for (const session of sessions) {
      let after = 0;
      for (let bytes = 0; bytes < MAX_READ_BYTES;) {
        const page = await session.read(storeIdOf(maker, outboxSecret), chainNameOf(outboxSecret, context), after);
        if (page === undefined) return undefined;
        if (page.items.length === 0 || page.last <= after) break;
        for (const item of page.items) {
          const opened = key && open(key, context, item);
          if (opened !== undefined) bySerial.set(opened.serial, entriesIn(opened.content));
          bytes += Math.max(item.length, envelopeBytes(1, 0));
        }
        after = page.last;
      }
    }
    return [...bySerial].sort(([a], [b]) => a - b).map(([, content]) => content);
  }
}

function markOf([entry]: Content): string | undefined {
  return entry?.type === 'poke' ? entry.mark : undefined;
}

function isHeader(content: Content): boolean {
  return markOf(content) === HEADER;
}

function dataOf([entry]: Content): unknown {
  return entry?.type === 'poke' ? dataIn(entry.payload) : undefined;
}

async function recordIn(content: Content, sessions: readonly KeeperSession[]): Promise<RecoveredRecord | undefined> {
  const [, reference] = content;
  const data = dataOf(content);
  if (reference?.type !== 'reference') return { data };
  for (const session of sessions) {
    const rumor = await session.fetchBody(reference.key);
    if (typeof rumor !== 'string') return rumor && { data, rumor };
  }
  return { data };
}
