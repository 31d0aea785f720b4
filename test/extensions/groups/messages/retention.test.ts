/** A group keeps its chat up to a quota, which warns, refuses, and has ways out. */
import { expect, test } from '@jest/globals';
import { oldDevice } from '../support/previous-release.ts';
import { Timed, type Device } from '../support/timed.ts';

/** The chat gets half of `maxSavedBytes`: ten of these lines. */
const limits = { maxSavedBytes: 200_000, maxLogBytes: 2 ** 24 };
const lineOf = (number: number): string => `${number}`.padEnd(10_000);

async function sendLines(world: Timed, { trip }: Device, count: number): Promise<void> {
  for (let number = 0; number < count; number += 1) await world.until(trip.send(lineOf(number)));
  await world.settle();
}

async function fullGroup(): Promise<{ world: Timed; ann: Device }> {
  const world = new Timed();
  const ann = await world.device('Ann', { limits });
  await ann.open();
  await sendLines(world, ann, 10);
  return { world, ann };
}

test('a group keeps more than 10,000 messages, and opens with the latest 10,000', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  await world.until(Promise.all(Array.from({ length: 10_000 }, (_, number) => ann.trip.send(number))));
  await world.until(ann.trip.send(10_000));
  await ann.stop();
  await ann.start();
  expect([ann.texts.length, ann.texts[0], ann.trip.hasOlder]).toEqual([10_000, 1, true]);
  await ann.open();
  expect(ann.texts.length).toBe(10_000);
  await ann.trip.showOlder();
  expect([ann.texts[0], ann.trip.hasOlder]).toEqual([0, false]);

  await ann.stop();
  await ann.start({}, false);
  await ann.open({ retention: { messages: 20_000 } });
  expect(ann.texts.length).toBe(10_001);
});

test('the quota warns, then refuses a message and an edit, and the group opens again with all', async () => {
  const { world, ann } = await fullGroup();
  const refusal = { code: 'HEARSAY_TOO_LARGE', value: 'chat-full' };
  await expect(world.until(ann.trip.send('more'))).rejects.toMatchObject(refusal);
  await expect(world.until(ann.trip.edit(ann.trip.history[0]!.id, 'less'))).rejects.toMatchObject(refusal);
  expect(ann.eventNames).toEqual(['nearly-full', 'full']);
  await ann.stop();
  await ann.start({ limits });
  expect([ann.texts.length, ann.eventNames]).toEqual([10, ['nearly-full', 'full', 'full']]);
});

test.each<[string, (ann: Device, world: Timed) => Promise<unknown>]>([
  ['a take-back', ({ trip }, world) => world.until(trip.takeBack(trip.history[0]!.id))],
  ['a retention of messages', (ann) => ann.open({ retention: { messages: 5 } })],
  ['a retention of bytes', (ann) => ann.open({ retention: { bytes: 100_000 } })],
  ['a higher limit', (ann) => ann.stop().then(() => ann.start())],
])('%s lets a full group go on', async (_, wayOut) => {
  const { world, ann } = await fullGroup();
  await wayOut(ann, world);
  await world.until(ann.trip.send('more'));
  expect(ann.texts.at(-1)).toBe('more');
});

test('an empty retention ends a saved one', async () => {
  const world = new Timed();
  const [ann] = await world.group('Ann');
  await ann.open({ retention: { messages: 1 } });
  await ann.open({ retention: {} });
  await ann.stop();
  await sendLines(world, await ann.start(), 3);
  expect(ann.texts.length).toBe(3);
});

test('a member stores what one on 0.12 writes beyond the quota, and evicts only past the headroom', async () => {
  const world = new Timed();
  const ann = await oldDevice(world, 'Ann');
  await ann.open();
  const bob = await (await world.device('Bob', { limits })).join(ann);
  await bob.say('mine');
  await sendLines(world, ann, 14);
  expect([bob.texts.length, bob.eventNames]).toEqual([15, ['nearly-full', 'full']]);
  await sendLines(world, ann, 2);
  expect([bob.texts.length, bob.texts[0]]).toEqual([15, 'mine']);
});
