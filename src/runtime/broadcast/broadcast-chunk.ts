/** The code-splitting entry for topics without an agent. A page that only runs `withGossip` never waits for it. */
export { Broadcast } from './broadcast.ts';
export { DurableValues } from './durable-values.ts';
