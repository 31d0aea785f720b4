/** Short runs of `npm run chaos`. The kills need processes that run JavaScript, so a fixture starts them. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { freePort } from '../../bench/lib/free-port.js';
import { runDisk } from './runs/disk.ts';
import { runLinks, type LinksOptions } from './runs/links.ts';
import { faultsOf, hear, type NodeState } from './runs/numbers.ts';
import { spawnFixture, spawnModule } from '../support/child.ts';
import { testWithTmpfs } from './mounts.ts';

const SEED = process.env['SEED'] ?? '1';

test(`four pals lose nothing and repeat nothing in 12 kills, in apps and in a group (SEED=${SEED})`, async () => {
  const fixture = spawnFixture('chaos/fixtures/kills', ['12', SEED]);
  expect(await fixture.next()).toMatchObject({ ok: true, count: 12, faults: [] });
});

(process.platform === 'linux' ? test : test.skip)(
  `nothing is lost or repeated in 4 power cuts among four pals, and in 3 at a relay (SEED=${SEED})`,
  async () => {
    const fixture = spawnFixture('chaos/fixtures/power', ['4', '3', SEED, String(await freePort())]);
    expect(await fixture.next()).toMatchObject({ ok: true, count: 4, faults: [] });
    expect(await fixture.next()).toMatchObject({ ok: true, count: 3, faults: [] });
  },
);

test('a node whose port was taken while it was dead comes back at another one', async () => {
  const taken = createServer().listen(0, '127.0.0.1');
  await once(taken, 'listening');
  const { port } = taken.address() as AddressInfo;
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-taken-'));
  const node = spawnModule('test/chaos/runs/child.js', [dir, '0', `ws://127.0.0.1:${port}`]);
  const { address } = JSON.parse(await node.line()) as { readonly address: string };
  expect(new URL(address).port).not.toBe(String(port));
  await node.kill();
  taken.close();
  rmSync(dir, { recursive: true });
});

const runs: readonly (readonly [name: string, options: Omit<LinksOptions, 'count' | 'seed' | 'makeLevel'>])[] = [
  ['faults of their links', { durability: 'process' }],
  ['faults of links that a friend carries', { carried: true, durability: 'process' }],
  ['faults of their links and power cuts', {}],
  ['power cuts', { faults: ['power'] }],
];
test.each(runs)(`four pals lose nothing and repeat nothing in 30 %s (SEED=${SEED})`, async (_name, options) => {
  expect(await runLinks({ count: 30, seed: SEED, makeLevel: () => new MemoryLevel(), ...options })).toMatchObject({
    ok: true,
    count: 30,
    faults: [],
  });
});

testWithTmpfs('on a full disk publishing fails but relaying goes on, and with room again both work', async () => {
  expect(await runDisk()).toEqual({ ok: true, faults: [] });
});

test('the check finds numbers that are missing, repeated or made up', () => {
  const of = (...numbers: number[]): NodeState['heard'][string] =>
    numbers.reduce(hear, { upTo: 0, ahead: [], repeats: [] });
  const fine = { last: 3, heard: { 0: of(2, 1, 3) } };
  expect(faultsOf([{ last: 3, heard: { 1: of(3, 1, 2) } }, fine])).toEqual([]);
  expect(faultsOf([{ last: 3, heard: {} }, fine])).toEqual([
    'node 0, numbers of node 1: heard 1 to 0 and 0 more, of 3',
  ]);
  expect(faultsOf([{ last: 3, heard: { 1: of(1, 3) } }, fine])).toEqual([
    'node 0, numbers of node 1: heard 1 to 1 and 1 more, of 3',
  ]);
  expect(faultsOf([{ last: 3, heard: { 1: of(1, 3, 3, 2, 1) } }, fine])).toEqual([
    'node 0, numbers of node 1: the state changed again for 3, 1',
  ]);
  expect(faultsOf([{ last: 3, heard: { 0: of(1, 2), 1: of(1, 2, 3) } }, fine])).toEqual([
    'node 0, numbers of node 0: heard 1 to 2 and 0 more, of 3',
  ]);
  expect(faultsOf([{ last: 3, heard: { 1: of(1, 2, 3, 4) } }, fine])).toEqual([
    'node 0, numbers of node 1: heard 4, but the last committed number is 3',
  ]);
});
