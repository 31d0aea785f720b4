/** Runs the recipe "Short scripts" of the guide on servers, on the directory of an app that reads. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { createNode, defineMarks, withGossip, type HearsayNode } from '../../src/index.ts';
import { builtFile, spawnModule } from '../support/child.ts';
import { befriend, next } from '../support/nodes.ts';

const page = readFileSync(new URL('../../docs/guides/servers.md', import.meta.url), 'utf8');
const [, RECIPE = ''] = /^## Short scripts.*?^```js\n(.*?)^```/ms.exec(page) ?? [];
const marks = defineMarks({ news: { schema: String, repeat: true } });

let dir = '';
const nodes: HearsayNode[] = [];
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'hearsay-script-'))));
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.close()));
  rmSync(dir, { recursive: true });
});

async function start(name: string) {
  const node = await createNode({ dir: join(dir, name), listen: 'ws://127.0.0.1:0' });
  nodes.push(node);
  return { node, app: await node.run('news', withGossip({}, { marks })) };
}

/** @param waitMs replaces the recipe's ten seconds */
async function runScript(waitMs: number) {
  expect(RECIPE).toContain('timeout(10_000)');
  writeFileSync(builtFile('script.js'), RECIPE.replace('10_000', `${waitMs}`));
  const script = spawnModule('script.js', [], dir);
  return { code: (await script.ended).code, errors: script.errors };
}

test("the script's message arrives, and the messages that wait for the reader stay on its disk", async () => {
  const [ann, reader] = [await start('ann'), await start('data')];
  await befriend(ann.node, reader.node);
  await reader.node.close();
  await ann.app.publish('news', 'for the reader');
  const arrived = next(ann.app.received$);
  expect(await runScript(600_000)).toEqual({ code: 0, errors: '' });
  expect((await arrived).data).toBe('The build is done.');
  const { app } = await start('data');
  expect((await next(app.received$)).data).toBe('for the reader');
});

test('the script fails if `tell` admits nobody', async () => {
  const [ann, reader] = [await start('ann'), await start('data')];
  await befriend(ann.node, reader.node);
  await reader.app.configure({ tell: { label: 'family' } });
  await reader.node.close();
  expect(await runScript(300)).toMatchObject({ code: 1 });
});
