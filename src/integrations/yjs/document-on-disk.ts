/**
 * Persists one Yjs document as a hash-linked log of updates, and compacts the log into a snapshot. The format is that
 * of src/extensions/groups/keepers/client/chain-format.ts.
 */
import type * as Y from 'yjs';
import type { HearsayError } from '../../base/errors.ts';
import { readChain, readItem, writeItem, type ChainItem } from '../../extensions/groups/keepers/client/chain-format.ts';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import { shortHash } from '../../extensions/groups/keys/keyring.ts';
import type { SharedFiles } from '../../extensions/groups/sync/shared-files.ts';
import { DocumentFiles } from './document-files.ts';
import type { Summary } from './stored-document.ts';

export interface DocumentPort {
  doc(): Y.Doc;
  /** Encodes the whole document as one update. */
  snapshot(): Uint8Array;
  merged(changes: readonly Uint8Array[]): Uint8Array;
  /** Receives updates from the disk that the document may be missing. */
  found(changes: readonly Uint8Array[]): void;
}

/** The longest document name in a key, in bytes. A key has at most 256, which include an item's hash. */
const MAX_KEY_BYTES = 160;
/** The log is compacted from this many items on, if its updates are as large as the snapshot (our choice). */
const MIN_ITEMS = 200;
/** The document's update log is always compacted at this many items, which take 50 ms to load (our choice). */
const MAX_ITEMS = 2_000;
/** The approximate bytes that one item of the document's update log takes on disk in addition to its content. */
const ITEM_OVERHEAD_BYTES = 100;
/** A snapshot that was too large to save is retried after this time, or once it has shrunk (our choice). */
const FULL_RETRY_MS = 10_000;
/** The key suffix with which release 0.1 stored updates: `doc/<name>/000000001`. A name may contain slashes. */
const LEGACY_PIECE = /^\d{9}$/;

const CHAINS = 'chain/';
const SUMMARIES = 'summary/';

/** Describes a document as of the storage keys with this hash, so that it need not be loaded to be compared. */
type SavedSummary = readonly [name: string, keysHash: string, summary: Summary, isGarbageCollected: boolean];

/** The group's stored documents by name, each with its summary unless it has changed since that was saved. */
export function documentsOnDisk(group: DocumentGroup): ReadonlyMap<string, Summary | undefined> {
  const found = new Map<string, Summary | undefined>();
  const chains = new Map<string, string[]>();
  for (const key of group.shell.savedKeys(CHAINS)) {
    const [, id = ''] = key.split('/');
    (chains.get(id) ?? chains.set(id, []).get(id)!).push(key);
  }
  const summaries = group.shell.saved(SUMMARIES) as Readonly<Record<string, SavedSummary | undefined>>;
  for (const [id, keys] of chains) {
    const [name = id.startsWith('%') ? undefined : decodeURIComponent(id), hash, summary] =
      summaries[SUMMARIES + id] ?? [];
    if (name !== undefined) found.set(name, hash === hashOf(keys) ? summary : undefined);
  }
  for (const key of group.shell.savedKeys('doc/')) {
    const end = key.lastIndexOf('/');
    if (LEGACY_PIECE.test(key.slice(end + 1))) found.set(key.slice(0, end), undefined);
  }
  return found;
}

export class DocumentOnDisk {
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #port: DocumentPort;
  /** The prefix of this document's keys. Slashes in the name are escaped, so no other document's keys share it. */
  readonly #prefix: string;
  readonly #files: DocumentFiles;
  readonly #keys = new Set<string>();
  /** The hash of the log's last item. */
  #head: string | undefined;
  /** The size of the last snapshot. `#changedBytes` is the size of the updates after it. */
  #snapshotBytes = 0;
  #changedBytes = 0;
  #changes: Uint8Array[] = [];
  /** How many of the unsaved updates this device has made. */
  #ownChanges = 0;
  /** Set when this device has made changes that only the next snapshot has. */
  #hasOwnSnapshot = false;
  /** Set when an update is not on disk, or the disk has a legacy or forked log. Only a snapshot repairs that. */
  #needsSnapshot = false;
  /** Set when the store may have been replaced, so that the next write reads it first. */
  #isStale = false;
  #next: Promise<void> | undefined;
  #latest: Promise<void> = Promise.resolve();
  #isWarned = false;
  #full: { readonly bytes: number; readonly untilMs: number; readonly error: unknown } | undefined;

  constructor(group: DocumentGroup, name: string, port: DocumentPort) {
    this.#group = group;
    this.#name = name;
    this.#port = port;
    this.#files = new DocumentFiles(group, name);
    this.#prefix = `${CHAINS}${keyOf(name)}/`;
  }

  /** The option `gc` of the app's last `Y.Doc`. If it is unknown, deleted content stays, which an app may need. */
  get isGarbageCollected(): boolean {
    return this.#savedSummary?.[3] ?? false;
  }

  get #savedSummary(): SavedSummary | undefined {
    return this.#group.shell.savedValue(SUMMARIES + keyOf(this.#name)) as SavedSummary | undefined;
  }

  /** Saves the summary, if all updates are on disk. Without it, the group's next start loads the document. */
  async saveSummary(summary: Summary, isGarbageCollected: boolean): Promise<void> {
    const hash = hashOf([...this.#keys]);
    if (this.#changes.length > 0 || this.#needsSnapshot || this.#savedSummary?.[1] === hash) return;
    const saved: SavedSummary = [this.#name, hash, summary, isGarbageCollected];
    await this.#group.command((core) => core.save({ [SUMMARIES + keyOf(this.#name)]: saved })).catch(() => undefined);
  }

  /** @returns all updates on disk, in order; none if this instance has already read or written them all */
  read(): readonly Uint8Array[] {
    const pieces = Object.entries(this.#group.shell.saved(`${this.#name}/`)).filter(([key]) =>
      LEGACY_PIECE.test(key.slice(this.#name.length + 1)),
    );
    const items = new Map<string, ChainItem>();
    for (const [key, bytes] of Object.entries(this.#group.shell.saved(this.#prefix))) {
      const item = readItem(bytes as Uint8Array);
      if (item !== undefined) items.set(key.slice(this.#prefix.length), item);
    }
    const keys = [...pieces.map(([key]) => key), ...[...items.keys()].map((hash) => this.#prefix + hash)];
    if (keys.length === this.#keys.size && keys.every((key) => this.#keys.has(key))) return [];
    const chain = readChain(items);
    this.#needsSnapshot ||=
      this.#keys.size > 0 || pieces.length > 0 || chain.ends.length > 1 || chain.missing.length > 0;
    this.#keys.clear();
    for (const key of keys) this.#keys.add(key);
    this.#head = chain.ends[0];
    for (const item of chain.items) this.#count(item);
    if (this.#needsSnapshot) this.save();
    return [...pieces.map(([, piece]) => piece as Uint8Array), ...chain.items.map(({ content }) => content)];
  }

  /**
   * Saves an update, batched with others of this event-loop turn. Without one, saves a snapshot.
   * @param isOwn whether this device made the change, which puts the document into the unconfirmed data
   */
  save(change?: Uint8Array, isOwn: boolean = false): void {
    this.#ownChanges += Number(isOwn);
    if (isOwn && change !== undefined) this.#files.changed(change);
    else this.#hasOwnSnapshot ||= isOwn;
    if (change === undefined) this.#needsSnapshot = true;
    else this.#changes.push(change);
    this.#queue().catch(() => undefined);
  }

  /** Resolves when all updates so far are on disk. Rejects if they cannot be saved. */
  whenSaved(): Promise<void> {
    return this.#changes.length > 0 || this.#needsSnapshot ? this.#queue() : this.#latest;
  }

  /** Rereads the log, because the store was replaced or reloaded. */
  restored(): void {
    this.#isStale = true;
    this.#queue().catch(() => undefined);
  }

  /** Schedules a write after the running one. Calls until it starts share it. */
  #queue(): Promise<void> {
    this.#next ??= this.#latest = this.#latest
      .catch(() => undefined)
      .then(() => {
        this.#next = undefined;
        return this.#write();
      });
    return this.#next;
  }

  async #write(): Promise<void> {
    if (this.#isStale) {
      this.#isStale = false;
      this.#port.found(this.read());
    }
    const isLong =
      this.#keys.size >= MAX_ITEMS || (this.#keys.size >= MIN_ITEMS && this.#changedBytes >= this.#snapshotBytes);
    if (!this.#needsSnapshot && !isLong) {
      const changes = this.#changes.splice(0);
      if (changes.length === 0) return;
      try {
        return await this.#add({ before: this.#head, isWhole: false, content: this.#port.merged(changes) });
      } catch {
        // Later updates depend on the one that failed, so only a snapshot can follow.
      }
    }
    this.#needsSnapshot = true;
    await this.#writeSnapshot();
  }

  async #writeSnapshot(): Promise<void> {
    const content = this.#port.snapshot();
    this.#changes = [];
    if (this.#hasOwnSnapshot) this.#files.changed(content, Object.values(this.#group.shell.saved(this.#prefix)));
    this.#hasOwnSnapshot = false;
    if (this.#full !== undefined && content.length >= this.#full.bytes && performance.now() < this.#full.untilMs)
      throw this.#full.error;
    try {
      await this.#add({ before: this.#head, isWhole: true, content });
    } catch (error) {
      if ((error as HearsayError).code === 'HEARSAY_TOO_LARGE')
        this.#full = { bytes: content.length, untilMs: performance.now() + FULL_RETRY_MS, error };
      this.#warn(error as Error);
      throw error;
    }
    this.#full = undefined;
    this.#needsSnapshot = false;
    this.#isWarned = false;
  }

  /** Appends an item to the document's update log. A snapshot deletes all earlier items in the same commit. */
  async #add(item: ChainItem): Promise<void> {
    const bytes = writeItem(item);
    const hash = shortHash(bytes);
    const old = item.isWhole ? [...this.#keys] : [];
    const values = { ...Object.fromEntries(old.map((key) => [key, undefined])), [this.#prefix + hash]: bytes };
    const own = this.#ownChanges;
    const commit = (note?: (files: SharedFiles) => void): Promise<void> =>
      this.#group.command((core) => {
        core.save(values);
        core.documents.hold([this.#name]);
        if (own > 0) core.unconfirmedData.documents.add(this.#name, true);
        note?.(core.unconfirmedData.sharedFiles);
      });
    const doc = this.#port.doc();
    await (this.#files.isDue(doc) ? this.#files.save(doc, commit) : commit());
    this.#ownChanges -= own;
    for (const key of old) this.#keys.delete(key);
    this.#keys.add(this.#prefix + hash);
    this.#head = hash;
    this.#count(item);
  }

  #count({ isWhole, content }: ChainItem): void {
    if (isWhole) [this.#snapshotBytes, this.#changedBytes] = [content.length, 0];
    else this.#changedBytes += content.length + ITEM_OVERHEAD_BYTES;
  }

  /** Emits `not-saved` once, and not again until a snapshot has been saved. */
  #warn({ message, cause }: Error): void {
    if (!this.#isWarned)
      this.#group.warn({
        name: 'not-saved',
        reason: `${this.#name} cannot be saved on this device: ${cause instanceof Error ? cause.message : message}`,
      });
    this.#isWarned = true;
  }
}

function hashOf(keys: readonly string[]): string {
  return shortHash(new TextEncoder().encode(keys.toSorted().join()));
}

/** Escapes a name's slashes. A name too long for a key becomes `%` and its hash, which no escaped name equals. */
function keyOf(name: string): string {
  const escaped = name.replace(/[%/]/g, encodeURIComponent);
  const bytes = new TextEncoder().encode(escaped);
  return bytes.length <= MAX_KEY_BYTES ? escaped : `%${shortHash(new TextEncoder().encode(name))}`;
}
