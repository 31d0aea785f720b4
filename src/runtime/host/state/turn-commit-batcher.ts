/**
 * Group commit for one agent: batches the events of a turn into one write, and holds back their messages until it is on
 * disk. The outcomes of the events are reported in the order in which they were handled. *On disk* means synced, except
 * for a batch that `isRepeatable`, whose sync is deferred.
 */
import type { CountReport, Report, Seen } from '../../../base/agent.ts';
import { assert } from '../../../base/errors.ts';
import type { RumorId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { Remembered, ValueChange, Store, TimerChange } from '../../../store/store.ts';
import type { AgentInput, EndedEvent } from '../agent/event.ts';

/** The events of one turn, and what they change. */
interface Batch {
  /**
   * The events with a callback or outgoing effects, and the first of the batch and of each run, so that a failed write
   * is always noticed.
   */
  readonly events: EndedEvent[];
  /** The number of all events in the batch, including those that `events` omits. */
  count: number;
  readonly counted: Record<CountReport['what'], number>;
  readonly losses: Report[];
  readonly saves: ValueChange[];
  readonly timers: TimerChange[];
  readonly remember: Remembered[];
  /** Those of them that the agent's log of rumors does not stand for. */
  unlogged?: Map<RumorId, Seen>;
  bytes: number;
  /** Whether all events are deliveries that saved, sent and answered nothing, so that each may simply come again. */
  isRepeatable: boolean;
}

const COUNTS = ['published', 'received', 'relayed', 'blocked'] as const;

export class TurnCommitBatcher {
  readonly #agent: string;
  readonly #store: Pick<Store, 'append'>;
  readonly #limits: NodeLimits;
  readonly #keepsRumors: boolean;
  readonly #ended: (event: EndedEvent, error: Error | undefined) => void;
  readonly #report: (report: Report) => void;
  /** The batch that collects events until the next {@link write}. */
  #open: Batch | undefined;
  /** The batches that were appended to the store and are not on disk yet, in order. */
  readonly #written: Batch[] = [];
  /** The batch whose events are being reported, since a subscriber can call back into the agent. */
  #ending: Batch | undefined;
  #bytes = 0;
  /** The number of events that wait for the disk. */
  #events = 0;

  /**
   * @param keepsRumors whether rumor ids are added to the seen-set on disk
   * @param ended called for the events in order, once they are on disk, or with an error if the write failed. It is
   *   skipped for an event without a callback or outgoing effects that follows one of the same batch and run
   */
  constructor(
    agent: string,
    store: Pick<Store, 'append'>,
    limits: NodeLimits,
    keepsRumors: boolean,
    ended: (event: EndedEvent, error: Error | undefined) => void,
    report: (report: Report) => void,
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

  /** Whether a delivery waits for the disk, and with it the report for `received$`. */
  get hasDelivery(): boolean {
    const batches = [this.#ending, ...this.#written, this.#open];
    return batches.some((batch) => batch?.events.some(({ event }) => event.handler === 'onRumor'));
  }

  /**
   * The entry for the seen-set that an event has made, and that waits for the disk. Like a saved value, it is visible
   * only to the agent's later events, which fail with it.
   */
  unwritten(id: RumorId): Seen | undefined {
    if (this.#events === 0) return undefined;
    const batch = this.#open?.unlogged?.has(id) ? this.#open : this.#written.findLast((one) => one.unlogged?.has(id));
    return batch?.unlogged?.get(id);
  }

  /** Adds an event to the next {@link write}. An event without changes only waits for the events before it. */
  commit(ended: EndedEvent): void {
    const isChange = this.#isChange(ended);
    let batch = this.#open ?? (isChange ? undefined : this.#written.at(-1));
    const { event, result, run } = ended;
    if (batch === undefined && !isChange) {
      for (const report of result.counted) this.#report(report);
      for (const report of result.losses) this.#report(report);
      return this.#ended(ended, undefined);
    }
    batch ??= this.#open = newBatch();
    const isQuiet = event.answer === undefined && result.later.length + result.publish.length === 0;
    batch.isRepeatable &&= isQuiet && event.handler === 'onRumor' && !changesState(ended);
    if (!isQuiet || batch.events.at(-1)?.run !== run) batch.events.push(ended);
    for (const { what, count } of result.counted) batch.counted[what] += count;
    for (const report of result.losses) batch.losses.push(report);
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
    for (const rumor of result.remember) {
      batch.remember.push(rumor);
      if (!rumor.relayed) (batch.unlogged ??= new Map()).set(rumor.id, rumor);
    }
    if (event.handler === 'onRumor') batch.remember.push(heardOf(event));
  }

  #isChange(ended: EndedEvent): boolean {
    const { event, result, refused } = ended;
    // Even without changes, `onInit` must be recorded so that the next start calls `onLoad`, and `onWake` must delete
    // its timer.
    if (event.handler === 'onWake' || (event.handler === 'onInit' && refused === undefined)) return true;
    if (changesState(ended)) return true;
    return this.#keepsRumors && (event.handler === 'onRumor' || result.remember.length > 0);
  }

  /** Appends the open batch to the store. */
  write(): void {
    const batch = this.#open;
    if (batch === undefined) return;
    const { saves, timers, remember, isRepeatable } = batch;
    this.#written.push(batch);
    this.#open = undefined;
    this.#store.append({ agent: this.#agent, saves, timers, remember, defersSync: isRepeatable }, this.#done);
    this.#reportLosses(batch);
  }

  /**
   * A loss is reported before the write that makes it final, since a crash in between would hide it. A failed write or
   * a crash can therefore repeat the report.
   */
  #reportLosses({ counted, losses }: Batch): void {
    const count = counted.blocked;
    counted.blocked = 0;
    if (count > 0) this.#report({ type: 'counted', what: 'blocked', count });
    for (const report of losses.splice(0)) this.#report(report);
  }

  /** Completes the oldest batch, since the store answers in the order of the appends. */
  readonly #done = (error?: Error): void => {
    const batch = this.#written.shift();
    assert(batch !== undefined, 'the store answers each append once');
    // The store fails all that it was given. The events since then have read the failed changes, too.
    const dependent = error !== undefined && this.#written.length === 0 ? this.#open : undefined;
    if (dependent !== undefined) this.#open = undefined;
    this.#ending = batch;
    try {
      this.#end(batch, error);
    } finally {
      this.#ending = undefined;
    }
    if (dependent !== undefined) this.#end(dependent, error);
  };

  #end(batch: Batch, error: Error | undefined): void {
    const { events, bytes, count: all, counted } = batch;
    // Events without changes join a batch that is being written.
    this.#reportLosses(batch);
    this.#bytes -= bytes;
    this.#events -= all;
    if (error === undefined)
      for (const what of COUNTS) if (counted[what] > 0) this.#report({ type: 'counted', what, count: counted[what] });
    for (const each of events) this.#ended(each, error);
  }
}

function changesState({ result: { saves, timers, lasting } }: EndedEvent): boolean {
  return saves.length + timers.length + lasting.length > 0;
}

function newBatch(): Batch {
  const counted = { published: 0, received: 0, relayed: 0, blocked: 0 };
  return {
    events: [],
    count: 0,
    counted,
    losses: [],
    saves: [],
    timers: [],
    remember: [],
    bytes: 0,
    isRepeatable: true,
  };
}

/** The seen-set entry for a delivered rumor. It is written even if the handler failed. */
function heardOf({ rumor, reach, from, isDiscreet }: Extract<AgentInput, { handler: 'onRumor' }>): Remembered {
  const relayed = reach > 0 && rumor.delayMs < Infinity;
  return { id: rumor.id, hops: reach, delivered: true, relayed, from, isDiscreet };
}
