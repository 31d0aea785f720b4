/**
 * Keeps one object equal to its log of calls, by optimistic replication as in Bayou (Terry et al., 1995): a call is
 * applied when it arrives, and the object is rolled back and replayed if that was out of order.
 *
 * The state is a function of the set of calls in the log. {@link RollbackReplayObject.replay} computes it from any
 * state, so it repairs every other difference, too: a method that threw halfway, or a call that did not reach the disk.
 */
import type { AgentEvent, Bowl, Effect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { byOrder } from './call-codec.ts';
import type { CallPosition } from './call-codec.ts';
import type { Snapshot, SnapshotTip } from './call-log.ts';
import type { CheckedObject } from './options.ts';
import { decodeState, encodeState } from './snapshot-codec.ts';
import { andThen, attempt, inSequence } from './maybe-promise.ts';
import type { MaybePromise } from './maybe-promise.ts';

/**
 * A new snapshot of the object is due after this many method calls (our choice). Replaying this many takes a few tens
 * of ms.
 */
export const SNAPSHOT_EVERY = 1_000;
/**
 * A snapshot of the object leaves out this many of the newest method calls (our choice). A call that arrives late then
 * rarely sorts before the snapshot, which would force a replay of the whole log.
 */
export const SNAPSHOT_LAG = 100;
/**
 * When the agent starts, it snapshots the object if the new snapshot would cover at least this many more method calls
 * than the previous one (our choice). The threshold is lower than for a running agent (`SNAPSHOT_EVERY`), because the
 * start replays those calls anyway, and the snapshot spares the next start that work.
 */
const SNAPSHOT_AT_START = 100;
/**
 * When the agent starts, it rebuilds the object by loading its latest snapshot and replaying the method calls logged
 * since. If it replays at least this many (our choice), it also saves the resulting state, so that the next start can
 * skip those calls. That state ({@link SnapshotTip}) does not replace the snapshot. Replaying this many calls takes
 * about 2 ms.
 */
export const TIP_AFTER = 25;
/**
 * The largest object state, in bytes, of which a newer copy is saved between two snapshots to speed up the next start.
 * Saving a larger state would cost more than the replay that it spares (our choice).
 */
export const MAX_TIP_BYTES: number = 16 * 1024;
/**
 * The most that one call advances the Lamport clock (our choice). An object's log holds fewer calls than this. Without
 * this bound, one call with the highest possible timestamp would leave no room for subsequent calls.
 */
const MAX_CLOCK_STEP: number = 2 ** 24;

/**
 * The version of the encoding of snapshots. It is part of each snapshot's version, so that a snapshot in another
 * encoding is ignored and computed anew.
 */
const ENCODING = { encoding: 2 };

/**
 * For each object that cannot be rolled back, because it lacks the option `reset`: the ids of the calls applied to it.
 * Like the object, the set outlives a restart of the agent, so no call is applied twice.
 */
const appliedTo = new WeakMap<object, Set<string>>();

/** The fields of a method call that {@link RollbackReplayObject} needs to order the call and apply it to the object. */
export interface OrderedCall extends CallPosition {
  readonly method: string;
  readonly by?: PeerId;
  /**
   * A stable identifier of the method call, for checking whether it has already been applied. It is set only if the
   * object is replicated in a group. There, the call's `id` is not stable: it contains the author's person id, and the
   * local user's person id can change when their private group is merged into another group.
   */
  readonly key?: string;
}

/**
 * The log from which an object's calls are replayed: the agent's own log if the object gossips among friends, or else
 * the message log of its group. The class `CallLog` documents the methods.
 */
export interface ReplicaLog<Call> {
  readonly snapshot: Snapshot | undefined;
  /** Writes to this log the method calls that have already been applied to the object, but have not been logged yet. */
  flush?(): void;
  unpacked(): readonly Call[];
  /**
   * Saves a copy of the object's state that is newer than the stored snapshot, so that the next start has fewer method
   * calls to replay. An implementation that provides this optional method must also provide {@link besides}, which
   * returns the logged calls that the copy does not include yet.
   */
  addTip?(tip: SnapshotTip): Effect;
  besides?(ids: readonly string[]): readonly Call[] | undefined;
  all(): readonly Call[];
  pack(snapshot: Snapshot): readonly Effect[];
}

/** The result of rolling an object back: the state that it has loaded, and the calls to replay from there. */
interface Rewound<Call> {
  /** The logged method calls to replay on the object after it was rolled back, in the order in which to apply them. */
  readonly calls: readonly Call[];
  /**
   * The saved state that was loaded into the object to roll it back, with the position of the last method call that
   * this state includes. It is the object's snapshot, or a more recent state that was saved in addition to shorten the
   * replay at the next start. Absent if the replay starts without a saved state.
   */
  readonly from?: Pick<Snapshot, 'last' | 'state'>;
  /**
   * Set if the object was restored not from its snapshot, but from a newer copy of its state. It lists the ids of the
   * method calls that the newer copy includes and the snapshot does not. The replay skips those calls.
   */
  readonly skipped?: readonly string[];
}

interface Codec<Call> {
  /**
   * Decodes the argument with which to call the object's method.
   * @throws Error if this version of the app does not accept the call
   */
  argumentOf(call: Call): unknown;
}

export class RollbackReplayObject<Call extends OrderedCall> {
  /** The Lamport clock. A local call gets this value plus one as its timestamp. */
  clock: number;
  /**
   * True while the app's own code is running on the object under `withGossip`: either a method whose calls are
   * replicated to other nodes, or one of the functions `reset` and `load`, which return the object to an earlier state
   * for a rollback.
   */
  isInside = false;
  readonly #target: CheckedObject;
  readonly #codec: Codec<Call>;
  readonly #log: ReplicaLog<Call>;
  /**
   * The sort key of the last method call, in sort order, that has been applied to the object. A new call with a lower
   * sort key has arrived out of order.
   */
  #last: CallPosition | undefined;
  #isOutOfOrder = false;
  /**
   * The number of logged method calls after the object's latest snapshot. If the agent restarted now, it would replay
   * these calls to rebuild the object.
   */
  #sinceSnapshot = 0;
  /**
   * Whether snapshots are taken. After one fails, this stays false until the agent restarts: otherwise a snapshot would
   * always be due, and each call would cause a replay.
   */
  #takesSnapshots: boolean;
  /**
   * True from the agent's start until the logged object is first rebuilt by replaying its method calls. A replay
   * normally begins at the object's snapshot. To speed up the start, a more recent copy of the object's state may be
   * saved as well, and only this first replay may begin at that copy.
   */
  #isStart = true;
  /**
   * A cancellation token for replays of the object's method calls. A replay that is waiting for an asynchronous method
   * stops if this token has been replaced meanwhile.
   */
  #epoch: object = {};

  constructor(target: CheckedObject, codec: Codec<Call>, log: ReplicaLog<Call>) {
    this.#target = target;
    this.#codec = codec;
    this.#log = log;
    this.#takesSnapshots = target.snapshot !== undefined;
    this.clock = log.snapshot?.clock ?? 0;
  }

  /**
   * Whether this node applied the replicated object's method calls in a different order than the total order that all
   * nodes agree on. If so, the object must be rolled back, and the calls applied again in that total order.
   */
  get isOutOfOrder(): boolean {
    return this.#isOutOfOrder;
  }

  /**
   * Whether the object must be rolled back and its logged method calls applied again ({@link replay}), either because
   * some were applied out of order, or because a snapshot is due, which is taken during a replay.
   */
  get isReplayDue(): boolean {
    return this.#isOutOfOrder || (this.#takesSnapshots && this.#sinceSnapshot >= SNAPSHOT_EVERY + SNAPSHOT_LAG);
  }

  /**
   * An empty object that is compared by identity. It is replaced when the agent stops, and when a replay of the logged
   * method calls begins to rebuild the app's object. Asynchronous work compares it with an earlier value to detect that
   * either has happened meanwhile.
   */
  get epoch(): object {
    return this.#epoch;
  }

  /**
   * Whether this method call must not simply be applied to the object's current state, and is left to {@link replay}.
   * That is so if the call was already applied. For an object that can be rolled back, it is also so if the call sorts
   * before an applied one, or if other calls are already out of order.
   */
  needsReplayFor(call: Call): boolean {
    if (this.#target.reset === undefined) return this.#applied.has(call.key ?? call.id);
    return this.#isOutOfOrder || (this.#last !== undefined && byOrder(call, this.#last) <= 0);
  }

  /**
   * Applies a new method call to the object at once. If it sorts before a call that was already applied, the object is
   * marked as needing a rollback and replay. Throws, or rejects, if the method does.
   */
  apply(call: Call): MaybePromise {
    this.#witness(call);
    this.#sinceSnapshot += 1;
    if (this.#last === undefined || byOrder(call, this.#last) > 0) this.#last = call;
    else this.#isOutOfOrder = this.#target.reset !== undefined;
    return this.#invoke(call);
  }

  /**
   * Rolls the object back, and applies its logged method calls in their total order. If the app gave no `reset`
   * function to restore the object's initial state, there is no rollback, and only the calls not applied yet are run.
   * @returns effects that save a snapshot if one is due, and report failures
   */
  replay(bowl: Bowl): MaybePromise<readonly Effect[]> {
    this.#log.flush?.();
    const epoch = (this.#epoch = {});
    const effects: Effect[] = [];
    const failures: unknown[] = [];
    // Mark the object as needing a replay until this one completes. If the app's `reset` function throws during the
    // rollback, the next method call then causes another attempt.
    this.#isOutOfOrder = this.#target.reset !== undefined;
    return andThen(this.#rewind(effects), ({ calls, from, skipped = [] }) => {
      for (const call of calls) this.#witness(call);
      const [cut, isStart] = [this.#cutOf(calls, from), this.#isStart];
      this.#isStart = false;
      let taken: Snapshot | undefined;
      const each = (call: Call, index: number): MaybePromise => {
        if (this.#epoch !== epoch) return undefined;
        // A call that throws does so at every node, so it must not block the calls after it.
        const applied = attempt(
          () => this.#invoke(call),
          (error) => void failures.push(error),
        );
        return index === cut ? andThen(applied, () => void (taken = this.#takeSnapshot(call, bowl, effects))) : applied;
      };
      return andThen(inSequence(calls, each), () => {
        if (this.#epoch !== epoch) return [];
        this.#last = calls.at(-1) ?? from?.last;
        this.#isOutOfOrder = false;
        this.#sinceSnapshot = skipped.length + calls.length - cut - 1;
        const snapshot = cut < 0 ? from && this.#log.snapshot : taken;
        if (isStart && snapshot !== undefined) this.#addTip(snapshot, skipped, calls.slice(cut + 1), bowl, effects);
        return failures.length === 0 ? effects : [...effects, failure('call-failed', failures[0], failures.length)];
      });
    });
  }

  /**
   * Cancels any replay of logged method calls that is in progress. Call it when the agent that wraps the app's object
   * stops: the app may pass the same object to a new or restarted agent, and the old replay must not go on changing it.
   */
  stop(): void {
    this.#epoch = {};
  }

  /**
   * Rolls the object back to the snapshot, or to its initial state.
   * @returns the calls to apply from there
   */
  #rewind(effects: Effect[]): MaybePromise<Rewound<Call>> {
    const { reset, replay, snapshot: options } = this.#target;
    if (!replay) return { calls: [] };
    if (reset === undefined) {
      const all = this.#log.all();
      for (const call of all) this.#witness(call);
      return { calls: all.filter(({ id, key = id }) => !this.#applied.has(key)) };
    }
    const fromNothing = (): MaybePromise<Rewound<Call>> =>
      andThen(this.#enter(reset), () => ({ calls: this.#log.all() }));
    const { snapshot } = this.#log;
    if (options === undefined || snapshot?.version !== this.#version) return fromNothing();
    const rewound = this.#fromTip(snapshot) ?? { calls: this.#log.unpacked(), from: snapshot };
    const { calls, from } = rewound;
    if (!follow(calls, from.last)) return fromNothing();
    const load = (): MaybePromise => this.#enter(() => options.load(decodeState(from.state)));
    return attempt<Rewound<Call>>(
      () => andThen(andThen(this.#enter(reset), load), () => rewound),
      (error) => {
        this.#snapshotFailed(error, effects);
        return fromNothing();
      },
    );
  }

  /**
   * At startup, the object is rebuilt by replaying the method calls logged since its snapshot. This shortens that
   * replay by beginning at `tip`, a newer copy of the object's state that is saved beside the snapshot.
   *
   * Returns `undefined` if there is no such copy, or if it cannot be used. It cannot be used if a call has since
   * arrived that sorts before the last call in the copy. Nor can it if a new snapshot is due: a snapshot leaves out the
   * newest calls, so the replay may have to pass through a state older than the copy.
   */
  #fromTip({ tip }: Snapshot): Required<Rewound<Call>> | undefined {
    if (!this.#isStart || tip === undefined) return undefined;
    const skipped = tip.ids.split(',');
    const calls = this.#log.besides?.(skipped);
    if (calls === undefined || skipped.length + calls.length >= SNAPSHOT_AT_START + SNAPSHOT_LAG) return undefined;
    if (!follow(calls, tip.last)) return undefined;
    this.clock = Math.max(this.clock, tip.clock);
    return { calls, from: tip, skipped };
  }

  /**
   * Saves a copy of the object's current state in addition to its snapshot, which lags behind the newest method calls.
   * The next start can load the copy, and so has fewer calls to replay. The two lists below together cover all calls
   * since the snapshot.
   * @param skipped the ids of the calls that this start did not replay, because it loaded a previously saved copy that
   *   already included them
   * @param calls the calls after the snapshot that this start did replay
   */
  #addTip(snapshot: Snapshot, skipped: readonly string[], calls: readonly Call[], bowl: Bowl, effects: Effect[]): void {
    if (this.#log.addTip === undefined || calls.length < TIP_AFTER || snapshot.state.length > MAX_TIP_BYTES) return;
    const { count, id } = calls.at(-1)!;
    const ids = [...skipped, ...calls.map((call) => call.id)].join();
    try {
      const state = encodeState(this.#target.snapshot!.save());
      const tip: SnapshotTip = { last: { count, id }, clock: this.clock, state, ids };
      if (state.length > MAX_TIP_BYTES) return;
      // Build the effect that saves `tip`, the copy of the object's current state. That copy is stored in the same
      // saved value as the object's older snapshot. If the snapshot was taken during the current replay of method
      // calls, the value is not stored yet and cannot be extended. In that case, generate the effects that save a
      // snapshot (`pack`) again, now with the copy included, and use only the last one, which writes the value. The
      // others were already queued when the snapshot was taken.
      const saved =
        snapshot === this.#log.snapshot ? this.#log.addTip(tip) : this.#log.pack({ ...snapshot, tip }).at(-1)!;
      effects.push(bowl.check([...effects, saved]).at(-1)!);
    } catch {
      // Ignore a failure to save this extra copy of the object's state, which is newer than the object's regular
      // snapshot. Without it, the next start merely replays more method calls. If the error persists, it is reported
      // when the next regular snapshot is taken.
    }
  }

  /**
   * Chooses the point in a replay at which to snapshot the object's state.
   * @returns the index in `calls` of the last method call that the snapshot will cover; -1 if no snapshot is due
   */
  #cutOf(calls: readonly Call[], from: Rewound<Call>['from']): number {
    if (!this.#takesSnapshots) return -1;
    const lagging = calls.length - SNAPSHOT_LAG - 1;
    const outdated = from === undefined ? this.#log.snapshot : undefined;
    if (outdated === undefined)
      return lagging + 1 >= (this.#isStart ? SNAPSHOT_AT_START : SNAPSHOT_EVERY) ? lagging : -1;
    // The object could not be restored from its old snapshot, so a new snapshot replaces it. The new one must cover at
    // least the same method calls. Those calls were archived when the old snapshot was taken, and a replay that starts
    // from a snapshot reads no archived calls, so it would skip any that the new snapshot left out.
    const lastPacked = calls.findLastIndex(({ id }) => id === outdated.last.id);
    return Math.max(lagging, lastPacked);
  }

  #takeSnapshot({ count, id }: Call, bowl: Bowl, effects: Effect[]): Snapshot | undefined {
    try {
      const state = encodeState(this.#target.snapshot!.save());
      const snapshot = { last: { count, id }, clock: this.clock, version: this.#version, state };
      effects.push(...bowl.check(this.#log.pack(snapshot)));
      return snapshot;
    } catch (error) {
      this.#snapshotFailed(error, effects);
      return undefined;
    }
  }

  #snapshotFailed(error: unknown, effects: Effect[]): void {
    this.#takesSnapshots = false;
    effects.push(failure('snapshot-failed', error));
  }

  /**
   * Identifies the code that computes the object's state, so that a snapshot made by other code is ignored. It includes
   * the names of the replicated methods: a replay skips calls of any other method, so a different set gives another
   * state.
   */
  get #version(): string {
    const { snapshot, methods } = this.#target;
    return JSON.stringify([ENCODING, snapshot?.version ?? null, ...[...methods.keys()].sort()]);
  }

  get #applied(): Set<string> {
    const { object } = this.#target;
    if (!appliedTo.has(object)) appliedTo.set(object, new Set());
    return appliedTo.get(object)!;
  }

  #invoke(call: Call): MaybePromise {
    const { methods, reset, replay, by } = this.#target;
    if (replay && reset === undefined) this.#applied.add(call.key ?? call.id);
    const data = this.#codec.argumentOf(call);
    const method = methods.get(call.method)!;
    return this.#enter(() => (by ? method(data, call.by) : method(data)));
  }

  #enter(run: () => unknown): MaybePromise {
    this.isInside = true;
    try {
      return andThen(run(), () => undefined);
    } finally {
      this.isInside = false;
    }
  }

  #witness({ count }: Call): void {
    this.clock = Math.max(this.clock, Math.min(count, this.clock + MAX_CLOCK_STEP));
  }
}

/**
 * Whether every method call in `calls` sorts after `last` in the order in which the replicated object applies calls.
 * `calls` must already be in that order, since only its first element is compared.
 */
function follow(calls: readonly CallPosition[], last: CallPosition): boolean {
  return calls[0] === undefined || byOrder(calls[0], last) > 0;
}

/** Creates the effect that reports on the app's `events$` an error that the object threw. */
export function failure(name: 'call-failed' | 'snapshot-failed', thrown: unknown, count = 1): Effect {
  const error =
    thrown instanceof Error ? thrown : new Error('The object threw something else than an Error.', { cause: thrown });
  return {
    type: 'report',
    report: { type: 'event', event: { name, reason: error.message, error, count } satisfies AgentEvent },
  };
}
