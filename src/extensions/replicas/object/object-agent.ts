/**
 * Turns any object into an agent, by operation-based replication. A poke is a call of one of the methods listed in the
 * option `methods`, which the agent applies, logs and publishes.
 */
import {
  fact,
  wait,
  type Agent,
  type Bowl,
  type Effect,
  type Effects,
  type MarkedData,
  type ObjectTask,
  type Sign,
  type WrappedObject,
} from '../../../base/agent.ts';
import type { MarkCodec } from '../../../marks/define-marks.ts';
import { RUMORS_PATH, SOURCE_PATH, UNCONFIRMED_PATH, UNDONE_MARK } from '../../../marks/reserved-paths.ts';
import { rumorId } from '../../../marks/rumor-format.ts';
import { expectNoPass } from '../../../wrapper/config.ts';
import { readConfig } from '../../../wrapper/gossip-config-accessors.ts';
import { logAdopted, publishAdopted } from './adopted-calls.ts';
import { isOwnDevice } from '../../../base/own-devices.ts';
import { hostOf } from '../../../base/wrapper-host.ts';
import { audienceKey, OWN_DEVICES, saveAudience } from './audience.ts';
import { CallCodec, type Call, type CallMessage } from './call-codec.ts';
import { CallLinks } from './call-links.ts';
import { callLogOf, PACK_WIRE, type CallLog } from './call-log.ts';
import { CURSOR, PAGE, RESUME } from './catch-up-pokes.ts';
import { CAUGHT_UP_WIRE, FORGOTTEN_WIRE, PROBE_WIRE } from './catch-up-wires.ts';
import { adoptedCalls, peekPrevious } from './earlier-data.ts';
import { GeneratedValues } from './generated-values.ts';
import { eventEffect } from '../../../wrapper/effects/event-effects.ts';
import { loadLoggedRun } from './lazy-logged-run.ts';
import { laterOn } from './object-events.ts';
import { needsAuthors, type CheckedObject } from './options.ts';
import { claim, owners } from './object-owners.ts';
import type { CallReader } from './replica-log.ts';
import { REPLAY_WIRE, RollbackReplayObject } from './rollback-replay-object.ts';
import { catchUpOf } from './running-catch-ups.ts';
import { HOLD_WIRE } from './settle-hold.ts';
import { SyncProgress } from './sync-progress.ts';
import { andThen, attempt, type MaybePromise } from './maybe-promise.ts';

/** While pages arrive, a rollback waits about ten times as long as a replay of all calls takes (our choice). */
const HOLD_MS = { least: 1_000, perCall: 0.1, most: 60_000 };
const NEARLY_FULL_SHARE = 0.8;
const UNDONE_WIRE = '/object/undone';

/**
 * Builds the agent that replicates a wrapped object.
 * @returns the agent, the codec of the object's method calls, and a description of the replicated methods, from which
 *   `node.run` builds the functions of `app.call`
 */
export function objectAgent(target: CheckedObject): {
  readonly agent: Agent;
  readonly marks: MarkCodec;
  readonly wrapped: WrappedObject;
} {
  const marks = new CallCodec(target.schemas, needsAuthors(target), target.layer === undefined && target.replay);
  let current: ObjectRun | undefined;
  const start = (isFirst: boolean, bowl: Bowl): MaybePromise<readonly Effect[]> => {
    claim(target.object, bowl);
    current = new ObjectRun(target, marks, bowl);
    return current.start(isFirst, bowl);
  };
  /** The current run; `undefined` if its start was refused because another app owns the object. */
  const runOf = ({ run }: Bowl): ObjectRun | undefined => (owners.get(target.object) === run ? current : undefined);
  const agent: Agent = {
    onInit: (bowl) => start(true, bowl),
    onLoad: (bowl) => start(false, bowl),
    onPeek: peekPrevious,
    open: { pokes: target.replay ? [CURSOR, PAGE, RESUME] : [] },
    onPoke: (command, bowl) =>
      command.mark === PAGE ? runOf(bowl)?.page(command.data, bowl) : runOf(bowl)?.call(command, bowl),
    onAgent(wire, sign, bowl) {
      if (wire === RUMORS_PATH) return runOf(bowl)?.receive(sign, bowl);
      if (wire === UNCONFIRMED_PATH && sign.type === 'fact') return (sign.data as ObjectTask)(bowl);
      if (wire === UNDONE_WIRE && sign.type === 'fact') return runOf(bowl)?.tellUndone(sign.data as Effect, bowl);
      if (wire === PACK_WIRE) return runOf(bowl)?.pack(bowl);
      if (wire === FORGOTTEN_WIRE) return runOf(bowl)?.rebuild(bowl);
      return wire === CAUGHT_UP_WIRE ? runOf(bowl)?.caughtUp(bowl) : undefined;
    },
    onWake(wire, bowl) {
      if (wire === PROBE_WIRE) return catchUpOf(bowl)?.probeLater();
      return wire === HOLD_WIRE ? runOf(bowl)?.tick(bowl) : runOf(bowl)?.wake(bowl);
    },
    onFail: (_error, bowl) => runOf(bowl)?.fail(bowl),
    onStop(run) {
      if (owners.get(target.object) !== run) return;
      owners.delete(target.object);
      current?.replica.stop();
      current = undefined;
    },
  };
  const wrapped: WrappedObject = {
    methods: [...target.methods.keys()],
    loadCode: loadLoggedRun,
    isInside: () => current?.replica.isInside === true,
    progress: () => current?.progress,
    argumentOf: (message) => (message as CallMessage).data,
  };
  return { agent, marks, wrapped };
}

class ObjectRun {
  readonly replica: RollbackReplayObject<Call>;
  readonly progress: SyncProgress;
  readonly #target: CheckedObject;
  readonly #codec: CallCodec;
  readonly #log: CallLog;
  readonly #links: CallLinks;
  readonly #pinsAudience: boolean;
  readonly #generated: GeneratedValues;
  /** The last call that was applied to the object. If its event fails, the call is missing from the log. */
  #latest: Call | undefined;
  /** Whether the timer of a rollback that waits for the end of paging is set. */
  #isHolding = false;
  #isNearlyFull = false;
  /** Whether pages have brought calls that the subscribers are yet to be offered. The next wake does that. */
  #hasPaged = false;

  constructor(target: CheckedObject, codec: CallCodec, bowl: Bowl) {
    this.#target = target;
    this.#codec = codec;
    this.#log = callLogOf(bowl, target);
    this.#links = new CallLinks(this.#log, bowl.our);
    const catchUp = catchUpOf(bowl);
    this.#pinsAudience = catchUp?.pinsAudience === true;
    if (catchUp !== undefined) catchUp.receiver.takesPages = target.layer?.isData === true && !this.#pinsAudience;
    this.#generated = new GeneratedValues(target);
    const reader: CallReader<Call> = {
      argumentOf: (call) => codec.argumentOf(call),
      isMine: ({ by }) => by === bowl.our,
      isAtomic: (call) => codec.isAtomic(call),
      idOf: ({ id }) => id,
    };
    this.replica = new RollbackReplayObject(target, reader, this.#log);
    this.progress = new SyncProgress(this.replica, bowl);
  }

  start(isFirst: boolean, bowl: Bowl): MaybePromise<readonly Effect[]> {
    const adopted = (): readonly Call[] => adoptedCalls(this.#target).map((command) => this.#callOf(command, bowl));
    const append = (call: Call): readonly Effect[] => this.#appendOwn(call, bowl);
    const started = this.replica.start(bowl, () =>
      logAdopted(isFirst ? adopted() : [], append, bowl, this.#target.layer),
    );
    return andThen(started, (effects) => [
      ...effects,
      ...this.progress.start(),
      ...publishAdopted(this.#log, bowl),
      ...this.#generated.warnings(),
      ...this.#upkeep(bowl),
      ...this.#notice(bowl),
    ]);
  }

  /** Handles a local call. All checks come before the object changes, and a method that throws publishes nothing. */
  call({ mark: method, data }: MarkedData, bowl: Bowl): MaybePromise<readonly Effect[]> {
    if (readConfig(bowl).hops > 0) hostOf(bowl).expectRoom('disk-and-relay', 0);
    const call = this.#callOf({ mark: method, data }, bowl);
    this.replica.hold.end();
    const { count, payload } = call;
    const logged = this.#appendOwn(call, bowl);
    const published = fact([SOURCE_PATH], method, { count, payload, data } satisfies CallMessage);
    // Replay first if needed, so that the method runs on the state that it will see at other nodes.
    return andThen(this.replica.isOutOfOrder ? this.replica.replay(bowl) : [], (replayed) =>
      andThen(this.#applyOwn(call, bowl), (value) =>
        this.#end(
          [
            ...replayed,
            ...logged,
            this.progress.made(call),
            published,
            ...this.#generated.warnings(),
            { type: 'reply', value },
          ],
          bowl,
        ),
      ),
    );
  }

  /** Validates, stamps and signs a local call. */
  #callOf({ mark: method, data }: MarkedData, bowl: Bowl): Call {
    const config = readConfig(bowl);
    // The user may have turned on `pass` under an earlier version of the app.
    if (needsAuthors(this.#target) || this.#pinsAudience) expectNoPass(config);
    const isSigned = config.pass === false;
    const count = this.replica.clock.next(isSigned ? bowl.now : undefined);
    const { hops } = config;
    const audience = this.#pinsAudience && hops > 0 ? audienceKey(config.tell, bowl) : undefined;
    const previous = isSigned && this.#target.replay && hops > 0 ? this.#links.previousFor(hops, audience) : undefined;
    const payload = this.#codec.payloadOf(method, count, this.#generated.pin(method, data), isSigned, bowl, previous);
    const id = rumorId(bowl.agent, method, payload);
    const plain = { count, id, method, payload, ...(isSigned && { by: bowl.our }) };
    if (hops === 0) return { ...plain, isLocal: true };
    const call = audience === undefined ? plain : { ...plain, audience };
    this.#links.made({ call, hops });
    return call;
  }

  /** Ends each event that may have changed the object. */
  #end(effects: readonly Effect[], bowl: Bowl): readonly Effect[] {
    return [
      ...effects,
      ...this.replica.settle(bowl),
      ...this.#timer(bowl),
      ...this.#upkeep(bowl),
      ...this.#notice(bowl),
    ];
  }

  /** It gets an event of its own, since a full log must not fail the replay. */
  #notice(bowl: Bowl): readonly Effect[] {
    const told = this.replica.undone.takeNotice(bowl);
    return told === undefined ? [] : [laterOn(UNDONE_WIRE, bowl, told)];
  }

  tellUndone(told: Effect, bowl: Bowl): MaybePromise<readonly Effect[]> {
    const made = this.call({ mark: UNDONE_MARK, data: null }, bowl);
    return andThen(made, (effects) => [...effects.filter(({ type }) => type !== 'reply'), told]);
  }

  /** Each page of a long log may sort into the past, so the pages share their rollbacks. */
  #timer(bowl: Bowl): readonly Effect[] {
    const wasHolding = this.#isHolding;
    this.#isHolding = this.replica.isOutOfOrder && catchUpOf(bowl)?.receiver.isPaging === true;
    if (!this.#isHolding) return this.replica.timer();
    const { least, perCall, most } = HOLD_MS;
    return wasHolding ? [] : [wait(REPLAY_WIRE, Math.min(most, least + perCall * this.#log.size))];
  }

  #upkeep(bowl: Bowl): readonly Effect[] {
    const [usedBytes, maxBytes, wasNearlyFull] = [
      hostOf(bowl).logBytes(),
      bowl.limits.maxLogBytes ?? Infinity,
      this.#isNearlyFull,
    ];
    this.#isNearlyFull ||= usedBytes >= NEARLY_FULL_SHARE * maxBytes;
    if (this.#isNearlyFull === wasNearlyFull) return this.#log.packIfDue();
    const reason = `this app has used ${usedBytes} of ${maxBytes} bytes (limits.maxLogBytes)`;
    return [...this.#log.packIfDue(), eventEffect({ name: 'nearly-full', reason, detail: { usedBytes, maxBytes } })];
  }

  /** Handles a remote call. It is logged even if the method throws, since it may succeed in its final position. */
  receive(sign: Sign, bowl: Bowl): MaybePromise<readonly Effect[]> {
    if (sign.type !== 'fact' || sign.id === undefined || !this.#codec.has(sign.mark)) return [];
    const { id, mark: method, by } = sign;
    const { count, payload } = sign.data as CallMessage;
    const isPinned = this.#pinsAudience && isOwnDevice(by, bowl);
    const signed: Call = { count, id, method, payload, ...(by !== undefined && { by }) };
    const call = isPinned ? { ...signed, audience: OWN_DEVICES } : signed;
    const effects = [...this.#append(call, bowl.seen(id)?.hops ?? 0, bowl), ...this.progress.received(call)];
    effects.push(...this.#arrived(1, bowl));
    // An object without `reset` still shows a call that was forgotten, and has come back.
    if (this.#target.reset === undefined && this.replica.needsReplayFor(call)) return this.#end(effects, bowl);
    const applied = attempt(
      () => this.#apply(call),
      (error) => andThen(this.#failed(call, error, bowl), (more) => effects.push(...more)),
    );
    return andThen(applied, () => this.#end(effects, bowl));
  }

  /** The log lacks the call until its event has committed. So this replay undoes it, and the next one reports it. */
  #failed(call: Call, thrown: unknown, bowl: Bowl): MaybePromise<readonly Effect[]> {
    const { replica } = this;
    // After a timeout, other events have run.
    if (this.#latest !== call || !replica.takeBack(call, thrown)) return replica.failed(call, thrown);
    return andThen(replica.replay(bowl), (effects) => {
      replica.defer(call);
      return effects;
    });
  }

  /** Logs a whole page, and leaves its calls to the replay that the pages share. */
  page(page: unknown, bowl: Bowl): Effects {
    return catchUpOf(bowl)?.pages.take(page, bowl, (calls, now) => {
      for (const { call } of calls) this.replica.defer(call);
      this.#hasPaged ||= calls.length > 0;
      return this.#end(this.#arrived(calls.length, now), now);
    });
  }

  #arrived(calls: number, bowl: Bowl): readonly Effect[] {
    return this.replica.arrived(calls, () => catchUpOf(bowl)?.receiver.isPaging === true);
  }

  tick(bowl: Bowl): readonly Effect[] {
    return this.#end(this.replica.hold.tick(), bowl);
  }

  pack(bowl: Bowl): readonly Effect[] {
    const effects = this.#log.pack(bowl);
    catchUpOf(bowl)?.sender.packed();
    return effects;
  }

  rebuild(bowl: Bowl): MaybePromise<readonly Effect[]> {
    this.replica.hold.end();
    this.replica.undone.forget();
    this.#latest = undefined;
    return andThen(this.replica.replay(bowl), (effects) => this.#end(effects, bowl));
  }

  caughtUp(bowl: Bowl): MaybePromise<readonly Effect[]> {
    this.replica.hold.end();
    return this.#isHolding ? this.wake(bowl) : this.replica.settle(bowl);
  }

  wake(bowl: Bowl): MaybePromise<readonly Effect[]> {
    if (this.#hasPaged) catchUpOf(bowl)?.sender.refresh();
    this.#isHolding = this.#hasPaged = false;
    return andThen(this.replica.isReplayDue ? this.replica.replay(bowl) : [], (effects) => this.#end(effects, bowl));
  }

  fail(bowl: Bowl): MaybePromise<readonly Effect[]> {
    this.replica.hold.end();
    this.#links.review();
    return andThen(this.undo(bowl), (effects) => [
      ...effects,
      ...this.replica.settle(bowl),
      ...(this.replica.isOutOfOrder && this.#hasPaged ? this.replica.timer() : []),
    ]);
  }

  /** Rolls back the call that a failed event applied to the object, if there was one. */
  undo(bowl: Bowl): MaybePromise<readonly Effect[]> {
    const latest = this.#latest;
    this.#latest = undefined;
    return latest === undefined || this.#log.has(latest) ? [] : this.replica.replay(bowl);
  }

  /** Rolls back here rather than in `onFail`, so that the caller who gets the error never sees a half-applied call. */
  #applyOwn(call: Call, bowl: Bowl): MaybePromise<unknown> {
    return attempt(
      () => this.#apply(call),
      (error) =>
        andThen(this.undo(bowl), () => {
          throw error;
        }),
    );
  }

  #apply(call: Call): MaybePromise<unknown> {
    this.#latest = call;
    return this.replica.apply(call);
  }

  /** Under `pass` a call gets its hops only when it floods. */
  #appendOwn(call: Call, bowl: Bowl): readonly Effect[] {
    const { hops, tell, pass } = readConfig(bowl);
    const appended = this.#append(call, pass === false ? hops : 0, bowl);
    return call.audience === undefined
      ? appended
      : bowl.check([...saveAudience(call.audience, tell, bowl), ...appended]);
  }

  /** @throws HearsayError `HEARSAY_TOO_LARGE` if the call log is full */
  #append(call: Call, hops: number, bowl: Bowl): readonly Effect[] {
    return this.#target.replay ? bowl.check([this.#log.append(call, hops)]) : [];
  }
}
