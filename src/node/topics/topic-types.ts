/** The public types of topics: `node.join` broadcasts bytes to everybody who joins the same name. */
import type { Observable } from 'rxjs';
import type { Publication } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { AloneReason } from '../../base/delivery-trace-types.ts';
import type { TopicSubscription } from './buffered-topic-subscription.ts';

/** Options of `node.join`. @category Networks */
export interface JoinOptions {
  /**
   * The name of the topic, 1 to 64 bytes. Everybody who joins the same name gets the same messages. No agent of this
   * node may have the name.
   */
  readonly name: string;
  /**
   * Addresses of members or relays, such as `ws://203.0.113.7:7700`. One is enough. The node stays connected to them.
   * Without any, it waits for others to connect.
   */
  readonly bootstrap?: readonly string[];
  /**
   * The hop limit of this handle's messages, from 1 (only neighbours) to 15.
   * @defaultValue 15
   */
  readonly hops?: number;
  /**
   * The longest message that this handle sends, in bytes.
   * @defaultValue `limits.maxPayloadBytes` less 32, so 65,504
   */
  readonly maxMessageBytes?: number;
  /**
   * Whether the same bytes can be sent again, as a new message. Otherwise they count as one message for 14 days.
   * @defaultValue false
   */
  readonly repeat?: boolean;
}

/** The result of `topic.gossip`. @category Networks */
export interface Published extends Omit<Publication, 'known'> {
  readonly id: RumorId;
  /** Whether the message was published. If not, nobody gets it, and `reason` says why. */
  readonly accepted: boolean;
  /**
   * The reason why the message was not published:
   * - `known`: this node has already sent or received these bytes. Join with the option `repeat` to send them again.
   * - `overloaded`: too many messages wait for the disk.
   * - `silent`: the config of the topic has `hops: 0`.
   * - `left`: this node has left the topic.
   */
  readonly reason?: 'known' | 'overloaded' | 'silent' | 'left';
}

/** An event of a topic, from `topic.events$`. @category Networks */
export type TopicEvent =
  /** The topic has its first neighbour. */
  | { readonly type: 'Joined' }
  /** A peer now receives this node's messages. */
  | { readonly type: 'NeighborUp'; readonly peer: PeerId }
  /**
   * A peer no longer receives this node's messages. The `reason` is `left` if it left the topic, `displaced` if this
   * node dropped it to make room for another neighbour, `evicted` if it dropped this node in the same way, `dismissed`
   * if it mostly sent invalid or repeated messages, and `kicked` if this node ended its subscription. Any other
   * `reason` says how its link ended.
   */
  | { readonly type: 'NeighborDown'; readonly peer: PeerId; readonly reason: string }
  /**
   * The topic has had no neighbour for ten seconds. The event comes again if the reason changes, and a later subscriber
   * gets it while it holds. The first member of a topic is alone, too, so it need not be a fault.
   */
  | { readonly type: 'Alone'; readonly reason: AloneReason }
  /**
   * This node gets no messages of the topic from the peer, which has as many subscriptions of this node as it allows
   * (`overloaded`). The node asks again on their next link.
   */
  | { readonly type: 'Refused'; readonly peer: PeerId; readonly reason: 'overloaded' }
  /** A slow subscription has lost `count` messages since it last read one. */
  | { readonly type: 'Lagged'; readonly count: number; readonly subscription: TopicSubscription }
  /**
   * `count` messages were dropped: they came while nothing on this node was subscribed to the topic's messages, and
   * exceeded `limits.maxUnread`. Or a neighbour's log dropped them before they had crossed a slow link.
   */
  | { readonly type: 'Missed'; readonly count: number }
  /**
   * A neighbour has not acknowledged `count` messages. When this node leaves the topic, it has waited
   * `limits.closeTimeoutMs` in vain, or the link to that neighbour broke less than a minute ago. Own messages that a
   * broken link has lost, and that no other peer has acknowledged, also count once they are ten minutes old, or when
   * the node leaves before that.
   */
  | { readonly type: 'Undelivered'; readonly peer: PeerId; readonly count: number }
  /** The last event: the handle left the topic, or the node closed. */
  | { readonly type: 'Left' };

/**
 * A joined topic, from `node.join`. If you join the same topic twice, both handles share their neighbours,
 * and the node leaves with the last one. All local subscriptions get the same `Uint8Array`, so do not change it.
 * @category Networks
 * @example
 * await using topic = await node.join({ name: 'news', bootstrap: ['ws://203.0.113.7:7700'] });
 * topic.messages$.subscribe((bytes) => console.log(new TextDecoder().decode(bytes)));
 * await topic.gossip(new TextEncoder().encode('Hello, everybody!'));
 */
export interface Topic extends AsyncIterable<Uint8Array>, AsyncDisposable {
  /** The name that was given to `node.join`. */
  readonly name: string;
  /** The longest message that {@link gossip} accepts, in bytes. */
  readonly maxMessageBytes: number;
  /** The peers that receive this node's messages directly. */
  readonly neighbors: readonly PeerId[];
  /**
   * Sends a copy of the bytes to all members within `hops`, except the subscribers on this node. Members who come
   * within ten minutes get it, too. If this node has no neighbour, the call waits up to 10 seconds for the first one.
   * @throws HearsayError `HEARSAY_TOO_LARGE`, `HEARSAY_BAD_DATA` if `bytes` is not a Uint8Array, `HEARSAY_CLOSED` after
   *   {@link leave}, `HEARSAY_STORE_FAILED`
   * @example
   * const { sent } = await topic.gossip(bytes);
   * if (sent.length === 0) console.log('Nobody is here yet.');
   */
  gossip(bytes: Uint8Array): Promise<Published>;
  /**
   * Emits each message of other nodes once, and completes on leaving. `for await (const bytes of topic)` reads the same
   * messages. Messages that arrive while the topic has no local subscription wait for the next one, up to
   * `limits.maxUnread` or 8 MiB. A bridge from the topic counts as a subscription.
   */
  readonly messages$: Observable<Uint8Array>;
  /**
   * Starts a subscription that queues the topic's messages until you read them, up to `limits.maxUnread`. The node
   * stays in the topic until you close the subscription, so it receives messages even after {@link leave}.
   * @throws HearsayError `HEARSAY_CLOSED` after {@link leave}
   */
  subscribe(): TopicSubscription;
  /**
   * The topic's events. If the topic has found a neighbour, a new subscriber first gets `Joined`, and a `NeighborUp`
   * for each current neighbour. Completes after `Left`, which says that this handle has left the topic.
   */
  readonly events$: Observable<TopicEvent>;
  /**
   * Closes this handle, as `await using` does. The node leaves the topic with its last handle and subscription.
   * Resolves once the connected neighbours have acknowledged all accepted messages, or after `limits.closeTimeoutMs`
   * and an `Undelivered` event. Safe to call twice.
   */
  leave(): Promise<void>;
}
