import { expect, test } from '@jest/globals';
import { createNode, defineMarks, withGossip } from '../../src/index.ts';
import { Friends } from '../extensions/groups/support/friends.ts';

const refusal = (field: string, successor: string) => ({
  code: 'HEARSAY_BAD_CONFIG',
  field,
  message: expect.stringContaining(successor),
});

test.each([
  ['carry', 'anybody', '`relay` replaces it'],
  ['keep', false, '`storeForFriends` replaces it'],
  ['groupProtocol', 2, 'protocol v3'],
])('createNode refuses `%s`, and says why', async (field, value, successor) => {
  await expect(createNode({ dir: 'unused', [field]: value })).rejects.toMatchObject(refusal(field, successor));
});

test.each([
  ['an agent', {}, { marks: defineMarks({}) }],
  ['handlers', { say: () => undefined }, {}],
  ['an object', { add: () => undefined }, { methods: { add: String } }],
])('withGossip around %s refuses `keep`, and names `durable`', (_, app, options) => {
  expect(() => withGossip(app, { ...options, keep: false } as never)).toThrow(
    expect.objectContaining(refusal('keep', '`durable` replaces it')),
  );
});

test.each([
  ['keep', { keep: { messages: 1e6 } }, '`retention` replaces it'],
  ['files.keep', { files: { keep: 1 } }, '`files.quota` replaces it'],
])('a group refuses `%s` before it opens, joins or waits', async (field, options: object, successor) => {
  const friends = new Friends();
  const [[ann, trip]] = await friends.group('Ann');
  const [bob, link] = [await friends.node('Bob'), await trip.invite()];
  const calls = [ann.group('other', options), bob.accept(link, options), bob.accept(link, { ...options, wait: true })];
  for (const call of await Promise.allSettled(calls)) expect(call).toMatchObject({ reason: refusal(field, successor) });
  expect(trip.people).toHaveLength(1);
});

test('a message with `keep: false` is refused, and not stored', async () => {
  const [[, trip]] = await new Friends().group('Ann');
  await expect(trip.send('typing', { keep: false } as never)).rejects.toMatchObject(refusal('keep', 'ephemeral: true'));
  expect(trip.history).toEqual([]);
});
