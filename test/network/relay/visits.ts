/** Ann and her friends, who can be reached only at the app's relay, on a network in memory. */
import type { Transport } from '../../../src/gossip.ts';
import { befriend, newRemains, type Remains, type TestNetwork, type TestOptions } from '../../support/core-nodes.ts';
import { until } from '../../support/until.ts';

/** They have met at the relay `url`, and all have left. `dials` has the paths that Ann dials from now on. */
export async function afterMeeting(network: TestNetwork, url: string, count: number) {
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
    await until(() => node.addresses.length > 0, node.events$);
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
