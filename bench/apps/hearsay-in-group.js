/** `app.call` in a group. */
import * as hearsay from 'hearsay';
import { durabilityOption } from '../lib/durability.js';
import { wrappedList } from './hearsay/wrapped.js';

export { installs, signs, stores } from './hearsay/wrapped.js';
export const setup = 'the same list, run in a group';
export const encrypts = 'end to end, and links';

/** @type {import('../lib/types.d.mts').Chat['member']} */
export async function member({ dir, onMessage }, invite) {
  const node = await hearsay.createNode({ dir, listen: 'ws://127.0.0.1:0', direct: false, ...durabilityOption() });
  const group = invite?.link === undefined ? await node.group('chat') : await node.accept(invite.link);
  const app = await node.run('list', wrappedList(hearsay, onMessage), { in: group });
  return { invite: async () => ({ link: await group.invite() }), send: app.call.add, close: () => node.close() };
}
