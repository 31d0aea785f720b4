/**
 * An app of `tabNode` with `events` or `marks`. Its handlers run only in the tab with the node, which sends the others
 * the status, the config and the items. A call or an own event brings the node to its tab.
 */
import { BehaviorSubject, distinctUntilChanged, EMPTY, ReplaySubject, Subject, switchMap } from 'rxjs';
import { nextTurn } from '#platform';
import type { Agent, Bowl } from '../../base/agent.ts';
import { expectFunction } from '../../base/argument-checks.ts';
import { expect } from '../../base/errors.ts';
import { DEFAULT_NODE_LIMITS } from '../../base/limits.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import { ruleOf, type Marks, type MarkSchemas } from '../../marks/define-marks.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import type { Wrapped } from '../../wrapper/event-handlers-for-group-apps.ts';
import { appClosed } from '../../wrapper/layer/session.ts';
import { AppEvents } from '../app-events.ts';
import type { HearsayNode } from '../hearsay-node.ts';
import type { GossipApp } from '../running-app.ts';
import { StatusStream, type AppStatus } from '../status/status-stream.ts';
import { MirroredItems } from './mirrored-items.ts';
import {
  deferred,
  isAtRest,
  startApp,
  statusBeforeStart,
  withinGrace,
  type AppNews,
  type AppSpec,
  type Holder,
  type RovingApp,
} from './roving-app.ts';
import { isPassing, Setback, startError } from './setback.ts';
import type { LockState, TabGossipApp, TabStatus } from './tab-types.ts';
import { TargetStandby } from './target-standby.ts';

const NOT_STARTED: AppStatus = { online: [], unconfirmed: 0, isCaughtUp: false };

interface Call {
  start(app: GossipApp): void;
  fail(error: unknown): void;
}

export class MirroredAgent implements RovingApp {
  readonly key: string;
  readonly object: object;
  readonly facade: object;
  readonly #spec: AppSpec;
  readonly #holder: Holder;
  /** Set for `events`. */
  readonly #standby: TargetStandby | undefined;
  readonly #items: MirroredItems;
  /** The app on this tab's node. */
  readonly #running = new BehaviorSubject<GossipApp | undefined>(undefined);
  readonly #config = new ReplaySubject<GossipConfig>(1);
  readonly #changed = new Subject<void>();
  readonly #events = new AppEvents();
  readonly #status = new StatusStream(() => this.#readStatus());
  readonly #ready = deferred();
  readonly #ended = deferred();
  /** Calls that wait for the node, in their order. */
  readonly #waiting = new Set<Call>();
  readonly #underway = new Set<Promise<void>>();
  /** The status in the tab that has the node. */
  #told: AppStatus;
  /** Set from a failed start until the app runs. */
  #setback: Setback | undefined;
  #phase: 'open' | 'closing' | 'ended' = 'open';
  #hasStarted = false;
  #isStopExpected = false;
  #onEnd: () => void = () => undefined;

  constructor(spec: AppSpec, holder: Holder) {
    const { key, name, agent } = spec;
    this.key = key;
    this.object = agent;
    this.#holder = holder;
    this.#told = statusBeforeStart(spec, holder);
    const { inner, code } = argumentsOf(agent);
    const { names = [] } = code.marks as Partial<Marks<MarkSchemas>>;
    const limits = { ...DEFAULT_NODE_LIMITS, ...holder.options.limits };
    const changed = (): void => this.#onOwnEvent();
    const report = this.#events.emit.bind(this.#events);
    this.#standby = agent.snapshot && new TargetStandby(agent, inner, { name, limits, changed, report });
    this.#spec = { ...spec, agent: this.#standby?.agent ?? agent };
    this.#items = new MirroredItems(names.filter((mark) => ruleOf(code.marks, mark)?.key !== undefined));
    this.facade = Object.freeze(this.#makeFacade());
  }

  #makeFacade(): Readonly<Record<keyof TabGossipApp, unknown>> {
    const status = this.#status;
    const { snapshot = ({ data }) => data } = this.#spec.agent;
    return {
      ready: this.#ready.promise,
      changed$: this.#changed.asObservable(),
      events$: this.#events.stream,
      get status() {
        return status.status;
      },
      status$: status.status$,
      config$: this.#config.pipe(distinctUntilChanged(Object.is, (config) => JSON.stringify(config))),
      received$: this.#running.pipe(switchMap((app) => app?.received$ ?? EMPTY)),
      ended$: this.#running.pipe(switchMap((app) => app?.ended$ ?? EMPTY)),
      items: (mark: string) => this.#items.items(mark),
      items$: (mark: string) => this.#items.items$(mark),
      replies: () => this.#items.replies(),
      replies$: this.#items.replies$,
      publish: (mark: string, data: unknown, hops?: number) =>
        this.#send('publish', mark, snapshot({ mark, data }), hops),
      withdraw: this.#send.bind(this, 'withdraw'),
      reply: this.#send.bind(this, 'reply'),
      remove: this.#send.bind(this, 'remove'),
      poke: this.#send.bind(this, 'poke'),
      configure: this.#send.bind(this, 'configure'),
      use: this.#use.bind(this),
      close: () => this.close(),
    };
  }

  get needsNode(): boolean {
    if (this.#setback !== undefined) return false;
    return !this.#hasStarted || this.#phase === 'closing' || this.#unsentCount > 0;
  }

  get isSettled(): boolean {
    return !this.needsNode && this.#setback === undefined && isAtRest(this.#readStatus());
  }

  open(onEnd: () => void): void {
    this.#onEnd = onEnd;
    this.#standby?.listen();
    this.#holder.use(() => undefined).catch((error: unknown) => this.#setback ?? this.#ready.reject(error));
  }

  async sync(node: HearsayNode, isDropped: () => boolean): Promise<void> {
    try {
      if (this.#phase !== 'ended' && this.#running.value === undefined) await this.#run(node);
    } catch (error) {
      if (!isDropped()) this.failed(startError(error));
    }
    const app = this.#running.value;
    if (app === undefined || isDropped()) return;
    for (const call of this.#waiting) if (this.#waiting.delete(call)) call.start(app);
    if (this.#phase === 'open') return;
    await withinGrace(this.#underway);
    this.#isStopExpected = true;
    await app.close().then(
      () => this.end(),
      (error: Error) => this.end(error),
    );
  }

  failed(error: Error): void {
    if (!isPassing(error) || this.#phase === 'closing') return this.end(error);
    if (this.#setback === undefined) this.#events.emit({ name: 'failed', error });
    else this.#ready.reject(error);
    this.#setback = new Setback(error, this.#setback);
    this.#status.review();
  }

  tick(lock: LockState): boolean {
    if (this.#setback === undefined) return lock === 'free';
    const isDue = this.#setback.tick();
    this.#status.review();
    return isDue && (lock !== 'elsewhere' || !this.#setback.isRepeated);
  }

  expectStop(): void {
    this.#isStopExpected = true;
  }

  follow(news: AppNews): void {
    if (news.key !== this.key || !this.#hasStarted) return;
    this.#show(news);
    this.#changed.next();
  }

  close(): Promise<void> {
    if (this.#phase !== 'open') return this.#ended.promise;
    this.#phase = 'closing';
    this.#standby?.end();
    if (this.#holder.isHolding || this.#unsentCount > 0) this.#holder.use(() => undefined).catch(this.#ended.reject);
    else this.end();
    return this.#ended.promise;
  }

  end(error?: Error): void {
    if (this.#phase === 'ended') return;
    if (this.#phase === 'closing' && error !== undefined) this.#ended.reject(error);
    this.#phase = 'ended';
    this.#standby?.end();
    for (const call of this.#waiting) call.fail(error ?? appClosed());
    // Only a failure in a page is worth an unhandled rejection.
    if (error === undefined || !('document' in globalThis)) this.#ready.promise.catch(() => undefined);
    this.#ready.reject(error ?? appClosed());
    if (error !== undefined) this.#events.emit({ name: 'failed', error });
    for (const stream of [this.#running, this.#config, this.#changed]) stream.complete();
    for (const part of [this.#events, this.#status, this.#items]) part.end();
    this.#onEnd();
    this.#ended.resolve();
  }

  async #run(node: HearsayNode): Promise<void> {
    this.#isStopExpected = false;
    const app = (await startApp(node, this.#spec)) as GossipApp;
    this.#hasStarted = true;
    this.#setback = undefined;
    this.#running.next(app);
    app.events$.subscribe((event) => this.#events.emit(event));
    app.status$.subscribe((status) => this.#tell({ status: { ...NOT_STARTED, ...status } }));
    app.config$.subscribe((config) => this.#tell({ config }));
    const readItems = this.#items.readerOf(app);
    const changed = (): void => {
      const items = readItems();
      if (items !== undefined) this.#tell({ items });
      this.#changed.next();
    };
    app.changed$.subscribe({ next: changed, complete: () => this.#stopped() });
    changed();
    this.#ready.resolve();
    nextTurn(() => this.#events.started());
  }

  #stopped(): void {
    this.#running.next(undefined);
    this.#tell({ status: { ...this.#told, online: [] } });
    if (!this.#isStopExpected) this.end();
  }

  #tell(news: Omit<AppNews, 'key'>): void {
    this.#show(news);
    try {
      this.#holder.post({ key: this.key, ...news });
    } catch (error) {
      // A schema has returned what the browser cannot copy.
      this.#events.emit({ name: 'failed', error: error as Error });
    }
  }

  #show({ status, config, items }: Omit<AppNews, 'key'>): void {
    if (status !== undefined) this.#told = status;
    if (config !== undefined) this.#config.next(config);
    // This tab has missed a change. Its own start reads all items.
    if (items !== undefined && !this.#items.follow(items)) this.#holder.need();
    this.#status.review();
  }

  #onOwnEvent(): void {
    this.#status.review();
    if (this.#running.value === undefined && this.needsNode) this.#holder.need();
  }

  #send(method: 'publish' | 'withdraw' | 'reply' | 'remove' | 'poke' | 'configure', ...given: unknown[]): unknown {
    const copies = given.map((one) => copyPlain(one));
    return this.#use((app) => Reflect.apply(app[method], app, copies) as unknown);
  }

  /** A call starts in `sync`, and so precedes a later `close`. Its job of the holder delays the next hand-over. */
  async #use<T>(work: (app: GossipApp) => T | PromiseLike<T>): Promise<T> {
    expectFunction('work', work);
    if (this.#phase !== 'open') throw appClosed();
    return new Promise((resolve, reject) => {
      let done: Promise<void> | undefined;
      const call: Call = {
        start: (app) => {
          done = this.#track(new Promise<T>((end) => end(work(app))).then(resolve, reject));
        },
        fail: (error) => {
          if (this.#waiting.delete(call)) reject(error as Error);
          this.#status.review();
        },
      };
      this.#waiting.add(call);
      this.#status.review();
      this.#holder.use(() => done ?? call.fail(this.#setback?.error ?? appClosed())).catch(call.fail);
    });
  }

  #track(work: Promise<void>): Promise<void> {
    this.#underway.add(work);
    return work.then(() => (this.#underway.delete(work), this.#status.review()));
  }

  get #unsentCount(): number {
    return this.#waiting.size + (this.#standby?.count ?? 0);
  }

  #readStatus(): TabStatus {
    const told = { ...NOT_STARTED, ...(this.#running.value?.status ?? this.#told) };
    const own = this.#phase === 'ended' ? 0 : this.#unsentCount + this.#underway.size;
    return { ...told, unconfirmed: told.unconfirmed + own, ...this.#setback?.status };
  }
}

/** Reads what `withGossip` has wrapped, through the hook of apps in groups. Nothing starts. */
function argumentsOf(agent: Agent): Wrapped {
  let found: Wrapped | undefined;
  const beginRun = (wrapped: Wrapped): object => ((found = wrapped), { peek: () => undefined });
  agent.onPeek?.('/', { run: {}, beginRun } as Partial<Bowl> as Bowl);
  expect(found !== undefined, 'agent', 'to come from `withGossip`, for `tabNode`', 'another agent');
  return found;
}
