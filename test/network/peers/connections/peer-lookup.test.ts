/** Nodes that find each other again through a friend in common. */
import { expect, test } from '@jest/globals';
import { readAddressRecord } from '../../../../src/network/peers/addresses/address-record.ts';
import { HostilePeer } from '../../../support/hostile-peer.ts';
import { TestNetwork, befriend, newRemains, next } from '../../../support/core-nodes.ts';

test('two pals that both return with new addresses find each other through a third', async () => {
  const network = new TestNetwork();
  const [annRemains, bobRemains] = [newRemains('ann'), newRemains('bob')].map((remains) => ({
    ...remains,
    listen: `${remains.listen}:0`,
  })) as [ReturnType<typeof newRemains>, ReturnType<typeof newRemains>];
  const cat = await network.node('cat');
  const ann = await network.node('ann', {}, annRemains);
  const bob = await network.node('bob', {}, bobRemains);
  await befriend(cat, ann);
  await befriend(cat, bob);
  await befriend(ann, bob);
  await ann.close();
  await bob.close();
  const annAgain = await network.node('ann', {}, annRemains);
  expect(annAgain.addresses).not.toEqual(ann.addresses);
  if (!annAgain.peers.includes(cat.id))
    await next(annAgain.events$, (event) => event.type === 'link-up' && event.peer === cat.id);
  const bobAgain = await network.node('bob', {}, bobRemains);
  if (!bobAgain.peers.includes(ann.id))
    await next(bobAgain.events$, (event) => event.type === 'link-up' && event.peer === ann.id);
  expect(bobAgain.peers).toContain(ann.id);
});

test('two friends of a third who add each other by id are linked at once', async () => {
  const network = new TestNetwork();
  const [ann, bob, cat] = [await network.node('ann'), await network.node('bob'), await network.node('cat')];
  await befriend(ann, bob);
  await befriend(ann, cat);
  const linked = next(bob.events$, (event) => event.type === 'link-up' && event.peer === cat.id);
  await cat.pals.meet(bob.id);
  await bob.pals.meet(cat.id);
  await linked;
  expect(bob.pals.targets()).toContain(cat.id);
});

test('we say where a friend is only to friends, and only of friends: both have to have added us, too', async () => {
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob')];
  const cat = await network.node('cat', { bootstrap: ann.addresses });
  await befriend(ann, bob);
  await ann.pals.meet(cat.id);
  const asker = new HostilePeer(network.memory.transport('asker'), ann.addresses[0] ?? '');
  await asker.connect();
  const told = async (): Promise<readonly string[]> => {
    for (const peer of [bob.id, cat.id]) asker.send({ type: 'Find', peer });
    await asker.heard();
    const records = asker.inbox.splice(0).flatMap((message) => (message.type === 'Record' ? [message.record] : []));
    const ids = records.flatMap((record) => {
      const read = readAddressRecord(record, Date.now());
      return read.ok ? [read.record.id] : [];
    });
    return ids.filter((id) => id !== ann.id);
  };
  expect(await told()).toEqual([]);
  await ann.pals.meet(asker.id);
  expect(await told()).toEqual([]);
  const added = next(ann.events$, ({ type }) => type === 'pal-added');
  asker.hey();
  await added;
  await asker.heard();
  expect(await told()).toEqual([bob.id]);
  await ann.pals.part(asker.id);
  expect(await told()).toEqual([]);
  await asker.close();
});
