/** The code-splitting entry for broadcasts. A page that only runs `withGossip` never waits for this chunk. */
export { Broadcast } from './broadcast.ts';
export { DurableValues } from './durable-values.ts';
