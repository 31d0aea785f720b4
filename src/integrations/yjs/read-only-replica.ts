/**
 * Keeps content that a reader's `Y.Doc` has from elsewhere out of the group: what it had before it was connected, and
 * the updates of other providers. The group syncs this copy instead of the app's `Y.Doc`, so a reader's device can save
 * and forward the members' edits. The reader's own edits never get here: `edit-guard.ts` undoes them.
 */
import type * as Y from 'yjs';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import { EditGuard, UNDO } from './edit-guard.ts';
import { readOnlyReason } from './edit-rule.ts';
import type { Yjs } from './imported-yjs.ts';

export interface ReadOnlyReplicaPort {
  readonly yjs: Yjs;
  /** The transaction origins of updates from the group. The app's observers see the first one. */
  readonly origins: ReadonlySet<unknown>;
  readonly group: DocumentGroup;
  /** The document's name in the group, for the `not-saved` event at the first update that is withheld. */
  readonly name: string;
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
    if (from === this) return;
    EditGuard.of(this.#appDoc)?.settle();
    try {
      yjs.transact(this.#appDoc, () => yjs.applyUpdate(this.#appDoc, update, origin), origin);
    } catch {
      // One of the app's observers threw. The update was applied nevertheless.
    }
  };

  readonly #fromApp = (update: Uint8Array, origin: unknown): void => {
    const { yjs, origins, group, name } = this.#port;
    if (origins.has(origin)) return;
    const wasBehind = this.isBehind;
    this.isBehind = readOnlyReason(group) !== undefined;
    if (this.isBehind && origin === UNDO) return;
    if (this.isBehind && !this.#hasWarned)
      group.warn({
        name: 'not-saved',
        reason: `you may not write in this group, so the updates of ${name} from elsewhere are neither saved nor sent`,
      });
    this.#hasWarned = this.isBehind;
    if (this.isBehind) return;
    // After a promotion, a new edit may depend on what was withheld, so that is sent with it.
    const unsent = wasBehind ? yjs.encodeStateAsUpdate(this.#appDoc, yjs.encodeStateVector(this.doc)) : update;
    yjs.applyUpdate(this.doc, unsent, this);
  };
}
