/** Real gossipsub on one side, whole nodes on the other. */
import { expect, test } from '@jest/globals';
import { gossipsub, TopicValidatorResult, type GossipSub, type GossipsubOpts } from '@libp2p/gossipsub';
import type { Libp2p } from 'libp2p';
import { fromEvent, map, share, type Observable } from 'rxjs';
import type { Topic } from '../../../src/index.ts';
import { bridgeGossipsub } from '../../../src/integrations/libp2p/index.ts';
import { befriend, next, TestNetwork } from '../../support/nodes.ts';
import { startLibp2p } from './libp2p-nodes.ts';

type Speaker = Libp2p<{ pubsub: GossipSub }>;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (given: Uint8Array): string => new TextDecoder().decode(given);

/** Remembers what an end hears. */
function ear(messages$: Observable<Uint8Array>): { readonly heard: string[]; hears(what: string): Promise<unknown> } {
  const heard: string[] = [];
  const texts$ = messages$.pipe(map(text), share());
  texts$.subscribe((each) => heard.push(each));
  return { heard, hears: (what) => (heard.includes(what) ? Promise.resolve() : next(texts$, (each) => each === what)) };
}

const messagesOf = ({ services: { pubsub } }: Speaker): Observable<Uint8Array> =>
  fromEvent(pubsub as never, 'message').pipe(map((event) => (event as CustomEvent<{ data: Uint8Array }>).detail.data));

/** Libp2p nodes that know each other and are all in the topic `news`. */
async function speakers(count: number, options: Partial<GossipsubOpts> = {}): Promise<Speaker[]> {
  const all: Speaker[] = [];
  for (let i = 0; i < count; i += 1) {
    const one = await startLibp2p<{ pubsub: GossipSub }>(undefined, { pubsub: gossipsub(options) });
    one.services.pubsub.subscribe('news');
    for (const other of all) await one.dial(other.getMultiaddrs());
    all.push(one);
  }
  for (const {
    services: { pubsub },
  } of all) {
    while (pubsub.getSubscribers('news').length < count - 1)
      await next(fromEvent(pubsub as never, 'subscription-change'));
  }
  return all;
}

/** The topic `news` at friends, each of whom knows all others. */
async function friends(count: number): Promise<Topic[]> {
  const network = new TestNetwork();
  const nodes = [];
  for (let i = 0; i < count; i += 1) {
    const node = await network.node(`n${i}`);
    for (const other of nodes) await befriend(other, node);
    nodes.push(node);
  }
  return Promise.all(nodes.map((node) => node.join({ name: 'news' })));
}

test('messages cross both ways, also to the readers on the bridge itself', async () => {
  const [ann, bob] = (await friends(2)) as [Topic, Topic];
  const [zoe, atBob] = (await speakers(2)) as [Speaker, Speaker];
  const across = bridgeGossipsub(bob, atBob);
  const [annHears, bobHears, zoeHears] = [ear(ann.messages$), ear(bob.messages$), ear(messagesOf(zoe))];
  await zoe.services.pubsub.publish('news', bytes('from gossipsub'));
  await Promise.all([annHears.hears('from gossipsub'), bobHears.hears('from gossipsub')]);
  await ann.gossip(bytes('from hearsay'));
  await zoeHears.hears('from hearsay');
  await across.close();
  expect([annHears.heard, zoeHears.heard, across.crossed, across.dropped]).toEqual([
    ['from gossipsub'],
    ['from hearsay'],
    2,
    0,
  ]);
  expect(atBob.services.pubsub.getTopics()).toEqual(['news']);
});

test.each<[ids: string, options: Partial<GossipsubOpts>, waitMs: number]>([
  ['content, as they come', { msgIdFn: ({ data }) => data }, 0],
  ['author, if one of the bridges waits for the other', {}, 60_000],
])(
  'two bridges between the same networks repeat nothing when gossipsub tells messages by %s',
  async (_ids, options, waitMs) => {
    const [ann, bob, dan] = (await friends(3)) as [Topic, Topic, Topic];
    const [zoe, atBob, atDan] = (await speakers(3, options)) as [Speaker, Speaker, Speaker];
    const [annHears, zoeHears, danHears] = [ear(ann.messages$), ear(messagesOf(zoe)), ear(messagesOf(atDan))];
    const bridges = [bridgeGossipsub(bob, atBob), bridgeGossipsub(dan, atDan, { waitMs })];
    await zoe.services.pubsub.publish('news', bytes('from gossipsub'));
    await ann.gossip(bytes('from hearsay'));
    await Promise.all([annHears.hears('from gossipsub'), zoeHears.hears('from hearsay')]);
    if (waitMs > 0) await danHears.hears('from hearsay');
    // Nobody waits any longer. What they would repeat comes before their last words.
    for (const bridge of bridges) await bridge.close();
    for (const [i, topic] of [bob, dan].entries()) await topic.gossip(bytes(`end ${i}`));
    for (const [i, libp2p] of [atBob, atDan].entries()) await libp2p.services.pubsub.publish('news', bytes(`end ${i}`));
    for (const end of ['end 0', 'end 1']) await Promise.all([annHears.hears(end), zoeHears.hears(end)]);
    expect([annHears.heard.sort(), zoeHears.heard.sort()]).toEqual([
      ['end 0', 'end 1', 'from gossipsub'],
      ['end 0', 'end 1', 'from hearsay'],
    ]);
  },
);

test('a libp2p node may stop before the bridge to it closes, and no bridge leads to one that has stopped', async () => {
  const [ann] = (await friends(1)) as [Topic];
  const libp2p = await startLibp2p<{ pubsub: GossipSub }>(undefined, { pubsub: gossipsub() });
  const across = bridgeGossipsub(ann, libp2p);
  await libp2p.stop();
  await across.close();
  expect(() => bridgeGossipsub(ann, libp2p)).toThrow('Start your libp2p node before you connect a bridge to it.');
});

test('what the validator of the gossipsub topic does not accept does not cross, in either direction', async () => {
  const [ann, bob] = (await friends(2)) as [Topic, Topic];
  const [zoe, atBob] = (await speakers(2)) as [Speaker, Speaker];
  atBob.services.pubsub.topicValidators.set('news', (_peer, { data }) =>
    text(data).startsWith('spam') ? TopicValidatorResult.Reject : TopicValidatorResult.Accept,
  );
  const across = bridgeGossipsub(bob, atBob);
  const [annHears, zoeHears] = [ear(ann.messages$), ear(messagesOf(zoe))];
  const dropped = next(across.events$, ({ type }) => type === 'Dropped');
  for (const word of ['spam', 'news']) await zoe.services.pubsub.publish('news', bytes(`${word} of zoe`));
  for (const word of ['spam', 'news']) await ann.gossip(bytes(`${word} of ann`));
  await Promise.all([annHears.hears('news of zoe'), zoeHears.hears('news of ann')]);
  expect([annHears.heard, zoeHears.heard]).toEqual([['news of zoe'], ['news of ann']]);
  expect(await dropped).toMatchObject({
    to: 'news',
    reason: 'failed',
    error: { code: 'HEARSAY_REFUSED', value: 'reject' },
  });
});

test('a bridge that waits for another one holds a thousand messages, and tells of those that it drops', async () => {
  const [ann] = (await friends(1)) as [Topic];
  const [zoe, atAnn] = (await speakers(2)) as [Speaker, Speaker];
  const across = bridgeGossipsub(ann, atAnn, { waitMs: 60_000 });
  const dropped = next(across.events$, ({ type }) => type === 'Dropped');
  for (let i = 0; i <= 1_000; i += 1) await zoe.services.pubsub.publish('news', bytes(String(i)));
  expect(await dropped).toMatchObject({ to: 'news', reason: 'overloaded' });
  await across.close();
  expect([across.crossed, across.dropped]).toEqual([1_000, 1]);
});

test('bytes that gossipsub refused cross when they are sent again', async () => {
  const topic = await (await new TestNetwork().node('ann')).join({ name: 'news', repeat: true });
  const [zoe, gateway] = (await speakers(2)) as [Speaker, Speaker];
  const { topicValidators } = gateway.services.pubsub;
  topicValidators.set('news', () => TopicValidatorResult.Ignore);
  const dropped = next(bridgeGossipsub(topic, gateway).events$);
  const zoeHears = ear(messagesOf(zoe));
  void topic.gossip(bytes('alarm'));
  expect(await dropped).toMatchObject({ type: 'Dropped', reason: 'failed' });
  topicValidators.delete('news');
  void topic.gossip(bytes('alarm'));
  await zoeHears.hears('alarm');
});

test('the subscription to gossipsub survives a restart of libp2p, and ends with the last bridge', async () => {
  const [topic] = (await friends(1)) as [Topic];
  const gateway = await startLibp2p<{ pubsub: GossipSub }>(undefined, { pubsub: gossipsub() });
  const [first, second] = [bridgeGossipsub(topic, gateway), bridgeGossipsub(topic, gateway)];
  const topics = (): string[] => gateway.services.pubsub.getTopics();
  await first.close();
  expect(topics()).toEqual(['news']);
  await gateway.stop();
  await gateway.start();
  expect(topics()).toEqual(['news']);
  await second.close();
  expect(topics()).toEqual([]);
});
