/** The dials of a node whose friends can be reached only at the app's relay. */
import { expect, test } from '@jest/globals';
import type { HearsayNode, Transport } from '../../../src/index.ts';
import { befriend, newRemains, next, TestNetwork, type Remains, type TestOptions } from '../../support/nodes.ts';

/** Ann and her friends have met at a relay, and all have left. */
async function stage(count: number) {
  const network = new TestNetwork();
  const { listen: url } = (await network.node('relay', { relay: 'anybody' })).remains;
  const dials: string[] = [];
  const visit = async (name: string, remains: Remains = newRemains(name), options: TestOptions = {}) => {
    const inner = network.memory.transport(name);
    const dial: Transport['dial'] = (address, ...others) => {
      if (name === 'ann') dials.push(address.slice(url.length));
      return inner.dial(address, ...others);
    };
    const transports = [{ ...inner, dial }];
    const node = await network.node(
      name,
      { listen: false, direct: false, bootstrap: [url], transports, ...options },
      remains,
    );
    await until(node, () => node.addresses.length > 0);
    return node;
  };
  const ann = await visit('ann');
  const friends: Remains[] = [];
  while (friends.length < count) {
    const friend = await visit('friend');
    await befriend(friend, ann);
    await friend.close();
    friends.push(friend.remains);
  }
  await ann.close();
  dials.length = 0;
  return { visit, dials, ann: ann.remains, friends };
}

async function until(node: HearsayNode, holds: () => boolean): Promise<void> {
  while (!holds()) await next(node.events$);
}

test.each([256, 4])('a node dials its relay before its friends, with room for %i links', async (maxLinks) => {
  const { visit, dials, ann } = await stage(4);
  await visit('ann', ann, { limits: { maxLinks } });
  expect(dials[0]).toBe('');
});
