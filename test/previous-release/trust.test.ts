/** The second copy of trust and the report of a directory that has gone back, beside the previous release. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import * as today from '../../src/index.ts';
import { until } from '../support/until.ts';
import { PREVIOUS, versionOf } from '../support/version.ts';

const root = mkdtempSync(join(tmpdir(), 'previous-trust-'));
const open: today.HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));
afterAll(() => rmSync(root, { recursive: true }));

const previous = await versionOf(PREVIOUS);

async function start(release: Pick<typeof today, 'createNode'>, name: string) {
  const node = await release.createNode({ dir: join(root, name), listen: 'ws://127.0.0.1:0', direct: false });
  open.push(node);
  const events: string[] = [];
  node.events$.subscribe(({ type }) => events.push(type));
  return { node, pals: node.pals, events };
}

test('changes of trust that the previous release has made in between hold, without a report', async () => {
  const [bob, cat] = [await start(today, 'bob'), await start(today, 'cat')];
  const first = await start(today, 'ann');
  for (const { pals } of [bob, cat]) await first.pals.redeem(await pals.invite());
  await first.pals.block(bob.node.id);
  await first.node.close();
  const between = await start(previous, 'ann');
  await between.pals.unblock(bob.node.id);
  await between.pals.part(cat.node.id);
  await between.node.close();

  const { pals, events } = await start(today, 'ann');
  await until(() => events.includes('link-up'));
  expect([pals.targets(), pals.blocked(), pals.isTrustLost()]).toEqual([[bob.node.id], [], false]);
  expect(events.filter((type) => ['damaged', 'gone-back'].includes(type))).toEqual([]);
});

test('a peer on the previous release shows that a directory has gone back', async () => {
  const [first, eve] = [await start(today, 'dan'), await start(previous, 'eve')];
  await first.pals.redeem(await eve.pals.invite());
  await first.node.close();
  cpSync(join(root, 'dan'), join(root, 'copy'), { recursive: true });
  const second = await start(today, 'dan');
  await second.pals.part(eve.node.id);
  await until(() => eve.pals.leeches().length === 0);
  await second.node.close();
  expect(second.events).not.toContain('gone-back');

  const { pals, events } = await start(today, 'copy');
  await until(() => events.includes('gone-back'));
  expect(pals.targets()).toEqual([]);
});
