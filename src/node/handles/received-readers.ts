/**
 * The subscribers of `received$` of an agent without `onAgent`. They stand in for its handler: they get a message
 * before the write of its delivery, and the {@link Inbox} keeps it while there is none.
 */
import { Subject, type Observable, type Subscriber } from 'rxjs';
import { Buffer } from '#platform';
import type { Effect, Report, Rumor } from '../../base/agent.ts';
import type { RumorId } from '../../base/ids.ts';
import { laggedEvent } from '../../base/loss-events.ts';
import type { InboxHost } from '../../base/wrapper-host.ts';
import type { EndedItem } from '../../marks/item-types.ts';
import type { Store } from '../../store/store.ts';
import { Inbox, type InboxContext } from '../../wrapper/inbox/inbox.ts';

const liveStreams = new WeakMap<object, unknown>();

/** Notes the variant of a `received$` whose subscribers take nothing. */
export function withLive<T>(received$: Observable<T>, live$: Observable<T>): Observable<T> {
  liveStreams.set(received$, live$);
  return received$;
}

/** For a page or a simulation that shows an app: its messages as they are delivered, which stay the app's to take. */
export function liveOf<Stream extends Observable<unknown>>(received$: Stream): Stream {
  return (liveStreams.get(received$) as Stream | undefined) ?? received$;
}

export interface NodeParts extends Pick<InboxContext, 'limits' | 'clock' | 'trust'> {
  readonly store: Pick<Store, 'readMeta' | 'writeMeta'>;
}

interface ReadApp {
  readonly name: string;
  report(report: Report): void;
}

export class ReceivedReaders {
  /** Whether a subscriber's callback runs. */
  isEmitting = false;
  readonly #app: ReadApp;
  readonly #context: Omit<InboxContext, 'host'> & NodeParts;
  readonly #host: () => InboxHost | undefined;
  readonly #taken = new Subject<Rumor>();
  /** That of the agent's current run. */
  #inbox: Inbox | undefined;
  #hasEnded = false;
  /** The ids of the emitted messages whose delivery waits for the disk, in order. */
  #unwritten: RumorId[] = [];
  /** Those whose write has failed. They come again from the log, and are not emitted twice. */
  readonly #undone: RumorId[] = [];

  constructor(app: ReadApp, context: Omit<InboxContext, 'host'> & NodeParts, host: () => InboxHost | undefined) {
    this.#app = app;
    this.#context = context;
    this.#host = host;
  }

  /** Reports the messages that a crash of 0.12 has lost, which saved only their number. */
  async reportSavedCount(): Promise<void> {
    const { store } = this.#context;
    const key = `~unread ${this.#app.name}`;
    const saved = await store.readMeta(key);
    if (saved === undefined) return;
    const count = Number(Buffer.from(saved).toString());
    this.#app.report({ type: 'event', event: laggedEvent('no-listener', { count }) });
    store.writeMeta(key, new Uint8Array(0));
  }

  /** The waiting messages follow in a microtask, so that all subscribers of this turn get them. */
  subscribe(subscriber: Subscriber<Rumor>): void {
    this.#taken.subscribe(subscriber);
    void Promise.resolve().then(() => this.#inbox?.release());
  }

  /** A run has begun. Its first deliveries may precede this call. */
  started(): void {
    const host = this.#hasEnded || this.#inbox !== undefined ? undefined : this.#host();
    if (host === undefined) return;
    const isObserved = (): boolean => this.#taken.observed;
    const listeners = {
      isPolled: false,
      has: isObserved,
      hasAny: () => host.isRead(),
      take: (one: Rumor) => this.#emit(one),
    };
    this.#inbox = new Inbox({ ...this.#context, host }, listeners);
    this.#inbox.release();
  }

  /** The next run reads the waiting messages from the disk, unless the app keeps none there. */
  restarted(): void {
    const unwritten = this.#unwritten;
    this.#unwritten = [];
    if (this.#host()?.isStored === false) return;
    this.#undone.push(...unwritten);
    this.#inbox?.end();
    this.#inbox = undefined;
  }

  /** Takes the messages among the effects of an event that is about to be committed. */
  deliver(effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type !== 'report') continue;
      const { report } = effect;
      if (report.type === 'ended') this.#inbox?.ended(report.item as EndedItem);
      if (report.type === 'received') this.#deliver(report.rumor);
    }
  }

  #deliver(rumor: Rumor): void {
    this.started();
    const undoneAt = this.#undone.indexOf(rumor.id);
    if (undoneAt >= 0) this.#undone.splice(undoneAt, 1);
    else if (this.#inbox?.holds(rumor) === true) return;
    this.#unwritten.push(rumor.id);
    if (undoneAt < 0) this.#emit(rumor);
  }

  /** The delivery of a message is on disk. */
  written({ id }: Rumor): void {
    if (this.#unwritten[0] === id) this.#unwritten.shift();
  }

  end(): void {
    this.#hasEnded = true;
    this.#inbox?.end();
    this.#taken.complete();
  }

  #emit(rumor: Rumor): void {
    const wasEmitting = this.isEmitting;
    this.isEmitting = true;
    this.#taken.next(rumor);
    this.isEmitting = wasEmitting;
  }
}
