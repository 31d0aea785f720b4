/** The parts of the runtime that only agents which gossip need. They load on demand. */
export { LastingPokes } from '../lasting/lasting-pokes.ts';
export { TrustLag } from '../subscriptions/trust-lag.ts';
export { AgentRumors } from './agent-rumors.ts';
export { saveClosedLogs } from './closed-logs.ts';
