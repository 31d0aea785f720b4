/** hearsay's groups with their defaults, except that WebRTC is off: all links are on loopback. */
import { durabilityOption } from '../../lib/durability.js';
import { groupNames, sendLines } from '../../lib/lines.js';

/** @import { Chat } from '../../lib/types.d.mts' */

/**
 * @param {Pick<typeof import('hearsay'), 'createNode'>} hearsay
 * @returns {Required<Pick<Chat, 'member' | 'fill' | 'open'>>}
 */
export function groupsOf({ createNode }) {
  return {
    async member({ dir, onMessage }, invite) {
      const node = await createNode({ dir, listen: 'ws://127.0.0.1:0', direct: false, ...durabilityOption() });
      const group = invite?.link === undefined ? await node.group('chat') : await node.accept(invite.link);
      group.messages$.subscribe(({ data }) => onMessage(String(data)));
      return {
        invite: async () => ({ link: await group.invite() }),
        send: (line) => group.send(line),
        close: () => node.close(),
      };
    },
    async fill(dir, groups, count) {
      const node = await createNode({ dir, listen: false });
      for (const name of groupNames(groups)) {
        const group = await node.group(name);
        await sendLines((line) => group.send(line), count);
      }
      await node.close();
      return groupNames(groups);
    },
    async open(dir, names, latest) {
      const node = await createNode({ dir, listen: false });
      const groups = await Promise.all(names.map((name) => node.group(name, { latest })));
      return { lines: groups.map(({ history }) => history.map(({ data }) => String(data))), close: () => node.close() };
    },
  };
}
