/** Taking back in a group that has messages of protocol v2 and of v3 in one log. */
import { expect, test } from '@jest/globals';
import { done, stopAll } from '../../roles/ranked.ts';
import { Timed, type Device } from '../../support/timed.ts';

const RAW = { keyEncoding: 'view', valueEncoding: 'view' } as const;

async function storedAt(device: Device, texts: readonly string[]): Promise<readonly string[]> {
  const values = await (await device.copyOfStore()).values<Uint8Array, Uint8Array>(RAW).all();
  return texts.filter((text) => values.some((value) => Buffer.from(value).includes(text)));
}

test('after an upgrade, a take-back hides a text of v2, and erases its edit and a text of v3', async () => {
  const world = new Timed(2);
  const [ann, bob] = await world.group('Ann', 'Bob');
  const texts = ['sent under v2', 'edited under v3', 'sent under v3'] as const;
  await ann.say(texts[0]);
  await done(world, ann.trip.upgrade());
  await done(world, ann.trip.edit(ann.trip.history[0]!.id, texts[1]));
  await ann.say(texts[2]);
  await done(world, Promise.all(ann.trip.history.map(({ id }) => ann.trip.takeBack(id))));
  await ann.say('stays');
  const cat = await (await world.device('Cat')).join(bob);
  for (const device of [ann, bob, cat])
    expect([device.texts, device.eventNames]).toEqual([['stays'], expect.not.arrayContaining(['two-faced'])]);
  await stopAll(ann, bob, cat);
  for (const device of [ann, bob, cat]) expect(await storedAt(device, texts)).toEqual([texts[0]]);
});
