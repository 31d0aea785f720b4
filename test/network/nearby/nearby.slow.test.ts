/** Nodes on this computer that find each other by real multicast on the loopback interface. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { filter, firstValueFrom, lastValueFrom, map, skip, Subject } from 'rxjs';
import {
  createIdentity,
  createNode,
  wsTransport,
  type Connection,
  type HearsayNode,
  type Identity,
  type NearbyPerson,
  type NodeOptions,
} from '../../../src/index.ts';
import { readService, type Announcement } from '../../../src/network/nearby/dns-sd-record.ts';
import { blindedIdOf } from '../../../src/network/nearby/blinded-ids.ts';
import { loadMulticast, Mdns } from '../../../src/network/nearby/mdns.ts';
import { nearbyAddress } from '../../../src/transport/address/url-paths.ts';
import { spawnFixture } from '../../support/child.ts';

const open: HearsayNode[] = [];
afterEach(async () => {
  await Promise.all(open.splice(0).map((node) => node.close()));
});

async function start(options: Partial<NodeOptions> & { readonly identity?: Identity } = {}): Promise<HearsayNode> {
  const node = await createNode({
    identity: createIdentity(),
    store: new MemoryLevel(),
    listen: 'ws://127.0.0.1:0',
    ...options,
  });
  open.push(node);
  return node;
}

function named(node: HearsayNode, name: string): Promise<NearbyPerson> {
  return firstValueFrom(
    node.nearby$.pipe(
      map((people) => people.find((person) => person.name === name)),
      filter((person) => person !== undefined),
    ),
  );
}

test('pals in one network find each other without knowing an address', async () => {
  const [ann, bob] = [await start({ nearby: 'pals' }), await start({ nearby: 'pals' })];
  const linked = firstValueFrom(ann.events$.pipe(filter((event) => event.type === 'link-up')));
  await ann.pals.meet(bob.id);
  await bob.pals.meet(ann.id);
  expect(await linked).toMatchObject({ peer: bob.id, via: 'direct' });
});

test('members of a topic in one network find each other, and nobody from another topic', async () => {
  const [ann, bob, cat] = [
    await start({ nearby: 'pals' }),
    await start({ nearby: 'pals' }),
    await start({ nearby: 'pals' }),
  ];
  const [atAnn, atCat] = [await ann.join({ name: 'bears' }), await cat.join({ name: 'bees' })];
  const joined = firstValueFrom(atAnn.events$.pipe(filter(({ type }) => type === 'NeighborUp')));
  await bob.join({ name: 'bears' });
  expect(await joined).toEqual({ type: 'NeighborUp', peer: bob.id });
  expect([atCat.neighbors, cat.peers]).toEqual([[], []]);
});

test('members of a group find each other in another network, also when the friend who invited them is away', async () => {
  const [ann, ...guests] = [
    await start(),
    { identity: createIdentity(), store: new MemoryLevel() },
    { identity: createIdentity(), store: new MemoryLevel() },
  ];
  const link = await (await ann.group('trip')).invite({ people: 2 });
  for (const guest of guests) {
    const node = await start(guest);
    await node.accept(link, { as: 'trip' });
    await node.close();
  }
  await ann.close();
  // Each has another port now, and knows nobody else who is there.
  const [bob, cat] = [await start({ ...guests[0]!, nearby: 'pals' }), await start({ ...guests[1]!, nearby: 'pals' })];
  const [atBob, atCat] = [await bob.group('trip'), await cat.group('trip')];
  await atBob.send('Is anybody here?');
  expect(await firstValueFrom(atCat.messages$)).toMatchObject({ data: 'Is anybody here?' });
  expect(cat.pals.targets()).toEqual([]);
});

test('the port that a node announces answers only those who know its id', async () => {
  const ann = await start({ nearby: 'pals' });
  const announced = await new Promise<Announcement>((resolve) => {
    void loadMulticast().then((makeSocket) => {
      const network = new Mdns(makeSocket, ['127.0.0.1'], {
        onQuery: () => undefined,
        onAnnouncement: (_host, service) => {
          const announcement = readService(service);
          if (
            announcement?.disguise === undefined ||
            blindedIdOf(ann.id, announcement.disguise).shown !== announcement.disguise
          )
            return;
          void network.close();
          resolve(announcement);
        },
        onError: () => undefined,
      });
      network.query();
    });
  });
  expect(announced.name).toBeUndefined();
  const dial = (key: string): Promise<Connection> =>
    wsTransport().dial(nearbyAddress(`ws://127.0.0.1:${announced.port}`, key), new AbortController().signal);
  await expect(dial('0'.repeat(32))).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  (await dial(blindedIdOf(ann.id, announced.disguise!).key)).terminate();
});

test('a node goes on querying while its dials fail', async () => {
  const makeSocket = await loadMulticast();
  const gone = await start();
  const bootstrap = [...gone.addresses];
  await gone.close();
  const ann = await start({ nearby: 'pals', bootstrap });
  await ann.pals.meet(gone.id);
  const queries = new Subject<void>();
  const ignore = (): void => undefined;
  const listener = { onQuery: () => queries.next(), onAnnouncement: ignore, onError: ignore };
  const network = new Mdns(makeSocket, ['127.0.0.1'], listener);
  // The new pal causes two queries.
  await firstValueFrom(queries.pipe(skip(2))).finally(() => network.close());
}, 30_000);

test('without the package, the error names it', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-nearby-'));
  try {
    expect(await spawnFixture('network/nearby/fixtures/without-package', [dir]).next()).toEqual({
      code: 'HEARSAY_NOT_SUPPORTED',
      message: expect.stringContaining('`npm install multicast-dns`'),
    });
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
});

test('a search that begins while its node closes ends, too', async () => {
  const ann = await start();
  const ended = lastValueFrom(ann.nearby$, { defaultValue: [] });
  // It has opened the network by then, and not yet begun.
  await loadMulticast();
  await ann.close();
  expect(await ended).toEqual([]);
});

test('two strangers greet each other, see the same digits, and become pals', async () => {
  const [ann, bob] = [await start({ name: 'Ann of the test' }), await start({ name: 'Bob of the test' })];
  const searches = [ann.nearby$.subscribe(), bob.nearby$.subscribe()];
  const [annsBob, bobsAnn] = await Promise.all([named(ann, 'Bob of the test'), named(bob, 'Ann of the test')]);
  const [one, other] = await Promise.all([annsBob.greet(), bobsAnn.greet()]);
  expect(one.code).toMatch(/^\d{6}$/);
  expect([other.code, one.peer, other.peer]).toEqual([one.code, bob.id, ann.id]);
  await Promise.all([one.accept(), other.accept()]);
  expect([ann.pals.mutuals(), bob.pals.mutuals()]).toEqual([[bob.id], [ann.id]]);
  for (const search of searches) search.unsubscribe();
});
