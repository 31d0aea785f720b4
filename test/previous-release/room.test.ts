import { describe, expect, test } from '@jest/globals';
import { chatOf, type Chat } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, type Release } from './mixed-network.ts';

describe.each(BOTH_ROLES)('at a relay on %s', (_, one, other) => {
  async function room() {
    const network = new MixedNetwork();
    const { addresses } = (await network.relay(one)).node;
    const enter = (release: Release, name: string) =>
      network.page(release, name, { keepers: [], bootstrap: addresses });
    return { network, enter };
  }

  test('strangers of both releases meet in a room, and a newcomer gets its recent messages', async () => {
    const { network, enter } = await room();
    const join = async (release: Release, name: string): Promise<Chat> => {
      const chat = await chatOf(await enter(release, name), { hops: 7, hear: 'anybody', tell: 'anybody' });
      await network.settle();
      return chat;
    };
    const [ann, bob, cat] = [await join(one, 'Ann'), await join(other, 'Bob'), await join(other, 'Cat')];
    await network.settle(ann.say('a'), bob.say('b'), cat.say('c'));
    const [dan, eve] = [await join(one, 'Dan'), await join(other, 'Eve')];
    const heard = [ann, bob, cat, dan, eve].map(({ got }) => got.toSorted().join(''));
    expect(heard).toEqual(['bc', 'ac', 'ab', 'abc', 'abc']);
  });

  test('members of both releases exchange the bytes of a topic', async () => {
    const { network, enter } = await room();
    const got: string[] = [];
    const topics = [];
    for (const [release, name] of [[one, 'Ann'] as const, [other, 'Bob'] as const]) {
      const topic = await network.until((await enter(release, name)).node.join({ name: 'news' }));
      topic.messages$.subscribe((bytes) => got.push(`${name} got ${bytes.join()}`));
      topics.push(topic);
    }
    await network.settle();
    for (const [at, topic] of topics.entries()) await network.settle(topic.gossip(Uint8Array.of(at, 255)));
    expect(got).toEqual(['Bob got 0,255', 'Ann got 1,255']);
  });
});
