import { expect, test } from '@jest/globals';
import { FIRST, SECOND, THIRD, versionOf } from '../../../support/version.ts';
import { Timed } from '../support/timed.ts';

test.each([FIRST, SECOND, THIRD])(
  'in a silent group, a member of release %s sees all others online',
  async (commit) => {
    const world = new Timed();
    const { startNode } = await versionOf(commit, 'node/node');
    // The first release does not know `keep`.
    const ann = await world.device('Ann', {}, ({ keep: _keep, ...options }) => startNode(options));
    await ann.open();
    const others = [await (await world.device('Bob')).join(ann), await (await world.device('Cat')).join(ann)];
    await world.settle();
    const counts = new Set<number>();
    for (const { trip } of [ann, ...others])
      trip.people$.subscribe((people) => counts.add(people.filter(({ online }) => online).length));
    await world.settle(600_000);
    expect(counts).toEqual(new Set([3]));
  },
);
