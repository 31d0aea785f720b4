/** Joins and leaves that were under way when each release stopped. */
import { expect, test } from '@jest/globals';
import { joins, RETAINED, STOPS, type FrozenJoins } from '../../scripts/freeze/scenes/joins.ts';
import { linesOf, namesOf } from '../../scripts/freeze/views.ts';
import { earlierGroups } from '../../src/integrations/share/page/page-groups.ts';
import { expectSoon, openFixture, releasesOf, stored } from './open-fixture.ts';

test.each(releasesOf(joins))(
  'a leave, a waiting join and a link for any member of $name complete',
  async ({ name, minor }) => {
    const { nodes, expected } = openFixture<FrozenJoins>(name, 'joins');
    const lines = [...STOPS.map((stop) => `Ann: ${stop}`), 'Cat: goodbye'];
    const atAnn = await stored(await nodes.start('ann'));
    const atDan = await stored(await nodes.start('dan'));
    expect((await nodes.start('cat')).groups).toEqual([]);
    await expectSoon(() => [linesOf(atAnn), namesOf(atAnn)], [lines, ['Ann', 'Dan']]);

    const names = ['Ann', ...(minor >= 4 ? ['Bob'] : []), 'Dan'];
    if (minor >= 4) {
      const bob = await nodes.start('bob');
      await expectSoon(() => bob.groups, ['trip']);
      const atBob = await stored(bob);
      await expectSoon(() => linesOf(atBob), lines.slice(-RETAINED));
    }
    await expectSoon(() => [linesOf(atDan), namesOf(atDan)], [lines, names]);
    await nodes.stop('ann', 'bob');
    await (await nodes.start('eve')).accept(expected.anyMember);
    await nodes.stopAll();

    const again = await stored(await nodes.start('dan'));
    expect([linesOf(again), namesOf(again)]).toEqual([lines, [...names, 'Eve']]);
  },
);

test("a notice of 0.6 leads to its signer's new group, and to nobody else's", async () => {
  const bob = await openFixture('0.6', 'moved').nodes.start('bob');
  const before = async (title: string) => (await earlierGroups(bob, await stored(bob, title))).map(({ name }) => name);
  expect([await before('next'), await before('own')]).toEqual([['trip'], []]);
});
