/** Persistence for a Yjs document whose provider is disconnected. */
import type * as Y from 'yjs';
import { documentLibrary } from '../../extensions/groups/api/document-library.ts';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import type { Companion } from '../../extensions/groups/api/group-handle-ports.ts';
import type { Yjs } from './imported-yjs.ts';
import { DocumentOnDisk } from './document-on-disk.ts';
import { mergeChanges } from './batched-update-merger.ts';
import { ReadOnlyReplica } from './read-only-replica.ts';

/** The key of a document's {@link DisconnectedEditSaver} in `group.companions`. */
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
 * ends, or the document is opened again. A reader's document may have content that must not reach the group, so this
 * class saves a copy of the document without it.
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
    // The replica starts empty, since the document may hold withheld edits. The first permitted edit fills it.
    this.#replica = new ReadOnlyReplica(doc, false, { yjs, origins: new Set(), group, name });
    this.#replica.doc.on('update', this.#changed);
    group.companions.set(this.#key, this);
  }

  /** Whether the draft may lack some of the document: there was no edit yet, or the last one was a reader's. */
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
    // The group has emitted `not-saved` for a failed save.
    await this.whenSaved().catch(() => undefined);
  }

  restored(): void {
    if (this.#disk === undefined) return;
    this.#disk = undefined;
    this.#changed();
  }

  /** The first edit saves a snapshot beside the existing log, so nothing has to be read and nothing is overwritten. */
  readonly #changed = (update?: Uint8Array): void => {
    if (this.#disk !== undefined) return this.#disk.save(update, true);
    const yjs = this.#yjs;
    this.#disk = new DocumentOnDisk(this.#group, this.draftOf, {
      doc: () => this.#replica.doc,
      snapshot: () => yjs.encodeStateAsUpdate(this.#replica.doc),
      merged: (changes) => mergeChanges(yjs, changes),
      found: () => undefined,
    });
    this.#disk.save(undefined, true);
  };
}
