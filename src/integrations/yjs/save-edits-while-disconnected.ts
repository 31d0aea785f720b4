/** Persistence for a Yjs document whose provider is disconnected. */
import type * as Y from 'yjs';
import { documentLibrary } from '../../groups/api/document-library.ts';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { Companion } from '../../groups/api/group-handle-ports.ts';
import type { Yjs } from './apps-copy-of-yjs.ts';
import { DocumentOnDisk } from './document-persistence.ts';
import { mergeChanges } from './batched-update-merger.ts';
import { ReadOnlyReplica } from './read-only-replica.ts';

/**
 * Returns the key under which the object that saves a Yjs document's edits while its provider is disconnected
 * ({@link DisconnectedEditSaver}) registers with the group. Before the group closes, it waits until every object
 * registered in its map `companions` has saved its changes.
 */
export function draftKey({ guid }: Y.Doc, name: string): string {
  return `draft/${guid}/${name}`;
}

/** Lists the {@link DisconnectedEditSaver}s that are running, or still writing their last edits. */
export function draftsOf(group: DocumentGroup, name?: string): readonly DisconnectedEditSaver[] {
  const companions = [...group.companions.values()] as Partial<DisconnectedEditSaver>[];
  return companions.filter(
    ({ draftOf }) => draftOf !== undefined && draftOf === (name ?? draftOf),
  ) as DisconnectedEditSaver[];
}

/**
 * Saves a document's edits while its provider is disconnected. The members get them once the provider reconnects or
 * ends, or the document is opened again. Edits that the user makes in the reader role must not reach the group, so this
 * class saves a copy of the document without them.
 */
export class DisconnectedEditSaver implements Companion {
  /** The name of the document in the group. */
  readonly draftOf: string;
  /** True once {@link stop} was called. Later edits are not saved. */
  isStopped = false;
  readonly #group: DocumentGroup;
  readonly #key: string;
  readonly #yjs: Yjs;
  readonly #replica: ReadOnlyReplica;
  #disk: DocumentOnDisk | undefined;

  constructor(group: DocumentGroup, name: string, doc: Y.Doc, yjs: Yjs) {
    this.#group = group;
    this.draftOf = name;
    this.#key = draftKey(doc, name);
    this.#yjs = yjs;
    // This class saves a copy of the app's Yjs document, not the document itself. The copy starts empty, because the
    // document may contain edits that the user made in the reader role, which must not be saved while the user is a
    // reader. At the user's first edit in a role that may write, the copy gets the whole document, including those
    // earlier edits.
    this.#replica = new ReadOnlyReplica(doc, false, { yjs, origins: new Set(), group, name });
    this.#replica.doc.on('update', this.#changed);
    group.companions.set(this.#key, this);
  }

  /**
   * Whether the copy of the Yjs document that this class saves may lack some of the app's edits. The copy starts empty,
   * and is brought up to date at each edit that the user's role permits. So this is true if there has been no edit
   * since the Yjs provider disconnected, or if the user made the latest edit in the reader role, which may not write.
   */
  get isBehind(): boolean {
    return this.#replica.isBehind;
  }

  /** Stops saving edits. Stays registered until the earlier ones are on disk, so that a new provider waits for them. */
  stop(): void {
    this.isStopped = true;
    this.#replica.stop();
    void this.finish().then(() => {
      if (this.#group.companions.get(this.#key) === this) this.#group.companions.delete(this.#key);
      if (draftsOf(this.#group, this.draftOf).length > 0) return;
      const loaded = this.#group.companions.get(this.draftOf);
      if (loaded === undefined) documentLibrary.shareStored?.(this.#group);
      else if (this.#disk !== undefined) loaded.restored();
    });
  }

  whenSaved(): Promise<void> {
    return this.#disk?.whenSaved() ?? Promise.resolve();
  }

  async finish(): Promise<void> {
    // Ignore a failure to save the document: the app has already been warned of it by a `not-saved` event on the
    // group's `events$`.
    await this.whenSaved().catch(() => undefined);
  }

  restored(): void {
    if (this.#disk === undefined) return;
    this.#disk = undefined;
    this.#changed();
  }

  /**
   * Saves an edit made while the provider is disconnected. For the first such edit, it adds a snapshot of the whole
   * document to the updates on disk. A snapshot depends on no earlier update, so the stored ones need not be read, and
   * they stay as they are.
   */
  readonly #changed = (update?: Uint8Array): void => {
    if (this.#disk !== undefined) return this.#disk.save(update, true);
    const yjs = this.#yjs;
    this.#disk = new DocumentOnDisk(this.#group, this.draftOf, {
      snapshot: () => yjs.encodeStateAsUpdate(this.#replica.doc),
      merged: (changes) => mergeChanges(yjs, changes),
      found: () => undefined,
    });
    this.#disk.save(undefined, true);
  };
}
