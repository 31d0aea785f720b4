/**
 * Keeps one object equal to its log of calls, by optimistic replication as in Bayou (Terry et al., 1995): a call is
 * applied when it arrives, and the object is rolled back and replayed if that was out of order.
 *
 * The state is a function of the set of calls in the log. {@link RollbackReplayObject.replay} computes it from any
 * state, so it repairs every other difference, too: a method that threw halfway, or a call that did not reach the disk.
 */
import { wait, type Bowl, type Effect } from '../../../base/agent.ts';
import { hostOf } from '../../../base/wrapper-host.ts';
import { UNDONE_MARK } from '../../../marks/reserved-paths.ts';
import { CallClock } from './call-clock.ts';
import { byOrder, type CallPosition } from './call-codec.ts';
import { CheckpointLadder, SNAPSHOT_EVERY } from './checkpoint-ladder.ts';
import { FailedCalls } from './failed-calls.ts';
import type { CallContext, StoredCall } from './layer.ts';
import { andThen, attempt, inSequence, type MaybePromise } from './maybe-promise.ts';
import { eventEffect, failure } from '../../../wrapper/effects/event-effects.ts';
import { outdated } from './object-events.ts';
import type { CheckedObject } from './options.ts';
import type { CallReader, Checkpoint, OrderedCall, ReplicaLog } from './replica-log.ts';
import { SettleHold } from './settle-hold.ts';
import { OVER_BUDGET, UndoneCalls } from './undone-calls.ts';

export const REPLAY_WIRE = '/object/replay';
/** A shorter replay mostly meets calls that a layer has applied lately, and need not apply again (our choice). */
const LONG_REPLAY = 4_096;

/** The calls applied to each object without `reset`. Like the object, the set outlives a restart of the agent. */
const appliedTo = new WeakMap<object, Set<string>>();

const UNDOES = { hasUndone: true } as const;

type Result = MaybePromise<readonly Effect[]>;

interface Rewound<Call> {
  readonly calls: Iterable<Call>;
  /** The length of the log. */
  readonly total: number;
  readonly base?: Checkpoint;
}

/** One replay. It takes a further pass after each call that it has to take back. */
interface Replay<Call extends OrderedCall> {
  readonly epoch: object;
  readonly failed: FailedCalls<Call>;
  /** The number of calls whose failures earlier passes have noted. */
  noted: number;
  /** The call that has ended the latest pass. */
  culprit?: string;
  /** Set at its end. */
  effects?: readonly Effect[];
}

export class RollbackReplayObject<Call extends OrderedCall> {
  readonly clock: CallClock;
  readonly hold: SettleHold = new SettleHold();
  readonly undone: UndoneCalls;
  /** True while a shared method, `reset` or `load` runs. */
  isInside = false;
  readonly #target: CheckedObject;
  readonly #reader: CallReader<Call>;
  readonly #log: ReplicaLog<Call>;
  readonly #ladder: CheckpointLadder;
  /** The applied call that sorts last. */
  #last: CallPosition | undefined;
  /** The call whose method ran last. One with an invalid argument throws before that. */
  #entered: Call | undefined;
  #length = 0;
  #checkpointDueAt = SNAPSHOT_EVERY;
  /** The lowest count that came out of order since the last replay. */
  #lowestLate = Infinity;
  #isOutOfOrder = false;
  #isSettled = false;
  #hasWarned = false;
  #hasWarnedOfBudget = false;
  #isOutdated = false;
  #epoch: object = {};

  constructor(target: CheckedObject, reader: CallReader<Call>, log: ReplicaLog<Call>) {
    this.#target = target;
    this.#reader = reader;
    this.#log = log;
    this.#ladder = new CheckpointLadder(target);
    this.undone = new UndoneCalls(target.snapshot !== undefined);
    this.clock = new CallClock(target.layer === undefined ? 'minutes' : 'ms');
  }

  get isOutOfOrder(): boolean {
    return this.#isOutOfOrder;
  }

  /** Whether the app is yet to see calls that the log has. */
  get isBehind(): boolean {
    return this.#isOutOfOrder || this.hold.isActive;
  }

  /** Only a replay takes checkpoints: the live object may have changes that no call made. */
  get isReplayDue(): boolean {
    return this.#isOutOfOrder || (this.#ladder.isWorking && this.#length >= this.#checkpointDueAt);
  }

  /** Cancellation token: each stop and each replay replaces it. */
  get epoch(): object {
    return this.#epoch;
  }

  /** @param adopt writes the adopted calls to the log, before anything touches the object */
  start(bowl: Bowl, adopt: () => MaybePromise): Result {
    const [{ layer }, epoch] = [this.#target, this.#epoch];
    const rebuild = (): Result =>
      andThen(this.replay(bowl, true), (replayed) => {
        if (this.#isOutOfOrder) return []; // The agent has stopped meanwhile.
        this.#isSettled = true;
        return [...replayed, ...(layer?.settle(bowl) ?? [])];
      });
    layer?.start(bowl, () => this.#stored());
    return andThen(adopt(), () => (this.#epoch === epoch ? rebuild() : []));
  }

  /** Cancels a replay in progress, since the app may give the object to another agent. */
  stop(): void {
    this.#epoch = {};
  }

  /** Ends an event after the start. A failure of the layer must not cost the event its call. */
  settle(bowl: Bowl): readonly Effect[] {
    const { layer } = this.#target;
    if (layer === undefined || this.#isSettled || this.isBehind) return [];
    this.#isSettled = true;
    try {
      return bowl.check(layer.settle(bowl));
    } catch (error) {
      return [failure('failed', error)];
    }
  }

  /** Calls of others have arrived. While more are on their way, a store waits for them. */
  arrived(calls: number, areMoreDue: () => boolean): readonly Effect[] {
    if (this.#target.layer?.isData === true && areMoreDue()) return this.hold.extend(calls);
    this.hold.end();
    return [];
  }

  /** Sets the timer for a replay that is due, so that the calls which are queued already share it. */
  timer(): readonly Effect[] {
    return this.isReplayDue ? [wait(REPLAY_WIRE, 0)] : [];
  }

  /** Whether a call must be left to {@link replay}, because it is out of order or was applied before. */
  needsReplayFor(call: Call): boolean {
    if (this.#target.reset === undefined) return this.#applied.has(call.key ?? call.id);
    return this.#noteIfLate(call) || this.#isOutOfOrder;
  }

  /** Applies a new call at once, even out of order. Returns or throws as the method does. */
  apply(call: Call): MaybePromise<unknown> {
    // A replay whose event has timed out may still be waiting for a method.
    if (this.#isOutOfOrder) this.stop();
    this.clock.witness(call.count);
    this.#length += 1;
    this.#isSettled = false;
    if (!this.#noteIfLate(call)) this.#last = call;
    return this.#invoke(call);
  }

  /** Leaves a logged call to the next replay. */
  defer({ count }: Call): void {
    this.clock.witness(count);
    this.#lowestLate = Math.min(this.#lowestLate, count);
    this.#isOutOfOrder = true;
  }

  /** After {@link apply} threw: whether the call must have no effect. A replay is then due, which reports it. */
  takeBack(call: Call, thrown: unknown): boolean {
    if (!this.#mustUndo(call, this.#length - 1)) return false;
    if (!this.#isOutOfOrder) this.undone.add(call, this.#length - 1, thrown);
    this.defer(call);
    return true;
  }

  /** Reports that {@link apply} threw, unless a replay is going to try the call again. */
  failed(call: Call, thrown: unknown): readonly Effect[] {
    if (this.#isOutOfOrder) return [];
    const failures = new FailedCalls(this.#reader).add(call, thrown).report();
    return [...failures, ...this.#warnIfUnknown(call.method), ...this.#warnIfOverBudget()];
  }

  /**
   * Rolls the object back, and applies the logged calls in order. Without `reset`, applies those that it has not had.
   * @returns effects that save checkpoints and report failures
   */
  replay(bowl: Bowl, isStart = false): Result {
    this.#log.flush?.();
    const epoch = (this.#epoch = {});
    // Until the replay completes, so that the next call tries again if `reset` throws.
    this.#isOutOfOrder = this.#target.reset !== undefined;
    this.#isSettled = false;
    this.#ladder.begin(isStart, bowl);
    const replay: Replay<Call> = { epoch, failed: new FailedCalls(this.#reader), noted: 0 };
    const isOver = (): boolean => this.#epoch !== epoch || replay.effects !== undefined;
    const pass = (): MaybePromise =>
      andThen(this.#rewind(bowl), (rewound) => (isOver() ? undefined : this.#rollForward(rewound, replay, bowl)));
    const passes = { next: () => ({ done: isOver(), value: undefined }) as IteratorResult<undefined> };
    return andThen(
      inSequence(passes, pass, () => true),
      () => replay.effects ?? [],
    );
  }

  #rewind(bowl: Bowl): MaybePromise<Rewound<Call>> {
    const { reset = () => undefined, replay, snapshot } = this.#target;
    if (!replay) return { calls: [], total: 0 };
    const fromNothing = (): MaybePromise<Rewound<Call>> =>
      andThen(this.#enter(reset), () => {
        const calls = this.#log.since()!;
        return { calls, total: calls.length };
      });
    for (const base of this.#ladder.candidates(this.#lowestLate, bowl)) {
      const later = this.#log.since(base);
      const calls = later && ifAllAfter(base.last, later);
      if (later === undefined || calls === undefined) continue;
      const load = (): unknown => this.#enter(() => snapshot!.load(this.#ladder.stateOf(base)));
      return attempt<Rewound<Call>>(
        () => andThen(andThen(this.#enter(reset), load), () => ({ calls, total: base.length + later.length, base })),
        (error) => {
          this.#ladder.fail(error);
          return fromNothing();
        },
      );
    }
    return fromNothing();
  }

  /** Runs one pass. It ends early at a call that throws, which the next pass leaves out. */
  #rollForward({ calls, total, base }: Rewound<Call>, replay: Replay<Call>, bowl: Bowl): MaybePromise {
    const [ladder, { epoch }] = [this.#ladder, replay];
    ladder.rebase(base, total);
    this.undone.beginPass(base);
    this.clock.latest = Math.max(this.clock.latest, base?.clock ?? 0);
    [this.#last, this.#length] = [base?.last, base?.length ?? 0];
    const settledUpTo = total - this.#length > LONG_REPLAY ? total - (total % SNAPSHOT_EVERY) : 0;
    let unknownMethod = base?.unknownMethod;
    let failures = base?.failures ?? 0;
    let isCutShort = false;
    const checkpoint = ({ count, id }: Call, isKept: boolean): void => {
      const [length, last] = [this.#length, { count, id }];
      const mark = this.#epoch === epoch && !isCutShort ? this.#log.mark(last, total - length) : undefined;
      const rare = { ...(unknownMethod !== undefined && { unknownMethod }), ...(failures > 0 && UNDOES) };
      if (mark !== undefined)
        ladder.take(
          { length, last, mark, failures, ...rare, ...this.undone.saved, clock: this.clock.latest },
          bowl,
          isKept,
        );
    };
    // A call that throws does so at every node, so it must not block the calls after it.
    const fail = (call: Call, thrown: unknown): void => {
      failures += 1;
      if (this.#length > replay.noted) replay.failed.add(call, thrown);
    };
    const threw = (call: Call, thrown: unknown): void => {
      if (this.#epoch !== epoch || !this.#mustUndo(call, this.#length - 1)) return fail(call, thrown);
      this.undone.add(call, this.#length - 1, thrown);
      replay.noted = Math.max(replay.noted, this.#length - 1);
      replay.culprit = call.id;
      isCutShort = true;
    };
    const each = (call: Call): MaybePromise<unknown> => {
      this.clock.witness(call.count);
      this.#last = call;
      this.#length += 1;
      if (!this.#knows(call.method)) unknownMethod = call.method;
      if (this.#target.reset === undefined && this.#applied.has(call.key ?? call.id)) return undefined;
      const skipped = this.undone.skip(call, this.#length - 1);
      if (skipped !== undefined && this.#reader.isMine(call)) this.undone.noteOwn();
      const applied = skipped
        ? fail(call, skipped.thrown)
        : attempt(
            () => this.#invoke(call),
            (error) => threw(call, error),
          );
      if (ladder.wants(this.#length, total)) return andThen(applied, () => checkpoint(call, true));
      // So the next failure replays only the calls from here on.
      if (skipped !== undefined && call.id === replay.culprit && ladder.isWorking) checkpoint(call, false);
      if (this.#length < settledUpTo) this.#target.layer?.passed?.();
      return applied;
    };
    const rest = calls[Symbol.iterator]();
    const next = (): IteratorResult<Call> => (isCutShort ? { done: true, value: undefined } : rest.next());
    return andThen(this.forEach({ [Symbol.iterator]: () => ({ next }) }, each, bowl), () => {
      if (this.#epoch !== epoch) return;
      if (isCutShort) ladder.resume();
      else replay.effects = this.#endReplay(replay, unknownMethod);
    });
  }

  #endReplay({ failed }: Replay<Call>, unknownMethod: string | undefined): readonly Effect[] {
    const ladder = this.#ladder;
    this.#target.layer?.replayed?.();
    this.#isOutOfOrder = false;
    this.#lowestLate = Infinity;
    this.#checkpointDueAt = (Math.floor(this.#length / SNAPSHOT_EVERY) + 1) * SNAPSHOT_EVERY;
    if (ladder.newest !== undefined) this.#log.release?.(ladder.newest);
    // With checkpoints it is cheap to try a failed call again.
    if (ladder.isWorking) this.undone.forget();
    const warnings = [...this.#warnIfUnknown(unknownMethod), ...this.#warnIfSlow(), ...this.#warnIfOverBudget()];
    return [...ladder.end(), ...failed.report(), ...warnings];
  }

  /** A layer takes its calls back itself, and an object without `reset` cannot. */
  #mustUndo(call: Call, before: number): boolean {
    const { reset, layer } = this.#target;
    if (reset === undefined || layer !== undefined || this.#entered !== call) return false;
    if (this.#reader.isAtomic?.(call) !== true) return false;
    const isAffordable = this.undone.affords(before);
    this.undone.isOverBudget ||= !isAffordable;
    return isAffordable;
  }

  #knows(method: string): boolean {
    return this.#target.methods.has(method) || method === UNDONE_MARK;
  }

  /** Visits items until the epoch ends. `handlerTimeoutMs` applies to each of them, and not to their sum. */
  forEach<T>(items: Iterable<T>, visit: (item: T) => MaybePromise<unknown>, bowl: Bowl): MaybePromise {
    const epoch = this.#epoch;
    return inSequence(items[Symbol.iterator](), visit, () => {
      if (this.#epoch === epoch) hostOf(bowl).renewTimeout();
      return this.#epoch === epoch;
    });
  }

  #warnIfUnknown(method: string | undefined): readonly Effect[] {
    if (this.#isOutdated || method === undefined || this.#knows(method)) return [];
    this.#isOutdated = true;
    return [outdated(method)];
  }

  #warnIfSlow(): readonly Effect[] {
    const { reset, snapshot } = this.#target;
    if (this.#hasWarned || reset === undefined || snapshot !== undefined || this.#length < SNAPSHOT_EVERY) return [];
    this.#hasWarned = true;
    const reason = 'Each start and each concurrent call replays all calls. Give `withGossip` the option `snapshot`.';
    return [eventEffect({ name: 'slow-replay', reason, count: this.#length })];
  }

  #warnIfOverBudget(): readonly Effect[] {
    if (this.#hasWarnedOfBudget || !this.undone.isOverBudget) return [];
    this.#hasWarnedOfBudget = true;
    return [eventEffect({ name: 'slow-replay', reason: OVER_BUDGET })];
  }

  #noteIfLate(call: Call): boolean {
    if (this.#last === undefined || byOrder(call, this.#last) > 0) return false;
    this.#isOutOfOrder = this.#target.reset !== undefined;
    this.#lowestLate = Math.min(this.#lowestLate, call.count);
    return true;
  }

  get #applied(): Set<string> {
    const { object } = this.#target;
    if (!appliedTo.has(object)) appliedTo.set(object, new Set());
    return appliedTo.get(object)!;
  }

  #invoke(call: Call): MaybePromise<unknown> {
    const { methods, reset, replay, by, layer } = this.#target;
    if (replay && reset === undefined) this.#applied.add(call.key ?? call.id);
    if (call.method === UNDONE_MARK) return undefined;
    this.#entered = undefined;
    const data = this.#reader.argumentOf(call);
    this.#entered = call;
    const method = methods.get(call.method)!;
    if (layer === undefined && call.by !== undefined && !this.#reader.isMine(call))
      this.undone.noteAuthor(call.by, this.#reader.isAtomic?.(call) === true);
    if (layer === undefined) return this.#enter(() => (by ? method(data, call.by) : method(data)));
    return this.#enter(() => method(data, this.#contextOf(call)));
  }

  #contextOf(call: Call): CallContext {
    const context = { id: call.id, count: call.count, by: call.by, isMine: this.#reader.isMine(call) };
    const isAtomic = this.#target.layer?.isData !== true && this.#reader.isAtomic?.(call) === true;
    return isAtomic ? { ...context, isAtomic } : context;
  }

  *#stored(): Generator<StoredCall | undefined> {
    for (const call of this.#log.all?.() ?? this.#log.since()!)
      try {
        const isRead = call !== undefined && call.method !== UNDONE_MARK;
        yield isRead ? [this.#reader.argumentOf(call), this.#contextOf(call)] : undefined;
      } catch {
        yield undefined; // A replay skips it, too.
      }
  }

  #enter(run: () => unknown): MaybePromise<unknown> {
    this.isInside = true;
    try {
      return run();
    } finally {
      this.isInside = false;
    }
  }
}

/** Returns sorted calls unless one sorts before `last`. Reads only the first to find that out. */
function ifAllAfter<Call extends CallPosition>(last: CallPosition, calls: Iterable<Call>): Iterable<Call> | undefined {
  const rest = calls[Symbol.iterator]();
  const first = rest.next();
  if (first.done !== true && byOrder(first.value, last) <= 0) return undefined;
  const peeked = [first];
  return { [Symbol.iterator]: () => ({ next: () => peeked.pop() ?? rest.next() }) };
}
