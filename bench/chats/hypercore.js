/** One hypercore for each member, in a corestore. The bench hands the keys around, because there is no membership. */
import Corestore from 'corestore';
import { batchesOf, groupNames } from '../lib/lines.js';
import { dial, KEY, latestOf, listen } from './hyper/common.js';

/** @import { Chat, Invite } from '../lib/types.d.mts' */

export const installs = ['hypercore', 'corestore'];
export const setup = 'a core for each member, all linked by TCP. No membership and no common order';
export const signs = 'each append';
export const encrypts = 'end to end, and links';
export const stores = 'every member';

const OPTIONS = { valueEncoding: 'utf-8', encryption: { key: KEY } };

/** @type {Chat['member']} */
export async function member({ dir, onMessage }) {
  const store = new Corestore(dir);
  const own = store.get({ name: 'own', ...OPTIONS });
  await own.ready();
  const port = await listen(store);
  const follow = (/** @type {Invite} */ { key = '' }) => {
    const core = store.get({ key: Buffer.from(key, 'hex'), ...OPTIONS });
    core.download({ start: 0, end: -1 });
    // Closing the store ends the stream with an error.
    core
      .createReadStream({ live: true })
      .on('data', onMessage)
      .on('error', () => undefined);
  };
  return {
    invite: () => ({ port, key: own.key.toString('hex') }),
    dial(other) {
      dial(store, other);
      follow(other);
    },
    admit: follow,
    send: (line) => own.append(line),
    close: () => store.close(),
  };
}

/** @type {Chat['fill']} */
export const fill = async (dir, groups, count) => {
  const store = new Corestore(dir);
  for (const name of groupNames(groups)) {
    const core = store.get({ name, ...OPTIONS });
    for (const batch of batchesOf(count)) await core.append(batch);
  }
  await store.close();
  return groupNames(groups);
};

/** @type {Chat['open']} */
export const open = async (dir, names, latest) => {
  const store = new Corestore(dir);
  const lines = await Promise.all(names.map((name) => latestOf(store.get({ name, ...OPTIONS }), latest)));
  return { lines, close: () => store.close() };
};
