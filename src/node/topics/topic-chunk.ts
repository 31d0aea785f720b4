/** The code-splitting entry for `node.join`, loaded with the first topic. */
export { checkJoin } from './options.ts';
export { SharedTopic } from './shared-topic.ts';
export { TopicHandle } from './topic-handle.ts';
