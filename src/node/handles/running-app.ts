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
import type { Explanation, Trace, WhyNot } from '../../base/delivery-trace-types.ts';
import { facadeOf } from '../../base/util/public-api-facade.ts';
import type { Host } from '../../runtime/host/host.ts';
import { isRumorId, type RumorId } from '../../base/ids.ts';
import type { DeclaredAgent, DeclaredApp } from '../../marks/define-agent.ts';
import type { MarkInput, MarkOf, MarkOutput, MarkSchemas, UnknownData } from '../../marks/define-marks.ts';
import { expectItems, GOSSIP_ITEMS_MARK, itemEffect, type ItemCommand } from '../../marks/item-commands.ts';
import type { EndedItem, ItemKey, ItemOf, KeyedMarkOf, ReplyMarkOf, ReplyOf } from '../../marks/item-types.ts';
import {
  CLOSING_WIRE,
  GOSSIP_CONFIG_MARK,
  GOSSIP_PUBLISH_MARK,
  NOT_ACCEPTED,
  SOURCE_PATH,
} from '../../marks/reserved-paths.ts';
import type { AppMetrics } from '../../base/metrics-types.ts';
import { shouldReport, BoundedCounters } from '../../base/util/bounded-counters.ts';
import { missedEvent } from '../../base/loss-events.ts';
import { traitsOf, type Traits } from '../../base/traits.ts';
import type { HeldRoute } from '../../wrapper/core/held-rumors.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import { CONFIG_PEEK, HELD_PEEKS, ITEMS_PEEKS, REFUSAL_PEEKS, REPLIES_PEEK } from '../../wrapper/saved/peek-paths.ts';
import type { Calls } from '../../extensions/replicas/object/options.ts';
import type { InPlaceCalls, ShownMarks } from '../../extensions/replicas/in-place/method-types.ts';
import type { StateHistory } from '../../extensions/replicas/layer/state-history.ts';
import type { StatePart } from '../../extensions/replicas/state/changes.ts';
import type { GossipEvents, SchemasOf } from '../../wrapper/with-gossip.ts';
import type { GossipStore } from '../../extensions/replicas/state/state-types.ts';
import type { GossipInPlace } from '../../extensions/replicas/in-place/in-place-types.ts';
import type { GossipObject } from '../../extensions/replicas/object/object-types.ts';
import type { AppEvents } from './app-events.ts';
import { ReceivedReaders, withLive, type NodeParts } from './received-readers.ts';
import { partsOf } from '../../wrapper/intercept/intercepted.ts';
import { needsUnemittedCount, UnemittedCount } from './unemitted-count.ts';
import { callsOf } from './replicated-method-stubs.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import type { FriendsStatus } from '../status/friends-status.ts';
import type { GossipStatus, StatusSource } from '../../extensions/status/app-status.ts';
import type { ExplainAppPort } from '../problems/explain-app.ts';
import { loadSentences } from '../problems/problems.ts';
import { UnreadMarks } from '../problems/unread-marks.ts';

/** A running agent. `close()` stops it and keeps what it saved. `await using` closes it too. @category Agents */
export interface App extends AsyncDisposable {
  /** The name that was given to `node.run`. */
  readonly name: string;
  /**
   * Gives the agent a command. Resolves once its changes are committed. Plain data are copied, so you may reuse them.
   * @throws HearsayError `HEARSAY_REFUSED`, `HEARSAY_OVERLOADED`, `HEARSAY_TIMEOUT`, `HEARSAY_STORE_FAILED`,
   *   `HEARSAY_CLOSED`, or `HEARSAY_AGENT_FAILED` with what the handler threw as its cause. A `HearsayError` of the
   *   event, such as `HEARSAY_TOO_LARGE` for a `save`, is passed on as it is
   * @category Agents
   */
  poke(mark: string, data?: unknown): Promise<void>;
  /**
   * Reads from the agent: returns what its `onPeek` returns.
   * @throws HearsayError `HEARSAY_CLOSED`
   * @category Agents
   */
  peek(path: string): unknown;
  /**
   * Subscribes to the facts on a path of the agent. Completes when the agent kicks the subscriber, stops or restarts.
   * Fails with `HEARSAY_REFUSED` if the agent refuses or is closed already, and as {@link poke} does if `onWatch`
   * throws.
   * @category Agents
   */
  watch(path: string): Observable<MarkedData>;
  /**
   * The agent's problems and changes of status: `failed`, `lagged`, `config-differs`, `bad-rumor`, … Each subscriber
   * first gets the events of the agent's start, 100 at most.
   */
  readonly events$: Observable<AgentEvent>;
  /**
   * Emits after the agent has handled events, so its state may have changed. Events of one turn emit once. A hot
   * Observable.
   * @category Agents
   */
  readonly changed$: Observable<void>;
  /** Stops the agent, as `await using` does. Its saved values stay. */
  close(): Promise<void>;
}

/**
 * A received or forwarded rumor: one case per mark, and `gossip-unknown` for a rumor that the app cannot read.
 * @category Agents
 */
export type HeardRumor<S extends MarkSchemas> =
  { [M in MarkOf<S>]: Rumor<M, MarkOutput<S, M>> }[MarkOf<S>] | Rumor<'gossip-unknown', UnknownData>;
/**
 * A rumor that this app has published, with the subscribers to which it was sent. Its `data` are the value that the
 * agent passed in, so they have the input type of the mark's schema, and not the type that the schema parses them to.
 * @category Agents
 */
export type PublishedRumor<S extends MarkSchemas> = {
  [M in MarkOf<S>]: Rumor<M, MarkInput<S, M>> & Publication;
}[MarkOf<S>];

/**
 * The members of an app for its marks with `key`. Without such a mark, each fails with `HEARSAY_NOT_SUPPORTED`.
 * @beta
 */
export interface ItemsApp<S extends MarkSchemas = MarkSchemas> {
  /**
   * The current items of a mark, oldest version first. The list and each item stay the same objects until they change.
   * @throws HearsayError `HEARSAY_UNKNOWN_MARK` for a mark without `key`
   * @beta
   */
  items<M extends KeyedMarkOf<S> & MarkOf<S>>(mark: M): readonly ItemOf<S, M>[];
  /** Emits {@link items} at once, and after each change. @beta */
  items$<M extends KeyedMarkOf<S> & MarkOf<S>>(mark: M): Observable<readonly ItemOf<S, M>[]>;
  /**
   * The user's sent and received replies, oldest first, also about items that are gone. They stay, and can be answered,
   * until the latest version of their item that this node has had expires. If a renewal arrives up to 30 days after
   * that, they are listed again, and the conversation goes on. An own reply that had not left by the expiry is then
   * `failed`.
   * @beta
   */
  replies(): readonly ReplyOf<S>[];
  /** Emits {@link replies} at once, and after each change. @beta */
  readonly replies$: Observable<readonly ReplyOf<S>[]>;
  /**
   * The items that are withdrawn, expire or are evicted. A hot Observable: for the items that end at a start, use a
   * handler.
   * @beta
   */
  readonly ended$: Observable<EndedItem<KeyedMarkOf<S>>>;
  /**
   * Takes one of the user's items back from everybody who has it, whatever the config is now. The key can be published
   * again.
   * @returns once that is on disk: whether the user had such an item
   * @beta
   */
  withdraw(mark: KeyedMarkOf<S>, key: ItemKey): Promise<boolean>;
  /**
   * Answers somebody's item or reply in private, along the route by which it came. A reply has up to 8 KiB, under a
   * mark without `key`.
   * @returns once the reply is on disk: its address. Its `state` in {@link replies} says whether it has left
   * @throws HearsayError `HEARSAY_BAD_DATA` also for an unknown or own address, `HEARSAY_UNKNOWN_MARK`,
   *   `HEARSAY_TOO_LARGE`
   * @beta
   */
  reply<M extends ReplyMarkOf<S> & MarkOf<S>>(address: string, mark: M, data: MarkInput<S, M>): Promise<string>;
  /**
   * Deletes a reply, or an item and its later versions, at this node alone.
   * @returns once that is on disk: whether the node had it
   * @beta
   */
  remove(address: string): Promise<boolean>;
}

/** A running agent under `withGossip`. Its streams of rumors are hot Observables. @category Basics */
export interface GossipApp<S extends MarkSchemas = MarkSchemas> extends App, ItemsApp<S>, StatusSource<GossipStatus> {
  /**
   * Publishes a message, as `marks.invent` does in a handler. The agent's own handlers do not get it. Resolves once it
   * is on disk, with its id, or with `undefined` if `outgoing` has dropped or delayed it. With `durable: false` it does
   * not wait for the disk. `published$` says who got it.
   * @param hops how far this message may travel, if that is less than the config allows
   * @throws HearsayError `HEARSAY_UNKNOWN_MARK`, `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`, `HEARSAY_OVERLOADED`,
   *   `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`, `HEARSAY_AGENT_FAILED` if `outgoing` throws, `HEARSAY_BAD_EFFECT` for
   *   `hops` outside 0 to 15, `HEARSAY_REFUSED` while `hops` is 0 in the config
   */
  publish<M extends MarkOf<S>, Id extends RumorId | undefined | void = RumorId | undefined>(
    mark: M,
    data: MarkInput<S, M>,
    hops?: number,
  ): Promise<Id>;
  /**
   * Changes the app's gossip config, such as `hops`, `hear` and `tell`. Fields that you leave out stay as they are.
   * Resolves once the change is saved and in effect.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_OVERLOADED`, `HEARSAY_STORE_FAILED`, `HEARSAY_CLOSED`
   */
  configure(change: Partial<GossipConfig>): Promise<void>;
  /**
   * Rumors that the agent published. A rumor's `hops` is the hop count that remains when it reaches this node's
   * subscribers.
   */
  readonly published$: Observable<PublishedRumor<S>>;
  /**
   * Rumors that the agent received, each once, except those on which `onAgent` fails. One with an unknown mark is
   * delivered again later (docs/reference/gossip.md#unknowndata). Their `hops` are those left at this node. Without
   * `onAgent`, messages wait on disk while there is no subscriber, and the last ones can come again after a crash.
   */
  readonly received$: Observable<HeardRumor<S>>;
  /** Rumors of others that arrive with hops left, and that this node forwards to any subscriber that lacks them. */
  readonly relayed$: Observable<HeardRumor<S>>;
  /** The app's gossip config. A subscriber gets the current one at once, and then each change. */
  readonly config$: Observable<GossipConfig>;
  /**
   * Reports each step that each message takes through this node. A hot Observable, which costs nothing while nobody
   * subscribes. The node's answers to a new subscriber, such as stored calls, are not traced.
   */
  readonly trace$: Observable<Trace>;
  /**
   * Says in sentences where the latest published or received message is and why, which friends and bootstrap nodes have
   * no link and why, and lists the app's problems. The text is for a programmer to read, and may change.
   * @throws HearsayError `HEARSAY_CLOSED`
   */
  explain(): Promise<string>;
  /**
   * Explains how a message came here, where it went, and which peers did not get it and why. That also works after a
   * restart. The app learns its pals a few milliseconds after `node.run` resolves. Until then, a pal can show as
   * `refused` with the reason `not-a-pal`.
   * @returns `undefined` if the message has left the app's log (docs/reference/limits.md#gossip), and always in a group
   */
  explain(id: string): Explanation | undefined;
}

/** A running event source under `withGossip`. @category Basics */
export interface EventsApp<S extends MarkSchemas = MarkSchemas> extends Omit<GossipApp<S>, 'received$'> {
  /**
   * The events of others that the target got, each once. It has no `gossip-unknown`. If the target is `{}`, events
   * wait on disk while there is no subscriber, and the last ones can come again after a crash.
   */
  readonly received$: Observable<{ [M in MarkOf<S>]: Rumor<M, MarkOutput<S, M>> }[MarkOf<S>]>;
}

/**
 * A running object under `withGossip`. In its streams, `mark` is the name of a method and `data` its argument.
 * @beta
 */
export interface ObjectApp<M>
  extends
    Omit<GossipApp<M extends MarkSchemas ? M : never>, 'publish' | keyof ItemsApp | keyof StatusSource>,
    StatusSource {
  /**
   * The object's replicated methods. Each applies its call to the local object, stores the call, and publishes it to
   * other nodes. If the method throws, nothing is stored or published. A later replay may compute another result than
   * the call has returned. Among friends, a call under `hops: 0` is never sent, also after `hops` has risen.
   * @throws HearsayError `HEARSAY_BAD_DATA` for an argument that does not fit its schema, `HEARSAY_TOO_LARGE`,
   *   `HEARSAY_AGENT_FAILED` with what the method threw as its cause, `HEARSAY_OVERLOADED`, `HEARSAY_CLOSED`
   */
  readonly call: Calls<M>;
}

/** A running store under `withGossip`. @beta */
export interface StateApp extends Omit<ObjectApp<{ '~state': (value: unknown) => StatePart }>, 'call'>, StateHistory {
  /**
   * Resolves once the changes so far are on disk. It rejects if the latest change, or one that was still unsaved, was
   * refused and undone. The other changes stay, so repeat only those for which `call-rejected` came. After the close it
   * rejects with `HEARSAY_CLOSED`.
   * @throws HearsayError why the latest change, or one that was still unsaved, was refused and undone
   */
  saved(): Promise<void>;
}

/** A running object under `inPlace`. In its streams, `data` is a method's argument, or the list of its `args`. @beta */
export interface InPlaceApp<M> extends Omit<ObjectApp<ShownMarks<M>>, 'call'>, Pick<StateApp, 'saved'> {
  /** Calls a method of the object, and awaits {@link saved}. */
  readonly call: InPlaceCalls<M>;
}

/** The type of app that `node.run` returns for an agent. @category Advanced */
export type AppOf<A extends Agent> = A extends GossipStore
  ? StateApp
  : A extends GossipInPlace<infer M>
    ? InPlaceApp<M>
    : A extends GossipObject<infer M>
      ? ObjectApp<M>
      : A extends GossipEvents<infer S>
        ? EventsApp<S>
        : A extends DeclaredAgent<infer P, infer R>
          ? Omit<UndeclaredAppOf<A>, 'poke' | 'peek'> & DeclaredApp<P, R>
          : UndeclaredAppOf<A>;
type UndeclaredAppOf<A extends Agent> = SchemasOf<A> extends infer S extends MarkSchemas ? GossipApp<S> : App;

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
const SHARING_APP: Readonly<Record<Exclude<keyof GossipApp, 'publish' | keyof ItemsApp>, true>> = {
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
const GOSSIP_APP: Readonly<Record<keyof GossipApp, true>> = {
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
};
const OBJECT_APP: Readonly<Record<keyof ObjectApp<unknown>, true>> = { ...SHARING_APP, call: true };

/** The config that a group reports. Its messages reach all members, however many hops away they are. */
const GROUP_CONFIG: GossipConfig = Object.freeze({ hops: 15, hear: 'anybody', tell: 'anybody', pass: false });
/** Events that a peer can trigger with every message. Only the 1st, 2nd, 4th, 8th … is emitted for each peer. */
const REPEATED: ReadonlySet<string> = new Set(['bad-payload', 'bad-rumor', 'invalid-data', NOT_ACCEPTED]);

/** Implements `App`, `GossipApp` and `ObjectApp`. For an agent without gossip, the rumor streams never emit. */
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
  readonly events$: Observable<AgentEvent>;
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
    return this.poke(GOSSIP_PUBLISH_MARK, this.publication(mark, data, hops));
  }

  /** The data of the poke behind `publish`. */
  publication(mark: string, given: unknown, hops: number | undefined): FactEffect {
    const data = this.#snapshot === undefined ? given : this.#snapshot({ mark, data: given });
    return { type: 'fact', paths: [SOURCE_PATH], mark, data, ...(hops !== undefined && { hops }) };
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

  #followed(read: () => unknown): Observable<unknown> {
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
    const read = (path: string): unknown => this.#host.peek(this.name, path);
    return this.#host.rumors(this.name)?.explain(id, {
      our: this.port.our,
      // With a malformed id, the path would reach the app's own `onPeek`.
      held: (of) => (isRumorId(of) ? (read(HELD_PEEKS.of(of)) as HeldRoute | undefined) : undefined),
      refusal: (peer) => read(REFUSAL_PEEKS.of(peer)) as WhyNot | undefined,
      peers: this.port.links.possibleReaders(),
    });
  }

  /** The object that `node.run` returns, which exposes only the public members. */
  get facade(): App {
    if (!this.gossips) return facadeOf<App>(this, APP);
    return this.call === undefined
      ? facadeOf(this as unknown as GossipApp, GOSSIP_APP)
      : facadeOf(this as unknown as ObjectApp<unknown>, OBJECT_APP);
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

  get status(): GossipStatus | undefined {
    return this.friendsStatus?.stream.status;
  }

  get status$(): Observable<GossipStatus> | undefined {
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
        this.counts.published += 1;
        return this.#rumors.published.next(this.#shown(report.rumor));
      case 'received':
      case 'relayed':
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
