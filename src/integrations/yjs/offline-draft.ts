/** Persistence for a Yjs document whose provider is disconnected. */
import type * as Y from 'yjs';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { Companion } from '../../groups/api/handle-port.ts';
import { yjsOf } from './yjs-instance.ts';
import { DocumentOnDisk } from './document-on-disk.ts';
import { mergeChanges } from './merge-updates.ts';

/**
 * The name under which a document's {@link OfflineDraft} is registered in `group.companions`, the objects that a group
 * waits for before it closes.
 */
export function draftKey({ guid }: Y.Doc, name: string): string {
  return `draft/${guid}/${name}`;
}

/**
 * Saves a document's edits while its provider is disconnected. The members get them once the provider reconnects, or
 * the document is opened again.
 */
export class OfflineDraft implements Companion {
  readonly #group: DocumentGroup;
  readonly #name: string;
  readonly #key: string;
  readonly #doc: Y.Doc;
  #disk: DocumentOnDisk | undefined;

  constructor(group: DocumentGroup, name: string, doc: Y.Doc) {
    this.#group = group;
    this.#name = name;
    this.#key = draftKey(doc, name);
    this.#doc = doc;
    doc.on('update', this.#changed);
    group.companions.set(this.#key, this);
  }

  stop(): void {
    this.#doc.off('update', this.#changed);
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
    const yjs = yjsOf(this.#doc);
    this.#disk = new DocumentOnDisk(this.#group, this.#name, {
      snapshot: () => yjs.encodeStateAsUpdate(this.#doc),
      merged: (changes) => mergeChanges(yjs, changes),
      found: () => undefined,
    });
    this.#disk.save();
  };
}
