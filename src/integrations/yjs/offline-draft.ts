/** Persistence for a Yjs document whose provider is disconnected. */
import type * as Y from 'yjs';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { Companion } from '../../groups/api/group-handle-interfaces.ts';
import type { Yjs } from './find-yjs-library-copy.ts';
import { DocumentOnDisk } from './document-on-disk.ts';
import { mergeChanges } from './merge-updates.ts';
import { ReadOnlyReplica } from './read-only-replica.ts';

/**
 * The name under which a document's {@link OfflineDraft} is registered in `group.companions`, the objects that a group
 * waits for before it closes.
 */
export function draftKey({ guid }: Y.Doc, name: string): string {
  return `draft/${guid}/${name}`;
}

/**
 * Saves a document's edits while its provider is disconnected. The members get them once the provider reconnects, or
 * the document is opened again. The draft saves a {@link ReadOnlyReplica} of the document, which withholds a reader's
 * edits.
 */
export class OfflineDraft implements Companion {
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #key: string;
  readonly #yjs: Yjs;
  readonly #replica: ReadOnlyReplica;
  #disk: DocumentOnDisk | undefined;

  constructor(group: DocumentGroup, name: string, doc: Y.Doc, yjs: Yjs) {
    this.#group = group;
    this.#name = name;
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

  stop(): void {
    this.#replica.stop();
    if (this.#group.companions.get(this.#key) === this) this.#group.companions.delete(this.#key);
  }

  whenSaved(): Promise<void> {
    return this.#disk?.whenSaved() ?? Promise.resolve();
  }

  async finish(): Promise<void> {
    // A failed save is ignored here, because the group has already emitted `not-saved` for it.
    await this.whenSaved().catch(() => undefined);
  }

  restored(): void {
    if (this.#disk === undefined) return;
    this.#disk = undefined;
    this.#changed();
  }

  /**
   * Saves an edit made while disconnected. The first such edit saves a snapshot of the whole document, in addition to
   * the updates already on disk. So those updates need not be read, and none is overwritten.
   */
  readonly #changed = (update?: Uint8Array): void => {
    if (this.#disk !== undefined) return this.#disk.save(update);
    const yjs = this.#yjs;
    this.#disk = new DocumentOnDisk(this.#group, this.#name, {
      snapshot: () => yjs.encodeStateAsUpdate(this.#replica.doc),
      merged: (changes) => mergeChanges(yjs, changes),
      found: () => undefined,
    });
    this.#disk.save();
  };
}
