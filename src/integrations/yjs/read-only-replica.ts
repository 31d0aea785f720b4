/**
 * Enforces the reader role on a Yjs document. The group syncs this copy instead of the app's `Y.Doc`. The copy gets the
 * other members' updates, but none that the app makes while its user is a reader. A reader's device can thus save and
 * forward the others' edits without spreading its own.
 */
import type * as Y from 'yjs';
import type { DocumentGroup } from '../../groups/api/group-internals.ts';
import type { Yjs } from './find-yjs-library-copy.ts';

export interface ReadOnlyReplicaPort {
  readonly yjs: Yjs;
  /**
   * The Yjs transaction origins that mark an update as coming from the group. The replica uses the first origin in the
   * set when it applies an update to the app's document.
   */
  readonly origins: ReadonlySet<unknown>;
  readonly group: Pick<DocumentGroup, 'isReader' | 'warn'>;
  /**
   * The document's name in the group. It appears in the event (`not-saved`) that warns the app, once, that a reader's
   * edits are not shared.
   */
  readonly name: string;
}

export class ReadOnlyReplica {
  readonly doc: Y.Doc;
  /**
   * Whether the app's document may have updates that this copy of it lacks, such as edits that the user made as a
   * reader.
   */
  isBehind: boolean;
  readonly #appDoc: Y.Doc;
  readonly #port: ReadOnlyReplicaPort;
  #hasWarned = false;

  /**
   * Creates the replica of an app's document, and starts passing updates between the two.
   * @param isShared whether the group may get everything that the app's document has so far
   */
  constructor(appDoc: Y.Doc, isShared: boolean, port: ReadOnlyReplicaPort) {
    const { yjs } = port;
    [this.#appDoc, this.#port, this.isBehind] = [appDoc, port, !isShared];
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
    this.isBehind = group.isReader;
    if (this.isBehind && !this.#hasWarned)
      group.warn({
        name: 'not-saved',
        reason: `you can only read in this group, so your changes of ${name} are neither saved nor sent`,
      });
    this.#hasWarned = this.isBehind;
    if (this.isBehind) return;
    // Once the user is no longer a reader, a new edit may depend on the unshared edits that the user made as one, so
    // those are sent with it.
    const unsent = wasBehind ? yjs.encodeStateAsUpdate(this.#appDoc, yjs.encodeStateVector(this.doc)) : update;
    yjs.applyUpdate(this.doc, unsent, this);
  };
}
