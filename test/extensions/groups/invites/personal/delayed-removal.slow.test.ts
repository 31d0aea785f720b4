/** Ann removes Dan while the relay is down. She has not heard that he has opened his link, and has written. */
import { expect, test } from '@jest/globals';
import { runList } from '../../../../node/status/lists.ts';
import { Family, type Storage } from './family.ts';

test.each([
  { revoke: false, kept: 1 },
  { revoke: true, kept: 0 },
])(
  'with `revoke: $revoke`, members keep $kept call of a device that the remover had not seen',
  async ({ revoke, kept }) => {
    const family = await Family.start();
    const run = ({ node, board }: Storage) => family.until(runList(node, board));
    const ann = await family.ann();
    const cat = await family.opener(await ann.invite('Cat'));
    const link = await ann.invite('Dan');
    await ann.leave();
    const atCat = await run(cat);
    const atDan = await run(await family.opener(link));
    await family.until(atDan.add(1));
    await family.pass();
    expect(atCat.list.items).toHaveLength(1);

    await family.relay.stop();
    const atAnn = await run(await (await ann.start()).open());
    await family.until(ann.board.remove(ann.person('Dan').id, { revoke }));
    await family.relay.start();
    await family.pass(120_000);
    expect([cat.names, atCat.list.items.length, atAnn.list.items.length]).toEqual([['Ann', 'Cat'], kept, kept]);
    expect(atDan.app.status.isRemoved).toBe(true);
  },
);
