/**
 * Runs a logged object in a group, from one start until it stops. A local method call is applied to the object and
 * appended to the group's log in one event.
 */
import {
  forget,
  refuse,
  save,
  type Bowl,
  type Effect,
  type Effects,
  type MarkedData,
  type Wire,
} from '../../base/agent.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { Entry } from '../groups/messages/message-log.ts';
import { GOSSIP_CONFIG_MARK, UNDONE_MARK } from '../../marks/reserved-paths.ts';
import { copyData, dataIn } from '../../marks/payload-cbor-codec.ts';
import { byOrder, checked } from '../replicas/object/call-codec.ts';
import type { CheckedObject } from '../replicas/object/options.ts';
import { adoptedCalls, peekPrevious } from '../replicas/object/earlier-data.ts';
import { GeneratedValues } from '../replicas/object/generated-values.ts';
import type { CallReader } from '../replicas/object/replica-log.ts';
import { RollbackReplayObject } from '../replicas/object/rollback-replay-object.ts';
import { andThen, attempt, type MaybePromise } from '../replicas/object/maybe-promise.ts';
import { noConfig, type AppLogView, type GroupRun, type Task } from './app-log-view.ts';
import { LoggedCalls, type GroupCall } from './logged-calls.ts';
import {
  ENTRY_OVERHEAD_BYTES,
  FIRST_ATOMIC_NUMBER,
  nameOf,
  newSession,
  payloadOf,
  type AppMessage,
} from './app-message-codec.ts';

/** With this many entries in the agent's queue, a store waits for them (our choice). */
const QUEUED_BACKLOG = 64;
/** A transactional outbox: holds the adopted calls until the group's log has all of them. */
const ADOPTED = '/~/group/adopted';
/** Adopted calls in one commit of the group, which refuses more than `limits.maxQueuedEvents` (our choice). */
const ADOPTED_BATCH = 64;
/** Reported calls that are known again when a merge of groups logs them a second time (our choice). */
const MAX_REPORTED = 16_384;

type Result = MaybePromise<readonly Effect[]>;

export class LoggedObjectRunner implements GroupRun {
  readonly #target: CheckedObject;
  readonly #view: AppLogView;
  readonly #calls: LoggedCalls;
  readonly #replica: RollbackReplayObject<GroupCall>;
  readonly #session: string;
  readonly #generated: GeneratedValues;
  readonly #reported = new Set<string>();
  /** The sequence number of the last call of this session. */
  #number: number;
  /** The local call that is still running. If its event times out, it must not be published. */
  #pending: GroupCall | undefined;
  /** The entries whose tasks are yet to run. */
  #queued = 0;
  /** True while calls of other devices are being applied. */
  #isBusy = false;

  constructor(target: CheckedObject, view: AppLogView, { our, random }: Bowl) {
    this.#target = target;
    this.#view = view;
    this.#session = newSession(random);
    this.#number = target.layer === undefined ? FIRST_ATOMIC_NUMBER : 0;
    this.#calls = new LoggedCalls(view, target);
    this.#generated = new GeneratedValues(target);
    const reader: CallReader<GroupCall> = {
      argumentOf: (call) => this.#argumentOf(call),
      isMine: ({ message }) => message.device === our,
      isAtomic: ({ message }) => message.number >= FIRST_ATOMIC_NUMBER,
      idOf: ({ message }) => view.idOf(message),
    };
    this.#replica = new RollbackReplayObject(target, reader, this.#calls);
  }

  get flags(): object {
    return this.#replica.undone.flags;
  }

  get isInside(): boolean {
    return this.#replica.isInside;
  }

  start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects {
    const isFirst = arm === 'onInit';
    const adopt = (): MaybePromise =>
      andThen(isFirst ? this.#saveAdopted(bowl) : undefined, () => this.#appendAdopted(bowl));
    return andThen(this.#replica.start(bowl, adopt), (effects) => {
      this.#tellDropped([]);
      this.#tellUndone(bowl);
      return bowl.saved.has(ADOPTED) ? [forget(ADOPTED), ...effects, ...this.#generated.warnings()] : effects;
    });
  }

  /** A device that may not write, or whose append fails, tries again at its next start. */
  #tellUndone(bowl: Bowl): void {
    const told = this.#replica.undone.takeNotice(bowl);
    if (told === undefined) return;
    try {
      this.#view.expectWritable(null, 1);
    } catch {
      return;
    }
    const stored = this.#view.appendBatched(this.#messageOf(UNDONE_MARK, null, bowl), 1);
    stored.then(() => this.#view.queue([() => [told]]), nothing);
  }

  /** Call it after a replay. */
  #tellDropped(revoked: readonly Entry[]): void {
    this.#target.layer?.dropped?.(this.#view.droppedOwn(revoked).map(({ mark, data }) => [mark, data]));
  }

  #saveAdopted(bowl: Bowl): MaybePromise {
    const adopted = adoptedCalls(this.#target);
    if (adopted.length === 0) return undefined;
    for (const { count } of this.#calls.since()!) this.#replica.clock.witness(count);
    let bytes = 0;
    const messages = adopted.map((command) => {
      const { data, length } = this.#checked(command, bytes);
      bytes += length + ENTRY_OVERHEAD_BYTES;
      return { ...this.#messageOf(command.mark, data, bowl), length };
    });
    return hostOf(bowl).commit([save(ADOPTED, messages), ...(this.#target.layer?.adopted?.() ?? [])]);
  }

  #appendAdopted(bowl: Bowl): MaybePromise {
    const messages = bowl.saved.get(ADOPTED) as readonly (AppMessage & { readonly length: number })[] | undefined;
    if (messages === undefined) return undefined;
    const missing = new Map(messages.map((message) => [nameOf(message), message]));
    for (const { key, id } of this.#calls.since()!) missing.delete(key ?? id);
    const all = [...missing.values()];
    const append = (batch: typeof all): Promise<unknown> =>
      Promise.all(batch.map((message) => this.#view.appendBatched(message, message.length)));
    const batches: (typeof all)[] = [];
    for (let at = 0; at < all.length; at += ADOPTED_BATCH) batches.push(all.slice(at, at + ADOPTED_BATCH));
    return this.#replica.forEach(batches, append, bowl);
  }

  /** Validates a local call, which is to be appended behind `waitingBytes` of others. */
  #checked({ mark, data: given }: MarkedData, waitingBytes = 0): { readonly data: unknown; readonly length: number } {
    const payload = payloadOf(mark, this.#target.schemas.get(mark), this.#generated.pin(mark, given));
    const data = dataIn(payload);
    this.#view.expectWritable(data, waitingBytes + payload.length);
    return { data, length: payload.length };
  }

  #messageOf(mark: string, data: unknown, { now }: Bowl): AppMessage {
    return { session: this.#session, number: (this.#number += 1), mark, data, count: this.#replica.clock.next(now) };
  }

  /** Handles a local call. All checks come before the object changes, and a method that throws publishes nothing. */
  poke({ mark, data: given }: MarkedData, bowl: Bowl): Effects {
    if (mark === GOSSIP_CONFIG_MARK) throw noConfig();
    const [view, replica] = [this.#view, this.#replica];
    const { receipt } = view;
    const { data, length } = this.#checked({ mark, data: given });
    replica.hold.end();
    // Replay first if needed, so that the method runs on the state that it will see at other members.
    return andThen(replica.isOutOfOrder ? replica.replay(bowl) : [], (replayed) => {
      const call = this.#calls.callOf({ ...this.#messageOf(mark, data, bowl), device: bowl.our, by: view.me });
      return andThen(this.#applyOwn(call, bowl), (value) => {
        if (this.#pending !== call) return [];
        this.#pending = undefined;
        this.#calls.known.set(call.id, call);
        receipt.stored = view.appendBatched(call.message, length).catch(async (error: unknown) => {
          await view.queue([(now) => this.#replay([], now)]);
          throw error;
        });
        // Prevent an unhandled rejection, since the caller may be gone.
        receipt.stored.catch(() => undefined);
        const reports = [this.#published(call, given, bowl), ...this.#generated.warnings()];
        return this.#settle([...replayed, ...reports, { type: 'reply', value }], bowl);
      });
    });
  }

  added(entries: readonly Entry[]): readonly Task[] {
    const { our } = this.#view;
    const isOnlyOurs = entries.every(({ author }) => author === our) && this.#calls.newIn(entries).length === 0;
    if (isOnlyOurs) return [];
    this.#queued += entries.length;
    return [(bowl) => this.#deliver(entries, bowl)];
  }

  /** The group has fetched all that it lacked. */
  caughtUp(bowl: Bowl): Effects {
    this.#replica.hold.end();
    return this.#settle([], bowl);
  }

  reset(revoked: readonly Entry[], added: readonly Entry[] = []): readonly Task[] {
    const messages = revoked.flatMap((entry) => this.#view.readRevoked(entry) ?? []);
    const reports = [...new Set(messages.map(({ by }) => by))].map((peer): Effect => {
      const count = messages.filter(({ by }) => by === peer).length;
      return { type: 'report', report: { type: 'event', event: { name: 'revoked', peer, count } } };
    });
    const received = (bowl: Bowl): readonly Effect[] =>
      this.#calls.othersIn(added).flatMap((call) => this.#received(call, bowl));
    const replay = (bowl: Bowl): Result => {
      this.#replica.undone.forget();
      return andThen(this.#replay(received(bowl), bowl), (effects) => {
        this.#tellDropped(revoked);
        return [...effects, ...reports];
      });
    };
    return [replay];
  }

  /** Repairs the object by a replay if an event timed out with only some of its calls applied. */
  fail(_error: Error, bowl: Bowl): Effects {
    const replica = this.#replica;
    const isTorn = this.#isBusy || this.#pending !== undefined || (replica.hold.isActive && replica.isReplayDue);
    [this.#isBusy, this.#pending] = [false, undefined];
    replica.hold.end();
    return isTorn ? this.#replay([], bowl) : replica.settle(bowl);
  }

  wake(_wire: Wire, bowl: Bowl): Effects {
    return this.#settle(this.#replica.hold.tick(), bowl);
  }

  watch(): Effects {
    return refuse('forbidden');
  }

  readonly leave: () => undefined = nothing;
  readonly agent: () => undefined = nothing;
  readonly peek: typeof peekPrevious = peekPrevious;

  flush(): Promise<void> {
    return Promise.resolve();
  }

  stop(): void {
    this.#pending = undefined;
    this.#replica.stop();
  }

  #deliver(entries: readonly Entry[], bowl: Bowl): Result {
    this.#queued -= entries.length;
    const [replica, calls] = [this.#replica, this.#calls.newIn(entries)];
    // A replay reads the whole log, and so applies calls whose entries still wait in the queue.
    const all =
      calls.length === entries.length || bowl.isFollowed === false
        ? calls
        : [...calls, ...this.#calls.othersIn(entries)].sort(byOrder);
    const effects = all.flatMap((call) => this.#received(call, bowl));
    const wasHeld = replica.hold.isActive;
    effects.push(...replica.arrived(entries.length, () => this.#queued >= QUEUED_BACKLOG || this.#view.isFetching));
    const needsReplay = calls.some((call) => replica.needsReplayFor(call));
    // The store shows nothing before the hold ends, so all calls until then share one replay and its checkpoints.
    if (wasHeld && replica.hold.isActive && replica.isReplayDue) {
      for (const call of calls) replica.defer(call);
      return effects;
    }
    if (needsReplay) return this.#replay(effects, bowl);
    const epoch = replica.epoch;
    let isUndoing = false;
    const apply = (call: GroupCall): MaybePromise<unknown> => {
      // The replay that takes a failed call back applies the later ones.
      if (isUndoing) return replica.defer(call);
      this.#calls.known.set(call.id, call);
      return attempt(
        () => replica.apply(call),
        (error) => {
          isUndoing = replica.epoch === epoch && replica.takeBack(call, error);
          effects.push(...replica.failed(call, error));
        },
      );
    };
    this.#isBusy = true;
    return andThen(replica.forEach(calls, apply, bowl), () => {
      if (replica.epoch !== epoch) return [];
      this.#isBusy = false;
      return this.#settle(effects, bowl);
    });
  }

  /** Rolls back here rather than in `onFail`, so that the caller who gets the error never sees a half-applied call. */
  #applyOwn(call: GroupCall, bowl: Bowl): MaybePromise<unknown> {
    this.#pending = call;
    return attempt(
      () => this.#replica.apply(call),
      (error) => {
        if (this.#pending !== call) throw error;
        this.#pending = undefined;
        return andThen(this.#replica.replay(bowl), () => {
          throw error;
        });
      },
    );
  }

  /** Ends an event, with a replay if one is due, and no hold puts it off. */
  #settle(effects: readonly Effect[], bowl: Bowl): Result {
    const replica = this.#replica;
    if (replica.isReplayDue && !replica.hold.isActive) return this.#replay(effects, bowl);
    return [...effects, ...replica.settle(bowl)];
  }

  #replay(effects: readonly Effect[], bowl: Bowl): Result {
    return andThen(this.#replica.replay(bowl), (replayed) => {
      const settled = this.#replica.settle(bowl);
      this.#tellUndone(bowl);
      return [...effects, ...replayed, ...settled];
    });
  }

  #published({ message }: GroupCall, data: unknown, { our: src, isFollowed }: Bowl): Effect {
    if (isFollowed === false) return { type: 'report', report: { type: 'counted', what: 'published', count: 1 } };
    const rumor = { id: this.#view.idOf(message), mark: message.mark, data, hops: 0, src };
    return {
      type: 'report',
      report: { type: 'published', rumor: { ...rumor, sent: [], refused: [], passed: false, known: false } },
    };
  }

  /** Reports a received call, unless its argument does not fit its schema: applying that one reports `call-failed`. */
  #received(call: GroupCall, { isFollowed }: Bowl): readonly Effect[] {
    const key = call.key ?? call.id;
    if (isFollowed === false || this.#reported.has(key)) return [];
    keepNewest(this.#reported.add(key), MAX_REPORTED);
    const { mark, by, device: src } = call.message;
    try {
      const data = this.#argumentOf(call);
      const rumor = { id: this.#view.idOf(call.message), mark, data, hops: 0, src, by, person: by };
      return [{ type: 'report', report: { type: 'received', rumor } }];
    } catch {
      return [];
    }
  }

  /** Validates a copy of the call's argument, so that a method may retain and change it. */
  #argumentOf({ method, message }: GroupCall): unknown {
    const schema = this.#target.schemas.get(method);
    if (schema === undefined) throw new Error(`\`${method}\` is not among \`methods\`.`);
    return checked(schema, copyData(message.data));
  }
}

function nothing(): undefined {
  return undefined;
}
