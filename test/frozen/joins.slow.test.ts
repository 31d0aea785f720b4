/** Joins and leaves that were under way when each release stopped. */
import { expect, test } from '@jest/globals';
import { joins, RETAINED, STOPS, type FrozenJoins } from '../../scripts/freeze/scenes/joins.ts';
import { linesOf, namesOf } from '../../scripts/freeze/views.ts';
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
