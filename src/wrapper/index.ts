/** The functions of `withGossip` that the package exports. */
export { configure, readConfig } from './configure.ts';
export { withGossip } from './with-gossip.ts';
