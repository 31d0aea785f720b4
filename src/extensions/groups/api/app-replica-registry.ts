/**
 * Holds, by name, the replicas that an app has added to a group with `group.share`, such as Yjs documents. Replicas
 * that are added in quick succession are passed to the group's state machine together, in one call.
 */
import { expectKey, expectMethods } from '../../../base/argument-checks.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { Shared } from '../group-types.ts';
import type { Replica } from '../sync/anti-entropy.ts';

const REPLICA: readonly (keyof Replica)[] = ['summary', 'lacks', 'missing', 'merge'];
/** The size limit for a delta that is computed only to see whether there is one. */
const DELTA_BYTES: number = 64 * 1024;

export class AppReplicaRegistry {
  readonly all: Map<string, Replica> = new Map<string, Replica>();
  /** Called once the core has a batch of new replicas. */
  onShared: () => void = () => undefined;
  /** The replicas that wait for the next batch. */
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
    // The calls of one microtask share a command: an app may open a thousand documents when it starts.
    this.#shared ??= Promise.resolve().then(() => this.#shareAll());
    this.#shared.catch(() => undefined);
    const stop = (): void => {
      if (this.all.get(name) !== replica) return;
      this.all.delete(name);
      this.#next.delete(name);
      this.#try((core) => core.replicas.unshare(name));
    };
    return Object.assign(stop, { changed: () => this.#try((core) => core.replicas.changed(name)) });
  }

  /** Resolves once the core knows every replica that was passed to {@link share}. */
  whenShared(): Promise<void> {
    return this.#shared ?? this.#command(() => undefined);
  }

  #shareAll(): Promise<void> {
    const replicas = new Map(this.#next);
    this.#next.clear();
    this.#shared = undefined;
    const shared = this.#command((core) => core.replicas.share(replicas));
    shared.then(this.onShared, () => undefined);
    return shared;
  }

  /** Runs a command, and ignores its failure, since the group may be closing. */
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
