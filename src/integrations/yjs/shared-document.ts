/**
 * A document that this device shares under one name. All `Y.Doc`s of that name are attached to it, and stay in step. It
 * saves what changes, tells the members, and outlives the last `Y.Doc` until the others have the changes, too.
 */
import { unref } from '#platform';
import type * as Y from 'yjs';
import { HearsayError } from '../../base/errors.ts';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { Companion } from '../../groups/api/handle-port.ts';
import type { Shared } from '../../groups/group.ts';
import { shortHash } from '../../groups/keys/group-crypto.ts';
import type { Replica } from '../../groups/sync/anti-entropy.ts';
import type { EphemeralMessage } from '../../groups/messages/wire.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { importedYjs, yjsOf } from './yjs-instance.ts';
import type { Yjs } from './yjs-instance.ts';
import { DocumentOnDisk } from './document-on-disk.ts';
import { MAX_KIND_CHARACTERS } from './message-kind.ts';
import { mergeChanges } from './merge-updates.ts';
import { nextPart } from './split-update.ts';
import { draftKey } from './offline-draft.ts';
import type { OfflineDraft } from './offline-draft.ts';
import { ReadOnlyReplica } from './read-only-replica.ts';

/** A change of this size or more goes as a difference to those who ask (our choice: half a payload). */
const MAX_LIVE_BYTES = 32_768;
/** Members take differences of up to 4 MiB, and a part has other changes besides its largest value. */
const MAX_VALUE_BYTES: number = 3.5 * 2 ** 20;
/** How long `whenSynced` waits for the next part, and for all of them, in ms. */
const SYNC_MS = 5_000;
const MAX_SYNC_MS = 60_000;
/** Changes that build on something that we lack make us ask for it, at most this often, in ms (our choice). */
const RESYNC_MS = 1_000;
/** How long members can still get the last changes after everybody here has left the document, in ms (our choice). */
const LINGER_MS = 5_000;
/** Where a `Y.Doc` says which documents it is. In the doc, so that a second copy of this module finds it. */
const SHARED_AS = Symbol.for('hearsay/yjs');

type Summary = readonly [vector: Uint8Array, state: string];

interface Attached {
  /** The app's document, or the {@link copy} that stands for it. */
  doc: Y.Doc;
  /** Set once the app has attached or changed the document as a reader. */
  copy?: ReadOnlyReplica;
  /** Stops looking out for changes of a reader. */
  unguard?: () => void;
  readonly yjs: Yjs;
  /** The providers. The first one is the origin of what we change in the document. */
  readonly origins: Set<unknown>;
  /** Stops following the document; `undefined` until it has everything that is here. */
  stop: (() => void) | undefined;
}

export class SharedDocument implements Companion {
  /** It is on disk, and no longer in memory. */
  hasEnded = false;
  /** More than one if this module was loaded twice, such as by a hot reload. */
  readonly copiesOfYjs: Set<Yjs> = new Set<Yjs>();
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #disk: DocumentOnDisk;
  readonly #attached = new Map<Y.Doc, Attached>();
  readonly #subscription: { unsubscribe(): void };
  /** One of those that are in step. It speaks for all, also after it has left as the last one. */
  #primary: Attached | undefined;
  #shared: Shared | undefined;
  /** Our changes that the members do not know. */
  #unsent: Uint8Array[] = [];
  #summary: Summary | undefined;
  /** Count changes, and differences that members gave us. */
  #revision = 0;
  #parts = 0;
  #resyncedMs = -Infinity;
  #isTooLarge = false;
  #isForwarding = false;
  #cancelEnd: () => void = () => undefined;
  /** What documents had when they left. Later changes are not ours. */
  readonly #left = new WeakMap<Y.Doc, string>();
  readonly #replica: Replica = {
    summary: () => this.#currentSummary,
    lacks: (theirs) => this.#isOpen && Array.isArray(theirs) && theirs[1] !== this.#currentSummary[1],
    missing: (theirs, maxBytes) => this.#missing(theirs, maxBytes),
    merge: (bytes) => {
      this.#parts += 1;
      return this.#isOpen && this.#apply(bytes);
    },
  };

  /** The one document of that name. */
  static in(group: DocumentGroup, name: string): SharedDocument {
    const document = (group.companions.get(name) as SharedDocument | undefined) ?? new SharedDocument(group, name);
    group.companions.set(name, document);
    document.copiesOfYjs.add(importedYjs);
    return document;
  }

  /** What a `Y.Doc` is attached to, or was. */
  static of(doc: Y.Doc): readonly SharedDocument[] {
    return [...((doc as { [SHARED_AS]?: Set<SharedDocument> })[SHARED_AS] ?? [])];
  }

  private constructor(group: DocumentGroup, name: string) {
    this.#group = group;
    this.#name = name;
    this.#disk = new DocumentOnDisk(group, name, {
      snapshot: () => this.#primary!.yjs.encodeStateAsUpdate(this.#primary!.doc),
      merged: (changes) => mergeChanges(this.#primary!.yjs, changes),
      found: (changes) => this.#found(changes),
    });
    this.#subscription = group.ephemeral$.subscribe((ephemeral) => this.#onEphemeral(ephemeral));
  }

  /**
   * Keeps a `Y.Doc` in step from the next turn on, so that an observer that the app adds at once sees everything.
   * @param origin of the transactions that bring changes
   * @returns resolves when it has what this device stores, and what the members who are online have
   * @throws HearsayError if another copy of Yjs made it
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
    const others = SharedDocument.of(doc).filter((other) => !other.hasEnded);
    (doc as { [SHARED_AS]?: Set<SharedDocument> })[SHARED_AS] = new Set([...others, this]);
    this.#cancelEnd();
    return Promise.resolve().then(async () => {
      if (attached.origins.has(origin)) {
        this.#join(attached);
        if (!doc.isLoaded) doc.emit('load', [doc]);
      }
      await this.#group.whenShared();
      await this.#caughtUp();
      if (attached.origins.has(origin)) doc.emit('sync', [true, doc]);
    });
  }

  /** The provider leaves. What the document has now is kept; what somebody writes to it later is not ours. */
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
   * Resolves when everything up to now is on disk. Rejects if that cannot be.
   * @param doc whose changes matter
   */
  async whenSaved(doc?: Y.Doc): Promise<void> {
    // A document that was attached in this turn joins in the next one.
    await Promise.resolve();
    await this.#disk.whenSaved();
    if (doc === undefined) return;
    const attached = this.#attached.get(doc);
    if (attached?.copy?.isBehind === true && summaryOf({ ...attached, doc })[1] !== summaryOf(attached)[1])
      throw this.#group.refusal('reader');
    if (attached !== undefined) return;
    const draft = this.#group.companions.get(draftKey(doc, this.#name));
    if (draft !== undefined) return (draft as OfflineDraft).whenSaved();
    if (summaryOf({ doc, yjs: yjsOf(doc, this.copiesOfYjs) })[1] === this.#left.get(doc)) return;
    throw new HearsayError('HEARSAY_CLOSED', {
      field: 'doc',
      message: 'The document changed after its group or its provider was closed. Open it again, and repeat the change.',
    });
  }

  async finish(): Promise<void> {
    try {
      for (const attached of this.#attached.values()) this.#join(attached);
      await this.#disk.whenSaved();
    } catch {
      // The group has an event about it.
    }
  }

  restored(): void {
    if (this.#primary !== undefined) this.#disk.restored();
  }

  /** Waits on while a large document comes, part by part. */
  async #caughtUp(): Promise<void> {
    const endMs = performance.now() + MAX_SYNC_MS;
    let parts: number;
    do {
      parts = this.#parts;
      await this.#group.caughtUp(SYNC_MS);
    } while (parts !== this.#parts && this.#isOpen && performance.now() < endMs);
  }

  /** Brings a document and all others in step. */
  #join(attached: Attached): void {
    if (attached.stop !== undefined) return;
    const { doc, yjs } = attached;
    const isEmpty = doc.store.clients.size === 0;
    const before = this.#primary;
    const wasOpen = this.#isOpen;
    if (before === undefined) {
      applyAll(attached, this.#disk.read());
      this.#primary = attached;
      this.#shared = this.#group.share(this.#name, this.#replica);
      if (!isEmpty) this.#disk.save();
    } else if (before.doc === doc) this.#primary = attached;
    else {
      const [vector, state] = this.#currentSummary;
      applyAll(attached, [before.yjs.encodeStateAsUpdate(before.doc, yjs.encodeStateVector(doc))]);
      if (!this.#isOpen) this.#primary = attached;
      if (!isEmpty && summaryOf(attached)[1] !== state)
        this.#changed(attached, yjs.encodeStateAsUpdate(doc, vector), true);
    }
    // While nobody had it open here, we did not listen to what the neighbours have.
    if (before !== undefined && !wasOpen) this.#group.share(this.#name, this.#replica);
    this.#listen(attached);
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

  /** Puts a copy in the place of the app's document, before that gets a change of a reader. */
  #guard(attached: Attached): void {
    const [group, { doc, yjs, origins }] = [this.#group, attached];
    const reason = `you can only read in this group, so your changes of ${this.#name} are neither saved nor sent`;
    const port = {
      yjs,
      origins,
      isReader: () => group.isReader,
      withheld: () => group.warn({ name: 'not-saved', reason }),
    };
    const replace = (): void => {
      const hasJoined = attached.stop !== undefined;
      attached.stop?.();
      attached.unguard?.();
      const copy = new ReadOnlyReplica(doc, hasJoined, port);
      Object.assign(attached, { doc: copy.doc, copy, unguard: () => copy.stop() });
      if (hasJoined) this.#listen(attached);
    };
    if (group.isReader) return replace();
    const look = ({ origin }: Y.Transaction): void => void (!origins.has(origin) && group.isReader && replace());
    doc.on('beforeTransaction', look);
    attached.unguard = () => doc.off('beforeTransaction', look);
  }

  /** For a document that leaves in the turn in which it came: the app may have written to it. */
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

  /** Whether somebody here has the document open. Otherwise the content stays as it is. */
  get #isOpen(): boolean {
    return this.#primary !== undefined && [...this.#attached.values()].includes(this.#primary);
  }

  /** The app can go on with a document that has left. Then a copy stands for what it was. */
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
        // An observer of the app threw. The change is there.
      }
    }
    this.#isForwarding = wasForwarding;
    this.#disk.save(update);
    if (isOurs && this.#unsent.push(update) === 1) void this.#broadcast();
  }

  /** Small changes reach those who are online at once. */
  async #broadcast(): Promise<void> {
    await this.#disk.whenSaved().catch(() => undefined);
    const unsent = this.#unsent.splice(0);
    if (this.#name.length > MAX_KIND_CHARACTERS || unsent.length > MAX_LIVE_BYTES) return this.#shared?.changed();
    const data = mergeChanges(this.#primary!.yjs, unsent);
    const isLive =
      data.length < MAX_LIVE_BYTES &&
      (await this.#group
        .command((core) => core.sendEphemeral(this.#name, data))
        .then(
          () => true,
          () => false,
        ));
    if (!isLive) this.#shared?.changed();
  }

  #onEphemeral({ kind, data }: EphemeralMessage): void {
    if (kind !== this.#name || !isBytes(data) || !this.#isOpen) return;
    try {
      this.#apply(data);
    } catch {
      // Garbage from a member changes nothing.
    }
  }

  /** @returns whether it changed anything. @throws Error for garbage */
  #apply(update: Uint8Array): boolean {
    const { store } = this.#primary!.doc;
    const before = this.#revision;
    const { pendingStructs, pendingDs } = store;
    applyAll(this.#primary!, [update]);
    // Changes that build on missing ones would wait in the document, perhaps for ever. The next difference brings them
    // with the missing ones.
    if (pendingStructs === null && store.pendingStructs !== null) {
      store.pendingStructs = null;
      this.#requestResync();
    }
    if (pendingDs === null) store.pendingDs = null;
    return this.#revision !== before;
  }

  /** Sharing a document makes the group ask all neighbours for it. */
  #requestResync(): void {
    if (performance.now() < this.#resyncedMs + RESYNC_MS) return;
    this.#resyncedMs = performance.now();
    this.#group.share(this.#name, this.#replica);
  }

  /** The disk had changes that nobody here knew. */
  #found(changes: readonly Uint8Array[]): void {
    this.#summary = undefined;
    if (!this.#isOpen) this.#primary = copyOf(this.#primary!, changes);
    else applyAll(this.#primary!, changes);
  }

  /** What somebody with this summary needs next. */
  #missing(theirs: unknown, maxBytes: number): Uint8Array | undefined {
    const [vector, state] = Array.isArray(theirs) ? (theirs as readonly unknown[]) : [];
    if (state === this.#currentSummary[1]) return undefined;
    // Whoever asks needs time for the rest, too.
    if (!this.#isOpen) void this.#endSoon();
    const { doc, yjs } = this.#primary!;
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

  /** Once everything is on disk, and members had time to get it. If it cannot be saved, it stays in memory. */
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
    this.#shared?.();
    this.#group.companions.delete(this.#name);
  }
}

/** The vector says which changes are there. The hash also says which text was deleted. */
function summaryOf({ doc, yjs }: Pick<Attached, 'doc' | 'yjs'>): Summary {
  return [yjs.encodeStateVector(doc), shortHash(yjs.encodeSnapshot(yjs.snapshot(doc)))];
}

function applyAll({ doc, yjs, origins }: Attached, updates: readonly Uint8Array[]): void {
  const [origin] = origins;
  yjs.transact(doc, () => updates.forEach((update) => yjs.applyUpdate(doc, update, origin)), origin);
}

function copyOf({ doc, yjs }: Attached, more: readonly Uint8Array[] = []): Attached {
  const copy = { doc: new yjs.Doc({ gc: doc.gc }), yjs, origins: new Set([copyOf]), stop: undefined };
  applyAll(copy, [yjs.encodeStateAsUpdate(doc), ...more]);
  return copy;
}
