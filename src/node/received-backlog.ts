/**
 * Holds the messages that reach an agent without `onAgent` before its app has subscribed to `received$`, and reports
 * those that nobody reads. They count as delivered, so nothing else would bring them again.
 */
import type { Observable, Subscriber } from 'rxjs';
import { Buffer } from '#platform';
import type { Agent, AgentEvent, Effect, Mark, Report, Rumor, Trust } from '../base/agent.ts';
import type { Clock } from '../base/clock.ts';
import { laggedEvent, missedEvent } from '../base/loss-events.ts';
import { BoundedCounters, shouldReport } from '../base/util/bounded-counters.ts';
import { BACKLOG_MS, sizeOf, UnreadQueue, type UnreadLimits } from '../base/util/unread-queue.ts';
import { GOSSIP_UNKNOWN } from '../marks/name-validation.ts';
import type { Store } from '../store/store.ts';
import { dropIfBlocked } from '../wrapper/rumor/blocked-since.ts';

const liveStreams = new WeakMap<object, unknown>();

/** Notes the variant of a `received$` that leaves the backlog alone. */
export function withLive<T>(received$: Observable<T>, live$: Observable<T>): Observable<T> {
  liveStreams.set(received$, live$);
  return received$;
}

/** For hearsay's own subscribers: an app's `received$` without the backlog, which is the app's. */
export function liveOf<Stream extends Observable<unknown>>(received$: Stream): Stream {
  return (liveStreams.get(received$) as Stream | undefined) ?? received$;
}

type MetaStore = Pick<Store, 'readMeta' | 'writeMeta'>;

export interface NodeParts {
  readonly limits: UnreadLimits;
  readonly clock: Clock;
  readonly trust: Trust;
  readonly store: MetaStore;
}

export class ReceivedBacklog {
  readonly #clock: Clock;
  readonly #report: (event: AgentEvent) => void;
  /** `undefined` in a group, which knows no blocks. */
  readonly #trust: Trust | undefined;
  /** `undefined` for an app that leaves nothing on disk, and in a group. */
  readonly #store: MetaStore | undefined;
  /** The key of {@link #savedCount}. The messages are only in RAM, so a crash leaves just their number. */
  readonly #key: string;
  #atRisk = 0;
  /** The messages whose delivery waits for the disk. */
  #writing = 0;
  #savedCount = 0;
  readonly #unread = new BoundedCounters();
  #queue: UnreadQueue<Rumor> | undefined;
  #untilMs = Infinity;
  /** The app's subscribers, without those of {@link liveOf}. */
  #readers = 0;

  constructor(
    app: { readonly name: string; report(report: Report): void },
    { onRumor, keepsRumors = true }: Agent,
    { limits, clock, trust, store }: NodeParts,
  ) {
    // In a group, the agent has no `onRumor`.
    this.#trust = onRumor && trust;
    this.#store = onRumor && keepsRumors ? store : undefined;
    this.#clock = clock;
    this.#report = (event) => app.report({ type: 'event', event });
    this.#key = `~unread ${app.name}`;
    this.#queue = new UnreadQueue(limits, ({ data }) => sizeOf(data));
  }

  /** Reports the messages that a crash has taken from the last run. Call it as the agent starts. */
  async reportCrash(): Promise<void> {
    const saved = await this.#store?.readMeta(this.#key);
    if (saved === undefined) return;
    this.#report(laggedEvent('crash-before-listener', { count: Number(Buffer.from(saved).toString()) }));
    this.#save();
  }

  started(): void {
    this.#untilMs = this.#clock.now() + BACKLOG_MS;
  }

  /** Counts a message in the write of its delivery, since a crash could come before the next write. */
  noteWriting(effects: readonly Effect[], change: 1 | -1): void {
    this.#writing += change * countDeliveries(effects);
    this.#setAtRisk(this.#atRisk);
  }

  /** Reports are sampled once the backlog has ended, since a node may only forward. */
  push(rumor: Rumor): void {
    const queue = this.#openQueue();
    if (queue !== undefined && needsReader(rumor)) this.#setAtRisk(this.#atRisk + 1);
    if (queue !== undefined) return queue.push(rumor);
    if (this.#readers > 0 || !needsReader(rumor)) return;
    const count = this.#unread.add(rumor.mark);
    if (shouldReport(count)) this.#reportUnheard(rumor.mark, count, [rumor]);
  }

  /** Emits the backlog. If the subscriber leaves midway, as `firstValueFrom` does, the rest waits for the next. */
  handTo(subscriber: Subscriber<Rumor>): void {
    this.#readers += 1;
    subscriber.add(() => (this.#readers -= 1));
    const queue = this.#openQueue();
    if (queue === undefined) return;
    this.#queue = undefined;
    let uncertain = 0;
    let taken = 0;
    while (queue.length > 0 && !subscriber.closed) {
      const rumor = queue.shift()!;
      if (needsReader(rumor)) taken += 1;
      const counted = this.#dropIfBlocked(rumor);
      if (counted === undefined) subscriber.next(rumor);
      else uncertain += counted.length;
    }
    if (uncertain > 0) this.#report(missedEvent('blocked', { count: uncertain }));
    if (queue.length > 0) this.#queue = queue;
    const count = queue.takeLost();
    if (count > 0) this.#report(laggedEvent('no-subscriber', { count }));
    this.#setAtRisk(queue.length > 0 ? Math.max(0, this.#atRisk - taken - count) : 0);
  }

  /** Drops the backlog. The event of the oldest message's mark also counts those that did not fit. */
  end(): void {
    const waiting = this.#queue?.takeAll().filter(needsReader) ?? [];
    const unread = waiting.filter((rumor) => !this.#dropIfBlocked(rumor));
    const uncertain = waiting.flatMap((rumor) => this.#dropIfBlocked(rumor) ?? []).length;
    const overflow = this.#queue?.takeLost() ?? 0;
    this.#queue = undefined;
    this.#setAtRisk(0);
    if (uncertain > 0) this.#report(missedEvent('blocked', { count: uncertain }));
    for (const mark of new Set(unread.map((rumor) => rumor.mark))) {
      const rumors = unread.filter((rumor) => rumor.mark === mark);
      this.#reportUnheard(mark, rumors.length + (mark === unread[0]?.mark ? overflow : 0), rumors);
    }
  }

  #setAtRisk(count: number): void {
    this.#atRisk = count;
    const total = this.#queue === undefined ? 0 : count + this.#writing;
    if (total === this.#savedCount) return;
    this.#savedCount = total;
    this.#save();
  }

  #save(): void {
    this.#store?.writeMeta(this.#key, Buffer.from(this.#savedCount > 0 ? `${this.#savedCount}` : ''));
  }

  #dropIfBlocked({ src, by }: Rumor): ReturnType<typeof dropIfBlocked> {
    return dropIfBlocked(src, by, { trust: this.#trust });
  }

  #openQueue(): UnreadQueue<Rumor> | undefined {
    if (this.#queue !== undefined && this.#clock.now() > this.#untilMs) this.end();
    return this.#queue;
  }

  #reportUnheard(mark: Mark, count: number, value: readonly Rumor[]): void {
    const reason = `\`${mark}\` arrived while nothing read \`received$\`. Subscribe right after \`node.run\`.`;
    this.#report({ name: 'unheard', method: mark, reason, count, value });
  }
}

/** The number of messages among an event's effects that only `received$` may bring to the app. */
export function countDeliveries(effects: readonly Effect[]): number {
  let count = 0;
  for (const one of effects)
    if (one.type === 'report' && one.report.type === 'received' && needsReader(one.report.rumor)) count += 1;
  return count;
}

/** The node stores an item, and has reported a message that it cannot read. */
function needsReader({ mark, address }: Rumor): boolean {
  return address === undefined && mark !== GOSSIP_UNKNOWN;
}
