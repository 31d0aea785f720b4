/** The user's handle on a running agent: pokes, reads, and event streams. */
import { distinctUntilChanged, map, Observable, ReplaySubject, startWith, Subject, type Subscriber } from 'rxjs';
import type {
  Agent,
  AgentEvent,
  Effect,
  FactEffect,
  MarkedData,
  Publication,
  Report,
  Rumor,
  WrappedObject,
} from '../../base/agent.ts';
import { expectText } from '../../base/argument-checks.ts';
import { HearsayError } from '../../base/errors.ts';
import { notRunning } from '../../runtime/host/agent/errors.ts';
import type { Explanation, Trace } from '../../base/delivery-trace-types.ts';
import { facadeOf } from '../../base/util/public-api-facade.ts';
import type { Host } from '../../runtime/host/host.ts';
import { isRumorId } from '../../base/ids.ts';
import { expectItems, GOSSIP_ITEMS_MARK, itemEffect, type ItemCommand } from '../../marks/item-commands.ts';
import type { ItemKey } from '../../marks/item-types.ts';
import {
  CLOSING_WIRE,
  GOSSIP_CONFIG_MARK,
  GOSSIP_PUBLISH_MARK,
  NOT_ACCEPTED,
  PRESENT_MARK,
  QUESTION_MARK,
  SOURCE_PATH,
  UNDONE_MARK,
} from '../../marks/reserved-paths.ts';
import type { AppMetrics } from '../../base/metrics-types.ts';
import { shouldReport, BoundedCounters } from '../../base/util/bounded-counters.ts';
import { missedEvent } from '../../base/loss-events.ts';
import { traitsOf, type Traits } from '../../base/traits.ts';
import { GossipView } from '../../wrapper/gossip-view.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import type { Member, Members, Presented } from '../../wrapper/room/member-types.ts';
import { Question } from '../../wrapper/room/question.ts';
import { CONFIG_PEEK, ITEMS_PEEKS, REPLIES_PEEK } from '../../wrapper/saved/peek-paths.ts';
import type { App, CoreApp } from '../api/app-types.ts';
import type { CoreStatus } from '../api/status-types.ts';
import type { AppEvents } from './app-events.ts';
import { ReceivedReaders, withLive, type NodeParts } from './received-readers.ts';
import { expectPresence, expectQuestion, notPublished, signalIn, withChanges } from './room-calls.ts';
import { partsOf } from '../../wrapper/intercept/intercepted.ts';
import { needsUnemittedCount, UnemittedCount } from './unemitted-count.ts';
import { callsOf } from './replicated-method-stubs.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import type { FriendsStatus } from '../status/friends-status.ts';
import type { ExplainAppPort } from '../problems/explain-app.ts';
import { loadSentences } from '../problems/problems.ts';
import { UnreadMarks } from '../problems/unread-marks.ts';

/** The members that the public facade of an app exposes. */
const APP: Readonly<Record<keyof App, true>> = {
  name: true,
  poke: true,
  peek: true,
  watch: true,
  events$: true,
  changed$: true,
  close: true,
  [Symbol.asyncDispose]: true,
};
const SHARING_APP: Readonly<Record<Exclude<keyof CoreApp, 'publish'>, true>> = {
  ...APP,
  configure: true,
  published$: true,
  received$: true,
  relayed$: true,
  config$: true,
  trace$: true,
  explain: true,
  status: true,
  status$: true,
};
const GOSSIP_APP = {
  ...SHARING_APP,
  publish: true,
  items: true,
  items$: true,
  replies: true,
  replies$: true,
  ended$: true,
  withdraw: true,
  reply: true,
  remove: true,
} as const;
const EVENTS_APP = { ...GOSSIP_APP, present: true, members$: true, ask: true } as const;
const OBJECT_APP = { ...SHARING_APP, call: true } as const;

/** The config that a group reports. Its messages reach all members, however many hops away they are. */
const GROUP_CONFIG: GossipConfig = Object.freeze({ hops: 15, hear: 'anybody', tell: 'anybody', pass: false });
/** Events that a peer can trigger with every message. Only the 1st, 2nd, 4th, 8th … is emitted for each peer. */
const REPEATED: ReadonlySet<string> = new Set(['bad-payload', 'bad-rumor', 'invalid-data', NOT_ACCEPTED]);

/** Implements the handle of every form of app. For an agent without gossip, the rumor streams never emit. */
export class RunningApp implements App {
  readonly name: string;
  /** Whether this is the handle of a group's broadcast, which has no agent. */
  readonly isGroup: boolean;
  /** The object behind `app.call`; `undefined` unless `withGossip` wraps an object. */
  readonly call: object | undefined;
  readonly #wrapped: WrappedObject | undefined;
  readonly #host: Host;
  readonly port: ExplainAppPort;
  readonly events: AppEvents;
  readonly events$: App['events$'];
  readonly #rumors = {
    published: new Subject<Rumor & Publication>(),
    received: new Subject<Rumor>(),
    relayed: new Subject<Rumor>(),
  };
  readonly #config = new ReplaySubject<GossipConfig>(1);
  readonly published$: Observable<Rumor & Publication> = this.#watched(this.#rumors.published);
  /** Each message as it is delivered. A subscription changes nothing. */
  readonly delivered$: Observable<Rumor> = this.#watched(this.#rumors.received);
  readonly received$: Observable<Rumor> = withLive(
    new Observable((subscriber) => {
      this.#noteSubscriber(subscriber);
      if (this.#readers !== undefined) return this.#readers.subscribe(subscriber);
      this.#unemitted?.addReader(subscriber);
      return this.delivered$.subscribe(subscriber);
    }),
    new Observable((subscriber) => {
      this.#noteSubscriber(subscriber);
      return this.delivered$.subscribe(subscriber);
    }),
  );
  /** Set for an agent under `withGossip` that has no `onAgent`. */
  #readers: ReceivedReaders | undefined;
  #subscribers = 0;
  /** Set in a browser, for an app with `events` or `marks` that stores its messages. */
  #unemitted: UnemittedCount | undefined;
  readonly relayed$: Observable<Rumor> = this.#watched(this.#rumors.relayed);
  /** True if `node.run` started the agent, so it is neither a service of the node nor a topic. */
  isOfUser = false;
  /** Set for an app of the user that gossips among friends. */
  friendsStatus: FriendsStatus | undefined;
  #isObserved = false;
  readonly config$: Observable<GossipConfig> = this.#config.asObservable();
  readonly #traces = new Subject<Trace>();
  readonly trace$: Observable<Trace> = this.#watched(this.#traces);
  /** Rumor counts for metrics. */
  readonly counts: Record<'published' | 'received' | 'relayed', number> = { published: 0, received: 0, relayed: 0 };
  readonly #changed = new Subject<void>();
  readonly changed$: Observable<void> = this.#changed.asObservable();
  readonly replies$: Observable<unknown> = this.#followed(() => this.replies());
  readonly #ended = new Subject<unknown>();
  readonly ended$: Observable<unknown> = this.#ended.asObservable();
  readonly members$: Observable<Members> = withChanges(this.#followed(() => this.#members()));
  /** The latest value of `present`, which a restarted agent has lost. */
  #presented: Presented | undefined;
  #isChangeDue = false;
  readonly #closed: () => void;
  readonly #counters = new BoundedCounters();
  readonly #unread = new UnreadMarks();
  #open = true;
  #hasEnded = false;
  #takesPokes = true;
  /** True until the agent's operators have been flushed. */
  #intercepts: boolean;
  /** Whether a close waits for a running handler. */
  readonly awaitsDeliveries: boolean;
  readonly #hasItems: boolean;
  readonly #hasPresence: boolean;
  readonly #isRequest: Traits['isRequest'];
  readonly #snapshot: Traits['snapshot'];
  #flushing: Promise<void> | undefined;

  /**
   * @param closed called once when the app is closed
   * @param agent `undefined` for a group's broadcast
   */
  constructor(name: string, port: ExplainAppPort, closed: () => void, agent: Agent | undefined, events: AppEvents) {
    expectText('name', name);
    this.name = name;
    this.events = events;
    this.events$ = events.stream;
    this.isGroup = agent === undefined;
    const traits = traitsOf(agent ?? {});
    this.#wrapped = traits.wrapped;
    this.#intercepts = traits.intercepts;
    this.awaitsDeliveries = traits.awaitsDeliveries;
    this.#hasItems = traits.hasItems;
    this.#hasPresence = traits.hasPresence;
    this.#isRequest = traits.isRequest;
    this.#snapshot = traits.snapshot;
    this.call = this.#wrapped && callsOf(this.#wrapped, this);
    this.#host = port.host;
    this.port = port;
    this.#closed = closed;
  }

  poke(mark: string, data?: unknown): Promise<void> {
    if (typeof mark !== 'string') return new Promise(() => expectText('mark', mark));
    if (!this.#open || !this.#takesPokes) return Promise.reject(notRunning(this.name));
    return this.#host.poke(this.name, mark, copyPlain(data));
  }

  publish(mark: string, data: unknown, hops?: number): Promise<void> {
    if (this.#isRequest(mark)) return Promise.reject(notPublished(mark));
    return this.poke(GOSSIP_PUBLISH_MARK, this.publication(mark, data, hops));
  }

  /** The data of the poke behind `publish`. */
  publication(mark: string, given: unknown, hops: number | undefined): FactEffect {
    const data = this.#snapshot === undefined ? given : this.#snapshot({ mark, data: given });
    return { type: 'fact', paths: [SOURCE_PATH], mark, data, ...(hops !== undefined && { hops }) };
  }

  async present(value: unknown): Promise<void> {
    expectPresence(this.#hasPresence);
    const presented = { value: copyPlain(value) };
    await this.poke(PRESENT_MARK, presented);
    this.#presented = presented;
  }

  #members(): readonly Member[] {
    expectPresence(this.#hasPresence);
    return new GossipView(this).room?.members ?? [];
  }

  async ask(id: string, mark: string, data: unknown, options?: { readonly signal?: AbortSignal }): Promise<unknown> {
    expectQuestion(id, mark, this.#isRequest);
    const question = new Question(id, mark, this.#snapshot?.({ mark, data }), signalIn(options));
    if (!question.isSettled) this.poke(QUESTION_MARK, question).catch((error: unknown) => question.fail(error));
    return question.reply;
  }

  items(mark: string): unknown {
    expectText('mark', mark);
    this.#expectItems();
    return this.peek(ITEMS_PEEKS.of(mark));
  }

  items$(mark: string): Observable<unknown> {
    return this.#followed(() => this.items(mark));
  }

  replies(): unknown {
    this.#expectItems();
    return this.peek(REPLIES_PEEK);
  }

  withdraw(mark: string, key: ItemKey): Promise<void> {
    return this.#command({ type: 'withdraw', mark, key });
  }

  reply(address: string, mark: string, data: unknown): Promise<void> {
    return this.#command({ type: 'reply', address, mark, data });
  }

  remove(address: string): Promise<void> {
    return this.#command({ type: 'remove', address });
  }

  async #command(command: ItemCommand): Promise<void> {
    this.#expectItems();
    return this.poke(GOSSIP_ITEMS_MARK, itemEffect(command));
  }

  #expectItems(): void {
    expectItems(this.name, this.#hasItems);
  }

  #followed<T>(read: () => T): Observable<T> {
    return this.changed$.pipe(startWith(undefined), map(read), distinctUntilChanged());
  }

  configure(change: Partial<GossipConfig>): Promise<void> {
    return this.poke(GOSSIP_CONFIG_MARK, change);
  }

  peek(path: string): unknown {
    // For an agent that is not wrapped in `withGossip`, `peek` accepts a missing `path`, so that existing code which
    // calls it without one still works.
    if (path !== undefined || this.gossips) expectText('path', path);
    if (!this.#open) throw notRunning(this.name);
    if (this.isGroup) return path === CONFIG_PEEK ? GROUP_CONFIG : undefined;
    return this.#host.peek(this.name, path);
  }

  watch(path: string): Observable<MarkedData> {
    expectText('path', path);
    return new Observable((subscriber) =>
      this.#host.watch(this.name, path, {
        acked: (refused, error) => {
          if (refused !== undefined)
            subscriber.error(
              error ??
                new HearsayError('HEARSAY_REFUSED', {
                  field: path,
                  message: `The agent \`${this.name}\` refused the watch of ${path}: ${refused}.`,
                  value: refused,
                }),
            );
        },
        fact: (mark, data) => subscriber.next({ mark, data }),
        kicked: () => subscriber.complete(),
      }),
    );
  }

  /** An id that is `undefined`, as `publish` may give, is refused: its caller expects no promise. */
  explain(...given: [] | [id: string]): Promise<string> | Explanation | undefined {
    return given.length === 0 ? this.#explainLatest() : this.explanationOf(given[0]);
  }

  async #explainLatest(): Promise<string> {
    const [{ explainLatest }] = await Promise.all([loadSentences(), this.port.settled()]);
    if (!this.#open) throw notRunning(this.name);
    return explainLatest(this);
  }

  explanationOf(id: string): Explanation | undefined {
    expectText('id', id);
    const view = new GossipView(this.#host.agent(this.name)?.runner);
    return this.#host.rumors(this.name)?.explain(id, {
      our: this.port.our,
      // With a malformed id, the path would reach the app's own `onPeek`.
      held: (of) => (isRumorId(of) ? view.heldRoute(of) : undefined),
      refusal: (peer) => view.refusal(peer),
      peers: this.port.links.possibleReaders(),
    });
  }

  /** The object that `node.run` returns, which exposes only the public members. */
  get facade(): App {
    if (!this.gossips) return facadeOf<App>(this, APP);
    if (this.#snapshot !== undefined) return facadeOf<Pick<RunningApp, keyof typeof EVENTS_APP>>(this, EVENTS_APP);
    return this.call === undefined
      ? facadeOf<Pick<RunningApp, keyof typeof GOSSIP_APP>>(this, GOSSIP_APP)
      : facadeOf<Pick<RunningApp, keyof typeof OBJECT_APP>>(this, OBJECT_APP);
  }

  /** Whether this app floods messages, as a group or an agent under `withGossip` does. */
  get gossips(): boolean {
    return (this.#host.rumors(this.name) ?? this.#host.broadcast(this.name)) !== undefined;
  }

  /** Whether anything reads `published$`, `received$` or `relayed$`, or keeps the messages that nobody reads. */
  get isFollowed(): boolean {
    return this.#isObserved || this.#readers !== undefined;
  }

  get isRead(): boolean {
    return this.#subscribers > 0;
  }

  get status(): CoreStatus | undefined {
    return this.friendsStatus?.stream.status;
  }

  get status$(): Observable<CoreStatus> | undefined {
    return this.friendsStatus?.stream.status$;
  }

  get metrics(): AppMetrics | undefined {
    const topic = this.#host.broadcast(this.name);
    const peers = (this.#host.rumors(this.name) ?? topic)?.metrics;
    return peers && { name: this.name, ...(topic ?? this).counts, peers };
  }

  /** Emits a report of the host. RxJS catches a subscriber that throws, so it cannot harm the agent. */
  report(report: Report): void {
    switch (report.type) {
      case 'published':
        if (report.rumor.mark === UNDONE_MARK) return;
        this.counts.published += 1;
        return this.#rumors.published.next(this.#shown(report.rumor));
      case 'received':
      case 'relayed':
        if (report.rumor.mark === UNDONE_MARK) return;
        if (report.type === 'received') this.#readers?.written(report.rumor);
        this.counts[report.type] += 1;
        return this.#rumors[report.type].next(this.#shown(report.rumor));
      case 'counted':
        if (report.what === 'blocked') return this.#reportEvent(missedEvent('blocked', { count: report.count }));
        this.counts[report.what] += report.count;
        return;
      case 'config':
        return this.#config.next(report.config as GossipConfig);
      case 'ended':
        return this.#ended.next(report.item);
      case 'chosen':
        return;
      case 'event':
        return this.#reportEvent(report.event, report.only);
    }
  }

  guardReceived(agent: Agent, parts: NodeParts): void {
    if (traitsOf(agent).isHandlerless) {
      // In a group, which knows no blocks, the agent has no `onRumor`.
      const context = { ...parts, marks: partsOf(agent).marks, trust: agent.onRumor && parts.trust };
      this.#readers = new ReceivedReaders(this, context, () => this.#host.agent(this.name)?.inbox);
    }
    if (needsUnemittedCount(agent)) this.#unemitted = new UnemittedCount(this, parts.store);
  }

  /** Reports what the end of the last run has taken from `received$`. `undefined` if that can be nothing. */
  reportLastRun(): Promise<unknown> | undefined {
    return this.#readers?.reportSavedCount() ?? this.#unemitted?.reportLastRun();
  }

  started(): void {
    this.#readers?.started();
  }

  restarted(): void {
    this.#readers?.restarted();
    // The poke waits behind the restart. It fails only if the app closes.
    if (this.#presented) this.poke(PRESENT_MARK, { ...this.#presented, isRepeat: true }).catch(() => undefined);
  }

  noteWriting(effects: readonly Effect[], change: 1 | -1): void {
    if (change === 1) this.#readers?.deliver(effects);
    this.#unemitted?.noteWriting(effects, change);
  }

  /** Emits `changed$` after the agent has handled an event, at most once per microtask. */
  changed(): void {
    if (this.#isChangeDue || !this.#changed.observed) return;
    this.#isChangeDue = true;
    queueMicrotask(() => {
      this.#isChangeDue = false;
      this.#changed.next();
    });
  }

  /** Replaces the data of an object's call by its argument, without the Lamport timestamp and the payload. */
  #shown<R extends Rumor>(rumor: R): R {
    const wrapped = this.#wrapped;
    return wrapped?.methods.includes(rumor.mark) === true ? { ...rumor, data: wrapped.argumentOf(rumor.data) } : rumor;
  }

  /** The log's reader does not pause while somebody follows `received$`. */
  #noteSubscriber(subscriber: Subscriber<Rumor>): void {
    this.#subscribers += 1;
    subscriber.add(() => (this.#subscribers -= 1));
    if (this.#subscribers === 1) this.#host.agent(this.name)?.inbox.gateChanged();
  }

  /** Wraps a stream to track its subscribers, so that no reports are built while it has none. */
  #watched<T>(stream: Subject<T>): Observable<T> {
    return new Observable<T>((subscriber) => {
      const subscription = stream.subscribe(subscriber);
      this.#updateObservers();
      return () => {
        subscription.unsubscribe();
        this.#updateObservers();
      };
    });
  }

  /** Turns per-rumor reports and tracing on or off, depending on which streams have subscribers. */
  #updateObservers(): void {
    this.#isObserved = Object.values(this.#rumors).some(({ observed }) => observed);
    this.#host.rumors(this.name)?.trace(this.#traces.observed ? (step) => this.#traces.next(step) : undefined);
  }

  /** Emits an event, sampling those in `REPEATED` by name and peer, and `bad-rumor` also by its few reasons. */
  #reportEvent(given: AgentEvent, only?: 'events' | 'problems'): void {
    const event = this.#unread.named(given);
    if (event === undefined) return;
    if (only !== 'events') this.events.noteProblem(event);
    if (only === 'problems') return;
    const { name, peer, reason } = event;
    const count = REPEATED.has(name) ? this.#counters.add(`${name === 'bad-rumor' ? reason : ''} ${name} ${peer}`) : 1;
    if (shouldReport(count)) this.events.emit(count === 1 ? event : { ...event, count });
  }

  /** Whether the app's Observables have completed. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Refuses new pokes. Queued pokes are still handled. */
  refusePokes(): void {
    this.#takesPokes = false;
  }

  /** Publishes the events that are queued, and ends the operators. `undefined` if nothing is left to wait for. */
  flushOperators(): Promise<void> | undefined {
    if (!this.#intercepts) return undefined;
    const [host, { name }] = [this.#host, this];
    if (this.awaitsDeliveries) host.rumors(name)?.suspendDeliveries();
    return (this.#flushing ??= new Promise<void>((resolve) => {
      // The event queues what the operators give up, and their handlers may queue a report.
      const done = (): void => host.after(name, () => host.after(name, resolve));
      host.deliver(name, CLOSING_WIRE, 'closing', null, done);
    }).then(() => void (this.#intercepts = false)));
  }

  /**
   * Without a handler, a delivery that reaches the disk after the end of `received$` would reach nobody. Nor would the
   * report of one that an ended `incoming` has cut off.
   */
  endDeliveries(): Promise<void> | undefined {
    if ((this.#readers ?? this.#flushing) === undefined || this.#hasEnded) return undefined;
    // A subscriber that closes the app runs inside its message's event.
    const ofEvent = this.#readers?.isEmitting === true ? Promise.resolve() : undefined;
    return this.#host.agent(this.name)?.runner.endDeliveries() ?? ofEvent;
  }

  /** Completes all of the app's Observables. `peek` still works afterwards. */
  endStreams(): void {
    if (!this.#hasEnded) this.#host.agent(this.name)?.runner.finish();
    if (!this.#hasEnded) this.#host.rumors(this.name)?.reportStranded();
    this.#readers?.end();
    this.#unemitted?.end();
    this.#hasEnded = true;
    this.#intercepts = false;
    this.events.end();
    for (const subject of [this.#config, this.#traces, this.#ended, ...Object.values(this.#rumors)]) subject.complete();
    if (this.#isChangeDue) this.#changed.next();
    this.#changed.complete();
    this.friendsStatus?.end();
  }

  close(): Promise<void> {
    const flushing = this.flushOperators() ?? this.endDeliveries();
    if (flushing !== undefined) {
      this.refusePokes();
      return flushing.then(() => this.close());
    }
    if (this.#open) {
      // Complete the app's Observables before the agent stops, because a subscriber may call `peek` when they complete.
      this.endStreams();
      this.#open = false;
      this.#host.stop(this.name);
      this.#closed();
    }
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
