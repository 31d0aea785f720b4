/**
 * The own changes that the log had, and has dropped. Each is handed back once, also if it was dropped while the app
 * did not run. Sans-I/O.
 */
import { idOf } from './handover.ts';
import type { Replica, ReplicaPort } from './replica.ts';
import type { LogCall } from '../../../base/unsaved.ts';

/** The saved ids of the changes that were handed back. They are at most as many as the group remembers. */
const KEY = 'handed-back';

export class DroppedChanges {
  readonly #port: Pick<ReplicaPort, 'read' | 'write'>;
  #handedBack: ReadonlySet<string> | undefined;
  /** By id: the calls of each change that is out of the log. `undefined` while there is no news. */
  #dropped: Map<string, LogCall[]> | undefined;

  constructor(port: Pick<ReplicaPort, 'read' | 'write'>) {
    this.#port = port;
  }

  /** @param calls all that are known to be dropped, in order */
  note(calls: readonly LogCall[]): void {
    this.#handedBack ??= new Set(this.#port.read(KEY) as readonly string[] | undefined);
    this.#dropped = new Map();
    for (const call of calls) {
      const id = idOf(call);
      this.#dropped.set(id, [...(this.#dropped.get(id) ?? []), call]);
    }
  }

  /** Call it after each update. It waits until the app's data are without the changes. */
  handBack(replica: Replica): void {
    const dropped = this.#dropped;
    const before = this.#handedBack;
    if (dropped === undefined || before === undefined || replica.log.isBehind) return;
    this.#dropped = undefined;
    this.#handedBack = new Set(dropped.keys());
    const fresh = [...dropped].flatMap(([id, calls]) => (before.has(id) ? [] : [calls]));
    if (fresh.length > 0) replica.handBack(fresh);
    if (fresh.length > 0 || dropped.size !== before.size) this.#port.write(KEY, [...dropped.keys()]);
  }
}
