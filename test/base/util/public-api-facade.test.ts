import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { Friends } from '../../extensions/groups/support/friends.ts';

/** All that `object.` completes to in an editor that does not know types. */
function namesOf(object: object): string[] {
  const names = new Set<string>();
  for (let one = object; one !== Object.prototype; one = Object.getPrototypeOf(one) as object)
    for (const name of Object.getOwnPropertyNames(one)) names.add(name);
  names.delete('constructor');
  return [...names].sort();
}

test('a node, its friends, groups and apps have only what their types name', async () => {
  const [[node, group]] = await new Friends().group('Ann');
  expect(namesOf(group).join(' ')).toBe(
    'attach close edit events$ file follow handOver hasOlder history history$ invite inviters keepers keepers$ leave markRead messages$ moveTo mute name people people$ placesLeft proposals protocolVersion remove send setInviters setRole share show showOlder takeBack takeOver uninvite unread upgrade',
  );
  // `remains` is of these tests.
  expect(namesOf(node).join(' ')).toBe(
    'accept addresses close events$ group groups id join links me metrics name nearby$ pals peers reach remains rename run seen seenCount',
  );
  expect(namesOf(node.pals).join(' ')).toBe(
    'block blocked changes$ confirmTrust forgotten invite isTrustLost leeches lists meet mutuals part people people$ placesLeft receipts redeem targets unblock uninvite waiting',
  );
  expect(namesOf(await node.run('notes', {})).join(' ')).toBe('changed$ close events$ name peek poke watch');
  const gossiping = await node.run('chat', withGossip({}, { marks: defineMarks({}) }));
  expect(namesOf(gossiping).join(' ')).toBe(
    'changed$ close config$ configure ended$ events$ explain items items$ name peek poke publish published$ received$ relayed$ remove replies replies$ reply status status$ trace$ watch withdraw',
  );
  const object = await node.run('set', withGossip(new Set<string>(), { methods: { add: String }, hops: 1 }));
  expect(namesOf(object).join(' ')).toBe(
    'call changed$ close config$ configure events$ explain name peek poke published$ received$ relayed$ status status$ trace$ watch',
  );
});

test('a method of a group or a node also works on its own', async () => {
  const [[{ groups, group }, { send, name }]] = await new Friends().group('Ann');
  await send('hi');
  expect([groups, (await group(name)).history.map(({ data }) => data)]).toEqual([['trip'], ['hi']]);
});
