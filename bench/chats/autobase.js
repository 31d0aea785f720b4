/** An encrypted autobase whose view is the list of messages. Its creator is the only indexer. */
import { setTimeout as sleep } from 'node:timers/promises';
import Autobase from 'autobase';
import Corestore from 'corestore';
import { batchesOf, groupNames } from '../lib/lines.js';
import { dial, KEY, latestOf, listen } from './hyper/common.js';

/** @import { Chat } from '../lib/types.d.mts' */

export const installs = ['autobase', 'corestore'];
export const setup = 'one indexer, all linked by TCP. Has membership and one order';
export const signs = 'each append';
export const encrypts = 'end to end, and links';
export const stores = 'every member';

/**
 * @param {unknown} store
 * @param {Buffer | null} key
 * @param {(line: string) => void} [onMessage]
 */
function baseOn(store, key, onMessage = () => undefined) {
  return new Autobase(store, key, {
    valueEncoding: 'json',
    encryptionKey: KEY,
    open: (/** @type {any} */ views) => views.get('messages', { valueEncoding: 'utf-8' }),
    /** @param {{ value: string | { add: string } | null }[]} nodes @param {any} view @param {any} host */
    async apply(nodes, view, host) {
      const lines = [];
      for (const { value } of nodes) {
        if (typeof value === 'string') lines.push(value);
        else if (value !== null) await host.addWriter(Buffer.from(value.add, 'hex'), { indexer: false });
      }
      for (const line of lines) onMessage(line);
      if (lines.length > 0) await view.append(lines);
    },
  });
}

/** @type {Chat['member']} */
export async function member({ dir, onMessage }, invite) {
  const base = baseOn(new Corestore(dir), invite?.key === undefined ? null : Buffer.from(invite.key, 'hex'), onMessage);
  await base.ready();
  const port = await listen(base);
  return {
    invite: () => ({ port, key: base.key.toString('hex'), writer: base.local.key.toString('hex') }),
    dial: (other) => dial(base, other),
    admit: ({ writer }) => (invite === undefined ? base.append({ add: writer }) : undefined),
    // A newcomer fast-forwards to the signed view, so `apply` does not see the history.
    async readHistory(count) {
      while (base.view.length < count) await sleep(50);
      base.view.download({ start: 0, end: count });
      // Closing the base ends the stream with an error.
      base.view
        .createReadStream({ end: count })
        .on('error', () => undefined)
        .on('data', onMessage);
    },
    send: (line) => base.append(line),
    close: () => base.close(),
  };
}

/** @type {Chat['fill']} */
export const fill = async (dir, groups, count) => {
  const store = new Corestore(dir);
  for (const name of groupNames(groups)) {
    const base = baseOn(store.namespace(name), null);
    for (const batch of batchesOf(count)) await base.append(batch);
    await base.close();
  }
  await store.close();
  return groupNames(groups);
};

/** @type {Chat['open']} */
export const open = async (dir, names, latest) => {
  const store = new Corestore(dir);
  const bases = names.map((name) => baseOn(store.namespace(name), null));
  await Promise.all(bases.map((base) => base.ready()));
  return {
    lines: await Promise.all(bases.map((base) => latestOf(base.view, latest))),
    async close() {
      await Promise.all(bases.map((base) => base.close()));
      await store.close();
    },
  };
};
