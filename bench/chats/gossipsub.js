/** The signed gossipsub of the other scenarios, with all members linked. */
import { start } from '../systems/gossipsub.js';

/** @import { Chat } from '../lib/types.d.mts' */

export const installs = ['libp2p', '@libp2p/gossipsub'];
export const setup = 'StrictSign, all linked by TCP. No history';
export const signs = 'each message';
export const encrypts = 'links';
export const stores = 'nobody';

/** @type {Chat['member']} */
export async function member({ dir, onMessage }) {
  const onDelivery = (/** @type {Uint8Array} */ payload) => onMessage(Buffer.from(payload).toString());
  const node = await start({ dir, onDelivery, topics: 1, maxBytes: Infinity, store: 'memory', monitor: false });
  return {
    invite: async () => ({ link: await node.offer() }),
    dial: ({ link = '' }) => node.link(link),
    send: (line) => node.publish(Buffer.from(line)),
    close: () => node.stop(),
  };
}
