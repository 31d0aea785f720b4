/** The values that the package exports for `withGossip`. */
export { configure, readConfig } from './read-and-change-gossip-config.ts';
export { withGossip } from './with-gossip.ts';
