/** A member of a group with a shared board, who reaches the others only through a relay. A process of its own. */
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { filter, firstValueFrom } from 'rxjs';
import { createStore } from 'zustand/vanilla';
import { importBuild } from './baseline.js';
import { applied, cardsOf, digestOf } from './board.js';
import { serve } from './child.js';

/** @typedef {{ checkout: string, dir: string, relay: string }} Setup */

const CARDS = 200;
const TAB_LOG_BYTES = 384 * 2 ** 20;
const store = createStore(() => ({ cards: cardsOf(0) }));

/** @param {() => boolean} holds */
async function until(holds) {
  while (!holds()) await sleep(50);
}

/** @param {Setup} setup */
async function open({ checkout, dir, relay }) {
  const { createNode, withGossip } = await importBuild(checkout);
  const { zustandState } = await importBuild(checkout, './stores');
  const limits = { maxLogBytes: TAB_LOG_BYTES };
  const node = await createNode({ dir, listen: false, direct: false, keepers: [relay], limits });
  const group = await node.group('board');
  const shared = withGossip(store, { state: zustandState(['cards']), existing: 'share' });
  return { node, group, app: await node.run('board', shared, { in: group }) };
}

export const member = {
  /** Leaves a history at the relay. @param {Setup & { changes: number }} setup */
  async write(setup) {
    const { node, group, app } = await open(setup);
    store.setState({ cards: cardsOf(CARDS) });
    const link = await group.invite({ for: 'newcomer' });
    for (let n = 1; n <= setup.changes; n += 1) {
      const { cards } = store.getState();
      store.setState({ cards: applied(cards, { type: 'set', at: n % CARDS, field: 'column', value: `${n}` }) });
      await (n % 100 === 0 ? app.saved() : undefined);
    }
    await app.saved();
    await until(() => app.status.unconfirmed === 0 && group.keepers[0]?.hasAll);
    await node.close();
    return { link, digest: digestOf(store.getState().cards) };
  },

  /** @param {Setup & { link: string, digest: string }} setup */
  async join(setup) {
    const { node, app } = await open(setup);
    const before = process.cpuUsage();
    await node.accept(setup.link, { as: 'board' });
    await until(() => app.status.isCaughtUp && digestOf(store.getState().cards) === setup.digest);
    await node.close();
    const { user, system } = process.cpuUsage(before);
    return { cpuMs: (user + system) / 1_000, peakMb: process.resourceUsage().maxRSS / 1_024 };
  },

  /** Rotates the key, and makes one change. @param {Setup & { link: string }} setup */
  async rotate(setup) {
    const { node, group, app } = await open(setup);
    await node.accept(setup.link, { as: 'board' });
    await until(() => app.status.isCaughtUp);
    const guest = await group.invite({ for: 'guest' });
    const before = node.metrics().sentBytes;
    await group.uninvite(guest);
    store.setState({ cards: store.getState().cards.slice(1) });
    await app.saved();
    await firstValueFrom(app.status$.pipe(filter(() => app.status.unconfirmed === 0)));
    const sentBytes = node.metrics().sentBytes - before;
    await until(() => group.keepers[0]?.hasAll);
    await node.close();
    return { sentBytes, digest: digestOf(store.getState().cards) };
  },

  /** @param {Setup & { digest: string }} setup */
  async comeBack(setup) {
    const { node, app } = await open(setup);
    await until(() => app.status.isCaughtUp && digestOf(store.getState().cards) === setup.digest);
    const { receivedBytes } = node.metrics();
    await node.close();
    return receivedBytes;
  },

  stop: () => Promise.resolve(),
};

serve(member);
