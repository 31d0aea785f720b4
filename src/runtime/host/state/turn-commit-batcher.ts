/**
 * Group commit for one agent: batches the events of a turn into one write, and holds back their messages until it is on
 * disk. The outcomes of the events are reported in the order in which they were handled.
 */
import type { CountReport } from '../../../base/agent.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { Remembered, ValueChange, Store, TimerChange } from '../../../store/store.ts';
import type { AgentInput, EndedEvent } from '../agent/event.ts';

/**
 * The events that one agent has handled in one turn of the event loop, and their changes to its persistent state, which
 * are written to the journal together.
 */
interface Batch {
  /**
   * The events that have a callback to call or messages to send once this batch, the changes of one turn, is on disk.
   * The batch's first event is listed even if it has neither, and so is the first event after each restart of the
   * agent. A failed write is reported only to the listed events, so this ensures that the failure is noticed and
   * restarts the agent.
   */
  readonly events: EndedEvent[];
  /**
   * The number of the agent's events in this batch, which is one write to the journal. It can exceed the length of the
   * batch's `events` list, which omits most events that have no callback to call and no messages to send after the
   * write.
   */
  count: number;
  readonly counted: Record<CountReport['what'], number>;
  readonly saves: ValueChange[];
  readonly timers: TimerChange[];
  readonly remember: Remembered[];
  bytes: number;
}

const COUNTS = ['published', 'received', 'relayed'] as const;

export class TurnCommitBatcher {
  readonly #agent: string;
  readonly #store: Pick<Store, 'append'>;
  readonly #limits: NodeLimits;
  readonly #keepsRumors: boolean;
  readonly #ended: (event: EndedEvent, error: Error | undefined) => void;
  readonly #report: (report: CountReport) => void;
  /**
   * Collects the agent's handled events and their state changes, until {@link write} appends the changes to the journal
   * together.
   */
  #open: Batch | undefined;
  /**
   * The writes that were appended to the journal and are not on disk yet, oldest first. Each holds a batch of the
   * agent's handled events with their state changes.
   */
  readonly #written: Batch[] = [];
  #bytes = 0;
  /** The number of events that wait for the disk. */
  #events = 0;

  /**
   * @param keepsRumors whether the ids of the agent's rumors are added to the seen-set on disk
   * @param ended reports the outcome of the agent's events, in order: it is called once an event's changes are on disk,
   *   or with an error if the write failed. It may be skipped for an event that sends no messages and whose result no
   *   caller awaits. But it is always called for the first event of each write, and for the first event after a restart
   *   of the agent, so that every failed write is noticed
   */
  constructor(
    agent: string,
    store: Pick<Store, 'append'>,
    limits: NodeLimits,
    keepsRumors: boolean,
    ended: (event: EndedEvent, error: Error | undefined) => void,
    report: (report: CountReport) => void,
  ) {
    this.#agent = agent;
    this.#store = store;
    this.#limits = limits;
    this.#keepsRumors = keepsRumors;
    this.#ended = ended;
    this.#report = report;
  }

  /**
   * Backpressure: whether the events that wait for the disk have reached `limits.maxQueuedEvents` or
   * `limits.maxQueuedBytes`.
   */
  get isFull(): boolean {
    return this.#events >= this.#limits.maxQueuedEvents || this.#bytes >= this.#limits.maxQueuedBytes;
  }

  get isWriting(): boolean {
    return this.#events > 0;
  }

  /**
   * Adds an event that the agent has handled to the batch that the next {@link write} commits to disk. An event that
   * changed no persistent state needs no write of its own, and completes as soon as all earlier events are on disk.
   */
  commit(ended: EndedEvent): void {
    const isChange = this.#isChange(ended);
    let batch = this.#open ?? (isChange ? undefined : this.#written.at(-1));
    const { event, result, run } = ended;
    if (batch === undefined && !isChange) {
      for (const report of result.counted) this.#report(report);
      return this.#ended(ended, undefined);
    }
    batch ??= this.#open = newBatch();
    const isQuiet = event.answer === undefined && result.later.length + result.publish.length === 0;
    if (!isQuiet || batch.events.at(-1)?.run !== run) batch.events.push(ended);
    for (const { what, count } of result.counted) batch.counted[what] += count;
    batch.count += 1;
    this.#events += 1;
    if (isChange) this.#addChanges(batch, ended);
  }

  #addChanges(batch: Batch, { event, result }: EndedEvent): void {
    for (const save of result.saves) {
      batch.saves.push(save);
      batch.bytes += save.value?.length ?? 0;
      this.#bytes += save.value?.length ?? 0;
    }
    if (event.handler === 'onWake') batch.timers.push({ wire: event.wire, atMs: undefined });
    for (const timer of result.timers) batch.timers.push(timer);
    if (!this.#keepsRumors) return;
    for (const rumor of result.remember) batch.remember.push(rumor);
    if (event.handler === 'onRumor') batch.remember.push(heardOf(event));
  }

  #isChange({ event: { handler }, result: { saves, timers, remember }, refused }: EndedEvent): boolean {
    // Two handlers need a write even if they change nothing. After `onInit`, the disk must record that the agent has
    // run, so that its next start calls `onLoad` instead. After `onWake`, the timer that fired must be deleted.
    if (handler === 'onWake' || (handler === 'onInit' && refused === undefined)) return true;
    return saves.length + timers.length > 0 || (this.#keepsRumors && (handler === 'onRumor' || remember.length > 0));
  }

  /**
   * Appends one batch to the journal, with all changes that the agent's event handlers have made since this method was
   * last called: saved values, timers, and additions to the seen-set.
   */
  write(): void {
    if (this.#open === undefined) return;
    const { saves, timers, remember } = this.#open;
    this.#written.push(this.#open);
    this.#open = undefined;
    this.#store.append({ agent: this.#agent, saves, timers, remember }, this.#done);
  }

  /**
   * Called each time the journal has written, or failed to write, the changes from a batch of the agent's events.
   * Writes complete in order, so each call is for the oldest batch that is still waiting for its result.
   */
  readonly #done = (error?: Error): void => {
    const { events, bytes, count: all, counted } = this.#written.shift()!;
    this.#bytes -= bytes;
    this.#events -= all;
    if (error === undefined)
      for (const what of COUNTS) if (counted[what] > 0) this.#report({ type: 'counted', what, count: counted[what] });
    for (const each of events) this.#ended(each, error);
  };
}

function newBatch(): Batch {
  const counted = { published: 0, received: 0, relayed: 0 };
  return { events: [], count: 0, counted, saves: [], timers: [], remember: [], bytes: 0 };
}

/** The seen-set entry for a delivered rumor. It is written even if the handler failed. */
function heardOf({ rumor, reach, from, isDiscreet }: Extract<AgentInput, { handler: 'onRumor' }>): Remembered {
  const relayed = reach > 0 && rumor.delayMs < Infinity;
  return { id: rumor.id, hops: reach, delivered: true, relayed, from, isDiscreet };
}
