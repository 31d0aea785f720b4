/** The entry point `#command`: the CLI's functions, without the side effects of bin.ts. */
export { main } from './main.ts';
export { simulateInThread } from './sim-thread.ts';
