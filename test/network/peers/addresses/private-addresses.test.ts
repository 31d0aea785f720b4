/** Who learns a node's private addresses. A host's name in the memory network is the source of its links. */
import { afterEach, expect, jest, test } from '@jest/globals';
import type { HearsayNode } from '../../../../src/index.ts';
import { AddressManager } from '../../../../src/network/peers/addresses/address-manager.ts';
import { readAddressRecord } from '../../../../src/network/peers/addresses/address-record.ts';
import { isPrivateLink } from '../../../../src/network/peers/links/link-origin.ts';
import { befriend, next, TestNetwork } from '../../../support/nodes.ts';
import { until } from '../../../support/until.ts';

const [PUBLIC, PRIVATE] = ['memory://ann.example', 'memory://192.168.1.7'];
const HUB = 'memory://hub.example';

afterEach(() => void jest.restoreAllMocks());

/** Notes the addresses in each record that a node reads, by whichever message it came. */
function watchRecords(): (reader: HearsayNode, subject: HearsayNode) => readonly string[] {
  const spies = [jest.spyOn(AddressManager.prototype, 'learn'), jest.spyOn(AddressManager.prototype, 'checkContact')];
  return (reader, subject) => {
    const addresses = spies.flatMap(({ mock }) =>
      mock.calls.flatMap(([bytes], at) => {
        const own = readAddressRecord((mock.contexts[at] as AddressManager).record, undefined);
        const read = readAddressRecord(bytes, undefined);
        const fits = own.ok && own.record.id === reader.id && read.ok && read.record.id === subject.id;
        return fits ? read.record.addresses : [];
      }),
    );
    return [...new Set(addresses)].sort();
  };
}

test.each([
  ['203.0.113.5', [PUBLIC]],
  ['192.168.1.8', [PRIVATE, PUBLIC]],
])('a stranger at %s who joins a topic learns %j', async (host, learnt) => {
  const [network, known] = [new TestNetwork(), watchRecords()];
  const ann = await network.node('ann', { listen: [PUBLIC, PRIVATE] });
  const bob = await network.node(host, { bootstrap: [PUBLIC] });
  const met = next(bob.events$, ({ type }) => type === 'neighbor-up');
  for (const node of [bob, ann]) await node.join({ name: 'chess' });
  await met;
  expect(known(bob, ann)).toEqual(learnt);
});

test('a stranger learns the private addresses on becoming a friend, over the same link', async () => {
  const [network, known] = [new TestNetwork(), watchRecords()];
  const ann = await network.node('ann', { listen: [PUBLIC, PRIVATE] });
  const bob = await network.node('203.0.113.5', { bootstrap: [PUBLIC] });
  await until(() => known(bob, ann).length > 0);
  expect(known(bob, ann)).toEqual([PUBLIC]);
  await befriend(ann, bob);
  await until(() => known(bob, ann).includes(PRIVATE));
});

test.each([
  ['a neighbour in her network', '192.168.1.7', '203.0.113.5', [PUBLIC]],
  ['a neighbour in her network', '192.168.1.7', '192.168.1.8', [PRIVATE, PUBLIC]],
  ['a friend far away', '198.51.100.1', '192.168.1.8', [PUBLIC]],
])('%s, to whom Ann links from %s, tells a stranger at %s of %j', async (who, annHost, bobHost, learnt) => {
  const [network, known] = [new TestNetwork(), watchRecords()];
  const hub = await network.node('192.168.1.1', { listen: HUB });
  const annTransport = network.memory.transport(annHost);
  const ann = await network.node('ann', {
    listen: [PUBLIC, PRIVATE],
    bootstrap: [HUB],
    transports: [annTransport],
    discover: false,
  });
  if (who.includes('friend')) await befriend(hub, ann);
  const met = next(hub.events$, ({ type }) => type === 'neighbor-up');
  for (const node of [hub, ann]) await node.join({ name: 'chess' });
  await met;
  expect(known(hub, ann)).toEqual([PRIVATE, PUBLIC]);
  // Bob dials no stranger, and Ann cannot dial him, so all that he learns has come through the hub.
  const bob = await network.node(bobHost, { listen: false, bootstrap: [HUB], discover: false });
  await bob.join({ name: 'chess' });
  await until(() => known(bob, ann).length > 0);
  expect(known(bob, ann)).toEqual(learnt);
});

test('a member learns the private addresses of one who is no friend, and a removed one learns no new ones', async () => {
  const [network, known] = [new TestNetwork(), watchRecords()];
  const ann = await network.node('198.51.100.1', { listen: [PUBLIC, PRIVATE] });
  const cara = await network.node('198.51.100.2');
  const bob = await network.node('203.0.113.5', { bootstrap: [PUBLIC] });
  await until(() => known(bob, ann).length > 0);
  const atCara = await cara.accept(await (await ann.group('home')).invite());
  expect(known(bob, ann)).toEqual([PUBLIC]);
  await bob.accept(await atCara.invite());
  await until(() => known(bob, ann).includes(PRIVATE));
  expect(ann.pals.targets()).not.toContain(bob.id);

  await (await ann.group('home')).remove(bob.id);
  await ann.close();
  const moved = 'memory://192.168.1.9';
  const again = await network.node('198.51.100.1', { listen: [PUBLIC, HUB, moved] }, ann.remains);
  await again.group('home');
  await until(() => known(cara, ann).includes(moved) && known(bob, ann).includes(HUB));
  expect(known(bob, ann)).not.toContain(moved);
});

test("a user's new device learns the private addresses of a friend who is offline", async () => {
  const [network, known] = [new TestNetwork(), watchRecords()];
  const ann = await network.node('198.51.100.1', { listen: [PUBLIC, PRIVATE] });
  const laptop = await network.node('203.0.113.5');
  await befriend(ann, laptop);
  await until(() => known(laptop, ann).includes(PRIVATE));
  await ann.close();
  const phone = await network.node('203.0.113.6', { link: await laptop.me.link({ confirm: () => true }) });
  await until(() => known(phone, ann).length > 0);
  expect(known(phone, ann)).toEqual([PRIVATE, PUBLIC]);
});

test.each([
  [{ host: '10.0.0.7' }, true],
  [{ host: '10.0.0.7', isRelayed: true }, false],
  [{ host: '127.0.0.1', isProxied: true }, false],
  [{ host: '64:ff9b::cb00:7105' }, false],
  [{ host: '' }, false],
])('the link %j is private: %s', (origin, isPrivate) => {
  expect(isPrivateLink({ dialled: undefined, isRelayed: false, ...origin })).toBe(isPrivate);
});
