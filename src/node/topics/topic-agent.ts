/**
 * The agent behind a topic. It publishes the messages that it is poked with, and emits those that it receives.
 * `withGossip` does the rest.
 */
import { fact, forget, refuse, save, type Agent, type Bowl, type Effect } from '../../base/agent.ts';
import type { RumorId } from '../../base/ids.ts';
import { withTraits } from '../../base/traits.ts';
import { MAX_HOPS } from '../../wrapper/config.ts';
import { withGossip, type GossipAgent } from '../../wrapper/with-gossip.ts';
import { contentOf, invent, topicMarks, type TopicMessage, type TopicMarks } from './topic-message-format.ts';

/** The mark of the poke that asks the topic's agent to publish a message. Its data are a {@link PublishRequest}. */
export const SAY = 'say';
/** The path that emits each message once, as a {@link TopicMessage}, whether it is local, remote or from a bridge. */
export const MESSAGES = '/messages';
/** The mark of a poke that saves unread messages. The agent emits them first when the app next subscribes. */
export const HOLD = 'hold';
/**
 * The reason with which a topic's agent refuses a request to publish a message that it has already published or
 * received.
 */
export const KNOWN = 'known';

/** A message to publish. */
export interface PublishRequest {
  readonly message: TopicMessage;
  /** The id of the message in this topic. */
  readonly id: RumorId;
}

/** The key prefix of the saved values that hold unread messages. A number that gives their order follows. */
const HELD = 'held/';

/**
 * Creates the agent. Its config allows the most hops, because each author limits its own messages.
 * @param isEnding true once the topic is closing. The agent then saves each received message for the next subscription
 */
export function topicAgent(isEnding: () => boolean): GossipAgent<TopicMarks> {
  let late = 0;
  const speaker: Agent = {
    onWatch: (path, bowl) => (path === MESSAGES ? takeHeld(bowl) : undefined),
    onPoke: ({ mark, data }, bowl) => {
      // Negative numbers sort these messages before the ones that arrive while the topic closes.
      if (mark === HOLD)
        return (data as readonly TopicMessage[]).map((message, i, all) => hold(i - all.length, message));
      return mark === SAY ? publishOnce(data as PublishRequest, bowl) : refuse('not-open');
    },
    onAgent: (wire, sign, bowl) => {
      const heard = topicMarks.heard(wire, sign);
      const content = contentOf(heard);
      if (heard?.id === undefined || content === undefined) return undefined;
      const message = { ...content, hops: bowl.seen(heard.id)?.hops ?? 0, ours: false };
      return isEnding() ? hold((late += 1), message) : messageFact(message);
    },
  };
  const agent = withGossip(speaker, { hops: MAX_HOPS, hear: 'anybody', tell: 'anybody', marks: topicMarks });
  // A pal is a newcomer to a topic like any other, and gets only its latest messages.
  return withTraits(agent, { awaitsPals: false });
}

function hold(number: number, { bytes, nonce, hops }: TopicMessage): Effect {
  return save(`${HELD}${number}`, [bytes, nonce ?? null, hops]);
}

function takeHeld({ saved }: Bowl): readonly Effect[] {
  const numberOf = (key: string): number => Number(key.slice(HELD.length));
  const keys = [...saved.keys()].filter((key) => key.startsWith(HELD)).sort((a, b) => numberOf(a) - numberOf(b));
  return keys.flatMap((key) => {
    const [bytes, nonce, hops] = saved.get(key) as readonly [Uint8Array, Uint8Array | null, number];
    return [fact([], 'message', { bytes, nonce: nonce ?? undefined, hops, ours: false }), forget(key)];
  });
}

/** Publishes each message only once, so that loops of bridges end. */
function publishOnce({ id, message }: PublishRequest, bowl: Bowl): Effect | readonly Effect[] {
  if (bowl.seen(id) !== undefined) return refuse(KNOWN);
  return [invent(message, message.hops), messageFact(message)];
}

function messageFact(message: TopicMessage): Effect {
  return fact([MESSAGES], 'message', message);
}
