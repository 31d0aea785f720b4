/** A log of calls, as a replay needs it: the agent's own among friends, or the message log of a group. */
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { CallPosition } from './call-codec.ts';

export interface OrderedCall extends CallPosition {
  readonly method: string;
  readonly by?: PeerId;
  /** Stands for the call on this device where `id` can change, as it does when two groups merge. */
  readonly key?: string;
}

/** Calls in their total order. They are iterated once, and may be read from disk meanwhile. */
export type CallSequence<Call> = Iterable<Call> & { readonly length: number };

export interface ReplicaLog<Call> {
  /** Logs the calls that were applied, and still wait in a batch. */
  flush?(): void;
  /** The calls after a checkpoint. `undefined` if the calls before it have changed. */
  since(checkpoint?: Checkpoint): CallSequence<Call> | undefined;
  /** All calls, in small steps, where {@link since} reads them at once or serves only a replay. */
  all?(): Iterable<Call | undefined>;
  /** Describes the calls up to one of the last reading, which `later` calls follow. `undefined` if it cannot. */
  mark(last: CallPosition, later: number): unknown;
  /** The calls up to this checkpoint may leave RAM. */
  release?(checkpoint: Checkpoint): void;
}

export interface CallReader<Call> {
  /** @throws Error if this version of the app does not accept the call */
  argumentOf(call: Call): unknown;
  /** Whether this device signed the call. */
  isMine(call: Call): boolean;
  /** Whether the call has no effect if it throws. Those of releases up to 0.12 keep what they have changed. */
  isAtomic?(call: Call): boolean;
  /** The id that the app's streams show. */
  idOf(call: Call): RumorId;
}

/** The object's state after the first `length` calls. */
export interface Checkpoint {
  readonly length: number;
  readonly last: CallPosition;
  readonly mark: unknown;
  readonly clock: number;
  readonly version: string;
  readonly state: Uint8Array;
  /** How many of the calls threw. */
  readonly failures: number;
  /** Absent up to 0.12, which took no failed call back. */
  readonly hasUndone?: true;
  /** Whether one of the calls was taken back, and the others who had last called with a release up to 0.12. */
  readonly hasLeftOut?: true;
  readonly earlierAuthors?: readonly PeerId[];
  /** The method of a covered call that the app lacks. */
  readonly unknownMethod?: string;
  /** How many of those threw again at a later start, and so not for a passing reason. */
  readonly confirmed: number;
}
