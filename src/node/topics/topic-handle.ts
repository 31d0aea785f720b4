/** The object that `node.join` returns. */
import {
  concat,
  defer,
  filter,
  from,
  map,
  merge,
  mergeMap,
  ReplaySubject,
  Subject,
  takeUntil,
  type Observable,
  type Subscription,
} from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import type { NodeLimits } from '../../base/limits.ts';
import { withNonce, idOf, type TopicContent, type TopicMessage } from './topic-message-format.ts';
import type { CheckedJoin } from './options.ts';
import { BufferedTopicSubscription, type TopicSubscription } from './buffered-topic-subscription.ts';
import type { TopicBacklog, SharedEvent, SharedTopic } from './shared-topic.ts';
import type { Published, Topic, TopicEvent } from './topic-types.ts';

export class TopicHandle implements Topic {
  readonly name: string;
  readonly maxMessageBytes: number;
  readonly messages$: Observable<Uint8Array>;
  readonly events$: Observable<TopicEvent>;
  readonly #shared: SharedTopic;
  readonly #limits: NodeLimits;
  readonly #options: CheckedJoin;
  readonly #lagged = new Subject<TopicEvent>();
  /** Emits when `leave` is called. */
  readonly #ended = new ReplaySubject<void>(1);
  /** Emits the event `Left` once this handle has left the topic, also to subscribers that come later. */
  readonly #left = new ReplaySubject<TopicEvent>(1);
  readonly #ending: Subscription;
  readonly #disconnect: () => void;
  #leaving: Promise<void> | undefined;

  /**
   * Creates one handle on a topic that several handles may share.
   * @param disconnect Releases the links to this handle's bootstrap addresses.
   */
  constructor(shared: SharedTopic, options: CheckedJoin, limits: NodeLimits, disconnect: () => void) {
    this.name = shared.name;
    this.maxMessageBytes = options.maxMessageBytes;
    this.#shared = shared;
    this.#limits = limits;
    this.#options = options;
    this.#disconnect = disconnect;
    this.messages$ = shared.messages$.pipe(
      filter(isForReaders),
      map(({ bytes }) => bytes),
      takeUntil(this.#ended),
    );
    // `#left` ends the other streams, so `Left` is the last event.
    this.events$ = merge(defer(() => this.#neighborEvents()).pipe(takeUntil(this.#left)), this.#lagged, this.#left);
    this.#ending = shared.events$.subscribe({ complete: () => void this.leave() });
  }

  get neighbors(): readonly PeerId[] {
    return this.#shared.neighbors;
  }

  async gossip(bytes: Uint8Array): Promise<Published> {
    this.#assertOpen();
    if (!isBytes(bytes))
      throw new HearsayError('HEARSAY_BAD_DATA', { field: 'bytes', rule: 'to be a Uint8Array', value: typeof bytes });
    if (bytes.length > this.maxMessageBytes) {
      throw new HearsayError('HEARSAY_TOO_LARGE', {
        field: 'bytes',
        rule: `to be at most ${this.maxMessageBytes} bytes (maxMessageBytes)`,
        value: `${bytes.length} bytes`,
      });
    }
    // The caller may change its array afterwards. `slice` of a Buffer would not copy.
    const copy = new Uint8Array(bytes);
    const published = await this.#publish(
      this.#options.repeat ? withNonce(copy) : { bytes: copy, nonce: undefined },
      this.#options.hops,
      true,
      false,
    );
    const { accepted, sent, refused, passed } = published;
    // There was no neighbour. Wait for the first one, which receives recent messages on subscribing.
    return accepted && !passed && sent.length + refused.length === 0
      ? { ...published, sent: await this.#shared.firstNeighbors() }
      : published;
  }

  subscribe(): TopicSubscription {
    this.#assertOpen();
    const reader = this.#read(this.#shared.messages$, () => void this.#shared.release(reader));
    this.#shared.hold(reader);
    return reader;
  }

  /** The iterator ends when this handle leaves the topic, after it has yielded the messages that it had queued. */
  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return this.#read(this.allMessages$.pipe(takeUntil(this.#ended)), () => undefined);
  }

  leave(): Promise<void> {
    this.#leaving ??= this.#leave();
    return this.#leaving;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }

  /** For bridges: emits all messages, including this node's own. Completes when the topic has closed. */
  get allMessages$(): Observable<TopicMessage> {
    return this.#shared.messages$;
  }

  /** For bridges: the messages that are accepted and not yet emitted. */
  backlog(): TopicBacklog | undefined {
    return this.#shared.backlog();
  }

  /**
   * For bridges: makes leaving wait for the backlog of `source`.
   * @returns a function that undoes this
   */
  feedFrom(source: TopicHandle): () => void {
    return this.#shared.feedFrom(source.#shared);
  }

  /** Emits when this handle leaves its topic. A bridge that copies messages from or to the topic then closes. */
  get ended$(): Observable<void> {
    return this.#ended;
  }

  /** Whether both handles belong to the same topic on the same node. */
  sharesWith(other: TopicHandle): boolean {
    return this.#shared === other.#shared;
  }

  /**
   * Publishes a message of another topic, for bridges.
   * @throws HearsayError `HEARSAY_TOO_LARGE`
   */
  publishCopy(message: TopicMessage): Promise<Published> {
    return this.#publish(message, Math.min(message.hops, this.#options.hops), message.ours, true);
  }

  #read(messages$: Observable<TopicMessage>, closed: () => void): BufferedTopicSubscription {
    const reader: BufferedTopicSubscription = new BufferedTopicSubscription(this.#limits, {
      lagged: (count) => this.#lagged.next({ type: 'Lagged', count, subscription: reader }),
      closed: (unread) => {
        messages.unsubscribe();
        this.#shared.takeBack(unread);
        closed();
      },
    });
    const messages = messages$
      .pipe(filter(isForReaders))
      .subscribe({ next: (message) => reader.push(message), complete: () => reader.end() });
    return reader;
  }

  #publish(content: TopicContent, hops: number, ours: boolean, isCopy: boolean): Promise<Published> {
    const { bytes, nonce } = content;
    const id = idOf(this.name, content, this.#limits.maxPayloadBytes);
    return this.#shared.publish({ id, message: { bytes, nonce, hops, ours } }, isCopy);
  }

  /** The current neighbours, then each change. `Joined` comes before the first neighbour. */
  #neighborEvents(): Observable<TopicEvent> {
    const { wasJoined, neighbors } = this.#shared;
    let joined = wasJoined;
    const now: TopicEvent[] = [
      ...(joined ? [{ type: 'Joined' } as const] : []),
      ...neighbors.map((peer) => ({ type: 'NeighborUp', peer }) as const),
      ...this.#shared.refusals(),
      ...this.#shared.isolation,
    ];
    const withJoined = (event: SharedEvent): TopicEvent[] => {
      const first = !joined && event.type === 'NeighborUp';
      joined ||= first;
      return first ? [{ type: 'Joined' }, event] : [event];
    };
    // After `leave`, only events about lost messages are emitted.
    const isOfInterest = (event: SharedEvent): boolean => this.#leaving === undefined || 'count' in event;
    const changes$ = this.#shared.events$.pipe(filter(isOfInterest), mergeMap(withJoined));
    return this.#leaving === undefined ? concat(from(now), changes$) : changes$;
  }

  async #leave(): Promise<void> {
    this.#ended.next();
    this.#ending.unsubscribe();
    // Leave the topic before releasing the links to its bootstrap nodes, because the last messages still need them.
    await this.#shared.leave(this);
    this.#disconnect();
    this.#left.next({ type: 'Left' });
    this.#left.complete();
    this.#lagged.complete();
  }

  #assertOpen(): void {
    if (this.#leaving !== undefined)
      throw new HearsayError('HEARSAY_CLOSED', {
        field: this.name,
        message: `We have left the topic \`${this.name}\`. Join it again with \`node.join\`.`,
      });
  }
}

function isForReaders({ ours }: TopicMessage): boolean {
  return !ours;
}
