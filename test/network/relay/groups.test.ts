/** Groups whose members can be dialled only at a friend's relay, over real sockets. */
import { expect, test } from '@jest/globals';
import { wsTransport, type HearsayNode } from '../../../src/index.ts';
import { befriend, next, TestNetwork } from '../../support/nodes.ts';

/** Nobody is a keeper, so each message needs links between members. */
const start = (name: string, listen: string | false): Promise<HearsayNode> =>
  new TestNetwork().node(name, { listen, transports: [wsTransport()], direct: false, storeForFriends: false });

async function behind(relay: HearsayNode, name: string): Promise<HearsayNode> {
  const node = await start(name, false);
  await befriend(relay, node);
  while (node.addresses.length === 0) await next(node.events$, ({ type }) => type === 'addresses');
  return node;
}

test.each([3, 7])('a group of %i goes on when its inviter has left', async (size) => {
  const relay = await start('relay', 'ws://127.0.0.1:0');
  const inviter = await behind(relay, 'inviter');
  const first = await inviter.group('trip');
  const groups = [];
  while (groups.length < size - 1) groups.push(await (await behind(relay, 'member')).accept(await first.invite()));
  await Promise.all(groups.map(({ people$ }) => next(people$, ({ length }) => length === size)));
  await inviter.close();
  await Promise.all(groups.map((group) => group.send('hello')));
  await Promise.all(groups.map(({ history$ }) => next(history$, ({ length }) => length === size - 1)));
  expect(groups.map(({ history }) => new Set(history.map(({ from }) => from.id)).size)).toEqual(
    groups.map(() => size - 1),
  );
});

test('a member that nobody can dial invites through its inviter, who relays for it until its removal', async () => {
  const [ann, bob, cat] = [
    await start('Ann', 'ws://127.0.0.1:0'),
    await start('Bob', false),
    await start('Cat', false),
  ];
  const trip = await ann.group('trip');
  const atBob = await bob.accept(await trip.invite());
  const atCat = await cat.accept(await atBob.invite());
  expect([atCat.people.length, ann.pals.targets(), bob.pals.targets()]).toEqual([3, [], []]);
  await trip.remove(bob.id);
  while (bob.addresses.length > 0) await next(bob.events$, ({ type }) => type === 'addresses');
});
