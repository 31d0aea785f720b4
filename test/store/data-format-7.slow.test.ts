/** The migration of a directory of 0.3, whose objects have long logs among friends and in a group. */
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Nodes } from '../../scripts/freeze/nodes.ts';
import { runShared } from '../../scripts/freeze/scenes/objects.ts';
import { openFixture, stored } from '../frozen/open-fixture.ts';
import { spawnFixture } from '../support/child.ts';

async function contentsOf(nodes: Nodes): Promise<unknown> {
  const node = await nodes.start('ann');
  const view = (await runShared(nodes.library, node, await stored(node), 3)).view();
  await nodes.stopAll();
  return view;
}

test('a directory opens whole after a kill at each write of its migration', async () => {
  let writes = 0;
  for (let signal: string | null = 'SIGKILL'; signal === 'SIGKILL';) {
    const { nodes, expected, clock } = openFixture('0.3', 'long-logs');
    writes += 1;
    const given = [join(nodes.folder, 'ann'), String(writes), String(clock.now())];
    ({ signal } = await spawnFixture('store/fixtures/killed-migration', given).ended);
    expect(await contentsOf(nodes)).toEqual(expected);
  }
  expect(writes).toBeGreaterThan(3);
});
