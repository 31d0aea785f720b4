/**
 * Keeps one object equal to its log of calls, by optimistic replication as in Bayou (Terry et al., 1995): a call is
 * applied when it arrives, and the object is rolled back and replayed if that was out of order.
 *
 * The state is a function of the set of calls in the log. {@link Replica.replay} computes it from any state, so it
 * repairs every other difference, too: a method that threw halfway, or a call that did not reach the disk.
 */
import type { AgentEvent, Bowl, Effect } from '../../agent.ts';
import type { PeerId } from '../../ids.ts';
import { byOrder } from './call.ts';
import type { Place } from './call.ts';
import type { Snapshot } from './call-log.ts';
import type { Target } from './options.ts';
import { decodeState, encodeState } from './snapshot-codec.ts';
import { andThen, attempt, inTurn } from './steps.ts';
import type { Step } from './steps.ts';

/** A snapshot is due after this many calls (our choice: they take some tens of ms to replay). */
export const SNAPSHOT_EVERY = 1_000;
/** A snapshot leaves out this many of the newest calls, so that concurrent calls rarely sort before it (our choice). */
export const SNAPSHOT_LAG = 100;
/** A start takes a snapshot of as few calls as this: it replays them anyway, and the next one need not (our choice). */
const SNAPSHOT_AT_START = 100;
/**
 * The most that one call advances our Lamport clock (our choice: more calls than a log holds). Without it, one call
 * with the highest count would leave no room for later ones.
 */
const MAX_CLOCK_STEP: number = 2 ** 24;

/** Part of a snapshot's version, so that one in another encoding is computed anew. */
const ENCODING = { encoding: 2 };

/** The ids of the calls that an object without `reset` has had. It outlives a run, as the object does. */
const appliedTo = new WeakMap<object, Set<string>>();

/** What a replica needs to know of a call. */
export interface Ordered extends Place {
  readonly method: string;
  readonly by?: PeerId;
  /** Names the call on this device, if its `id` can change. */
  readonly key?: string;
}

/** A log of calls: the agent's own among friends, or that of a group. `CallLog` documents the members. */
export interface Calls<Call> {
  readonly snapshot: Snapshot | undefined;
  unpacked(): readonly Call[];
  all(): readonly Call[];
  pack(snapshot: Snapshot): readonly Effect[];
}

interface Codec<Call> {
  /** @throws Error if this version of the app does not accept the call */
  argumentOf(call: Call): unknown;
}

export class Replica<Call extends Ordered> {
  /** The Lamport clock. A call of ours gets the next count. */
  clock: number;
  /** A method, `reset` or `load` is on the stack. */
  isInside = false;
  readonly #target: Target;
  readonly #codec: Codec<Call>;
  readonly #log: Calls<Call>;
  /** The last in order of the calls that the object has had. */
  #last: Place | undefined;
  #isOutOfOrder = false;
  /** Calls that the next start would replay. */
  #sinceSnapshot = 0;
  /** After a failure this run takes no more snapshots, or each call would cause a replay. */
  #takesSnapshots: boolean;
  /** A replay takes a snapshot if that covers this many more calls. */
  #snapshotAfter: number = SNAPSHOT_AT_START;
  /** Replaced to end a replay that still waits for a method's promise. */
  #epoch: object = {};

  constructor(target: Target, codec: Codec<Call>, log: Calls<Call>) {
    this.#target = target;
    this.#codec = codec;
    this.#log = log;
    this.#takesSnapshots = target.snapshot !== undefined;
    this.clock = log.snapshot?.clock ?? 0;
  }

  /** The object has had its calls in another order than that of the log. */
  get isOutOfOrder(): boolean {
    return this.#isOutOfOrder;
  }

  /** {@link replay} has work to do: to put calls in order, or to take a snapshot. */
  get isReplayDue(): boolean {
    return this.#isOutOfOrder || (this.#takesSnapshots && this.#sinceSnapshot >= SNAPSHOT_EVERY + SNAPSHOT_LAG);
  }

  /** Changes when a replay begins, or the run ends. */
  get epoch(): object {
    return this.#epoch;
  }

  /** Whether only {@link replay} can give the object this call: it sorts before others, or the object has had it. */
  needsReplayFor(call: Call): boolean {
    if (this.#target.reset === undefined) return this.#applied.has(call.key ?? call.id);
    return this.#isOutOfOrder || (this.#last !== undefined && byOrder(call, this.#last) <= 0);
  }

  /** Applies a new call, in order or not. Throws, or rejects, as the method does. */
  apply(call: Call): Step {
    this.#witness(call);
    this.#sinceSnapshot += 1;
    if (this.#last === undefined || byOrder(call, this.#last) > 0) this.#last = call;
    else this.#isOutOfOrder = this.#target.reset !== undefined;
    return this.#invoke(call);
  }

  /**
   * Makes the object equal to the log. Without `reset`, it applies the calls that the object has not had.
   * @returns a new snapshot if one is due, and reports of what failed
   */
  replay(bowl: Bowl): Step<readonly Effect[]> {
    const epoch = (this.#epoch = {});
    const effects: Effect[] = [];
    const failures: unknown[] = [];
    // Stays set if `reset` throws, so that the next call tries again.
    this.#isOutOfOrder = this.#target.reset !== undefined;
    return andThen(this.#rewind(effects), ({ calls, from }) => {
      for (const call of calls) this.#witness(call);
      const cut = this.#cutOf(calls, from);
      this.#snapshotAfter = SNAPSHOT_EVERY;
      const each = (call: Call, index: number): Step => {
        if (this.#epoch !== epoch) return undefined;
        // A call that throws does so at every node, so it must not hold up the calls behind it.
        const applied = attempt(
          () => this.#invoke(call),
          (error) => void failures.push(error),
        );
        return index === cut ? andThen(applied, () => this.#takeSnapshot(call, bowl, effects)) : applied;
      };
      return andThen(inTurn(calls, each), () => {
        if (this.#epoch !== epoch) return [];
        this.#last = calls.at(-1) ?? from?.last;
        this.#isOutOfOrder = false;
        this.#sinceSnapshot = calls.length - cut - 1;
        return failures.length === 0 ? effects : [...effects, failure('call-failed', failures[0], failures.length)];
      });
    });
  }

  /** The run is over, and the object may belong to another. */
  stop(): void {
    this.#epoch = {};
  }

  /** Takes the object back to the snapshot, or to its beginning. @returns the calls that follow from there */
  #rewind(effects: Effect[]): Step<{ readonly calls: readonly Call[]; readonly from?: Snapshot }> {
    const { reset, replay, snapshot: options } = this.#target;
    if (!replay) return { calls: [] };
    if (reset === undefined) {
      const all = this.#log.all();
      for (const call of all) this.#witness(call);
      return { calls: all.filter(({ id, key = id }) => !this.#applied.has(key)) };
    }
    const fromNothing = (): Step<{ readonly calls: readonly Call[] }> =>
      andThen(this.#enter(reset), () => ({ calls: this.#log.all() }));
    const [from, calls] = [this.#log.snapshot, this.#log.unpacked()];
    if (options === undefined || from?.version !== this.#version) return fromNothing();
    if (calls[0] !== undefined && byOrder(calls[0], from.last) <= 0) return fromNothing();
    const load = (): Step => this.#enter(() => options.load(decodeState(from.state)));
    return attempt(
      () => andThen(andThen(this.#enter(reset), load), () => ({ calls, from })),
      (error) => {
        this.#snapshotFailed(error, effects);
        return fromNothing();
      },
    );
  }

  /** The index of the call after which to take a snapshot; -1: none is due. */
  #cutOf(calls: readonly Call[], from: Snapshot | undefined): number {
    if (!this.#takesSnapshots) return -1;
    const lagging = calls.length - SNAPSHOT_LAG - 1;
    const outdated = from === undefined ? this.#log.snapshot : undefined;
    if (outdated === undefined) return lagging + 1 >= this.#snapshotAfter ? lagging : -1;
    // A snapshot has to cover all packed calls.
    const lastPacked = calls.findLastIndex(({ id }) => id === outdated.last.id);
    return Math.max(lagging, lastPacked);
  }

  #takeSnapshot({ count, id }: Call, bowl: Bowl, effects: Effect[]): void {
    try {
      const state = encodeState(this.#target.snapshot!.save());
      effects.push(
        ...bowl.check(this.#log.pack({ last: { count, id }, clock: this.clock, version: this.#version, state })),
      );
    } catch (error) {
      this.#snapshotFailed(error, effects);
    }
  }

  #snapshotFailed(error: unknown, effects: Effect[]): void {
    this.#takesSnapshots = false;
    effects.push(failure('snapshot-failed', error));
  }

  /** The names of the methods are part of it, because a call of a method that is not shared is skipped. */
  get #version(): string {
    const { snapshot, methods } = this.#target;
    return JSON.stringify([ENCODING, snapshot?.version ?? null, ...[...methods.keys()].sort()]);
  }

  get #applied(): Set<string> {
    const { object } = this.#target;
    if (!appliedTo.has(object)) appliedTo.set(object, new Set());
    return appliedTo.get(object)!;
  }

  #invoke(call: Call): Step {
    const { methods, reset, replay, by } = this.#target;
    if (replay && reset === undefined) this.#applied.add(call.key ?? call.id);
    const data = this.#codec.argumentOf(call);
    const method = methods.get(call.method)!;
    return this.#enter(() => (by ? method(data, call.by) : method(data)));
  }

  #enter(run: () => unknown): Step {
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

/** Tells the app's `events$` what the object threw. */
export function failure(name: 'call-failed' | 'snapshot-failed', thrown: unknown, count = 1): Effect {
  const error =
    thrown instanceof Error ? thrown : new Error('The object threw something else than an Error.', { cause: thrown });
  return {
    type: 'report',
    report: { type: 'event', event: { name, reason: error.message, error, count } satisfies AgentEvent },
  };
}
