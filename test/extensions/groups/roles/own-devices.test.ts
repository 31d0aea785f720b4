/** Groups of protocol v3 on a person's further devices. */
import { expect, test } from '@jest/globals';
import { Timed } from '../support/timed.ts';
import { done, rankedGroup, startAll } from './ranked.ts';

test('a device that is linked gets a group of protocol v3 at once, and no warning', async () => {
  const world = new Timed();
  const [laptop] = await rankedGroup(world, 'Ann');
  await laptop.say('hello');
  const phone = await world.device('Ann', { link: await laptop.newLink() });
  expect(phone.texts).toEqual(['hello']);
  await done(world, laptop.node.group('club'));
  expect([phone.node.groups, laptop.events, phone.events]).toEqual([['club', 'trip'], [], []]);
});

test('a private group with roles does not give way to one of the same name without', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  const world = new Timed();
  const laptop = await world.device('Ann');
  const phone = await laptop.link();
  await phone.stop();
  for (const name of names) await (await laptop.node.group(name)).send('laptop');
  await laptop.stop();
  await phone.start({ groupProtocol: 2 });
  for (const name of names) await (await phone.node.group(name)).send('phone');
  await startAll(world, laptop);
  for (const { node } of [laptop, phone]) {
    expect(node.groups).toEqual(names);
    for (const name of names) {
      const { history, people } = await node.group(name);
      expect([history.map(({ data }) => data).sort(), people[0]!.role]).toEqual([['laptop', 'phone'], 'owner']);
    }
  }
});
