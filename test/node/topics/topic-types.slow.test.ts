import { describe, expect, test } from '@jest/globals';
import { firstValueFrom, toArray } from 'rxjs';
import type { HearsayNode, JoinOptions, Published, Topic, TopicEvent } from '../../../src/index.ts';
import { ManualClock } from '../../support/clock.ts';
import { TestNetwork, befriend, next, type Remains, type TestOptions } from '../../support/nodes.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (given: Uint8Array | undefined): string => new TextDecoder().decode(given);

interface Pair {
  readonly network: TestNetwork;
  readonly ann: HearsayNode;
  readonly bob: HearsayNode;
  readonly atAnn: Topic;
  readonly atBob: Topic;
}

/** Two pals in a topic. */
async function pair(options: Partial<JoinOptions> = {}, nodeOptions: TestOptions = {}): Promise<Pair> {
  const network = new TestNetwork();
  const ann = await network.node('ann', nodeOptions);
  const bob = await network.node('bob', nodeOptions);
  const [atAnn, atBob] = (await Promise.all([ann, bob].map((node) => node.join({ name: 'chat', ...options })))) as [
    Topic,
    Topic,
  ];
  await befriend(ann, bob);
  return { network, ann, bob, atAnn, atBob };
}

function heardBy(topic: Topic): string[] {
  const heard: string[] = [];
  topic.messages$.subscribe((message) => heard.push(text(message)));
  return heard;
}

const hears = (topic: Topic, what: string): Promise<Uint8Array> =>
  next(topic.messages$, (message) => text(message) === what);

describe('gossip', () => {
  test('gossip reaches other nodes and not our own readers, and resolves with the receivers', async () => {
    const { ann, bob, atAnn, atBob } = await pair();
    const own = heardBy(atAnn);
    const second = await ann.join({ name: 'chat' });
    const beside = heardBy(second);
    const heard = hears(atBob, 'hi');
    expect(await atAnn.gossip(bytes('hi'))).toEqual({
      id: expect.stringMatching(/^[0-9a-f]{64}$/),
      accepted: true,
      sent: [bob.id],
      refused: [],
      passed: false,
    });
    await heard;
    expect([own, beside]).toEqual([[], []]);
  });

  test('sending the same bytes again is refused as `known`', async () => {
    const { atAnn, atBob } = await pair();
    const heard = heardBy(atBob);
    const { id } = await atAnn.gossip(bytes('once'));
    expect(await atAnn.gossip(bytes('once'))).toEqual({
      id,
      accepted: false,
      reason: 'known',
      sent: [],
      refused: [],
      passed: false,
    });
    const last = hears(atBob, 'last');
    const [first, again] = await Promise.all([
      atAnn.gossip(bytes('at once')),
      atAnn.gossip(bytes('at once')),
      atAnn.gossip(bytes('last')),
    ]);
    expect([first.accepted, again.reason]).toEqual([true, 'known']);
    await last;
    expect(heard).toEqual(['once', 'at once', 'last']);
    expect(await atBob.gossip(bytes('once'))).toMatchObject({ accepted: false, reason: 'known' });
  });

  test('with `repeat` the same bytes can be sent again, also to members without it', async () => {
    const { ann, atBob } = await pair();
    const atAnn = await ann.join({ name: 'chat', repeat: true });
    const heard = heardBy(atBob);
    const last = hears(atBob, 'last');
    for (const each of ['hi', 'hi', 'last']) expect(await atAnn.gossip(bytes(each))).toMatchObject({ accepted: true });
    await last;
    expect(heard).toEqual(['hi', 'hi', 'last']);
  });

  test('a message of maxMessageBytes arrives, and one more byte gives an error with both sizes', async () => {
    for (const repeat of [false, true]) {
      const { atAnn, atBob } = await pair({ repeat });
      const most = atAnn.maxMessageBytes;
      expect(most).toBe(65_504);
      const heard = next(atBob.messages$);
      await atAnn.gossip(new Uint8Array(most).fill(7));
      expect((await heard).length).toBe(most);
      await expect(atAnn.gossip(new Uint8Array(most + 1))).rejects.toMatchObject({
        code: 'HEARSAY_TOO_LARGE',
        message: expect.stringMatching(/65504 .*65505/),
      });
    }
  });

  test('maxMessageBytes can be lower, but not higher than a payload allows', async () => {
    const { ann } = await pair();
    const small = await ann.join({ name: 'chat', maxMessageBytes: 3 });
    await expect(small.gossip(bytes('four'))).rejects.toMatchObject({
      code: 'HEARSAY_TOO_LARGE',
      message: expect.stringMatching(/3 .*4/),
    });
    expect(await small.gossip(bytes('tre'))).toMatchObject({ accepted: true });
    await expect(ann.join({ name: 'chat', maxMessageBytes: 65_505 })).rejects.toMatchObject({
      code: 'HEARSAY_BAD_CONFIG',
      field: 'maxMessageBytes',
      message: expect.stringContaining('limits.maxPayloadBytes'),
    });
  });

  test('gossip refuses text and accepts an empty message', async () => {
    const { atAnn, atBob } = await pair();
    await expect(atAnn.gossip('hi' as unknown as Uint8Array)).rejects.toMatchObject({
      code: 'HEARSAY_BAD_DATA',
      message: expect.not.stringContaining('hi'),
    });
    const heard = next(atBob.messages$);
    await atAnn.gossip(new Uint8Array());
    expect((await heard).length).toBe(0);
  });

  test.each([bytes, (given: string) => Buffer.from(given)])(
    'changing the bytes after the call does not change the message: %#',
    async (make) => {
      const { atAnn, atBob } = await pair();
      const heard = next(atBob.messages$);
      const mine = make('before');
      const said = atAnn.gossip(mine);
      mine.fill(0);
      await said;
      expect(text(await heard)).toBe('before');
    },
  );

  test('a message travels as far as its author allows', async () => {
    const network = new TestNetwork();
    const nodes = await Promise.all(['a', 'b', 'c', 'd'].map((name) => network.node(name)));
    const topics = await Promise.all(nodes.map((node, i) => node.join({ name: 'chat', ...(i === 0 && { hops: 2 }) })));
    for (let i = 1; i < nodes.length; i += 1) await befriend(nodes[i - 1] as HearsayNode, nodes[i] as HearsayNode);
    const [a, b, c, d] = topics as [Topic, Topic, Topic, Topic];
    const heard = [b, c, d].map(heardBy);
    const near = hears(c, 'two hops');
    await a.gossip(bytes('two hops'));
    await near;
    const far = [hears(a, 'from c'), hears(d, 'from c')];
    await c.gossip(bytes('from c'));
    await Promise.all(far);
    expect(heard).toEqual([['two hops', 'from c'], ['two hops'], ['from c']]);
  });

  test('with `hops: 0` in the config gossip resolves with `silent`', async () => {
    const { atAnn, ann } = await pair();
    const other = await ann.run('other', {
      onPoke: ({ data }) => ({ type: 'poke', wire: '/c', peer: ann.id, agent: 'chat', mark: 'gossip-config', data }),
      onAgent: () => ({ type: 'fact', paths: ['/done'], mark: 'm', data: null }),
    });
    const done = next(other.watch('/done'));
    await other.poke('m', { hops: 0 });
    await done;
    expect(await atAnn.gossip(bytes('hush'))).toMatchObject({ accepted: false, reason: 'silent' });
  });
});

describe('without neighbours', () => {
  test('messages sent right after joining wait for the first neighbour and keep their order', async () => {
    const network = new TestNetwork();
    const ann = await network.node('ann');
    const bob = await network.node('bob');
    const atAnn = await ann.join({ name: 'chat' });
    const said = ['1', '2', '3'].map((each) => atAnn.gossip(bytes(each)));
    const atBob = await bob.join({ name: 'chat' });
    const heard = heardBy(atBob);
    const last = hears(atBob, '3');
    await befriend(ann, bob);
    expect((await Promise.all(said)).map(({ accepted, sent }) => [accepted, sent])).toEqual(
      [1, 2, 3].map(() => [true, [bob.id]]),
    );
    await last;
    expect(heard).toEqual(['1', '2', '3']);
  });

  test('after 10 s without a neighbour gossip resolves, and a neighbour that comes minutes later still gets the message', async () => {
    const network = new TestNetwork();
    const clock = new ManualClock();
    const ann = await network.node('ann', { clock });
    const atAnn = await ann.join({ name: 'chat' });
    let said: Published | undefined;
    void atAnn.gossip(bytes('hello?')).then((published) => (said = published));
    const startMs = clock.now();
    while (said === undefined) {
      clock.advance(1_000);
      await new Promise(setImmediate);
    }
    expect(said).toMatchObject({ accepted: true, sent: [] });
    expect(clock.now() - startMs).toBeGreaterThanOrEqual(10_000);
    clock.advance(5 * 60_000);
    const bob = await network.node('bob', { clock });
    const heard = hears(await bob.join({ name: 'chat' }), 'hello?');
    await befriend(ann, bob);
    await heard;
  });

  test('leaving before anybody comes ends the wait', async () => {
    const ann = await new TestNetwork().node('ann');
    const topic = await ann.join({ name: 'chat' });
    const said = topic.gossip(bytes('bye'));
    await topic.leave();
    expect(await said).toMatchObject({ accepted: true, sent: [] });
  });

  test('too many messages at once are refused as `overloaded`', async () => {
    const ann = await new TestNetwork().node('ann', { limits: { maxQueuedEvents: 2 } });
    const topic = await ann.join({ name: 'chat' });
    const said = ['1', '2', '3'].map((each) => topic.gossip(bytes(each)));
    expect(await said[2]).toMatchObject({ accepted: false, reason: 'overloaded' });
  });
});

describe('readers', () => {
  test('each reader gets all messages from its start on, and closing one does not affect the others', async () => {
    const { atAnn, atBob } = await pair();
    const [one, two] = [atBob.subscribe(), atBob.subscribe()];
    await atAnn.gossip(bytes('a'));
    expect(text((await one.next()).value)).toBe('a');
    one.close();
    const three = atBob.subscribe();
    const heard = hears(atBob, 'b');
    await atAnn.gossip(bytes('b'));
    await heard;
    expect(await one.next()).toEqual({ done: true, value: undefined });
    expect([text((await two.next()).value), text((await two.next()).value), text((await three.next()).value)]).toEqual([
      'a',
      'b',
      'b',
    ]);
  });

  test('`for await` reads the topic until we leave it', async () => {
    const { atAnn, atBob } = await pair();
    const read: string[] = [];
    const reading = (async () => {
      for await (const message of atBob) {
        read.push(text(message));
        if (read.length === 2) await atBob.leave();
      }
    })();
    await atAnn.gossip(bytes('a'));
    await atAnn.gossip(bytes('b'));
    await reading;
    expect(read).toEqual(['a', 'b']);
  });

  test.each([{ maxUnread: 3 }, { maxUnreadBytes: 3 }])(
    'a slow reader loses the oldest messages, learns how many, and does not delay others: %p',
    async (limits) => {
      const { atAnn, atBob } = await pair({}, { limits });
      const events: TopicEvent[] = [];
      atBob.events$.subscribe((event) => events.push(event));
      const slow = atBob.subscribe();
      const heard = heardBy(atBob);
      const last = hears(atBob, '9');
      for (let i = 0; i < 10; i += 1) await atAnn.gossip(bytes(`${i}`));
      await last;
      expect([heard.join(''), slow.lost]).toEqual(['0123456789', 7]);
      expect(events.some(({ type }) => type === 'Lagged')).toBe(false);
      expect(text((await slow.next()).value)).toBe('7');
      expect(events.at(-1)).toEqual({ type: 'Lagged', count: 7, subscription: slow });
      expect(text((await slow.next()).value)).toBe('8');
      expect(events.filter(({ type }) => type === 'Lagged')).toHaveLength(1);
    },
  );

  test('a slow reader also learns of lost messages when it is closed', async () => {
    const { atAnn, atBob } = await pair({}, { limits: { maxUnread: 1 } });
    const slow = atBob.subscribe();
    const lagged = next(atBob.events$, ({ type }) => type === 'Lagged');
    const last = hears(atBob, 'b');
    await atAnn.gossip(bytes('a'));
    await atAnn.gossip(bytes('b'));
    await last;
    slow.close();
    slow.close();
    expect(await lagged).toMatchObject({ count: 1 });
  });
});

describe('without a reader', () => {
  /** Returns once Bob's node has the messages. */
  async function say({ ann }: Pair, ...texts: string[]): Promise<void> {
    const topic = await ann.join({ name: 'chat' });
    for (const each of texts) await topic.gossip(bytes(each));
    await topic.leave();
  }

  test('messages wait for the next readers, and Missed counts those beyond maxUnread', async () => {
    const the = await pair({}, { limits: { maxUnread: 2 } });
    await say(the, 'a', 'b', 'c');
    await say(the, 'd');
    const missed = next(the.atBob.events$, ({ type }) => type === 'Missed');
    const [one, two] = [heardBy(the.atBob), heardBy(the.atBob)];
    await hears(the.atBob, 'd');
    expect([one, two, await missed]).toEqual([['c', 'd'], ['c', 'd'], { type: 'Missed', count: 2 }]);
  });

  test('a loop that stops early leaves the rest for the next reader, unless another one got it', async () => {
    const the = await pair();
    const readOne = async (): Promise<string | undefined> => {
      for await (const message of the.atBob) return text(message);
      return undefined;
    };
    await say(the, 'a', 'b', 'c');
    expect([await readOne(), await readOne()]).toEqual(['a', 'b']);
    const other = the.atBob.subscribe();
    const heard = next(the.atBob.messages$);
    expect(text(await heard)).toBe('c');
    other.close();
    await say(the, 'd');
    expect(await readOne()).toBe('d');
  });

  test('messages wait across a restart, and arrive once', async () => {
    const the = await pair();
    await say(the, 'a', 'b');
    const restart = async (node: HearsayNode): Promise<HearsayNode> => {
      await node.close();
      return the.network.node('bob', {}, (node as HearsayNode & { remains: Remains }).remains);
    };
    const bob = await restart(the.bob);
    const topic = await bob.join({ name: 'chat' });
    expect([text(await next(topic.messages$)), text(await next(topic.messages$))]).toEqual(['a', 'b']);
    const third = await restart(bob);
    const heard = next((await third.join({ name: 'chat' })).messages$);
    await the.atAnn.gossip(bytes('c'));
    expect(text(await heard)).toBe('c');
  });

  test('a reader that leaves in the middle of a stream gets the rest after joining again', async () => {
    const { atAnn, atBob, bob } = await pair();
    const texts = Array.from({ length: 200 }, (_, i) => `${i}`);
    const heard = heardBy(atBob);
    const left = new Promise((resolve) =>
      atBob.messages$.subscribe((one) => text(one) === '20' && resolve(atBob.leave())),
    );
    await Promise.all([left, ...texts.map((each) => atAnn.gossip(bytes(each)))]);
    const back = await bob.join({ name: 'chat' });
    const rest = heardBy(back);
    await hears(back, '199');
    expect([heard.length, [...heard, ...rest]]).toEqual([21, texts]);
  });
});

describe('events', () => {
  test('events$ emits Joined, each NeighborUp and NeighborDown, and Left, and completes', async () => {
    const network = new TestNetwork();
    const [ann, bob, cat] = [await network.node('ann'), await network.node('bob'), await network.node('cat')];
    const atAnn = await ann.join({ name: 'chat' });
    const all = firstValueFrom(atAnn.events$.pipe(toArray()));
    const down = (peer: string): Promise<TopicEvent> =>
      next(atAnn.events$, (event) => event.type === 'NeighborDown' && event.peer === peer);
    const atBob = await bob.join({ name: 'chat' });
    await befriend(ann, bob);
    await cat.join({ name: 'chat' });
    await befriend(ann, cat);
    expect(atAnn.neighbors).toEqual([bob.id, cat.id]);
    const left = down(bob.id);
    await atBob.leave();
    await left;
    const gone = down(cat.id);
    await cat.close();
    await gone;
    expect(atAnn.neighbors).toEqual([]);
    await atAnn.leave();
    expect(await all).toEqual([
      { type: 'Joined' },
      { type: 'NeighborUp', peer: bob.id },
      { type: 'NeighborUp', peer: cat.id },
      { type: 'NeighborDown', peer: bob.id, reason: 'left' },
      { type: 'NeighborDown', peer: cat.id, reason: expect.stringMatching(/^(?!kicked$)./) },
      { type: 'Left' },
    ]);
  });

  test('events$ starts with the current neighbours, or with Left if we have left', async () => {
    const { bob, ann, atAnn } = await pair();
    const events: TopicEvent[] = [];
    atAnn.events$.subscribe((event) => events.push(event));
    const second = await ann.join({ name: 'chat' });
    second.events$.subscribe((event) => events.push(event));
    expect(events).toEqual([1, 2].flatMap(() => [{ type: 'Joined' }, { type: 'NeighborUp', peer: bob.id }]));
    await atAnn.leave();
    expect(await firstValueFrom(atAnn.events$.pipe(toArray()))).toEqual([{ type: 'Left' }]);
  });
});

describe('joining and leaving', () => {
  test('joining twice shares the neighbours, and the node leaves with the last handle and reader', async () => {
    const { ann, atAnn, atBob, bob } = await pair();
    const second = await ann.join({ name: 'chat' });
    const reader = second.subscribe();
    const down = next(atBob.events$, ({ type }) => type === 'NeighborDown');
    await atAnn.leave();
    await atAnn.leave();
    await second.leave();
    expect(atBob.neighbors).toEqual([ann.id]);
    await atBob.gossip(bytes('still'));
    expect(text((await reader.next()).value)).toBe('still');
    reader.close();
    expect(await down).toEqual({ type: 'NeighborDown', peer: ann.id, reason: 'left' });
    await expect(atAnn.gossip(bytes('gone'))).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    expect(() => atAnn.subscribe()).toThrow(expect.objectContaining({ code: 'HEARSAY_CLOSED' }));
    expect(bob.peers).toEqual([ann.id]);
  });

  test('a message that we heard before leaving does not arrive again after rejoining', async () => {
    const { bob, atAnn, atBob } = await pair();
    const heard = hears(atBob, 'old');
    await atAnn.gossip(bytes('old'));
    await heard;
    const down = next(atAnn.events$, ({ type }) => type === 'NeighborDown');
    await Promise.all([atBob.leave(), down]);
    const back = await bob.join({ name: 'chat' });
    const again = heardBy(back);
    await next(atAnn.events$, ({ type }) => type === 'NeighborUp');
    const last = hears(back, 'new');
    expect(await atAnn.gossip(bytes('old'))).toMatchObject({ reason: 'known' });
    await atAnn.gossip(bytes('new'));
    await last;
    expect(again).toEqual(['new']);
  });

  test('leave waits until the neighbour has more messages than the link takes at once', async () => {
    const { atAnn, atBob, ann, bob } = await pair({}, { clock: new ManualClock() });
    const heard = heardBy(atBob);
    await Promise.all(Array.from({ length: 100 }, (_, i) => atAnn.gossip(new Uint8Array(50_000).fill(i))));
    await atAnn.leave();
    await ann.close();
    await bob.close();
    expect(heard).toHaveLength(100);
  });

  test('leave reports what a neighbour has not acknowledged within limits.closeTimeoutMs, before Left', async () => {
    const clock = new ManualClock();
    const { atAnn, bob, network } = await pair({}, { clock });
    const events = firstValueFrom(atAnn.events$.pipe(toArray()));
    network.memory.stall('bob');
    await atAnn.gossip(bytes('stuck'));
    const leaving = atAnn.leave();
    await new Promise(setImmediate);
    clock.advance(3_000);
    await leaving;
    expect((await events).slice(-2)).toEqual([{ type: 'Undelivered', peer: bob.id, count: 1 }, { type: 'Left' }]);
  });

  test.each(['during', 'before'])('leave names a neighbour whose link breaks %s the wait', async (when) => {
    const { atAnn, bob, network } = await pair({}, { clock: new ManualClock() });
    const events = firstValueFrom(atAnn.events$.pipe(toArray()));
    network.memory.stall('bob');
    await atAnn.gossip(bytes('stuck'));
    const over = when === 'during' ? atAnn.leave() : next(atAnn.events$, ({ type }) => type === 'NeighborDown');
    await new Promise(setImmediate);
    network.memory.cut('ann', 'bob');
    await over;
    await atAnn.leave();
    expect(await events).toContainEqual({ type: 'Undelivered', peer: bob.id, count: 1 });
  });

  test('leave does not name a neighbour that heard the message and closed its node', async () => {
    const { atAnn, atBob, bob } = await pair({}, { clock: new ManualClock() });
    const events = firstValueFrom(atAnn.events$.pipe(toArray()));
    const down = next(atAnn.events$, ({ type }) => type === 'NeighborDown');
    await Promise.all([hears(atBob, 'bye'), atAnn.gossip(bytes('bye'))]);
    await Promise.all([bob.close(), down]);
    await atAnn.leave();
    expect((await events).map(({ type }) => type)).not.toContain('Undelivered');
  });

  test('joining and leaving the same topic at the same time works', async () => {
    const network = new TestNetwork();
    const ann = await network.node('ann');
    const join = (): Promise<Topic> => ann.join({ name: 'chat' });
    const [one, two] = await Promise.all([join().then(async (topic) => (await topic.leave(), topic)), join()]);
    await expect(one.gossip(bytes('x'))).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    const leaving = two.leave();
    const three = await join();
    await leaving;
    expect(three.neighbors).toEqual([]);
    await expect(ann.run('chat', {})).rejects.toMatchObject({ code: 'HEARSAY_ALREADY_RUNNING' });
    await three.leave();
    await (await ann.run('chat', {})).close();
  });

  test.each<{ name: string; options: object; code: string; field: string }>([
    { name: 'an unknown option', options: { hop: 1 }, code: 'HEARSAY_BAD_CONFIG', field: 'hop' },
    { name: 'a missing name', options: { name: undefined }, code: 'HEARSAY_BAD_CONFIG', field: 'name' },
    { name: 'a name that is too long', options: { name: 'n'.repeat(65) }, code: 'HEARSAY_BAD_CONFIG', field: 'name' },
    {
      name: 'the name of an agent that every node runs',
      options: { name: 'pals' },
      code: 'HEARSAY_ALREADY_RUNNING',
      field: 'name',
    },
    {
      name: 'bootstrap that is not a list',
      options: { bootstrap: 'ws://a' },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'bootstrap',
    },
    { name: 'an invalid address', options: { bootstrap: ['a:1'] }, code: 'HEARSAY_BAD_ADDRESS', field: 'address' },
    { name: '0 hops', options: { hops: 0 }, code: 'HEARSAY_BAD_CONFIG', field: 'hops' },
    { name: '16 hops', options: { hops: 16 }, code: 'HEARSAY_BAD_CONFIG', field: 'hops' },
    {
      name: 'a maxMessageBytes of 0',
      options: { maxMessageBytes: 0 },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'maxMessageBytes',
    },
    { name: 'a repeat that is not a boolean', options: { repeat: 1 }, code: 'HEARSAY_BAD_CONFIG', field: 'repeat' },
  ])('join rejects $name', async ({ options, code, field }) => {
    const ann = await new TestNetwork().node('ann');
    await expect(ann.join({ name: 'chat', ...options } as JoinOptions)).rejects.toMatchObject({ code, field });
    // The name is still free.
    await (await ann.run('chat', {})).close();
  });

  test('join rejects the name of a running agent', async () => {
    const ann = await new TestNetwork().node('ann');
    const app = await ann.run('chat', {});
    await expect(ann.join({ name: 'chat' })).rejects.toMatchObject({ code: 'HEARSAY_ALREADY_RUNNING' });
    await app.close();
    await (await ann.join({ name: 'chat' })).leave();
  });

  test('closing the node leaves its topics and ends their readers, and join then fails', async () => {
    const { ann, atAnn } = await pair();
    const events = firstValueFrom(atAnn.events$.pipe(toArray()));
    const reader = atAnn.subscribe();
    const reading = reader.next();
    const late = expect(ann.join({ name: 'late' })).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    await ann.close();
    expect(await reading).toEqual({ done: true, value: undefined });
    expect((await events).at(-1)).toEqual({ type: 'Left' });
    await late;
    await expect(ann.join({ name: 'chat' })).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  });
});
