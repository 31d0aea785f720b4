/**
 * Stands between a reader's `Y.Doc` and the group. The group shares this copy, which gets the changes of members and
 * none that the app makes while its user is a reader. So a reader goes on relaying and saving the document.
 */
import type * as Y from 'yjs';
import type { Yjs } from './yjs-instance.ts';

export interface ReadOnlyReplicaPort {
  readonly yjs: Yjs;
  /** The origins of the changes that come from the group. The app's observers see the first. */
  readonly origins: ReadonlySet<unknown>;
  isReader(): boolean;
  /** The app's document has got its first change that stays there. */
  withheld(): void;
}

export class ReadOnlyReplica {
  readonly doc: Y.Doc;
  /** The app's document may have changes that the copy lacks. */
  isBehind: boolean;
  readonly #appDoc: Y.Doc;
  readonly #port: ReadOnlyReplicaPort;
  #hasWarned = false;

  /** @param isShared whether the app's document has nothing but what the group may get */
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
      // An observer of the app threw. The change is there.
    }
  };

  readonly #fromApp = (update: Uint8Array, origin: unknown): void => {
    const port = this.#port;
    const { yjs } = port;
    if (port.origins.has(origin)) return;
    const wasBehind = this.isBehind;
    this.isBehind = port.isReader();
    if (this.isBehind && !this.#hasWarned) port.withheld();
    this.#hasWarned = this.isBehind;
    if (this.isBehind) return;
    // After a promotion, a change builds on the withheld ones, so it takes them along.
    const unsent = wasBehind ? yjs.encodeStateAsUpdate(this.#appDoc, yjs.encodeStateVector(this.doc)) : update;
    yjs.applyUpdate(this.doc, unsent, this);
  };
}
