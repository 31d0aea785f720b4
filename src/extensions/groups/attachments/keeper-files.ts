/**
 * Uploads a group's small files to keepers, and fetches them from there (docs/protocol/keepers.md). At a keeper, each
 * file has an encrypted store of its own, whose only chain holds the file's parts. The store is made read-only once the
 * last part is uploaded. Its id and key derive from the file's own encryption key, which is in the attachment, so a
 * rotation of the group key does not affect them. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import type { Attachment } from '../files/attachment.ts';
import { readHex, type PeerId } from '../../../base/ids.ts';
import type { SharedKeeperConnections } from '../keepers/client/shared-keeper-connections.ts';
import { hashOfItem } from '../../keepers/server/item-hash.ts';
import { FILE_CHAIN, PART_BYTES, type KeeperStoreState } from '../../keepers/wire.ts';
import type { Keeper, NotKeptReason } from '../group-types.ts';

/** The bytes of a person's latest files that go to a keeper (our choice: a quarter of a keeper's whole quota). */
export const KEPT_BYTES: number = 8 * 2 ** 20;
/** The largest file that goes to a named keeper. It is encrypted in RAM, also on a phone (our choice). */
export const MAX_RELAYED_BYTES: number = 64 * 2 ** 20;
/** The most files of a person at a keeper, each of which is checked after every start (our choice). */
const MAX_KEPT = 32;
/** The app learns which files a keeper lacks, among this many that were sent within `RECENT_MS` (both our choice). */
const MAX_RECENT = 64;
const RECENT_MS: number = 24 * 60 * 60 * 1000;
/** The most friends that are asked for a file whose sender has left the group (our choice). */
const MAX_FRIENDS = 16;
/** The backoff after an interrupted upload, in ms. It doubles each time, up to `MAX_RETRY_MS`. */
const RETRY_MS = 1_000;
const MAX_RETRY_MS: number = 10 * 60 * 1000;
/** How long a keeper may take for an answer, in ms. */
const TIMEOUT_MS = 30_000;
const NONCE_BYTES = 12;
const NONE = new Uint8Array(0);
const encoder = new TextEncoder();

export interface FileCipher {
  readonly storeId: string;
  /** Encrypts a part deterministically, so that another device can resume the upload. */
  seal(part: number, bytes: Uint8Array): Uint8Array;
  /** Decrypts a part. @returns `undefined` if it fails authentication */
  open(part: number, bytes: Uint8Array): Uint8Array | undefined;
}

/** Derives a key for this file at this keeper alone, so no nonce encrypts two different parts. */
export function fileCipherFor(keeper: PeerId, { file, key }: Attachment): FileCipher {
  const own = primitives().sha256(encoder.encode(`hearsay/1 kept file\0${keeper}${file}${key}`));
  const nonceOf = (part: number): Uint8Array => {
    const nonce = new Uint8Array(NONCE_BYTES);
    new DataView(nonce.buffer).setUint32(0, part);
    return nonce;
  };
  return {
    storeId: readHex(primitives().sha256(concat([own, encoder.encode('name')])), 0, 16),
    seal: (part, bytes) => primitives().seal(own, nonceOf(part), bytes, NONE).slice(),
    open: (part, bytes) => primitives().open(own, nonceOf(part), bytes, NONE),
  };
}

/** A file in a message of this device's user, or one that this device put into a document. */
export interface SentFile {
  readonly attachment: Attachment;
  readonly atMs: number;
  /** True if this device sent the file, and false if another of the user's devices did. */
  readonly isSentHere: boolean;
}

export interface KeeperFilesPort {
  readonly connections: Pick<SharedKeeperConnections, 'close' | 'follow' | 'put' | 'read' | 'release'>;
  readonly clock: Clock;
  /** The id of the store in which the keeper holds the group's messages. Each file has a separate store. */
  storeIdAt(keeper: PeerId): string | undefined;
  /** The user's files, oldest first. */
  sent(): readonly SentFile[];
  /** The keepers that the app has named. They get every unconfirmed file, since they have a quota that refuses. */
  named(): readonly PeerId[];
  /** Whether the file is unconfirmed. */
  isUnsent(file: string): boolean;
  /** Whether a document has unconfirmed changes that cannot be uploaded, since the app has not imported Yjs. */
  hasUnloadedDocument?(): boolean;
  /** Called when a keeper has confirmed its copy of a file. */
  kept(file: string): void;
  /** A file's content. `undefined` if this device does not have all of it. */
  content(file: string): Promise<Uint8Array | undefined>;
  /** Taken-back files that the keeper may still have. Call `done` once they are deleted there. */
  takenBack(keeper: PeerId): { readonly attachments: readonly Attachment[]; done(): void } | undefined;
  /** Reports how full the quota for this device's files is at the fullest keeper. `null` is below 80 %. */
  quotaUsed?(use: 'nearly' | 'full' | null): void;
  /** Reports the keepers after a change of the list, or of the files that they have. */
  list(keepers: readonly Keeper[]): void;
}

/** A file to upload, or only to look for, because the app has to learn if a keeper lacks it. */
interface Wanted extends SentFile {
  readonly name: string;
  readonly isLatest: boolean;
}

/** The known state of a file at a keeper. `unsure`: the keeper had it, but a later upload may have evicted it. */
type Verdict = 'kept' | 'unsure' | NotKeptReason;

function refusalIn(verdict: Verdict | undefined): NotKeptReason | undefined {
  return verdict === 'kept' || verdict === 'unsure' ? undefined : verdict;
}

export interface RefusedFile {
  readonly attachment: Attachment;
  readonly reason: NotKeptReason;
}

/** The fields that a keeper and an app's status have for such files. */
export function notKeptFields(files: readonly RefusedFile[]): Pick<Keeper, 'notKept' | 'notKeptReasons'> {
  if (files.length === 0) return {};
  return { notKept: files.map(({ attachment }) => attachment), notKeptReasons: files.map(({ reason }) => reason) };
}

export class KeeperFiles {
  readonly #port: KeeperFilesPort;
  /** The group's keepers that are reachable now. Their `hasAll` does not cover files. */
  #keepers: readonly Keeper[] = [];
  /** The verdicts by keeper and by {@link Wanted.name}, as long as both are current. */
  #verdicts = new Map<PeerId, Map<string, Verdict>>();
  #wanted: readonly Wanted[] | undefined;
  /** The names of the user's files that are too old to be wanted, and so get no verdict. */
  #passedOver: ReadonlySet<string> = new Set();
  /** The keepers whose quota for files was nearly full at the upload of the newest one, which is checked last. */
  readonly #nearlyFull = new Set<PeerId>();
  /** The keepers that have refused a file for lack of room, since the node's start. */
  readonly #full = new Set<PeerId>();
  #listed = '[]';
  #isRunning = false;
  #retries = 0;
  #cancelAgain: (() => void) | undefined;

  constructor(port: KeeperFilesPort) {
    this.#port = port;
  }

  use(keepers: readonly Keeper[]): void {
    const hadNamed = this.#hasNamed;
    this.#keepers = keepers;
    if (hadNamed !== this.#hasNamed) this.#wanted = undefined;
    this.#verdicts = new Map(keepers.map(({ id }) => [id, this.#verdicts.get(id) ?? new Map<string, Verdict>()]));
    this.#advance();
  }

  /** Call it when the user's files may have changed. */
  changed(): void {
    this.#wanted = undefined;
    this.#advance();
  }

  /** Call it when a file is complete on this device, so that it can be uploaded. */
  arrived(file: string): void {
    for (const verdicts of this.#verdicts.values())
      for (const [name, verdict] of verdicts)
        if (verdict === 'not-here' && name.startsWith(file)) verdicts.delete(name);
    this.#advance();
  }

  /** Whether one of these keepers is reachable, and has confirmed that it stores this file of the user. */
  isKept(file: string, keepers: readonly Keeper[] = this.#keepers): boolean {
    const names = this.#files.flatMap(({ attachment, name }) => (attachment.file === file ? name : []));
    return keepers.some(({ id }) => names.some((name) => this.#verdicts.get(id)?.get(name) === 'kept'));
  }

  /** Why no reachable keeper will get one of the user's files. `undefined` while there is no such keeper. */
  refusalOf({ file, key }: Attachment): NotKeptReason | undefined {
    const name = file + key;
    const refusals = Array.from(this.#verdicts.values(), (verdicts) => refusalIn(verdicts.get(name)));
    if (refusals.length > 0 && this.#passedOver.has(name)) return 'not-taken';
    if (refusals.includes(undefined)) return undefined;
    return refusals.includes('full') ? 'full' : refusals[0];
  }

  get #hasNamed(): boolean {
    return this.#keepers.some(({ id }) => this.#port.named().includes(id));
  }

  /** Whether a file is being uploaded, checked or deleted at a keeper. */
  get isBusy(): boolean {
    return this.#isRunning;
  }

  end(): void {
    this.use([]);
    this.#cancelAgain?.();
  }

  /**
   * Fetches a file from any keeper.
   * @param attachments all that name the file: each has its own key, and so its own store
   * @param friends asked last, if the sender has left and the group may have dropped its keeper
   */
  async find(attachments: readonly Attachment[], friends: readonly PeerId[] = []): Promise<Uint8Array | undefined> {
    const small = new Map(attachments.filter(({ size }) => size <= MAX_RELAYED_BYTES).map((one) => [one.key, one]));
    for (const attachment of [...small.values()].slice(-MAX_KEPT).reverse())
      for (const { id } of this.#keepers) {
        const content = await this.#get(id, attachment);
        if (content !== undefined) return content;
      }
    const latest = [...small.values()].at(-1);
    const others = friends.filter((peer) => !this.#verdicts.has(peer)).slice(0, MAX_FRIENDS);
    return latest && this.#getFromAny(others, latest);
  }

  /** Asks all peers at once, since most of them may be offline or no keepers, and returns the first complete copy. */
  #getFromAny(peers: readonly PeerId[], attachment: Attachment): Promise<Uint8Array | undefined> {
    const copies = peers.map(async (peer) => {
      const state = await this.#stateOf(peer, fileCipherFor(peer, attachment).storeId);
      const content = state?.chains[FILE_CHAIN] && (await this.#get(peer, attachment));
      return content ?? Promise.reject(new Error('This peer has no copy of the file.'));
    });
    return Promise.any(copies).catch(() => undefined);
  }

  /** The files to upload or check, oldest first, since a full keeper evicts the earliest upload. */
  get #files(): readonly Wanted[] {
    if (this.#wanted !== undefined) return this.#wanted;
    const sent = new Map<string, SentFile>();
    for (const one of this.#port.sent().toReversed()) {
      const name = one.attachment.file + one.attachment.key;
      if (!sent.has(name)) sent.set(name, one);
    }
    const unsent = this.#hasNamed ? Infinity : MAX_RECENT;
    const room = { bytes: KEPT_BYTES, latest: MAX_KEPT, recent: MAX_RECENT, unsent };
    const wanted = [...sent].flatMap(([name, one]) => {
      const { size } = one.attachment;
      const isLatest = size <= KEPT_BYTES && (room.bytes -= size) >= 0 && (room.latest -= 1) >= 0;
      // Files that have a second copy must not crowd out one that has none.
      const kind = this.#port.isUnsent(one.attachment.file) ? 'unsent' : 'recent';
      return isLatest || (one.isSentHere && this.#matters(one) && (room[kind] -= 1) >= 0)
        ? [{ ...one, name, isLatest }]
        : [];
    });
    const names = new Set(wanted.map(({ name }) => name));
    this.#passedOver = new Set([...sent.keys()].filter((name) => !names.has(name)));
    for (const verdicts of this.#verdicts.values())
      for (const name of verdicts.keys()) if (!names.has(name)) verdicts.delete(name);
    return (this.#wanted = wanted.reverse());
  }

  /** Whether the user has to know if a keeper lacks this file. */
  #matters({ atMs, attachment }: SentFile): boolean {
    return this.#port.clock.now() - atMs < RECENT_MS || this.#port.isUnsent(attachment.file);
  }

  #advance(): void {
    this.#list();
    void this.#runJobs();
  }

  #list(): void {
    const keepers = this.#keepers.map((keeper) => {
      const verdicts = this.#verdicts.get(keeper.id)!;
      for (const { name, attachment } of this.#files)
        if (verdicts.get(name) === 'kept') this.#port.kept(attachment.file);
      const refused = this.#files.flatMap((one) => {
        const reason = refusalIn(verdicts.get(one.name));
        const isLacking = reason !== undefined && (one.isSentHere || reason !== 'not-here');
        return isLacking && this.#matters(one) ? { attachment: one.attachment, reason } : [];
      });
      const hasAll = keeper.hasAll && this.#job(keeper.id) === undefined && this.#port.hasUnloadedDocument?.() !== true;
      return { ...keeper, hasAll, ...notKeptFields(refused) };
    });
    const listed = JSON.stringify(keepers);
    if (listed === this.#listed) return;
    this.#listed = listed;
    this.#port.list(keepers);
  }

  /** The next job at a keeper: deletions, then uploads, then checks for eviction. It resolves with its success. */
  #job(keeper: PeerId): (() => Promise<boolean>) | undefined {
    const verdicts = this.#verdicts.get(keeper)!;
    const takenBack = this.#port.takenBack(keeper);
    if (takenBack !== undefined) return () => this.#release(keeper, takenBack);
    const files = this.#files;
    const file =
      files.find(({ name }) => !verdicts.has(name)) ?? files.find(({ name }) => verdicts.get(name) === 'unsure');
    return file && (() => this.#settle(keeper, file));
  }

  async #release(keeper: PeerId, takenBack: NonNullable<ReturnType<KeeperFilesPort['takenBack']>>): Promise<boolean> {
    for (const attachment of takenBack.attachments.filter(({ size }) => size <= MAX_RELAYED_BYTES)) {
      const refused = await this.#poke((done) =>
        this.#port.connections.release(keeper, fileCipherFor(keeper, attachment).storeId, done),
      );
      // After `not-yours`, the device that uploaded the file deletes it.
      if (refused !== undefined && refused !== 'not-yours') return false;
    }
    takenBack.done();
    return true;
  }

  /** Runs the jobs one at a time. A keeper at which one fails waits for the retry. */
  async #runJobs(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const failed = new Set<PeerId>();
    for (;;) {
      const { id } = this.#keepers.find((one) => !failed.has(one.id) && this.#job(one.id) !== undefined) ?? {};
      if (id === undefined) break;
      if (!(await this.#job(id)!())) failed.add(id);
      this.#list();
    }
    this.#isRunning = false;
    this.#cancelAgain?.();
    if (failed.size === 0 && this.#keepers.length > 0) this.#reportQuota();
    if (!this.#keepers.some(({ id }) => failed.has(id))) return void (this.#retries = 0);
    this.#cancelAgain = this.#port.clock.after(
      backoff(RETRY_MS, this.#retries, MAX_RETRY_MS),
      () => void this.#runJobs(),
    );
    this.#retries += 1;
  }

  #readQuota(keeper: PeerId, state: KeeperStoreState): void {
    if ('nearLimit' in state) this.#nearlyFull.add(keeper);
    else if (FILE_CHAIN in state.chains) this.#nearlyFull.delete(keeper);
  }

  #reportQuota(): void {
    if (this.#full.size > 0) this.#port.quotaUsed?.('full');
    else this.#port.quotaUsed?.(this.#nearlyFull.size > 0 ? 'nearly' : null);
  }

  /** Checks a file at a keeper, and uploads it if it should be there. @returns whether there is a verdict now */
  async #settle(keeper: PeerId, { attachment, name, isLatest }: Wanted): Promise<boolean> {
    const verdicts = this.#verdicts.get(keeper)!;
    const isNamed = this.#port.named().includes(keeper);
    if (attachment.size > (isNamed ? MAX_RELAYED_BYTES : KEPT_BYTES)) {
      verdicts.set(name, 'too-large');
      return true;
    }
    const { storeId } = fileCipherFor(keeper, attachment);
    const state = await this.#stateOf(keeper, storeId);
    if (state === undefined) return false;
    this.#readQuota(keeper, state);
    const [parts = 0, , , , isCut = false] = state.chains[FILE_CHAIN] ?? [];
    const isWhole = parts * PART_BYTES >= attachment.size && !isCut;
    if (isWhole && !state.isClosed) this.#port.connections.close(keeper, storeId);
    // A file that the keeper has evicted for lack of space is not uploaded again, since that would evict another file.
    const isDue = isLatest || (isNamed && this.#port.isUnsent(attachment.file));
    const mayPut = isDue && !isWhole && !state.isClosed && !isCut && !verdicts.has(name);
    const verdict = mayPut ? await this.#upload(keeper, attachment, state, verdicts) : isWhole ? 'kept' : 'not-taken';
    if (verdict !== undefined) verdicts.set(name, verdict);
    return verdict !== undefined;
  }

  /** An upload may evict other files, whose `verdicts` then need a new check. */
  async #upload(
    keeper: PeerId,
    attachment: Attachment,
    state: KeeperStoreState,
    verdicts: Map<string, Verdict>,
  ): Promise<Verdict | undefined> {
    const verdict = await this.#put(keeper, attachment, state);
    // The parts of a large file would take the room of many photos.
    if (verdict === 'full' && attachment.size > KEPT_BYTES) {
      const { storeId } = fileCipherFor(keeper, attachment);
      await this.#poke((done) => this.#port.connections.release(keeper, storeId, done));
    }
    if (verdict !== 'not-here') for (const [other, was] of verdicts) if (was === 'kept') verdicts.set(other, 'unsure');
    return verdict;
  }

  /** Uploads a file, and resumes after the parts that are there. @returns `undefined` if it is worth another try */
  async #put(keeper: PeerId, attachment: Attachment, state: KeeperStoreState): Promise<Verdict | undefined> {
    const { storeId, seal } = fileCipherFor(keeper, attachment);
    const content = await this.#port.content(attachment.file).catch(() => undefined);
    if (content === undefined) return 'not-here';
    const beside = this.#port.storeIdAt(keeper);
    let [part, after] = state.chains[FILE_CHAIN] ?? [0, ''];
    for (; part * PART_BYTES < content.length; part += 1) {
      if (!this.#verdicts.has(keeper) || !this.#files.some((one) => one.attachment.file === attachment.file))
        return undefined;
      const item = seal(part, content.subarray(part * PART_BYTES, (part + 1) * PART_BYTES));
      const put = { shelf: storeId, chain: FILE_CHAIN, after, item, summary: NONE, mark: '', whole: 0, beside };
      const refused = await this.#poke((done) => this.#port.connections.put(keeper, put, done));
      if (refused === 'full') this.#full.add(keeper);
      if (refused === 'full' || refused === 'forbidden') return refused === 'full' ? 'full' : 'not-taken';
      // After `closed` or `behind`, the retry reads the store's state to find out more.
      if (refused !== undefined) return undefined;
      after = hashOfItem(item);
    }
    return 'unsure';
  }

  /** Downloads a file. @returns `undefined` if the keeper does not have all of it */
  async #get(keeper: PeerId, attachment: Attachment): Promise<Uint8Array | undefined> {
    const { storeId, open } = fileCipherFor(keeper, attachment);
    const parts: Uint8Array[] = [];
    while (parts.length * PART_BYTES < attachment.size) {
      const items = await this.#withTimeout<readonly Uint8Array[]>([], (done) =>
        this.#port.connections.read(keeper, storeId, FILE_CHAIN, parts.length, done),
      );
      for (const item of items) {
        const bytes = open(parts.length, item);
        if (bytes === undefined) return undefined;
        parts.push(bytes.slice());
      }
      if (items.length === 0) return undefined;
    }
    return concat(parts);
  }

  #stateOf(keeper: PeerId, storeId: string): Promise<KeeperStoreState | undefined> {
    return this.#withTimeout<KeeperStoreState | undefined>(undefined, (done) =>
      this.#port.connections.follow(keeper, storeId, {
        linked: () => undefined,
        receivedState: done,
        lost: () => done(undefined),
        refused: () => done(undefined),
      }),
    );
  }

  /** Resolves with the reason for a refusal, `late` after the timeout, or `undefined` on success. */
  #poke(send: (done: (refused: string | undefined) => void) => void): Promise<string | undefined> {
    return this.#withTimeout<string | undefined>('late', (done) => {
      send(done);
      return () => undefined;
    });
  }

  /** Resolves with the first answer, or with `late` after a timeout. `begin` returns a function that cancels. */
  async #withTimeout<T>(late: T, begin: (done: (answer: T) => void) => () => void): Promise<T> {
    let ends: readonly (() => void)[] = [];
    const answer = await new Promise<T>((resolve) => {
      ends = [this.#port.clock.after(TIMEOUT_MS, () => resolve(late)), begin(resolve)];
    });
    for (const end of ends) end();
    return answer;
  }
}
