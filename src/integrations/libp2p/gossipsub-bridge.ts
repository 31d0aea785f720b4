/**
 * A bidirectional bridge between a hearsay topic and a gossipsub topic. It deduplicates by content: equal bytes cross
 * once, whichever peer republishes them. So loops of bridges terminate, and only the first of two bridges publishes a
 * message.
 */
import { map, NEVER, share, tap } from 'rxjs';
import { primitives } from '../../base/crypto/index.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { uncheckedRumorId, type RumorId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { endOf, expectBridgeOptions, TopicBridge, type Bridge, type BridgeEnd } from '../../node/topics/bridge.ts';
import type { TopicBacklog } from '../../node/topics/shared-topic.ts';
import type { Published, Topic } from '../../node/topics/topic-types.ts';
import { MAX_HOPS } from '../../wrapper/config.ts';
import type { Libp2pWithGossipsub } from './libp2p-types.ts';
import { messagesOf } from './gossipsub-subscriptions.ts';

/** Options of {@link bridgeGossipsub}. @beta */
export interface GossipsubBridgeOptions {
  /** The gossipsub topic. @defaultValue the name of the hearsay topic */
  readonly name?: string;
  /**
   * A message crosses, in either direction, only if this returns a truthy value. It must be synchronous.
   * @defaultValue all messages cross
   */
  readonly filter?: (bytes: Uint8Array) => boolean;
  /**
   * How long a message waits before it crosses, in either direction, in case another bridge delivers it first. By
   * default, gossipsub treats equal bytes from two authors as two messages, so all bridges but one need this delay.
   * Past 1,000 waiting messages, further ones are dropped as `overloaded`. See [redundant
   * bridges](../../../docs/extensions/integrations/libp2p.md#redundant-bridges).
   * @defaultValue `0`
   */
  readonly waitMs?: number;
}

/** Message ids that each end retains for deduplication (our choice: 2 MB). */
const MAX_SEEN = 10_000;
/** The largest message to publish on gossipsub. go-libp2p accepts 1 MiB, which must include the message's envelope. */
const MAX_MESSAGE_BYTES = 1_000_000;

/**
 * Copies the messages of a topic to gossipsub, and those of gossipsub to the topic. A message that the topic's
 * validator does not accept does not cross. Works until you leave the topic or close the bridge.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if the topic is not from `node.join`, or the libp2p node has not started
 * @beta
 * @example bridgeGossipsub(await node.join({ name: 'news' }), libp2p);
 */
export function bridgeGossipsub(
  topic: Topic,
  libp2p: Libp2pWithGossipsub,
  options: GossipsubBridgeOptions = {},
): Bridge {
  const here = new DeduplicatingEnd(endOf('topic', topic));
  const isGossipsub = typeof libp2p?.services?.pubsub?.publish === 'function';
  expect(isGossipsub, 'libp2p', 'to be a libp2p node with gossipsub as `services.pubsub`', typeof libp2p);
  expectBridgeOptions(options, ['name', 'filter', 'waitMs']);
  const { name = topic.name, filter = () => true, waitMs = 0 } = options;
  expect(typeof name === 'string', 'name', 'to be a string', name);
  expect(Number.isFinite(waitMs) && waitMs >= 0, 'waitMs', 'to be a number of milliseconds, 0 or more', waitMs);
  const there = new DeduplicatingEnd(gossipsubEnd(libp2p, name));
  return new TopicBridge([
    [here, there, { filter }, waitMs],
    [there, here, { filter }, waitMs],
  ]);
}

/** Wraps one end of a bridge with a seen-set of content hashes. */
class DeduplicatingEnd implements BridgeEnd {
  readonly name: string;
  readonly maxMessageBytes: number;
  readonly allMessages$: BridgeEnd['allMessages$'];
  readonly ended$: BridgeEnd['ended$'];
  readonly #end: BridgeEnd;
  readonly #seen = new Set<RumorId>();

  constructor(end: BridgeEnd) {
    this.name = end.name;
    this.maxMessageBytes = end.maxMessageBytes;
    this.ended$ = end.ended$;
    this.#end = end;
    this.allMessages$ = end.allMessages$.pipe(tap(({ bytes }) => this.#remember(bytes)));
  }

  backlog(): TopicBacklog | undefined {
    return this.#end.backlog?.();
  }

  knows(bytes: Uint8Array): boolean {
    return this.#seen.has(idOf(bytes));
  }

  /** Marks the bytes as seen before publishing, so that no duplicate crosses meanwhile. A failure clears the mark. */
  async publishCopy(message: Parameters<BridgeEnd['publishCopy']>[0]): Promise<Published> {
    this.#remember(message.bytes);
    let isThere = false;
    try {
      const published = await this.#end.publishCopy(message);
      isThere = published.accepted || published.reason === 'known';
      return published;
    } finally {
      if (!isThere) this.#seen.delete(idOf(message.bytes));
    }
  }

  #remember(bytes: Uint8Array): void {
    this.#seen.add(idOf(bytes));
    keepNewest(this.#seen, MAX_SEEN);
  }
}

function gossipsubEnd(libp2p: Libp2pWithGossipsub, name: string): BridgeEnd {
  const { peerId } = libp2p;
  const { pubsub } = libp2p.services;
  return {
    name,
    maxMessageBytes: MAX_MESSAGE_BYTES,
    ended$: NEVER,
    allMessages$: messagesOf(libp2p, name).pipe(
      map((bytes) => ({ bytes, nonce: undefined, hops: MAX_HOPS, ours: false })),
      share(),
    ),
    publishCopy: async ({ bytes }) => {
      // Gossipsub validates only messages from other peers, so the bridge runs the validator itself.
      const validator = pubsub.topicValidators.get(name);
      const message = {
        type: pubsub.globalSignaturePolicy === 'StrictSign' ? 'signed' : 'unsigned',
        from: peerId,
        topic: name,
        data: bytes,
      };
      const verdict = validator === undefined ? 'accept' : await validator(peerId as never, message as never);
      if (verdict !== 'accept')
        throw new HearsayError('HEARSAY_REFUSED', {
          field: name,
          message: `The validator of the gossipsub topic ${name} does not accept this message.`,
          value: verdict,
        });
      const known = await pubsub.publish(name, bytes).then(() => false, isDuplicate);
      return {
        id: idOf(bytes),
        accepted: !known,
        ...(known && { reason: 'known' }),
        sent: [],
        refused: [],
        passed: false,
      };
    },
  };
}

/**
 * Recognises gossipsub's error for a duplicate: another bridge was faster, and message ids are content hashes.
 * @throws any other error
 */
function isDuplicate(error: Error): true {
  if (error.message === 'PublishError.Duplicate') return true;
  throw error;
}

function idOf(bytes: Uint8Array): RumorId {
  return uncheckedRumorId(primitives().sha256Hex(bytes));
}
