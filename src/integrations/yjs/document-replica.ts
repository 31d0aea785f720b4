/**
 * The replica of one named Yjs document on this device. All `Y.Doc`s of that name attach to it and stay in sync. It
 * persists updates, broadcasts them, and serves anti-entropy. It is in memory while the app has the document open, and
 * briefly after each use by anti-entropy. `stored-document.ts` stands for it in the meantime.
 */
import { unref } from '#platform';
import type * as Y from 'yjs';
import { HearsayError } from '../../base/errors.ts';
import { documentLibrary } from '../../extensions/groups/api/document-library.ts';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import type { Companion } from '../../extensions/groups/api/group-handle-ports.ts';
import { shortHash } from '../../extensions/groups/keys/keyring.ts';
import type { EphemeralMessage } from '../../extensions/groups/messages/wire-format-codecs.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { importedYjs, yjsOf, type Yjs } from './imported-yjs.ts';
import { DocumentOnDisk, documentsOnDisk } from './document-on-disk.ts';
import { MAX_KIND_CHARACTERS } from './ephemeral-kind.ts';
import { mergeChanges } from './batched-update-merger.ts';
import { nextPart } from './update-splitter.ts';
import { draftKey, draftsOf, type DisconnectedEditSaver } from './disconnected-edit-saver.ts';
import { EditGuard } from './edit-guard.ts';
import { MAX_VALUE_BYTES, readOnlyReason } from './edit-rule.ts';
import { ReadOnlyReplica } from './read-only-replica.ts';
import { StoredDocument, type LoadedDocument, type Summary } from './stored-document.ts';

/** An update of this size or more is left to anti-entropy instead of broadcast (our choice: half a payload). */
const MAX_LIVE_BYTES = 32_768;
/** How long `whenSynced` waits for the next part of a delta. `MAX_SYNC_MS` bounds the whole wait. */
const SYNC_MS = 5_000;
const MAX_SYNC_MS = 60_000;
/** The minimum interval between the resyncs that updates with missing dependencies trigger (our choice). */
const RESYNC_MS = 1_000;
/** How long a closed document stays in memory after its last use (our choice). */
const LINGER_MS = 5_000;
/** Lists the {@link DocumentReplica}s of a `Y.Doc`. Global, so that a second copy of this module finds it. */
const SHARED_AS = Symbol.for('hearsay/yjs');

interface Attached {
  /** The app's document, or the read-only replica's document that stands in for it. */
  doc: Y.Doc;
  /** Set once the app has attached or changed the document as a reader. */
  copy?: ReadOnlyReplica;
  /** Removes the listener that watches for a reader's edits. */
  unguard?: () => void;
  readonly yjs: Yjs;
  /** The attached providers. The first is the transaction origin of remote updates. */
  readonly origins: Set<unknown>;
  /** Stops observing the document. `undefined` until the document has joined, and so has the local state. */
  stop: (() => void) | undefined;
}

export class DocumentReplica implements Companion {
  /** True once the document is saved and released from memory. */
  hasEnded = false;
  /** The known instances of Yjs. There are several if this module was loaded twice, such as by a hot reload. */
  readonly copiesOfYjs: Set<Yjs> = new Set<Yjs>();
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #disk: DocumentOnDisk;
  readonly #attached = new Map<Y.Doc, Attached>();
  readonly #subscription: { unsubscribe(): void };
  /** The attached document that represents all that are in sync. The last one keeps this role after it detaches. */
  #primary: Attached | undefined;
  #stored: StoredDocument | undefined;
  /** Local updates that have not been broadcast yet. */
  #unsent: Uint8Array[] = [];
  #summary: Summary | undefined;
  /** Counts the updates applied to the document, which shows whether a received update has changed anything. */
  #revision = 0;
  /** Counts the parts of anti-entropy deltas received from members, which shows whether a sync is still progressing. */
  #parts = 0;
  #resyncedMs = -Infinity;
  #isTooLarge = false;
  #isForwarding = false;
  #cancelEnd: () => void = () => undefined;
  /** The state hash of each `Y.Doc` when it detached. Its later edits are not saved. */
  readonly #left = new WeakMap<Y.Doc, string>();
  readonly #replica: LoadedDocument = {
    summary: () => this.#currentSummary,
    isOpen: () => this.#isOpen,
    missing: (theirs, maxBytes) => this.#missing(theirs, maxBytes),
    merge: (bytes) => {
      this.#parts += 1;
      return this.#isOpen ? this.#apply(bytes) : this.#applyAfterClose(bytes);
    },
  };

  /** Returns the group's shared document of that name, and creates it if necessary. */
  static in(group: DocumentGroup, name: string): DocumentReplica {
    const document = (group.companions.get(name) as DocumentReplica | undefined) ?? new DocumentReplica(group, name);
    group.companions.set(name, document);
    document.copiesOfYjs.add(importedYjs);
    return document;
  }

  /** Lets the group sync each document that it stores, except those that a disconnected provider is changing. */
  static shareStored(group: DocumentGroup): void {
    const drafts = new Set(draftsOf(group).map(({ draftOf }) => draftOf));
    const onDisk = documentsOnDisk(group);
    // If this fails, the group's next start lists them.
    if (onDisk.size > 0) group.command((core) => core.documents.hold([...onDisk.keys()])).catch(() => undefined);
    for (const [name, summary] of onDisk) {
      const stored = StoredDocument.in(group, name);
      if (group.companions.has(name) || drafts.has(name) || (!stored && group.replicas.all.has(name))) continue;
      try {
        if (summary === undefined) DocumentReplica.in(group, name).#load();
        else if (stored !== undefined) stored.state = summary;
        else DocumentReplica.#share(group, name, summary);
      } catch (error) {
        group.warn({ name: 'not-saved', reason: `${name} cannot be read on this device: ${(error as Error).message}` });
      }
    }
  }

  /** Syncs documents that this device lacks. Each is loaded only when its content arrives. */
  static fetch(group: DocumentGroup, names: readonly string[]): void {
    for (const name of names) {
      const isKnown = group.replicas.all.has(name) || group.companions.has(name) || draftsOf(group, name).length > 0;
      if (!isKnown && !group.isEnding) DocumentReplica.#share(group, name, summaryOf(emptyCopy(importedYjs, true)));
    }
  }

  /** Merges an update that came with the group's log. @returns `false` while a provider is disconnected */
  static async merge(group: DocumentGroup, name: string, update: Uint8Array): Promise<boolean> {
    const isOther = group.replicas.all.has(name) && StoredDocument.in(group, name) === undefined;
    if (isOther || !name.startsWith('doc/')) return true;
    if (!group.companions.has(name) && draftsOf(group, name).length > 0) return false;
    const document = DocumentReplica.in(group, name);
    const loaded = document.#load();
    try {
      if (loaded.merge(update)) document.#stored?.shared?.changed();
    } catch {
      // A malformed update from a member is ignored.
    }
    await document.#disk.whenSaved();
    return true;
  }

  /** Registers a document with the group. Each call starts a round of anti-entropy for it. */
  static #share(group: DocumentGroup, name: string, state: LoadedDocument | Summary): StoredDocument {
    const stored =
      StoredDocument.in(group, name) ?? new StoredDocument(state, () => DocumentReplica.in(group, name).#load());
    return Object.assign(stored, { state, shared: group.share(name, stored) });
  }

  /** Lists the shared documents that a `Y.Doc` is or was attached to. */
  static of(doc: Y.Doc): readonly DocumentReplica[] {
    return [...((doc as { [SHARED_AS]?: Set<DocumentReplica> })[SHARED_AS] ?? [])];
  }

  private constructor(group: DocumentGroup, name: string) {
    this.#group = group;
    this.#name = name;
    this.#disk = new DocumentOnDisk(group, name, {
      doc: () => settled(this.#primary!.doc),
      snapshot: () => this.#primary!.yjs.encodeStateAsUpdate(settled(this.#primary!.doc)),
      merged: (changes) => mergeChanges(this.#primary!.yjs, changes),
      found: (changes) => this.#found(changes),
    });
    this.#subscription = group.ephemeral$.subscribe((ephemeral) => this.#onEphemeral(ephemeral));
  }

  /**
   * Syncs a `Y.Doc` from the next microtask on, so that an observer added right after the call sees every update.
   * @param origin the transaction origin for remote updates
   * @returns resolves when the document has the stored updates, and those of the members who are online
   * @throws HearsayError if an unknown instance of Yjs created the document
   */
  attach(doc: Y.Doc, origin: unknown): Promise<void> {
    const attached = this.#attached.get(doc) ?? {
      doc,
      yjs: yjsOf(doc, this.copiesOfYjs),
      origins: new Set(),
      stop: undefined,
    };
    attached.origins.add(origin);
    if (!this.#attached.has(doc)) this.#guard(attached);
    this.#attached.set(doc, attached);
    const others = DocumentReplica.of(doc).filter((other) => !other.hasEnded);
    (doc as { [SHARED_AS]?: Set<DocumentReplica> })[SHARED_AS] = new Set([...others, this]);
    this.#cancelEnd();
    return Promise.resolve().then(async () => {
      if (attached.origins.has(origin)) {
        this.#join(attached);
        const drafts = draftsOf(this.#group, this.#name);
        if (drafts.length > 0) {
          await Promise.all(drafts.map((draft) => draft.finish()));
          if (attached.origins.has(origin)) this.#mergeDrafts(attached);
        }
        if (!doc.isLoaded) doc.emit('load', [doc]);
      }
      await this.#group.replicas.whenShared();
      await this.#caughtUp();
      this.#warnIfMissing();
      if (attached.origins.has(origin)) doc.emit('sync', [true, doc]);
    });
  }

  /** Detaches a provider. The document's current state is retained; its later edits are not. */
  detach(doc: Y.Doc, origin: unknown): void {
    const attached = this.#attached.get(doc);
    if (attached?.origins.delete(origin) !== true || attached.origins.size > 0) return;
    if (attached.stop === undefined) this.#takeFrom(attached);
    attached.stop?.();
    attached.unguard?.();
    this.#attached.delete(doc);
    this.#left.set(doc, summaryOf(attached)[1]);
    if (this.#primary === attached) this.#primary = this.#others(attached)[0] ?? this.#frozen(attached);
    if (this.#attached.size === 0) void this.#endSoon();
  }

  /**
   * Resolves when all updates so far are on disk. Rejects if they cannot be saved.
   * @param doc if given, the call also rejects if this document has edits that were refused, or made after it detached
   */
  async whenSaved(doc?: Y.Doc): Promise<void> {
    const refusal = doc && EditGuard.of(doc)?.error;
    // A document that was just attached joins in the next microtask, and a refused edit is undone in it.
    await Promise.resolve();
    await this.#disk.whenSaved();
    if (doc === undefined) return;
    if (refusal !== undefined) throw refusal;
    const attached = this.#attached.get(doc);
    if (attached?.copy?.isBehind === true && summaryOf({ ...attached, doc })[1] !== summaryOf(attached)[1])
      throw this.#group.refusal('reader');
    if (attached !== undefined) return;
    const saver = this.#group.companions.get(draftKey(doc, this.#name)) as DisconnectedEditSaver | undefined;
    const draft = saver?.isStopped === false ? saver : undefined;
    if (draft?.isBehind === false) return draft.whenSaved();
    if (summaryOf({ doc, yjs: yjsOf(doc, this.copiesOfYjs) })[1] === this.#left.get(doc)) return;
    if (draft !== undefined) throw this.#group.refusal('reader');
    throw new HearsayError('HEARSAY_CLOSED', {
      field: 'doc',
      message: 'The document changed after its group or its provider was closed. Open it again, and repeat the change.',
    });
  }

  async finish(): Promise<void> {
    try {
      for (const attached of this.#attached.values()) this.#join(attached);
      await this.#disk.whenSaved();
      await this.#saveSummary();
    } catch {
      // A failed save is ignored here, because the group has already emitted `not-saved` for it.
    }
  }

  restored(): void {
    if (this.#primary !== undefined) this.#disk.restored();
  }

  /** Reads a closed document from disk, unless it is in memory. */
  #load(): LoadedDocument {
    if (this.#primary !== undefined) return this.#replica;
    const copy = emptyCopy(importedYjs, this.#disk.isGarbageCollected);
    try {
      applyAll(copy, this.#disk.read());
    } catch (error) {
      this.#end();
      throw error;
    }
    this.#primary = copy;
    this.#stored = StoredDocument.in(this.#group, this.#name);
    if (this.#stored === undefined) this.#sync();
    else this.#stored.state = this.#replica;
    void this.#endSoon();
    return this.#replica;
  }

  #sync(): void {
    this.#stored = DocumentReplica.#share(this.#group, this.#name, this.#replica);
  }

  /** Waits for anti-entropy to finish, and keeps waiting while parts of a large document arrive. */
  async #caughtUp(): Promise<void> {
    const endMs = performance.now() + MAX_SYNC_MS;
    let parts: number;
    do {
      parts = this.#parts;
      await this.#group.barrier.caughtUp(SYNC_MS);
    } while (parts !== this.#parts && this.#isOpen && performance.now() < endMs);
  }

  #warnIfMissing(): void {
    if (!this.#isEmpty || !this.#group.shell.core.documents.missing.includes(this.#name)) return;
    const reason = `${this.#name} is empty here, and no member or keeper that is online has it. It arrives with one that does`;
    this.#group.warn({ name: 'incomplete', reason });
  }

  /** Merges a newly attached document with the stored state and the other attached documents. */
  #join(attached: Attached): void {
    if (attached.stop !== undefined) return;
    const { doc, yjs } = attached;
    const isEmpty = settled(doc).store.clients.size === 0;
    const before = this.#primary;
    const wasOpen = this.#isOpen;
    if (before === undefined) {
      applyAll(attached, this.#disk.read());
      this.#primary = attached;
      this.#sync();
      if (!isEmpty) this.#disk.save(undefined, true);
    } else if (before.doc === doc) this.#primary = attached;
    else {
      settled(before.doc);
      const [vector, state] = this.#currentSummary;
      applyAll(attached, [before.yjs.encodeStateAsUpdate(before.doc, yjs.encodeStateVector(doc))]);
      if (!this.#isOpen) this.#primary = attached;
      if (!isEmpty && summaryOf(attached)[1] !== state)
        this.#changed(attached, yjs.encodeStateAsUpdate(doc, vector), true);
    }
    if (before !== undefined && !wasOpen) this.#sync();
    this.#listen(attached);
    if (before !== undefined) this.#mergeDrafts(attached);
  }

  /** Merges and announces the edits that disconnected providers have written straight to the disk. */
  #mergeDrafts(attached: Attached): void {
    const [updates, before] = [this.#disk.read(), this.#revision];
    if (updates.length > 0) applyAll(attached, updates);
    if (this.#revision === before) return;
    this.#disk.save(undefined, true);
    this.#stored?.shared?.changed();
  }

  #listen(attached: Attached): void {
    const { doc } = attached;
    const changed = (update: Uint8Array, origin: unknown): void => {
      const isOurs = !attached.origins.has(origin);
      if (isOurs || !this.#isForwarding) this.#changed(attached, update, isOurs);
    };
    doc.on('update', changed);
    attached.stop = () => doc.off('update', changed);
  }

  /** Swaps in a read-only replica for the app's document before a reader's first transaction applies. */
  #guard(attached: Attached): void {
    const [group, { doc, yjs, origins }] = [this.#group, attached];
    const replace = (): void => {
      const hasJoined = attached.stop !== undefined;
      attached.stop?.();
      attached.unguard?.();
      const copy = new ReadOnlyReplica(doc, hasJoined, { yjs, origins, group, name: this.#name });
      Object.assign(attached, { doc: copy.doc, copy, unguard: () => copy.stop() });
      if (hasJoined) this.#listen(attached);
    };
    const isReadOnly = (): boolean => readOnlyReason(group) !== undefined;
    if (isReadOnly()) return replace();
    const look = ({ origin }: Y.Transaction): void => void (!origins.has(origin) && isReadOnly() && replace());
    doc.on('beforeTransaction', look);
    attached.unguard = () => doc.off('beforeTransaction', look);
  }

  /** Takes the edits of a document that detaches before it has joined. */
  #takeFrom(attached: Attached): void {
    if (attached.doc.store.clients.size === 0) return;
    const copy = copyOf(attached);
    try {
      this.#join(copy);
    } catch {
      // The group is closed.
    }
    copy.stop?.();
  }

  /**
   * Whether the app currently has a `Y.Doc` connected to this shared document. While it has none, it
   * ignores the updates that members broadcast, and leaves them to anti-entropy.
   */
  get #isOpen(): boolean {
    return this.#primary !== undefined && [...this.#attached.values()].includes(this.#primary);
  }

  /** The app may go on editing a detached document, so its state is copied before its next transaction. */
  #frozen(attached: Attached): Attached {
    attached.doc.once('beforeTransaction', () => {
      if (this.#primary === attached && !this.#isOpen) this.#primary = copyOf(attached);
    });
    return attached;
  }

  #others(attached: Attached): readonly Attached[] {
    return [...this.#attached.values()].filter((other) => other !== attached && other.stop !== undefined);
  }

  #changed(attached: Attached, update: Uint8Array, isOurs: boolean): void {
    this.#summary = undefined;
    this.#revision += 1;
    const wasForwarding = this.#isForwarding;
    this.#isForwarding = true;
    for (const other of this.#others(attached)) {
      try {
        applyAll(other, [update]);
      } catch {
        // One of the app's observers threw. The update was applied nevertheless.
      }
    }
    this.#isForwarding = wasForwarding;
    this.#disk.save(update, isOurs);
    if (isOurs && this.#unsent.push(update) === 1) void this.#broadcast();
  }

  /** Broadcasts small updates once their save has ended. Larger ones are left to anti-entropy. */
  async #broadcast(): Promise<void> {
    await this.#disk.whenSaved().catch(() => undefined);
    const unsent = this.#unsent.splice(0);
    if (this.#name.length > MAX_KIND_CHARACTERS || unsent.length > MAX_LIVE_BYTES)
      return this.#stored?.shared?.changed();
    const data = mergeChanges(this.#primary!.yjs, unsent);
    const isLive =
      data.length < MAX_LIVE_BYTES &&
      (await this.#group
        .command((core) => core.sendEphemeral(this.#name, data))
        .then(
          () => true,
          () => false,
        ));
    if (!isLive) this.#stored?.shared?.changed();
  }

  #onEphemeral({ kind, data }: EphemeralMessage): void {
    if (kind !== this.#name || !isBytes(data) || !this.#isOpen) return;
    try {
      this.#apply(data);
    } catch {
      // A malformed update from a member is ignored.
    }
  }

  /** @returns whether the update changed the document @throws Error if the update is malformed */
  #apply(update: Uint8Array): boolean {
    const { store } = settled(this.#primary!.doc);
    const before = this.#revision;
    const { pendingStructs, pendingDs } = store;
    applyAll(this.#primary!, [update]);
    // Yjs would buffer updates with missing dependencies, perhaps for ever. Drop them: the next delta brings them
    // together with their dependencies.
    if (pendingStructs === null && store.pendingStructs !== null) {
      store.pendingStructs = null;
      this.#requestResync();
    }
    if (pendingDs === null) store.pendingDs = null;
    return this.#revision !== before;
  }

  /** Saves a delta of a closed document, and leaves the app's last `Y.Doc` unchanged. */
  #applyAfterClose(update: Uint8Array): boolean {
    if (!this.#primary!.origins.has(copyOf)) this.#primary = copyOf(this.#primary!);
    const copy = this.#primary!;
    this.#cancelEnd();
    this.#listen(copy);
    try {
      return this.#apply(update);
    } finally {
      copy.stop?.();
      void this.#endSoon();
    }
  }

  /** Starts an extra round of anti-entropy for this document, at most once in `RESYNC_MS`. */
  #requestResync(): void {
    if (performance.now() < this.#resyncedMs + RESYNC_MS) return;
    this.#resyncedMs = performance.now();
    this.#sync();
  }

  /** Merges updates that were found on disk after the store was replaced. */
  #found(changes: readonly Uint8Array[]): void {
    this.#summary = undefined;
    if (!this.#isOpen) this.#primary = copyOf(this.#primary!, changes);
    else applyAll(this.#primary!, changes);
  }

  /** Returns the next part of the anti-entropy delta for a peer whose summary of the document is `theirs`. */
  #missing(theirs: unknown, maxBytes: number): Uint8Array | undefined {
    const [vector] = Array.isArray(theirs) ? (theirs as readonly unknown[]) : [];
    // Restart the linger timer, so that the peer has time to fetch the remaining parts.
    if (!this.#isOpen) void this.#endSoon();
    const { doc, yjs } = this.#primary!;
    if (settled(doc).store.clients.size === 0) return undefined;
    const part = nextPart(yjs, doc, isBytes(vector) ? vector : undefined, {
      maxBytes,
      maxValueBytes: MAX_VALUE_BYTES,
    });
    if (part.isTooLarge && !this.#isTooLarge)
      this.#group.warn({
        name: 'too-large',
        reason: `${this.#name} has a value of more than 3.5 MiB, so members who lack it do not get it`,
      });
    this.#isTooLarge = part.isTooLarge;
    return part.update;
  }

  get #currentSummary(): Summary {
    return (this.#summary ??= summaryOf(this.#primary!));
  }

  /** Releases the document once it is saved and `LINGER_MS` has passed. If it cannot be saved, it stays in memory. */
  async #endSoon(): Promise<void> {
    try {
      await this.#disk.whenSaved();
    } catch {
      return;
    }
    this.#cancelEnd();
    if (this.#attached.size > 0) return;
    const timer = setTimeout(() => this.#end(), LINGER_MS);
    unref(timer);
    this.#cancelEnd = () => clearTimeout(timer);
  }

  #end(): void {
    this.hasEnded = true;
    this.#subscription.unsubscribe();
    this.#group.companions.delete(this.#name);
    const stored = this.#stored;
    if (stored === undefined) return;
    stored.state = this.#currentSummary;
    const isUnneeded = this.#isEmpty && !this.#group.shell.core.documents.pinned.includes(this.#name);
    // Loading it again would share the edits of a disconnected provider.
    if (isUnneeded || draftsOf(this.#group, this.#name).length > 0) stored.shared?.();
    else void this.#saveSummary();
  }

  get #isEmpty(): boolean {
    return (this.#primary?.doc.store.clients.size ?? 0) === 0;
  }

  async #saveSummary(): Promise<void> {
    if (!this.#isEmpty) await this.#disk.saveSummary(this.#currentSummary, this.#primary!.doc.gc);
  }
}

// Importing this module is what lets a node's groups sync the documents that the app has not opened.
documentLibrary.shareStored = (group: DocumentGroup) => DocumentReplica.shareStored(group);
documentLibrary.fetch = (group: DocumentGroup, names) => DocumentReplica.fetch(group, names);
documentLibrary.merge = (group, name, update) => DocumentReplica.merge(group as DocumentGroup, name, update);

/** The document without the refused edits that still wait for their undo. */
function settled(doc: Y.Doc): Y.Doc {
  EditGuard.of(doc)?.settle();
  return doc;
}

function summaryOf({ doc, yjs }: Pick<Attached, 'doc' | 'yjs'>): Summary {
  return [yjs.encodeStateVector(settled(doc)), shortHash(yjs.encodeSnapshot(yjs.snapshot(doc)))];
}

function applyAll({ doc, yjs, origins }: Attached, updates: readonly Uint8Array[]): void {
  const [origin] = origins;
  yjs.transact(settled(doc), () => updates.forEach((update) => yjs.applyUpdate(doc, update, origin)), origin);
}

function emptyCopy(yjs: Yjs, gc: boolean): Attached {
  return { doc: new yjs.Doc({ gc }), yjs, origins: new Set([copyOf]), stop: undefined };
}

function copyOf({ doc, yjs }: Attached, more: readonly Uint8Array[] = []): Attached {
  const copy = emptyCopy(yjs, doc.gc);
  applyAll(copy, [yjs.encodeStateAsUpdate(settled(doc)), ...more]);
  return copy;
}
