/**
 * Enforces the reader role on a Yjs document. The group syncs this copy instead of the app's `Y.Doc`. The copy gets the
 * other members' updates, but none that the app makes while its user is a reader. A reader's device can thus save and
 * forward the others' edits without spreading its own.
 */
import type * as Y from 'yjs';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import type { Yjs } from './imported-yjs.ts';

export interface ReadOnlyReplicaPort {
  readonly yjs: Yjs;
  /** The transaction origins of updates from the group. The app's observers see the first one. */
  readonly origins: ReadonlySet<unknown>;
  readonly group: Pick<DocumentGroup, 'isReader' | 'people' | 'warn'>;
  /** The document's name in the group, for the `not-saved` event at the first edit that is withheld. */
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
  /** Whether the app's document may have updates that this replica is missing. */
  isBehind: boolean;
  readonly #appDoc: Y.Doc;
  readonly #port: ReadOnlyReplicaPort;
  #hasWarned = false;

  /** @param isShared whether the group may get everything that the app's document has so far */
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
    // After a promotion, a new edit depends on the withheld ones, so they are sent with it.
    const unsent = wasBehind ? yjs.encodeStateAsUpdate(this.#appDoc, yjs.encodeStateVector(this.doc)) : update;
    yjs.applyUpdate(this.doc, unsent, this);
  };
}
