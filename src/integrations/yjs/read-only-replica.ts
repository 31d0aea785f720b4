/**
 * Enforces the reader role on a Yjs document. The group syncs this copy instead of the app's `Y.Doc`. The copy gets the
 * other members' updates, but none that the app makes while its user is a reader. A reader's device can thus save and
 * forward the others' edits without spreading its own.
 */
import type * as Y from 'yjs';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { Yjs } from './apps-copy-of-yjs.ts';

export interface ReadOnlyReplicaPort {
  readonly yjs: Yjs;
  /**
   * The Yjs transaction origins that mark an update as coming from the group. The replica uses the first origin in the
   * set when it applies an update to the app's document.
   */
  readonly origins: ReadonlySet<unknown>;
  readonly group: Pick<DocumentGroup, 'isReader' | 'people' | 'warn'>;
  /**
   * The document's name in the group. It appears in the event (`not-saved`) that warns the app, once, that a reader's
   * edits are not shared.
   */
  readonly name: string;
}

/** The app's documents that may have edits of a reader, which can date from before the document was opened. */
const editedByReader = new WeakSet<Y.Doc>();

/**
 * Whether the app's edits of this document must be neither saved nor sent. A removal ends the reader role, but gives no
 * right to write: saving a later edit would also save the withheld ones, and a new invite would publish them.
 */
export function isReadOnly(group: ReadOnlyReplicaPort['group'], doc: Y.Doc): boolean {
  return group.isReader || (editedByReader.has(doc) && !group.people.some(({ me }) => me));
}

export class ReadOnlyReplica {
  readonly doc: Y.Doc;
  /**
   * Whether the app's Yjs document may have updates that are missing from `doc`, the copy that the group synchronises
   * in its place. Edits that the user makes in the read-only role (reader) are such updates.
   */
  isBehind: boolean;
  readonly #appDoc: Y.Doc;
  readonly #port: ReadOnlyReplicaPort;
  #hasWarned = false;

  /**
   * Creates the copy of the app's Yjs document that the group synchronises in its place, and starts passing updates
   * between the two.
   * @param isShared if true, the copy starts with the current content of the app's document, so other members will
   *   receive that content. If false, the copy starts empty
   */
  constructor(appDoc: Y.Doc, isShared: boolean, port: ReadOnlyReplicaPort) {
    const { yjs } = port;
    [this.#appDoc, this.#port, this.isBehind] = [appDoc, port, !isShared];
    if (port.group.isReader) editedByReader.add(appDoc);
    this.doc = new yjs.Doc({ gc: appDoc.gc });
    if (isShared) yjs.applyUpdate(this.doc, yjs.encodeStateAsUpdate(appDoc));
    this.doc.on('update', this.#toApp);
    appDoc.on('update', this.#fromApp);
  }

  stop(): void {
    this.doc.off('update', this.#toApp);
    this.#appDoc.off('update', this.#fromApp);
  }

  readonly #toApp = (update: Uint8Array, from: unknown): void => {
    const { yjs, origins } = this.#port;
    const [origin] = origins;
    try {
      if (from !== this) yjs.transact(this.#appDoc, () => yjs.applyUpdate(this.#appDoc, update, origin), origin);
    } catch {
      // One of the app's observers threw. The update was applied nevertheless.
    }
  };

  readonly #fromApp = (update: Uint8Array, origin: unknown): void => {
    const { yjs, origins, group, name } = this.#port;
    if (origins.has(origin)) return;
    const wasBehind = this.isBehind;
    this.isBehind = isReadOnly(group, this.#appDoc);
    if (this.isBehind) editedByReader.add(this.#appDoc);
    if (this.isBehind && !this.#hasWarned)
      group.warn({
        name: 'not-saved',
        reason: `you can only read in this group, so your changes of ${name} are neither saved nor sent`,
      });
    this.#hasWarned = this.isBehind;
    if (this.isBehind) return;
    // Edits that the user made while having the read-only role (reader) were neither saved nor sent. Once the user may
    // write again, a new edit may depend on those edits, so they are sent with it.
    const unsent = wasBehind ? yjs.encodeStateAsUpdate(this.#appDoc, yjs.encodeStateVector(this.doc)) : update;
    yjs.applyUpdate(this.doc, unsent, this);
  };
}
