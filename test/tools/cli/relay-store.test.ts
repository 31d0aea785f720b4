/** `hearsay relay --store` as the keeper of users who are never online together. */
import { rmSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { freePort } from '../../../bench/lib/free-port.js';
import { Command } from 'commander';
import { merge } from 'rxjs';
import { checkNodeOptions } from '../../../src/full/check-node-options.ts';
import { relayOptions } from '../../../src/tools/cli/commands/relay.ts';
import { relayConfig, type RelayOptions } from '../../../src/tools/cli/relay/options.ts';
import { next } from '../../support/nodes.ts';
import { run } from './command.ts';
import { end, newDir } from './processes.ts';
import { SEED, spawnRelay, startRelay } from './relay-process.ts';
import { pair, visit } from './relay-users.ts';

test('it tells a page to name it in keepers', async () => {
  const relay = spawnRelay(['--store', '1.5 gib', '-d', newDir(), '--url', 'wss://relay.example']);
  await relay.line();
  expect(await relay.line()).toBe("  tabNode({ dir: 'app', keepers: ['wss://relay.example'] })");
  await end(relay);
});

test.each([
  [[], 400],
  [['--store-days', '45'], 45],
])('with %j a group stays for %i days', async (flags, days) => {
  const command = new Command();
  for (const option of relayOptions()) command.addOption(option);
  const given = command.parse(['--store', '1MB', ...flags], { from: 'user' }).opts<RelayOptions>();
  const { node } = relayConfig({ ...given, port: 0, dir: 'unused' });
  expect((await checkNodeOptions({ ...node, dir: 'unused' })).storeForAnybody?.days).toBe(days);
});

test('users who are never online together get all changes, also after kill -9 and after a wiped volume', async () => {
  const dir = newDir();
  const deploy = (port: number) => startRelay(['--store', '16MB', '-d', dir], { HEARSAY_SEED: SEED, PORT: `${port}` });
  const first = await deploy(await freePort());
  const [ann, bob] = await pair({ keepers: [first.url] });
  expect([await visit(ann, 3), await visit(bob, 2)]).toEqual([0, 3]);

  first.process.kill('SIGKILL');
  await first.ended;
  const second = await deploy(first.port);
  expect(await visit(ann, 1)).toBe(5);

  await end(second);
  rmSync(dir, { recursive: true });
  const third = await deploy(first.port);
  expect([await visit(bob, 4), await visit(ann, 0), await visit(bob, 0)]).toEqual([5, 10, 10]);
  expect((await run(['status', '-d', dir])).output).toContainEqual(
    expect.stringMatching(/^keeps +[\d.]+ kB .* of 1 user$/),
  );
  await end(third);
});

test('a user past --quota is refused, and the relay warns of it', async () => {
  const relay = await startRelay(['--store', '16MB', '--quota', '64KiB', '-d', newDir()]);
  const [ann] = await pair({ keepers: [relay.url] });
  const { node, group } = await ann();
  const refused = next(node.events$, ({ type }) => type === 'keeper-refused');
  await group.send('x'.repeat(100_000));
  expect(await refused).toEqual({ type: 'keeper-refused', peer: relay.id, reason: 'full' });
  await end(relay);
  expect(relay.errors).toContain('A user reached --quota. (quota-full, from 127.0.0.1)');
});

test('a full relay warns once, and counts its refusals', async () => {
  const relay = await startRelay(['--store', '1MB', '--quota', '1MB', '-d', newDir()]);
  const users = await Promise.all([0, 1].map(async () => (await pair({ keepers: [relay.url] }))[0]()));
  const refusals = users.map(({ node }) => node.events$);
  const refused = next(merge(...refusals), ({ type }) => type === 'keeper-refused');
  for (const { group } of users) for (let i = 0; i < 6; i += 1) await group.send('x'.repeat(100_000));
  await refused;
  expect(Object.keys((await relay.counts()).refused)).toEqual(['store-full']);
  await end(relay);
  expect(relay.errors.match(/Raise --store\./g)).toHaveLength(1);
});
