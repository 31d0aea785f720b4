import { expect, test } from '@jest/globals';
import { BootstrapNodes } from '../../../../src/network/peers/addresses/bootstrap-nodes.ts';

const SEED = 'ws://seed:7700';

/** Starts a node on a disk. */
async function start(disk: Map<string, Uint8Array>, ...named: string[]) {
  const trusted: string[] = [];
  const store = {
    readMeta: (key: string) => Promise.resolve(disk.get(key)),
    writeMeta: (key: string, value: Uint8Array) => void disk.set(key, value),
  };
  const nodes = new BootstrapNodes(store, (host) => trusted.push(host));
  for (const address of named) nodes.add(address);
  await nodes.load();
  return { nodes, trusted };
}

test('a name also names the address to which it has led, and the address of a stranger names nothing', async () => {
  const { nodes, trusted } = await start(new Map(), SEED);
  nodes.reached(SEED, '172.18.0.2');
  nodes.reached('ws://stranger.example:7700', '10.0.0.1');
  expect(trusted).toEqual(['seed', '172.18.0.2']);
});

test('after a restart that holds while the name is named, and until it leads elsewhere', async () => {
  const disk = new Map<string, Uint8Array>();
  (await start(disk, SEED)).nodes.reached(SEED, '172.18.0.2');
  expect((await start(disk, SEED)).trusted).toEqual(['seed', '172.18.0.2']);
  const { nodes, trusted } = await start(disk);
  expect(trusted).toEqual([]);
  nodes.add(SEED);
  expect(trusted).toEqual(['seed', '172.18.0.2']);
  nodes.reached(SEED, '203.0.113.7');
  expect((await start(disk, SEED)).trusted).toEqual(['seed']);
});

test('a damaged record permits nothing', async () => {
  expect((await start(new Map([['bootstrap-hosts', Uint8Array.of(0xff, 1)]]), SEED)).trusted).toEqual(['seed']);
});

test('an address stays on the list until the last topic that names it is left', async () => {
  const { nodes } = await start(new Map());
  const releases = [nodes.add(SEED), nodes.add(`${SEED}#${'ab'.repeat(32)}`)];
  expect(releases.map((release) => (release(), nodes.urls))).toEqual([[SEED], []]);
});
