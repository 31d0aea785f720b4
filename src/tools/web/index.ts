/**
 * `hearsay/web`: a local web page that shows a node, beside the app that you are building. It needs Node.js. The page
 * talks to the node through the protocol in page-protocol.ts.
 */
export { friendPage } from './server/friend-page.ts';
export { showPage } from './server/start-page-server.ts';
export type { PageOptions, ShownPage } from './server/start-page-server.ts';
export type { ShownApp } from './gossip-app-observer.ts';
