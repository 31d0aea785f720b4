/** The code-splitting entry for topics without an agent. A page that only runs `withGossip` never waits for it. */
export { Topic } from './topic.ts';
export { Values } from './values.ts';
