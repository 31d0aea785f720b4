/** The command, without what starts it. */
export { main } from './main.ts';
export { simulateInThread } from './sim-thread.ts';
