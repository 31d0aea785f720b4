/** The values that the package exports for `withGossip`. */
export { configure, readConfig } from './gossip-config-accessors.ts';
export { handlers } from './events/handlers.ts';
export { args } from './args.ts';
export { withGossip } from './with-gossip.ts';
