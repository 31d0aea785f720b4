/**
 * The messages of one run that are delivered, and that nobody has taken: their name has no listener, or an app without
 * a handler has no subscriber of `received$`. Each is saved in the write of its delivery, and forgotten after a
 * listener has had it. Listeners get them oldest first, and before any later message.
 *
 * The log has one cursor for all names, so each name has a queue here. A queue is *full* at `limits.maxUnread`:
 *
 *     the name of a full queue    while nobody listens to any    while somebody listens to another
 *     has had a listener          the log's reader pauses        it grows to `SLACK` times the limit
 *     has had none in this run    the log's reader pauses        it drops its oldest
 *
 * So an app that only publishes falls behind in its log, and one that uses only some names keeps the newest of the
 * others. Such a drop is `unheard`, a hint. It becomes the loss `lagged` once somebody listens. I/O adapter.
 */
import { forget, save, type AgentEvent, type Bowl, type Effect, type Mark, type Rumor } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import { assert } from '../../base/errors.ts';
import { laggedEvent, MAX_CRASHES, poisonEvent } from '../../base/loss-events.ts';
import { Alarm } from '../../base/util/alarm.ts';
import { BoundedCounters, shouldReport } from '../../base/util/bounded-counters.ts';
import { sizeOf, type UnreadLimits } from '../../base/util/unread-queue.ts';
import type { InboxHost, LogGate } from '../../base/wrapper-host.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import type { EndedItem } from '../../marks/item-types.ts';
import { GOSSIP_UNKNOWN } from '../../marks/name-validation.ts';
import { blockEpochOf, dropIfBlockedSince } from '../saved/block-horizon.ts';
import { keyOf, restoreMessages, saveMessage, type Waiting } from './saved-message-format.ts';

/** After this long without a listener, nothing waits for a paused app any more (our choice: a slow first render). */
export const IDLE_MS = 30_000;
/** Room for what cannot pause, such as a group's history or the outputs of `incoming` (our choice: about a log). */
const SLACK = 16;
/** Most emitters do not announce a new listener, so they are asked. The pause grows while none comes (our choice). */
const POLL_MS = 100;
const LONGEST_POLL_MS = 5_000;
/** The key of a {@link Trial}. */
const TRIAL_KEY = '/~/inbox/trial';

export interface Listeners {
  /** Whether a new listener is found only by asking. Otherwise its owner calls {@link Inbox.release}. */
  readonly isPolled: boolean;
  has(mark: Mark): boolean;
  hasAny(): boolean;
  /**
   * Must not throw or reject. The next message waits for a promise.
   * @param isRestored the message was delivered in an earlier run
   */
  take(message: Rumor, isRestored: boolean): Promise<void> | void;
}

export interface InboxContext extends Pick<Bowl, 'trust' | 'group'> {
  readonly host: InboxHost;
  readonly clock: Clock;
  readonly limits: UnreadLimits;
  readonly marks: MarkCodec;
}

interface Entry extends Waiting {
  readonly bytes: number;
  /** `count`: the next start could only report it. */
  readonly onDisk: 'whole' | 'count' | 'nothing';
  readonly isRestored: boolean;
}

interface Queue {
  readonly mark: Mark;
  readonly entries: Entry[];
  /** Whether nothing else has its messages. The others wait in RAM, and are dropped without a report. */
  readonly needsListener: boolean;
  bytes: number;
}

/** Poison-message protection, as for the log: the restored message that a listener gets now, and its attempts. */
interface Trial {
  readonly number: number;
  readonly attempts: number;
}

export class Inbox implements LogGate {
  readonly #context: InboxContext;
  readonly #host: InboxHost;
  readonly #listeners: Listeners;
  readonly #alarm: Alarm;
  /** None is empty. */
  readonly #queues = new Map<string, Queue>();
  /** The names that have had a listener. */
  readonly #heard = new Set<Mark>();
  /** The drops that have yet to become `lagged`, by name. Those of the log have no name. */
  readonly #dropped = new Map<Mark | undefined, number>();
  readonly #unheard = new BoundedCounters();
  /** The one that the last run has left. */
  readonly #lastTrial: Trial | undefined;
  #trial: { readonly number: number; isSaved: boolean } | undefined;
  #lastNumber = 0;
  /** The last time that a listener took a waiting message, or the start. */
  #takenMs: number;
  #knownState: LogGate['state'] = 'open';
  #isReleasing = false;
  /** Set while a listener's promise is pending. */
  #isBusy = false;
  #hasEnded = false;

  constructor(context: InboxContext, listeners: Listeners) {
    const { host, clock, marks } = context;
    this.#context = context;
    this.#host = host;
    this.#listeners = listeners;
    this.#alarm = new Alarm(clock, () => this.release());
    this.#takenMs = clock.now();
    this.#lastTrial = host.saved().get(TRIAL_KEY) as Trial | undefined;
    const lost: Effect[] = [];
    for (const { message, ...fields } of restoreMessages(host.saved(), marks)) {
      this.#lastNumber = fields.number;
      if (message === undefined) lost.push(forget(keyOf(fields.number)));
      else this.#push({ ...fields, message, bytes: sizeOf(message.data), onDisk: 'whole', isRestored: true });
    }
    if (lost.length > 0) this.#report(laggedEvent('no-listener', { count: lost.length }));
    this.#commit(lost);
    host.setGate(this);
    this.#review(POLL_MS);
  }

  get state(): LogGate['state'] {
    if (this.#queues.size === 0 || !this.#host.canPause()) return 'open';
    const full = [...this.#queues.values()].filter((queue) => queue.needsListener && this.#isFull(queue));
    if (full.length === 0) return 'open';
    if (full.some(({ mark }) => this.#listeners.has(mark))) return 'paused';
    if (this.#listeners.hasAny()) return 'open';
    return this.#context.clock.now() - this.#takenMs < IDLE_MS ? 'paused' : 'idle';
  }

  takesLag(count: number): boolean {
    if (this.#heard.size > 0 || this.state === 'open' || this.#listeners.hasAny()) return false;
    this.#noteDrops(undefined, count);
    return true;
  }

  /** Keeps a message that must wait. Otherwise the caller hands it over, and the earlier ones have gone ahead. */
  holds(message: Rumor): boolean {
    if (this.#queues.size + this.#dropped.size > 0) this.release();
    if (!this.#isBusy && this.#next() === undefined && this.#listeners.has(message.mark)) {
      this.#heard.add(message.mark);
      return false;
    }
    this.#lastNumber += 1;
    const sentMs = message.ageMs === undefined ? undefined : this.#context.clock.now() - message.ageMs;
    const waiting = { number: this.#lastNumber, message, blockEpoch: blockEpochOf(this.#host), sentMs };
    const isSaved = this.#host.isStored && needsListener(message);
    const saving = isSaved ? saveMessage(waiting, this.#host.isDiscreet(), this.#context.marks) : undefined;
    const onDisk = saving === undefined ? 'nothing' : saving.isWhole ? 'whole' : 'count';
    const queue = this.#push({ ...waiting, bytes: sizeOf(message.data), onDisk, isRestored: false });
    this.#commit([...(saving === undefined ? [] : [saving.effect]), ...this.#trim(queue)]);
    if (this.#hasEnded) this.#handBack();
    this.#review();
    return true;
  }

  /** Hands the listeners their messages. If one leaves midway, as `firstValueFrom` does, the rest waits. */
  release(): void {
    if (this.#isReleasing || this.#hasEnded) return;
    this.#isReleasing = true;
    this.#reportDrops();
    for (let queue = this.#next(); queue !== undefined && this.#mayHandOver(queue); queue = this.#next())
      this.#handOver(queue);
    this.#isReleasing = false;
    this.#review();
  }

  /** Drops the versions of an item that has ended. */
  ended({ mark, address }: EndedItem): void {
    this.#remove(this.#queues.get(queueKey(mark, false)), ({ message }) => message.address === address);
  }

  /** Reports a message that no listener will ever get. Reports are sampled, since a node may only forward. */
  countUnheard(message: Pick<Rumor, 'mark' | 'data'>): void {
    const count = this.#unheard.add(message.mark);
    if (shouldReport(count)) this.#report(unheardEvent(message.mark, count, [message]));
  }

  /** Leaves the saved messages to the next run, and hands the others back. */
  end(): void {
    this.release();
    this.#hasEnded = true;
    this.#alarm.stop();
    this.#reportDrops();
    // No listener has had that message, so the attempt must not count.
    if (this.#trial !== undefined) this.#commit([this.#saveTrial(this.#trial.number, 0)]);
    this.#trial = undefined;
    this.#handBack();
  }

  #handBack(): void {
    for (const queue of this.#queues.values()) {
      const left = queue.needsListener ? this.#remove(queue, ({ onDisk }) => onDisk !== 'whole') : [];
      const messages = left.filter((entry) => !this.#dropsAsBlocked(entry)).map(({ message }) => message);
      if (messages.length > 0) this.#report(unheardEvent(queue.mark, messages.length, messages));
      this.#commit(left.flatMap(forgetEntry));
    }
  }

  /** The queue of the oldest message that has a listener. */
  #next(): Queue | undefined {
    let next: Queue | undefined;
    for (const queue of this.#queues.values())
      if ((next === undefined || oldestOf(queue).number < oldestOf(next).number) && this.#listeners.has(queue.mark))
        next = queue;
    return next;
  }

  /** A restored message may have ended the last process, so its attempt is counted on disk first. */
  #mayHandOver(queue: Queue): boolean {
    if (this.#isBusy) return false;
    const { number, isRestored } = oldestOf(queue);
    if (!isRestored) return true;
    if (this.#trial?.number === number) return this.#trial.isSaved;
    const trial = { number, isSaved: false };
    this.#trial = trial;
    const saved = (): void => {
      trial.isSaved = true;
      this.release();
    };
    // A failed write ends the run.
    this.#host.commit([this.#saveTrial(number, 1)]).then(saved, () => undefined);
    return false;
  }

  #saveTrial(number: number, more: number): Effect {
    return save(TRIAL_KEY, { number, attempts: this.#attemptsOf(number) + more } satisfies Trial);
  }

  #attemptsOf(number: number): number {
    return this.#lastTrial?.number === number ? this.#lastTrial.attempts : 0;
  }

  /** Each message is checked at its turn, since the listener of an earlier one may block its sender. */
  #handOver(queue: Queue): void {
    const entry = this.#shift(queue);
    const { number, isRestored, sentMs } = entry;
    const nowMs = this.#context.clock.now();
    const message = sentMs === undefined ? entry.message : { ...entry.message, ageMs: Math.max(0, nowMs - sentMs) };
    const attempts = isRestored ? this.#attemptsOf(number) : 0;
    this.#heard.add(queue.mark);
    this.#takenMs = nowMs;
    if (isRestored) this.#trial = undefined;
    let taken: Promise<void> | void = undefined;
    if (attempts >= MAX_CRASHES) this.#report(poisonEvent(attempts, { id: message.id }, message.src));
    else if (!this.#dropsAsBlocked(entry)) taken = this.#listeners.take(message, isRestored);
    const done = (): void => this.#commit(isRestored ? [...forgetEntry(entry), forget(TRIAL_KEY)] : forgetEntry(entry));
    if (taken === undefined) return done();
    this.#isBusy = true;
    void taken.then(() => {
      this.#isBusy = false;
      if (!this.#hasEnded) done();
      this.release();
    });
  }

  #dropsAsBlocked({ message, blockEpoch }: Entry): boolean {
    const counts = dropIfBlockedSince(blockEpoch, message, this.#context, this.#host);
    if (counts !== undefined && counts.length > 0 && needsListener(message))
      this.#host.report({ type: 'counted', what: 'blocked', count: 1 });
    return counts !== undefined;
  }

  #push(entry: Entry): Queue {
    const { mark } = entry.message;
    const isNeeded = needsListener(entry.message);
    const key = queueKey(mark, isNeeded);
    const queue = this.#queues.get(key) ?? { mark, entries: [], needsListener: isNeeded, bytes: 0 };
    this.#queues.set(key, queue);
    queue.entries.push(entry);
    queue.bytes += entry.bytes;
    return queue;
  }

  #shift(queue: Queue): Entry {
    const entry = oldestOf(queue);
    queue.entries.shift();
    this.#removed(queue, entry);
    return entry;
  }

  #remove(queue: Queue | undefined, isGone: (entry: Entry) => boolean): readonly Entry[] {
    if (queue === undefined) return [];
    const gone: Entry[] = [];
    for (const entry of queue.entries.splice(0)) (isGone(entry) ? gone : queue.entries).push(entry);
    for (const entry of gone) this.#removed(queue, entry);
    return gone;
  }

  #removed(queue: Queue, { bytes }: Entry): void {
    queue.bytes -= bytes;
    if (queue.entries.length === 0) this.#queues.delete(queueKey(queue.mark, queue.needsListener));
  }

  /** The log is the safer place for a message that cannot be saved, so one of those fills its queue. */
  #isFull({ entries, bytes }: Queue): boolean {
    const { maxUnread, maxUnreadBytes } = this.#context.limits;
    return entries.length >= maxUnread || bytes >= maxUnreadBytes || entries.at(-1)?.onDisk === 'count';
  }

  /** Drops the oldest messages that have no room. */
  #trim(queue: Queue): readonly Effect[] {
    const { mark, entries } = queue;
    const { maxUnread, maxUnreadBytes } = this.#context.limits;
    const isAwaited = this.#heard.has(mark) || this.#listeners.has(mark) || !this.#listeners.hasAny();
    const factor = isAwaited && queue.needsListener && this.#host.isStored ? SLACK : 1;
    const dropped: Entry[] = [];
    while (entries.length > factor * maxUnread || queue.bytes > factor * maxUnreadBytes)
      dropped.push(this.#shift(queue));
    if (dropped.length > 0 && queue.needsListener) this.#noteDrops(mark, dropped.length);
    return dropped.flatMap(forgetEntry);
  }

  #noteDrops(mark: Mark | undefined, count: number): void {
    const before = this.#dropped.get(mark) ?? 0;
    this.#dropped.set(mark, before + count);
    // A report for each doubling.
    if (Math.clz32(before + count) < Math.clz32(before)) this.#report(unheardEvent(mark, before + count, []));
  }

  #reportDrops(): void {
    for (const [mark, count] of this.#dropped) {
      const wasHeard = this.#hasEnded && mark !== undefined && this.#heard.has(mark);
      if (!wasHeard && !(mark === undefined ? this.#listeners.hasAny() : this.#listeners.has(mark))) continue;
      this.#dropped.delete(mark);
      this.#report(laggedEvent(mark === undefined ? 'too-far-behind' : 'no-listener', { count }));
    }
  }

  /** Tells the log's reader of a new state, and sets the alarm for the next change that nobody would announce. */
  #review(leastDelayMs = 1): void {
    const { state } = this;
    if (state !== this.#knownState) this.#host.gateChanged();
    this.#knownState = state;
    const nowMs = this.#context.clock.now();
    const idleMs = nowMs - this.#takenMs;
    // A loop around `once` listens again soon after it has taken a message.
    const delayMs = Math.min(idleMs / 2, Math.max(POLL_MS, (idleMs * POLL_MS) / IDLE_MS), LONGEST_POLL_MS);
    if (this.#listeners.isPolled && this.#queues.size > 0) this.#alarm.set(nowMs + Math.max(leastDelayMs, delayMs));
    else if (state === 'paused' && idleMs < IDLE_MS) this.#alarm.set(this.#takenMs + IDLE_MS);
  }

  #commit(effects: readonly Effect[]): void {
    // The host reports a failed write, and restarts the app from the disk.
    if (effects.length > 0) this.#host.commit(effects).catch(() => undefined);
  }

  #report(event: AgentEvent): void {
    this.#host.report({ type: 'event', event });
  }
}

/** The node stores an item, and has reported a message that it cannot read. */
export function needsListener({ mark, address }: Rumor): boolean {
  return address === undefined && mark !== GOSSIP_UNKNOWN;
}

function queueKey(mark: Mark, isNeeded: boolean): string {
  return `${isNeeded ? '!' : '?'}${mark}`;
}

function oldestOf({ entries: [oldest] }: Queue): Entry {
  assert(oldest !== undefined, 'no queue is empty');
  return oldest;
}

function forgetEntry({ number, onDisk }: Entry): readonly Effect[] {
  return onDisk === 'nothing' ? [] : [forget(keyOf(number))];
}

function unheardEvent(mark: Mark | undefined, count: number, value: readonly unknown[]): AgentEvent {
  const reason = `${mark === undefined ? 'Messages' : `\`${mark}\``} found no listener, and could not wait any longer.`;
  return { name: 'unheard', ...(mark !== undefined && { method: mark }), reason, count, value };
}
