/** The calls of `hearsay/gossip`, which have no extension. */
export { createNode } from '../node/root/gossip-only-node.ts';
export { withGossip } from '../wrapper/with-gossip.ts';
export { tabNode } from './core-tab-node.ts';
