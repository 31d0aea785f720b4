/**
 * Decides which messages of an agent without `onAgent` wait in the {@link UnreadBuffer} for `received$`.
 *
 *     state      a new message               a new subscriber                          left for
 *     open       waits                       takes the backlog                         handing, or ended
 *     handing    none comes: it is one tick  takes what the earlier ones leave         open if any is left, or ended
 *     ended      is emitted, or `unheard`    gets only new messages                    never
 *
 * A close ends it in any state, also from a subscriber's callback, and `unheard` has the rest. So does the first
 * message or subscriber after `BACKLOG_MS`, for which no timer runs. It is `handing` while `#takers` has an element.
 *
 * Until it has ended, the count for a crash is the buffer's `atRisk` plus `#writing`. So it is saved in the very write
 * that makes a message count as delivered, after which the message enters the buffer. Afterwards the count is 0.
 */
import type { Observable, Subscriber } from 'rxjs';
import { Buffer } from '#platform';
import type { Agent, Effect, Report, Rumor, Trust } from '../base/agent.ts';
import type { Clock } from '../base/clock.ts';
import { BACKLOG_MS, UnreadBuffer } from '../base/unread-buffer.ts';
import type { UnreadLimits } from '../base/util/unread-queue.ts';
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
  readonly #buffer: UnreadBuffer<Rumor>;
  /** `undefined` for an app that leaves nothing on disk, and in a group. */
  readonly #store: MetaStore | undefined;
  /** The key of the count. The messages are only in RAM, so a crash leaves just their number. */
  readonly #key: string;
  /** The messages whose delivery waits for the disk. */
  #writing = 0;
  /** Cleared for good. */
  #isOpen = true;
  readonly #takers: Subscriber<Rumor>[] = [];
  #untilMs = Infinity;
  /** The app's subscribers, without those of {@link liveOf}. */
  #readers = 0;

  constructor(
    app: { readonly name: string; report(report: Report): void },
    { onRumor, keepsRumors = true }: Agent,
    { limits, clock, trust, store }: NodeParts,
  ) {
    this.#store = onRumor && keepsRumors ? store : undefined;
    this.#clock = clock;
    this.#key = `~unread ${app.name}`;
    this.#buffer = new UnreadBuffer(limits, {
      kind: 'no-subscriber',
      needsReader,
      // In a group, which knows no blocks, the agent has no `onRumor`.
      dropIfBlocked: ({ src, by }) => dropIfBlocked(src, by, { trust: onRumor && trust }),
      blocked: (count) => app.report({ type: 'counted', what: 'blocked', count }),
      report: (event) => app.report({ type: 'event', event }),
    });
  }

  /** Reports the messages that a crash has taken from the last run. Call it as the agent starts. */
  async reportCrash(): Promise<void> {
    const saved = await this.#store?.readMeta(this.#key);
    if (saved === undefined) return;
    this.#buffer.crashed(Number(Buffer.from(saved).toString()));
    this.#write(this.#buffer.atRisk + this.#coming);
  }

  started(): void {
    this.#untilMs = this.#clock.now() + BACKLOG_MS;
  }

  /** @param change 1 as the write of these effects begins, and -1 as it ends */
  noteWriting(effects: readonly Effect[], change: 1 | -1): void {
    this.#writing += change * countDeliveries(effects);
    this.#saveCount();
  }

  push(rumor: Rumor): void {
    this.#endIfDue();
    if (this.#isOpen) this.#buffer.add(rumor);
    else if (this.#readers === 0 && needsReader(rumor)) this.#buffer.countUnheard(rumor);
    this.#saveCount();
  }

  /** Emits the backlog. If the subscriber leaves midway, as `firstValueFrom` does, the rest waits for the next. */
  handTo(subscriber: Subscriber<Rumor>): void {
    this.#readers += 1;
    subscriber.add(() => (this.#readers -= 1));
    this.#endIfDue();
    if (!this.#isOpen || this.#takers.push(subscriber) > 1) return;
    this.#buffer.release((rumor) => {
      const taker = this.#takers.find(({ closed }) => !closed);
      taker?.next(rumor);
      return taker !== undefined;
    });
    this.#takers.length = 0;
    this.#isOpen &&= !this.#buffer.isEmpty;
    this.#saveCount();
  }

  end(): void {
    this.#isOpen = false;
    this.#buffer.end();
    this.#saveCount();
  }

  get #coming(): number {
    return this.#isOpen ? this.#writing : 0;
  }

  #endIfDue(): void {
    if (this.#isOpen && this.#clock.now() > this.#untilMs) this.end();
  }

  #saveCount(): void {
    const count = this.#buffer.takeChange(this.#coming);
    if (count !== undefined) this.#write(count);
  }

  #write(count: number): void {
    this.#store?.writeMeta(this.#key, Buffer.from(count > 0 ? `${count}` : ''));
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
