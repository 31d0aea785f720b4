/** The public types of topics: `node.join` broadcasts bytes to everybody who joins the same name. */
import type { Observable } from 'rxjs';
import type { Publication } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import type { AloneReason } from '../../base/delivery-trace-types.ts';
import type { TopicSubscription } from './buffered-topic-subscription.ts';

/** Options of `node.join`. @category Networks */
export interface JoinOptions {
  /** The topic's name, 1 to 64 bytes, the same for all members. No agent of this node may have the name. */
  readonly name: string;
  /**
   * A list of addresses of members or [relays](../../../docs/guides/deploy-a-relay.md), to which the node stays
   * connected until `leave()`. One is enough. Without any, the node waits for others to connect.
   */
  readonly bootstrap?: readonly string[];
  /** The [hop limit](../../../docs/concepts/glossary.md#hops) of this handle's messages, 1 to 15. @defaultValue `15` */
  readonly hops?: number;
  /**
   * The longest message that this handle sends. The default and the maximum are `limits.maxPayloadBytes` less 32.
   * @defaultValue `65504`
   */
  readonly maxMessageBytes?: number;
  /**
   * With `true`, the same bytes can be sent again. Otherwise they count as one message while the
   * [seen-set](../../../docs/reference/gossip.md#the-seen-set) or the topic's log has its id, even if nobody got them.
   * @defaultValue `false`
   */
  readonly repeat?: boolean;
}

/** The result of `topic.gossip`. @category Networks */
export interface Published extends Omit<Publication, 'known'> {
  readonly id: RumorId;
  /** Whether the message was published. If not, nobody gets it, and `reason` says why. */
  readonly accepted: boolean;
  /** Why the message was not published: docs/reference/topics.md#published explains each value. */
  readonly reason?:
    /** This node has already sent or received these bytes. See `repeat`. */
    | 'known'
    /** Too many messages wait for the disk. */
    | 'overloaded'
    /** The topic's config has `hops: 0`. */
    | 'silent'
    /** This node has left the topic. */
    | 'left';
}

/** An event of a topic, from `topic.events$`. @category Networks */
export type TopicEvent =
  /** The topic has its first neighbour. */
  | { readonly type: 'Joined' }
  /** The peer now gets this node's messages. */
  | { readonly type: 'NeighborUp'; readonly peer: PeerId }
  /**
   * The peer no longer gets this node's messages. `reason` is a
   * [`DownReason`](../../../docs/reference/node.md#downreason), `kicked` if this node ended the subscription, or says
   * how the link ended.
   */
  | { readonly type: 'NeighborDown'; readonly peer: PeerId; readonly reason: string }
  /**
   * The topic has had no neighbour for ten seconds, for an
   * [`AloneReason`](../../../docs/reference/node.md#alonereason). The event comes again if the reason changes, and a
   * later subscriber gets it while it holds. The first member of a topic is alone, too, so it need not be a fault.
   */
  | { readonly type: 'Alone'; readonly reason: AloneReason }
  /**
   * This node gets no messages of the topic from that peer, which has [as many
   * subscriptions](../../../docs/reference/limits.md#fixed-limits) of this node as it allows: `reason` is `overloaded`.
   * Leave other topics. The node asks again on the next link. A later subscriber gets the event, too, while it holds.
   */
  | { readonly type: 'Refused'; readonly peer: PeerId; readonly reason: 'overloaded' }
  /** A slow reader has lost `count` messages since it last read one. The event comes when it reads again, or closes. */
  | { readonly type: 'Lagged'; readonly count: number; readonly subscription: TopicSubscription }
  /**
   * `count` messages were lost, because more than `limits.maxUnread` or 8 MiB came while there was no reader. The event
   * comes with the next reader, or on leaving. It also counts the messages that a neighbour's log has dropped before
   * they had crossed a slow link. Another neighbour may still bring those.
   */
  | { readonly type: 'Missed'; readonly count: number }
  /**
   * The neighbour has not acknowledged `count` messages [when this node leaves, or after a broken
   * link](../../../docs/reference/topics.md#delivery). That is after `limits.closeTimeoutMs`, or if the link broke less
   * than a minute ago. Own messages that a broken link has lost, and that no other peer has acknowledged, also count
   * once they are ten minutes old, or when the node leaves before that.
   */
  | { readonly type: 'Undelivered'; readonly peer: PeerId; readonly count: number }
  /** The last event: the handle has left, or the node has closed. */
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
