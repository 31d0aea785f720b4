/**
 * Holds, by name, the replicas that an app has added to a group with `group.share`, such as Yjs documents. Replicas
 * that are added in quick succession are passed to the group's state machine together, in one call.
 */
import { expectKey, expectMethods } from '../../base/argument-checks.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { Shared } from '../group-types.ts';
import type { Replica } from '../sync/anti-entropy.ts';

const REPLICA: readonly (keyof Replica)[] = ['summary', 'lacks', 'missing', 'merge'];
/** The size limit for a delta that is computed only to see whether there is one. */
const DELTA_BYTES: number = 64 * 1024;

export class AppReplicaRegistry {
  readonly all: Map<string, Replica> = new Map<string, Replica>();
  /**
   * The replicas that the app has passed to `group.share`, and that have yet to be registered with the group's core for
   * anti-entropy, by name. They are registered together in a microtask.
   */
  readonly #next = new Map<string, Replica>();
  readonly #command: (run: (core: GroupCore) => void) => Promise<void>;
  #shared: Promise<void> | undefined;

  constructor(command: (run: (core: GroupCore) => void) => Promise<void>) {
    this.#command = command;
  }

  share(name: string, replica: Replica): Shared {
    expectKey('name', name);
    expectMethods('replica', replica, `an object with the methods ${REPLICA.join(', ')}`, ...REPLICA);
    this.all.set(name, replica);
    this.#next.set(name, replica);
    // Wait for a microtask, and then register all newly shared replicas with the core in one command, since an app may
    // open a thousand Yjs documents when it starts.
    this.#shared ??= Promise.resolve().then(() => this.#shareAll());
    this.#shared.catch(() => undefined);
    const stop = (): void => {
      if (this.all.get(name) !== replica) return;
      this.all.delete(name);
      this.#next.delete(name);
      this.#try((core) => core.unshare(name));
    };
    return Object.assign(stop, { changed: () => this.#try((core) => core.changed(name)) });
  }

  /**
   * Resolves once every replica that the app has shared so far, such as a Yjs document, is registered with the group's
   * state machine for anti-entropy.
   */
  whenShared(): Promise<void> {
    return this.#shared ?? this.#command(() => undefined);
  }

  #shareAll(): Promise<void> {
    const replicas = new Map(this.#next);
    this.#next.clear();
    this.#shared = undefined;
    return this.#command((core) => core.share(replicas));
  }

  /**
   * Calls `run` with the group's core, as one event of that core. A failure is ignored, since the group may be closing.
   */
  #try(run: (core: GroupCore) => void): void {
    this.#command(run).catch(() => undefined);
  }
}

/** Whether a copy with this summary has all of the replica's data. The summary `null` stands for an empty copy. */
export function isCoveredBy(replica: Replica, summary: unknown): boolean {
  try {
    return replica.missing(summary, DELTA_BYTES) === undefined;
  } catch {
    // The app's code may throw, for example on a peer's malformed summary. Assume that the copy lacks data.
    return false;
  }
}
