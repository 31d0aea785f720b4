/** `hearsay relay` on a volume of 64 MiB. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect } from '@jest/globals';
import { freePort } from '../../../../bench/lib/free-port.js';
import { createNode, withGossip, defineMarks } from '../../../../src/index.ts';
import { testWithTmpfs } from '../../../chaos/mounts.ts';
import { SmallDisk } from '../../../chaos/runs/small-disk.ts';
import { next } from '../../../support/nodes.ts';
import { complains, end, newDir } from '../processes.ts';
import { startRelay, type Relay } from '../relay-process.ts';
import { pair, visit } from '../relay-users.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function newDisk(): Promise<SmallDisk> {
  const disk = await SmallDisk.mount();
  if (typeof disk === 'string') throw new Error(disk);
  cleanups.push(() => disk.unmount());
  return disk;
}

function reasonsOf({ errors }: Relay): readonly string[] {
  return errors.match(/.+/g)?.map((line) => (JSON.parse(line) as { reason: string }).reason) ?? [];
}

testWithTmpfs.each([
  ['2GB', ['new-key', 'small-volume']],
  ['32MB', ['new-key']],
])('with --store %s, it warns of %j', async (size, reasons) => {
  const relay = await startRelay(['--store', size, '-d', (await newDisk()).dir]);
  await end(relay);
  expect(reasonsOf(relay)).toEqual(reasons);
});

testWithTmpfs('started on a full disk, it relays, says that it stores nothing, and opens its store later', async () => {
  const disk = await newDisk();
  const env = { PORT: String(await freePort()), TMPDIR: join(disk.dir, 'tmp') };
  mkdirSync(env.TMPDIR);
  const flags = ['--store', '32MB', '-d', join(disk.dir, 'relay'), '--metrics-port', '0'];
  const first = await startRelay(flags, env);
  const options = { keepers: [first.url] };
  const [ann, bob] = await pair(options);
  await visit(ann, 3);
  await end(first);

  await disk.fill();
  const relay = await startRelay(flags, env);
  await complains(relay, /stores nothing/);
  expect([relay.id, await relay.statusOf('/health'), await relay.statusOf('/ready')]).toEqual([first.id, 200, 503]);
  expect(await relay.metrics()).toMatch(/^hearsay_relay_disk_free_bytes 0$/m);
  await pair(options);
  const node = await createNode({ ...options, dir: newDir(), listen: false, outbox: true });
  cleanups.push(() => node.close());
  const app = await node.run('chat', withGossip({}, { marks: defineMarks({ line: String }) }));
  await next(app.status$, ({ isKeeperAway }) => isKeeperAway === true);
  expect(node.metrics().outbox?.keepers).toMatchObject([{ state: 'away' }]);

  await disk.empty();
  await relay.line((line) => line.includes('"started"'));
  expect([await relay.statusOf('/ready'), await visit(bob, 0)]).toEqual([200, 3]);
  await next(app.status$, ({ isKeeperAway }) => isKeeperAway === undefined);
  await end(relay);
  expect(reasonsOf(relay)).toEqual(['disk-full', 'disk-freed']);
});

testWithTmpfs('a signal ends it while it waits for room', async () => {
  const disk = await newDisk();
  await disk.fill();
  const relay = await startRelay(['--store', '32MB', '-d', disk.dir], { HEARSAY_SEED: '5e'.repeat(32) });
  await end(relay);
  expect(reasonsOf(relay)).toEqual(['disk-full']);
});
