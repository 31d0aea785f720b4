/** hearsay: a Zustand store with a zod schema, on LevelDB and WebSockets, among friends or in a group. */
import { setImmediate } from 'node:timers/promises';
import { filter, firstValueFrom } from 'rxjs';
import { importBuild } from '../../lib/baseline.js';
import { applied } from '../../lib/board.js';
import { sharedBoard } from './shared-board.js';

/** @type {import('../../lib/store-person.js').OpenBoard} */
export async function load({ checkout, inGroup = false, isOld = false }) {
  const build = { ...(await importBuild(checkout)), ...(await importBuild(checkout, './stores')) };
  return async ({ dir, invite, isBulk = false }) => {
    const options = { ...(!inGroup && { hops: 2 }), ...(!isOld && { text: ['note'], intervalMs: 0 }) };
    const { store, shared } = sharedBoard(build, options, isBulk);
    let sets = 0;
    store.subscribe(() => (sets += 1));
    /** @type {import('hearsay').HearsayNode} */
    const node = await build.createNode({ dir, listen: 'ws://127.0.0.1:0', direct: false });
    const group = inGroup ? await (invite === undefined ? node.group('us') : node.accept(invite)) : undefined;
    const app = await (group ? node.run('board', shared, { in: group }) : node.run('board', shared));
    if (invite !== undefined && !inGroup) await node.pals.redeem(invite);
    const isDone = (/** @type {import('hearsay').AppStatus} */ status) => status.isCaughtUp && sets > 0;
    if (invite !== undefined) await firstValueFrom(app.status$.pipe(filter(isDone)));
    return {
      cards: () => store.getState().cards,
      add: (cards) => store.setState((state) => ({ cards: [...state.cards, ...cards] })),
      edit: (edit) => store.setState(({ cards }) => ({ cards: applied(cards, edit) })),
      type: (at, text) => store.setState(({ note }) => ({ note: note.slice(0, at) + text + note.slice(at) })),
      saved: () => app.saved(),
      // `saved` would compare the store once more, and an app does not call it for each edit.
      written: () => firstValueFrom(app.published$).then(() => setImmediate()),
      invite: () => (group ?? node.pals).invite(),
      traffic: () => ({ bytes: node.metrics().receivedBytes + node.metrics().sentBytes, sets }),
      close: () => node.close(),
    };
  };
}
