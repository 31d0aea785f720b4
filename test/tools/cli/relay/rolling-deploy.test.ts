/** A rolling deploy from the previous release: its relay and its users beside this release's, on one PostgreSQL. */
import { symlinkSync, writeFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { freePort } from '../../../../bench/lib/free-port.js';
import { startRoundRobin } from '../../../../bench/lib/round-robin.js';
import * as today from '../../../../src/index.ts';
import { spawnModule } from '../../../support/child.ts';
import { next } from '../../../support/nodes.ts';
import { once } from '../../../support/once.ts';
import { newDatabase } from '../../../support/postgres.ts';
import { ROOT } from '../../../support/sources.ts';
import { PREVIOUS, unpack, versionOf } from '../../../support/version.ts';
import { end, newDir } from '../processes.ts';
import { SEED } from '../relay-process.ts';

/** More than the first window of reads. */
const ITEMS = 100;
/** Two folders deep, where the command looks for its `package.json`. */
const COMMAND = 'dist/cli/bin.mjs';

const cleanups: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

async function buildCommand(folder: string): Promise<void> {
  await unpack(PREVIOUS, folder);
  const manifest = readFileSync(join(folder, 'package.json'), 'utf8').replace('bundled/command', 'tools/cli/command');
  writeFileSync(join(folder, 'package.json'), manifest.replace(/"\.\/dist\/(.*?)\.js"/g, '"./src/$1.ts"'));
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction');
  const entryPoints = [join(folder, 'src/tools/cli/bin.ts')];
  const options = { bundle: true, format: 'esm', platform: 'node', target: 'node26', packages: 'external' } as const;
  await build({ entryPoints, outfile: join(folder, COMMAND), ...options });
}

async function instance(command: string, database: string) {
  const port = await freePort();
  const flags = ['--host', '127.0.0.1', '--port', `${port}`, '--instance-url', `ws://127.0.0.1:${port}`];
  const env = { HEARSAY_SEED: SEED, HEARSAY_DATABASE: database };
  const running = spawnModule(command, ['relay', '--json', '--store', '256MB', ...flags], undefined, env);
  await running.line();
  return Object.assign(running, { port });
}

/** Like a page, the user cannot be dialled. */
function user(hearsay: typeof today, url: string) {
  const dir = newDir();
  const marks = hearsay.defineMarks({
    offer: { schema: (data) => data as { id: number }, signed: true, key: 'id', ttlMs: 86_400_000 },
  });
  const start = async () => {
    const node = await hearsay.createNode({ dir, listen: false, direct: false, keepers: [url], outbox: true });
    return { node, app: await node.run('board', hearsay.withGossip({}, { marks })) };
  };
  return async (work: (running: Awaited<ReturnType<typeof start>>) => unknown = () => undefined) => {
    const running = await start();
    cleanups.push(() => running.node.close());
    await work(running);
    await next(running.app.status$, (now) => !now.isSyncing && !now.isKeeperAway && now.unconfirmed === 0);
    const seen = { id: running.node.id, items: running.app.items('offer').length };
    await running.node.close();
    return seen;
  };
}

test('users of both releases exchange items through the instances of both', async () => {
  const database = await newDatabase();
  const old = await instance(join(await once('command-of-previous', buildCommand), COMMAND), database);
  const current = await instance('src/tools/cli/bin.js', database);
  const balancer = await startRoundRobin([old.port]);
  cleanups.push(() => balancer.close());
  const url = `ws://127.0.0.1:${balancer.port}`;
  const [ann, bob] = [user(today, url), user(await versionOf(PREVIOUS), url)];
  const { id: annId } = await ann();
  const { id: bobId } = await bob(({ node }) => node.pals.meet(annId));
  await ann(({ node }) => node.pals.meet(bobId));
  await bob();

  let items = 0;
  for (const [writer, reader] of [
    [ann, bob],
    [bob, ann],
  ] as const)
    for (const [to, from] of [
      [old, current],
      [current, old],
    ] as const) {
      balancer.targets = [to.port];
      await writer(({ app }) =>
        Promise.all(Array.from({ length: ITEMS }, () => app.publish('offer', { id: (items += 1) }))),
      );
      balancer.targets = [from.port];
      const seen = await reader(({ app }) => next(app.items$('offer'), ({ length }) => length >= items));
      expect(seen.items).toBe(items);
    }
  await end(old, current);
});
