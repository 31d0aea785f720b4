/** The life cycle of an app in one tab: it opens, outlives hand-overs and passing failures, closes, and ends once. */
import { Subject } from 'rxjs';
import { nextTurn } from '#platform';
import type { AgentEvent } from '../base/agent.ts';
import { appClosed } from '../base/errors.ts';
import { AppEvents } from '../node/handles/app-events.ts';
import type { App } from '../node/api/app-types.ts';
import { StatusStream } from '../node/status/status-stream.ts';
import { deferred, type Holder } from './roving-app.ts';
import { isPassing, Setback } from './setback.ts';
import type { LockState, CoreTabApp, CoreTabStatus } from './tab-types.ts';

export interface LifeCyclePort {
  readStatus(): CoreTabStatus;
  /** Brings the stash and the status up to date. */
  review(): void;
  close(): Promise<void>;
  /** The app has ended. Called once, before its streams complete. */
  release(error: Error | undefined): void;
}

export class LifeCycle {
  readonly changed: Subject<void> = new Subject();
  readonly events: AppEvents = new AppEvents();
  readonly status: StatusStream<CoreTabStatus>;
  /** Set by {@link failed}. The app clears it once it has recovered. */
  setback: Setback | undefined;
  /** Any other stop of the running app ends this one. */
  isStopExpected = false;
  onEnd: () => void = () => undefined;
  readonly #holder: Holder;
  readonly #port: LifeCyclePort;
  readonly #ready = deferred();
  readonly #ended = deferred();
  #phase: 'open' | 'closing' | 'ended' = 'open';

  constructor(holder: Holder, port: LifeCyclePort) {
    this.#holder = holder;
    this.#port = port;
    this.status = new StatusStream(() => port.readStatus());
  }

  get phase(): 'open' | 'closing' | 'ended' {
    return this.#phase;
  }

  /** The app's public handle: the members that all forms have, and its own. */
  facade<Own extends object>(own: Own): CoreTabApp & Own {
    const { status } = this;
    const shared: CoreTabApp = {
      ready: this.#ready.promise,
      changed$: this.changed.asObservable(),
      events$: this.events.stream,
      get status() {
        return status.status;
      },
      status$: status.status$,
      close: () => this.#port.close(),
    };
    return Object.freeze(Object.defineProperties(shared, Object.getOwnPropertyDescriptors(own))) as typeof shared & Own;
  }

  /** For an event that arises in this tab, and so passes no node. */
  report(app: string, event: AgentEvent): void {
    this.#holder.problems.shared?.note(app, event);
    this.events.emit(event);
  }

  requestStart(): void {
    this.#holder.use(() => undefined).catch((error: unknown) => this.setback ?? this.late(error));
  }

  /** Rejects `ready`. The app may still start. */
  late(error: unknown): void {
    this.#ready.reject(error);
  }

  started(): void {
    this.#ready.resolve();
    nextTurn(() => this.events.started());
  }

  stopped(): void {
    if (!this.isStopExpected) this.end();
  }

  failed(error: Error): void {
    if (!isPassing(error)) return this.end(error);
    const isFirst = this.setback === undefined;
    this.setback = new Setback(error, this.setback);
    this.#port.review();
    if (this.#phase === 'closing') this.end(error);
    else if (isFirst) this.events.emit({ name: 'failed', error });
    else this.late(error);
  }

  /** @returns whether the app wants the node */
  tick(lock: LockState, mayRetry = true): boolean {
    const { setback } = this;
    if (setback === undefined) return lock === 'free';
    const isDue = setback.tick() && mayRetry;
    this.status.review();
    return isDue && (lock !== 'elsewhere' || !setback.isRepeated);
  }

  /** @param flush collects the app's last changes, and returns whether its close needs the node */
  close(flush: () => boolean): Promise<void> {
    if (this.#phase !== 'open') return this.#ended.promise;
    this.#phase = 'closing';
    if (flush()) this.#holder.use(() => undefined).catch(this.#ended.reject);
    else this.end();
    return this.#ended.promise;
  }

  async endWith(running: Pick<App, 'close'>): Promise<void> {
    this.isStopExpected = true;
    await running.close().then(
      () => this.end(),
      (error: Error) => this.end(error),
    );
  }

  end(error?: Error): void {
    if (this.#phase === 'ended') return;
    if (this.#phase === 'closing' && error !== undefined) this.#ended.reject(error);
    this.#phase = 'ended';
    this.#port.release(error);
    // Only a failure in a page is worth an unhandled rejection.
    if (error === undefined || !('document' in globalThis)) this.#ready.promise.catch(() => undefined);
    this.#ready.reject(error ?? appClosed());
    if (error !== undefined) this.events.emit({ name: 'failed', error });
    this.events.end();
    this.changed.complete();
    this.status.end();
    this.onEnd();
    this.#ended.resolve();
  }
}
