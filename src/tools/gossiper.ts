/**
 * The agent of `hearsay up` and of its page, which sends and receives lines of text. They are ordinary messages of a
 * topic, which apps can join with `node.join`.
 */
import { Buffer } from '#platform';
import { refuse, type Agent } from '../base/agent.ts';
import type { Heard } from '../marks/define-marks.ts';
import { SOURCE_PATH } from '../marks/reserved-paths.ts';
import { withNonce, contentOf, invent, topicMarks, type TopicMarks } from '../node/topics/topic-message-format.ts';
import type { GossipConfig } from '../wrapper/config.ts';
import { withGossip, type GossipAgent } from '../wrapper/with-gossip.ts';

/**
 * Creates the agent that `hearsay up` runs. `app.poke('say', text)` publishes a line of text in its topic.
 * @param config the initial config, which applies until the user changes it
 * @param onListener called when a peer subscribes to this node's messages
 */
export function gossiper(config: Partial<GossipConfig>, onListener: () => void): GossipAgent<TopicMarks> {
  const inner: Agent = {
    // Add a nonce, so that the same line sent twice is not dropped as a duplicate.
    onPoke: ({ mark, data }) => (mark === 'say' ? invent(withNonce(Buffer.from(data as string))) : refuse('not-open')),
    onWatch: (path) => void (path === SOURCE_PATH && onListener()),
  };
  return withGossip(inner, { ...config, marks: topicMarks });
}

/** The text of a message, or `undefined` for anything else. Bytes that are not UTF-8 become replacement characters. */
export function textOf(heard: Heard<TopicMarks>): string | undefined {
  const content = contentOf(heard);
  return content && Buffer.from(content.bytes).toString();
}
