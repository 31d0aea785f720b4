/** The seam between the call log and the forms `state` and `inPlace`, which run a private object on it. */
import type { Bowl, Effect } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';

/** The second argument of each method of a layer's private object. */
export interface CallContext {
  readonly id: string;
  readonly count: number;
  /** The device among friends, and the person in a group. Absent under `pass`. */
  readonly by: PeerId | undefined;
  /** Whether this device signed the call. */
  readonly isMine: boolean;
  /** Set for a call from before the app used `inPlace` that has no effect if it throws. */
  readonly isAtomic?: true;
}

export type StoredCall = readonly [data: unknown, context: CallContext];

/** A layer's calls are ordered by a hybrid logical clock in milliseconds, and by a Lamport clock under `pass`. */
export interface Layer {
  /** Whether the app's code names `pass`. Otherwise unsigned calls are invalid, and `configure` refuses `pass`. */
  readonly allowsPass: boolean;
  /**
   * Whether calls are plain data that run none of the app's methods, as under `state`. Only those come in whole pages,
   * which the crash-loop guard does not cover, and may wait to be shown.
   */
  readonly isData?: boolean;
  /** The version of an earlier release's checkpoints, which this one loads, too. */
  readonly earlierVersion?: string | undefined;
  /**
   * Runs first at each start of the agent.
   * @param calls reads the whole log in order. `undefined` is a step without a call, after which the reader may pause.
   */
  start(bowl: Bowl, calls: () => Iterable<StoredCall | undefined>): void;
  /** The values to save in the same commit as the calls of `adopt`. */
  adopted?(): readonly Effect[];
  /** Whether a saved checkpoint still holds. If not, the replay begins at an earlier one. */
  accepts(state: unknown): boolean;
  /** Runs after each call of a long replay that has a checkpoint ahead. The layer need not be able to undo the call. */
  passed?(): void;
  /** Gets this device's calls that a group's log had and has dropped, at each start and whenever they change. */
  dropped?(calls: readonly (readonly [mark: string, data: unknown])[]): void;
  /** Runs at the end of each replay. */
  replayed?(): void;
  /**
   * Runs at the end of each start, and of each other event that leaves the private object changed and in order.
   * @throws HearsayError during a start, which then fails with it and saves no checkpoint
   */
  settle(bowl: Bowl): readonly Effect[];
}
