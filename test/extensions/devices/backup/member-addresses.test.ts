/** A restored device finds the members of its groups, also if no friend is online. */
import { expect, test } from '@jest/globals';
import { Timed } from '../../groups/support/timed.ts';

test.each(['Bob', 'Cat'])("%s's backup reaches a member on a private network who is no friend", async (name) => {
  const world = new Timed();
  const at = (host: string) => ({ transports: [world.network.transport(host)], listen: `memory://${host}` });
  const ann = await world.device('Ann', at('10.0.0.1'));
  await ann.open();
  const bob = await (await world.device('Bob', at('10.0.0.2'))).join(ann);
  const cat = await (await world.device('Cat', at('10.0.0.3'))).join(ann);
  await world.settle();
  // Only one of the two has dialled the other.
  const [maker, member] = name === 'Bob' ? [bob, cat] : [cat, bob];
  const backup = await maker.node.me.backup();
  for (const one of [ann, maker]) await one.stop();
  await member.say('later');
  const restored = await world.device(name, { backup });
  await world.settle();
  expect(restored.texts).toEqual(['later']);
});
