/** The values that the package exports for `withGossip`. */
export { configure, readConfig } from './configure.ts';
export { withGossip } from './with-gossip.ts';
