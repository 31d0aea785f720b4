/** What only a topic that runs needs. It is loaded with the first one. */
export { checkJoin } from './options.ts';
export { SharedTopic } from './shared-topic.ts';
export { TopicHandle } from './topic-handle.ts';
