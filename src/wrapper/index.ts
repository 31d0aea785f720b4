/** The values that the package exports for `withGossip`. */
export { configure, readConfig } from './runtime-config-access.ts';
export { withGossip } from './with-gossip.ts';
