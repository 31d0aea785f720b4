/** A topic on one node, shared by all its handles: the running agent, its neighbours and its messages. */
import { Subject, type Observable } from 'rxjs';
import type { Agent, AgentEvent, MarkedData, Publication } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { NodeLimits } from '../../base/limits.ts';
import type { AloneReason } from '../../base/delivery-trace-types.ts';
import { SubscriptionFanOut } from './subscription-fan-out.ts';
import { idOf, type TopicMessage } from './topic-message-format.ts';
import type { Published, TopicEvent } from './topic-types.ts';
import { HOLD, KNOWN, MESSAGES, SAY, topicAgent, type PublishRequest } from './topic-agent.ts';

/** The running agent of a topic, as far as the topic uses it. `RunningApp` implements this. */
export interface TopicApp {
  poke(mark: string, data: unknown): Promise<void>;
  watch(path: string): Observable<MarkedData>;
  readonly published$: Observable<{ readonly id: RumorId } & Publication>;
  readonly events$: Observable<AgentEvent>;
  close(): Promise<void>;
}

/** The interface through which topics use their node. */
export interface TopicsPort {
  /** The URL schemes of the node's transports. */
  readonly schemes: readonly string[];
  readonly limits: NodeLimits;
  /** Sets a timer. The result cancels it. */
  after(delayMs: number, run: () => void): () => void;
  /**
   * Resolves once the agent of that name has handled its queue and sent its messages, or after `limits.closeTimeoutMs`.
   */
  settled(name: string): Promise<void>;
  /**
   * Like `settled`, and then waits until the connected neighbours have acknowledged the agent's messages.
   * @returns for each neighbour, the messages still unacknowledged after `limits.closeTimeoutMs`
   */
  flush(name: string): Promise<ReadonlyMap<PeerId, number>>;
  /** Sends a request (a poke) to the local agent `name`. This works even while the node is closing. */
  poke(name: string, mark: string, data: unknown): Promise<void>;
  run(name: string, agent: Agent): Promise<TopicApp>;
  /** The peers that subscribe to the local agent `name`. */
  listeners(name: string): readonly PeerId[];
  /** Whether the peer is connected, and the local agent `name` has no subscription there. */
  isDeafTo(name: string, peer: PeerId): boolean;
  /**
   * Calls `up` for each subscriber of the agent, then `up` or `down` for each change. `kicked` says whether this node
   * ended the subscription.
   */
  listen(name: string, on: { up(peer: PeerId): void; down(peer: PeerId, kicked: boolean): void }): void;
  /**
   * Maintains links to these addresses.
   * @returns a function that releases them
   */
  contact(addresses: readonly string[]): () => void;
  /**
   * The reason why the link to a peer ended. The node remembers only its most recently ended link, so the result is
   * `undefined` for any other peer.
   */
  linkEnd(peer: PeerId): string | undefined;
}

/** The events that all handles of a topic emit. */
export type SharedEvent = Extract<
  TopicEvent,
  { type: 'NeighborUp' | 'NeighborDown' | 'Alone' | 'Refused' | 'Missed' | 'Undelivered' }
>;

/** The messages that a topic has accepted and not yet emitted, at the moment when a bridge begins to close. */
export interface TopicBacklog {
  /** Whether a message belongs to the backlog. False for one that this node sent after the backlog was taken. */
  has(message: TopicMessage): boolean;
  /** Resolves once the whole backlog is emitted. */
  readonly done: Promise<void>;
}

export class SharedTopic {
  readonly name: string;
  readonly #port: TopicsPort;
  readonly #fanOut: SubscriptionFanOut;
  readonly #events = new Subject<SharedEvent>();
  readonly #holders = new Set<object>();
  /** The topics whose messages are being copied into this topic, with one element for each bridge that copies them. */
  readonly #feeds = new Set<{ readonly source: SharedTopic }>();
  /** Messages that the agent is publishing, with the result once there is one. */
  readonly #publishing = new Map<RumorId, Publication | undefined>();
  /** The pokes that ask the topic's agent to publish a message, and that it has not answered yet. */
  readonly #pokes = new Set<Promise<void>>();
  /** The overlay's reasons for dropping peers whose subscription has not ended yet. */
  readonly #reasons = new Map<PeerId, string>();
  readonly #refusals = new Map<PeerId, SharedEvent>();
  readonly #ready: Promise<TopicApp>;
  readonly #onClose: (closed: Promise<void>) => void;
  #app: TopicApp | undefined;
  #closing: Promise<void> | undefined;
  #awaitingNeighbor: Promise<readonly PeerId[]> | undefined;
  #wasJoined = false;
  /** The last event `Alone`, until a neighbour comes. */
  #alone: SharedEvent | undefined;
  /** False once the topic is closing and its bridges have copied their last messages. */
  #isPublishing = true;
  /** True once the topic is closing and the app's subscriptions to it receive no new messages. */
  #isEnding = false;

  /**
   * Starts the topic's agent.
   * @param after The closing of an earlier topic of this name. The agent starts once it has resolved.
   * @param onClose Called when the topic begins to close, with a promise that resolves once it has.
   */
  constructor(
    name: string,
    port: TopicsPort,
    after: Promise<void> | undefined,
    onClose: (closed: Promise<void>) => void,
  ) {
    this.name = name;
    this.#port = port;
    this.#onClose = onClose;
    this.#fanOut = new SubscriptionFanOut(port.limits, (count) => this.#events.next({ type: 'Missed', count }));
    this.#ready = this.#start(after);
    // Prevent an unhandled rejection. `ready` reports the error.
    this.#ready.catch(() => undefined);
  }

  /** Emits all messages, including this node's own. While it has no subscriber, messages are kept for the next one. */
  get messages$(): Observable<TopicMessage> {
    return this.#fanOut.messages$;
  }

  get events$(): Observable<SharedEvent> {
    return this.#events;
  }

  get neighbors(): readonly PeerId[] {
    return this.#app === undefined ? [] : this.#port.listeners(this.name);
  }

  /** The events `Refused` that still hold. */
  refusals(): readonly SharedEvent[] {
    for (const peer of this.#refusals.keys()) if (!this.#port.isDeafTo(this.name, peer)) this.#refusals.delete(peer);
    return [...this.#refusals.values()];
  }

  /** The event `Alone`, if it still holds. */
  get isolation(): readonly SharedEvent[] {
    return this.#alone === undefined ? [] : [this.#alone];
  }

  /** Whether the topic has ever had a neighbour. */
  get wasJoined(): boolean {
    return this.#wasJoined;
  }

  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /** Notes why the overlay dropped a neighbour, whose subscription ends soon afterwards. */
  neighborDown(peer: PeerId, reason: string): void {
    if (this.neighbors.includes(peer)) this.#reasons.set(peer, reason);
  }

  alone(reason: AloneReason): void {
    this.#alone = { type: 'Alone', reason };
    this.#events.next(this.#alone);
  }

  /** Keeps the topic open until `holder` is released. */
  hold(holder: object): void {
    this.#holders.add(holder);
  }

  /** Releasing the last holder closes the topic. Resolves once that is done. */
  release(holder: object): Promise<void> {
    if (!this.#holders.delete(holder) || this.#holders.size > 0) return Promise.resolve();
    return this.close();
  }

  /** Like {@link release}, but waits for the neighbours' acknowledgements also if the topic stays open. */
  async leave(holder: object): Promise<void> {
    this.#holders.delete(holder);
    await (this.#holders.size === 0 || this.isClosed ? this.close() : this.#flush());
  }

  /** The messages that are accepted and not yet emitted; `undefined` if there are none. */
  backlog(): TopicBacklog | undefined {
    if (this.#closing !== undefined) return { has: () => true, done: this.#closing };
    if (this.#publishing.size === 0) return undefined;
    const ids = new Set(this.#publishing.keys());
    return {
      has: (message) => !message.ours || ids.has(idOf(this.name, message, this.#port.limits.maxPayloadBytes)),
      done: Promise.allSettled(this.#pokes).then(() => this.#port.settled(this.name)),
    };
  }

  /**
   * Registers a bridge into this topic.
   * @returns a function that unregisters it
   */
  feedFrom(source: SharedTopic): () => void {
    const feed = { source };
    this.#feeds.add(feed);
    return () => void this.#feeds.delete(feed);
  }

  /** Resolves once the agent runs. Rejects with the errors of `node.run`. */
  async ready(): Promise<void> {
    await this.#ready;
  }

  /** Leaves the topic. Waits up to `limits.closeTimeoutMs` for the neighbours to acknowledge this node's messages. */
  close(): Promise<void> {
    if (this.#closing === undefined) {
      this.#closing = this.#close();
      this.#onClose(this.#closing);
    }
    return this.#closing;
  }

  /**
   * Resolves with the neighbours once there is one. Without any, it gives up after `limits.neighborTimeoutMs`, or when
   * the topic closes.
   */
  firstNeighbors(): Promise<readonly PeerId[]> {
    if (this.neighbors.length > 0 || this.#closing !== undefined) return Promise.resolve(this.neighbors);
    this.#awaitingNeighbor ??= new Promise((resolve) => {
      const done = (): void => {
        cancel();
        events.unsubscribe();
        this.#awaitingNeighbor = undefined;
        void this.#port.settled(this.name).then(() => resolve(this.neighbors));
      };
      const cancel = this.#port.after(this.#port.limits.neighborTimeoutMs, done);
      const events = this.#events.subscribe({ next: ({ type }) => type === 'NeighborUp' && done(), complete: done });
    });
    return this.#awaitingNeighbor;
  }

  /**
   * @param isCopy the message comes from a bridge, which may deliver its backlog while this topic or its node closes
   */
  async publish(request: PublishRequest, isCopy: boolean): Promise<Published> {
    if (isCopy ? !this.#isPublishing : this.isClosed) return refused(request, 'left');
    const { id } = request;
    const app = this.#app ?? (await this.#ready);
    this.#publishing.set(id, undefined);
    const poke = this.isClosed ? this.#port.poke(this.name, SAY, request) : app.poke(SAY, request);
    this.#pokes.add(poke);
    try {
      await poke;
      const published = this.#publishing.get(id);
      return published === undefined
        ? refused(request, 'silent')
        : { id, accepted: true, sent: published.sent, refused: published.refused, passed: published.passed };
    } catch (error) {
      const reason = reasonOf(error);
      if (reason === undefined) throw error;
      return refused(request, reason);
    } finally {
      this.#publishing.delete(id);
      this.#pokes.delete(poke);
    }
  }

  async #start(after: Promise<void> | undefined): Promise<TopicApp> {
    await after;
    const app = await this.#port.run(
      this.name,
      topicAgent(() => this.#isEnding),
    );
    app.published$.subscribe((published) => {
      if (this.#publishing.has(published.id)) this.#publishing.set(published.id, published);
    });
    app.events$.subscribe(({ name, value, peer, reason, count = 0 }) => {
      if (name === 'missed') this.#events.next({ type: 'Missed', count });
      // The `undelivered` of the node's close repeats the result of `#flush`.
      if (name === 'undelivered' && value === 'link-broke' && peer !== undefined)
        this.#events.next({ type: 'Undelivered', peer, count });
      if (name !== 'watch-refused' || reason !== 'overloaded') return;
      const event = { type: 'Refused', peer: peer!, reason } as const;
      this.refusals();
      this.#refusals.set(event.peer, event);
      this.#events.next(event);
    });
    keepWatching(app.watch(MESSAGES), ({ data }) => this.#fanOut.push(data as TopicMessage));
    this.#app = app;
    this.#port.listen(this.name, { up: (peer) => this.#up(peer), down: (peer, kicked) => this.#down(peer, kicked) });
    return app;
  }

  #up(peer: PeerId): void {
    this.#wasJoined = true;
    this.#alone = undefined;
    this.#reasons.delete(peer);
    this.#events.next({ type: 'NeighborUp', peer });
  }

  #down(peer: PeerId, kicked: boolean): void {
    const reason = this.#reasons.get(peer) ?? (kicked ? 'kicked' : (this.#port.linkEnd(peer) ?? 'left'));
    this.#reasons.delete(peer);
    this.#events.next({ type: 'NeighborDown', peer, reason });
  }

  /** Waits until the topics that feed this one, also over several bridges, have emitted their backlog. */
  async #catchUp(visited: Set<SharedTopic>): Promise<void> {
    visited.add(this);
    const waits = [...this.#feeds].map(async ({ source }) => {
      if (!visited.has(source)) await source.#catchUp(visited);
      await source.#port.settled(source.name);
    });
    await Promise.all(waits);
  }

  async #flush(): Promise<void> {
    if (this.#feeds.size > 0) await this.#catchUp(new Set());
    if (this.isClosed) this.#isPublishing = false;
    for (const [peer, count] of await this.#port.flush(this.name))
      this.#events.next({ type: 'Undelivered', peer, count });
  }

  async #close(): Promise<void> {
    const app = await this.#ready.catch(() => undefined);
    // If the agent never started, its name may belong to another agent, which must not be touched.
    if (app !== undefined) {
      await this.#flush();
      this.#isEnding = true;
      // Wait for the messages that arrived before the close, so that they are saved as unread for the next join.
      await this.#port.settled(this.name);
      await this.#hold(this.#fanOut.close());
      await app.close();
    }
    this.#events.complete();
  }

  /** Keeps the messages that were unread when the app closed a subscription to the topic, for its next subscription. */
  takeBack(unread: readonly TopicMessage[]): void {
    this.#fanOut.takeBack(unread);
  }

  /**
   * Saves unread messages to disk for the topic's next local subscription. If the write fails, the event `Missed`
   * reports their loss.
   */
  async #hold(messages: readonly TopicMessage[]): Promise<void> {
    if (messages.length === 0) return;
    let isSaved = false;
    const saving = this.#port.poke(this.name, HOLD, messages).then(
      () => void (isSaved = true),
      () => undefined,
    );
    await Promise.race([saving, this.#port.settled(this.name)]);
    if (!isSaved) this.#events.next({ type: 'Missed', count: messages.length });
  }
}

function refused({ id }: PublishRequest, reason: NonNullable<Published['reason']>): Published {
  return { id, accepted: false, reason, sent: [], refused: [], passed: false };
}

function reasonOf(error: unknown): Published['reason'] {
  if (!(error instanceof HearsayError)) return undefined;
  if (error.code === 'HEARSAY_REFUSED' && error.value === KNOWN) return 'known';
  if (error.code === 'HEARSAY_OVERLOADED') return 'overloaded';
  return error.code === 'HEARSAY_CLOSED' ? 'left' : undefined;
}

/**
 * Watches an agent until it stops. An agent kicks its watchers when it restarts after a failed commit, and refuses them
 * once it has stopped. RxJS's `repeat` would add its schedulers to every browser bundle.
 */
function keepWatching<T>(watch$: Observable<T>, next: (value: T) => void): void {
  watch$.subscribe({ next, complete: () => keepWatching(watch$, next), error: () => undefined });
}
