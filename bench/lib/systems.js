/** The measured systems: complete ones, and then bare floods that show what a transport can do. */

export const GOSSIPS = ['hearsay', 'gossipsub', 'gossipsub-unsigned', 'floodsub'];
export const LIMITS = ['secret-stream', 'ws', 'ws-sealed', 'ws-sealed-batched', 'tcp'];
export const ALL = [...GOSSIPS, ...LIMITS];

/** The systems that groups are compared with, from `chats/`. */
export const STORING_CHATS = ['hearsay', 'hypercore', 'autobase', 'automerge', 'y-websocket'];
export const CHATS = [...STORING_CHATS, 'gossipsub'];

/** Wrapped apps and their peers, from `apps/`. */
export const APPS = [
  'hearsay',
  'hearsay-in-place',
  'hearsay-state',
  'hearsay-in-group',
  'hypercore',
  'gossipsub',
  'automerge',
];
