import { describe, expect, test } from '@jest/globals';
import { firstValueFrom, toArray } from 'rxjs';
import {
  bridge,
  type Bridge,
  type BridgeEvent,
  type HearsayNode,
  type JoinOptions,
  type Topic,
} from '../../../src/index.ts';
import { ManualClock } from '../../support/clock.ts';
import { TestNetwork, befriend, next } from '../../support/nodes.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (given: Uint8Array): string => new TextDecoder().decode(given);
const changed =
  (by: string) =>
  (given: Uint8Array): Uint8Array =>
    bytes(text(given) + by);

/** Collects the messages that a topic emits, and can wait for one. */
function ear(topic: Topic): { readonly heard: string[]; hears(what: string): Promise<unknown> } {
  const heard: string[] = [];
  topic.messages$.subscribe((message) => heard.push(text(message)));
  return {
    heard,
    hears: (what) =>
      heard.includes(what) ? Promise.resolve() : next(topic.messages$, (message) => text(message) === what),
  };
}

async function nodes(count: number, pals: 'chain' | 'all' = 'chain'): Promise<HearsayNode[]> {
  const network = new TestNetwork();
  const made: HearsayNode[] = [];
  for (let i = 0; i < count; i += 1) {
    const node = await network.node(`n${i}`);
    for (const other of pals === 'all' ? made : made.slice(-1)) await befriend(other, node);
    made.push(node);
  }
  return made;
}

/** An element that must exist. */
const at = <T>(list: readonly T[], index: number): T => list[index] as T;

async function join(node: HearsayNode, names: readonly string[], options: Partial<JoinOptions> = {}): Promise<Topic[]> {
  return Promise.all(names.map((name) => node.join({ name, ...options })));
}

/** A chain of three nodes: Ann is in topic `a`, Cat in `b`, and Bob, with the bridge, in both. */
async function acrossOne(
  options: Partial<JoinOptions> = {},
): Promise<{ atAnn: Topic; a: Topic; b: Topic; atCat: Topic }> {
  const [ann, bob, cat] = (await nodes(3)) as [HearsayNode, HearsayNode, HearsayNode];
  const [atAnn, atCat] = [await ann.join({ name: 'a', ...options }), await cat.join({ name: 'b', ...options })];
  const [a, b] = (await join(bob, ['a', 'b'], options)) as [Topic, Topic];
  return { atAnn, a, b, atCat };
}

describe('one way', () => {
  test('a bridge copies messages to the other topic and to its readers on this node, and none back', async () => {
    const { atAnn, a, b, atCat } = await acrossOne();
    const across = bridge(a, b);
    const [ears, catEars, annEars] = [ear(b), ear(atCat), ear(atAnn)];
    await atAnn.gossip(bytes('over'));
    await catEars.hears('over');
    await atCat.gossip(bytes('stays'));
    await ears.hears('stays');
    await atAnn.gossip(bytes('last'));
    await catEars.hears('last');
    expect([ears.heard, catEars.heard, annEars.heard, across.crossed]).toEqual([
      ['over', 'stays', 'last'],
      ['over', 'last'],
      [],
      2,
    ]);
  });

  test('messages of the node itself cross, and its own readers do not get them', async () => {
    const { a, b, atCat } = await acrossOne();
    bridge(a, b);
    const [ears, catEars] = [ear(b), ear(atCat)];
    await a.gossip(bytes('mine'));
    await catEars.hears('mine');
    expect(ears.heard).toEqual([]);
  });

  test('`filter` selects the messages that cross, and `map` changes them', async () => {
    const { atAnn, a, b, atCat } = await acrossOne();
    bridge(a, b, { filter: (message) => message.length < 6, map: changed('!') });
    const catEars = ear(atCat);
    for (const each of ['short', 'too long', 'last']) await atAnn.gossip(bytes(each));
    await catEars.hears('last!');
    expect(catEars.heard).toEqual(['short!', 'last!']);
  });

  test('a message crosses several bridges on one node', async () => {
    const [ann, bob] = (await nodes(2)) as [HearsayNode, HearsayNode];
    const [a, b, c] = (await join(ann, ['a', 'b', 'c'])) as [Topic, Topic, Topic];
    const [atA, , atC] = (await join(bob, ['a', 'b', 'c'])) as [Topic, Topic, Topic];
    bridge(a, b);
    bridge(b, c);
    const ears = ear(atC);
    await atA.gossip(bytes('heard'));
    await ears.hears('heard');
    await a.gossip(bytes('said'));
    await ears.hears('said');
    expect(ears.heard).toEqual(['heard', 'said']);
  });

  test('without neighbours in the other topic, a message waits, and then reaches the readers on this node', async () => {
    const network = new TestNetwork();
    const clock = new ManualClock();
    const ann = await network.node('ann', { clock });
    const bob = await network.node('bob', { clock });
    await befriend(ann, bob);
    const [a, b] = (await join(ann, ['a', 'b'])) as [Topic, Topic];
    const atBob = await bob.join({ name: 'a' });
    bridge(a, b);
    const [aEars, bEars] = [ear(a), ear(b)];
    await atBob.gossip(bytes('anybody?'));
    await aEars.hears('anybody?');
    expect(bEars.heard).toEqual([]);
    clock.advance(10_000);
    await bEars.hears('anybody?');
  });

  test('a message that cannot cross is counted and reported, and the bridge works on', async () => {
    const { atAnn, a, b, atCat } = await acrossOne();
    const boom = new Error('boom');
    const across = bridge(a, b, {
      filter: (message) => {
        if (text(message) === 'throws') throw boom;
        return true;
      },
      map: (message) =>
        text(message) === 'grows'
          ? new Uint8Array(b.maxMessageBytes + 1)
          : text(message) === 'turns'
            ? ('text' as unknown as Uint8Array)
            : message,
    });
    const events: BridgeEvent[] = [];
    across.events$.subscribe((event) => events.push(event));
    const catEars = ear(atCat);
    for (const each of ['throws', 'grows', 'turns', 'last']) await atAnn.gossip(bytes(each));
    await catEars.hears('last');
    expect(events.slice(0, 3)).toEqual([
      { type: 'Dropped', to: 'b', reason: 'failed', error: boom },
      { type: 'Dropped', to: 'b', reason: 'too-large' },
      { type: 'Dropped', to: 'b', reason: 'failed', error: expect.objectContaining({ code: 'HEARSAY_BAD_DATA' }) },
    ]);
    expect([across.crossed, across.dropped, catEars.heard]).toEqual([1, 3, ['last']]);
  });

  test('a bridge ends when it is closed or one topic is left, and leaves no topic itself', async () => {
    const { atAnn, a, b, atCat } = await acrossOne();
    const across = bridge(a, b);
    const catEars = ear(atCat);
    await across.close();
    await across.close();
    const aEars = ear(a);
    await atAnn.gossip(bytes('no more'));
    await aEars.hears('no more');
    for (const handle of [a, b]) {
      const another = bridge(a, b);
      const over = firstValueFrom(another.events$.pipe(toArray()));
      await handle.leave();
      expect(await over).toEqual([]);
    }
    expect(catEars.heard).toEqual([]);
  });

  test.each<{ name: string; make: (a: Topic, b: Topic) => Promise<Bridge> | Bridge; field: string }>([
    { name: 'a topic and itself', make: (a) => bridge(a, a), field: 'to' },
    { name: 'an object that is not a topic', make: (a) => bridge({} as Topic, a), field: 'from' },
    { name: 'undefined', make: (a) => bridge(a, undefined as unknown as Topic), field: 'to' },
  ])('bridge throws for $name', async ({ make, field }) => {
    const [a, b] = (await join(at(await nodes(1), 0), ['a', 'b'])) as [Topic, Topic];
    expect(() => make(a, b)).toThrow(expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field }));
  });
});

describe('both ways', () => {
  test('bridge.both copies messages both ways, once', async () => {
    const { atAnn, a, b, atCat } = await acrossOne();
    bridge.both(a, b, { there: { filter: (message) => text(message) !== 'not there' } });
    const [annEars, catEars] = [ear(atAnn), ear(atCat)];
    await atAnn.gossip(bytes('not there'));
    await atAnn.gossip(bytes('there'));
    await catEars.hears('there');
    await atCat.gossip(bytes('back'));
    await annEars.hears('back');
    expect([annEars.heard, catEars.heard]).toEqual([['back'], ['there']]);
  });
});

/**
 * Each message comes from another speaker, and all others hear it before the next. By the end any duplicates would have
 * arrived.
 */
async function flood(speakers: readonly Topic[], ears: readonly ReturnType<typeof ear>[]): Promise<string[]> {
  const said = ['one', 'two', 'three'];
  for (const [i, what] of said.entries()) {
    const speaker = at(speakers, i % speakers.length);
    await speaker.gossip(bytes(what));
    await Promise.all(ears.map((each) => (each === at(ears, i % speakers.length) ? undefined : each.hears(what))));
  }
  return said;
}

describe('loops of bridges', () => {
  test.each([{ repeat: false }, { repeat: true }])(
    'two bridges between the same topics deliver each message once: %p',
    async (options) => {
      const [ann, bob, cat, dan] = (await nodes(4, 'all')) as [HearsayNode, HearsayNode, HearsayNode, HearsayNode];
      const bridges: Bridge[] = [];
      for (const node of [bob, cat])
        bridges.push(bridge.both(...((await join(node, ['a', 'b'], options)) as [Topic, Topic])));
      const members = [await ann.join({ name: 'a', ...options }), await dan.join({ name: 'b', ...options })];
      await Promise.all(members.map((topic) => next(topic.events$, () => topic.neighbors.length === 2)));
      const ears = members.map(ear);
      const said = await flood(members, ears);
      // Each of the three messages crossed one bridge or both, and none came back.
      expect(ears.map(({ heard }) => heard)).toEqual([[said[1]], [said[0], said[2]]]);
      const crossed = bridges.reduce((sum, each) => sum + each.crossed, 0);
      expect(crossed).toBeGreaterThanOrEqual(3);
      expect(crossed).toBeLessThanOrEqual(6);
      expect(bridges.map((each) => each.dropped)).toEqual([0, 0]);
    },
  );

  test.each([
    { where: 'on four nodes', apart: true },
    { where: 'on one node', apart: false },
  ])('a ring of four topics with bridges $where delivers each message once', async ({ apart }) => {
    const names = ['a', 'b', 'c', 'd'];
    const made = await nodes(8, 'all');
    const bridges: Bridge[] = [];
    const members: Topic[] = [];
    for (const [i, name] of names.entries()) members.push(await at(made, i).join({ name }));
    for (let i = 0; i < 4; i += 1) {
      const ends = (await join(at(made, apart ? 4 + i : 4), [at(names, i), at(names, (i + 1) % 4)])) as [Topic, Topic];
      bridges.push(bridge.both(...ends));
    }
    await Promise.all(members.map((topic) => next(topic.events$, () => topic.neighbors.length === (apart ? 2 : 1))));
    const ears = members.map(ear);
    const said = await flood(members, ears);
    expect(ears.map(({ heard }) => heard)).toEqual(names.map((_, member) => said.filter((__, i) => i !== member)));
    // Each message crosses into three topics, from one side or both.
    const crossed = bridges.reduce((sum, each) => sum + each.crossed, 0);
    expect(crossed).toBeGreaterThanOrEqual(9);
    expect(crossed).toBeLessThanOrEqual(24);
  });

  test('a message that changes at every bridge stops when it has no hops left', async () => {
    const { atAnn, a, b, atCat } = await acrossOne();
    const round = bridge.both(a, b, { there: { map: changed('>') }, back: { map: changed('<') } });
    const over = next(round.events$, ({ type }) => type === 'Dropped');
    const [annEars, catEars] = [ear(atAnn), ear(atCat)];
    await atAnn.gossip(bytes('x'));
    expect(await over).toMatchObject({ reason: 'no-hops' });
    await round.close();
    // Of 15 hops, 14 are left at the bridge, and one after 13 crossings.
    expect([round.crossed, round.dropped]).toEqual([13, 1]);
    await b.gossip(bytes('last'));
    await catEars.hears('last');
    await a.gossip(bytes('last'));
    await annEars.hears('last');
    expect(new Set(catEars.heard).size).toBe(catEars.heard.length);
    expect([annEars.heard.length, catEars.heard.length]).toEqual([7, 8]);
  });
});

describe('closing', () => {
  const texts = Array.from({ length: 200 }, (_, i) => String(i));

  test.each(['node', 'source', 'bridge'] as const)(
    'messages that were sent before the %s closes cross both bridges of a chain',
    async (what) => {
      const [bob, cat] = (await nodes(2)) as [HearsayNode, HearsayNode];
      const atCat = await cat.join({ name: 'c' });
      const [c, b, a] = (await join(bob, ['c', 'b', 'a'])) as [Topic, Topic, Topic];
      await next(c.events$, ({ type }) => type === 'NeighborUp');
      const [first, second] = [bridge(a, b), bridge(b, c)];
      const catEars = ear(atCat);
      const sending = texts.map((one) => a.gossip(bytes(one)));
      const ends = { node: () => bob.close(), source: () => a.leave(), bridge: () => first.close() };
      await ends[what]();
      await first.close();
      await second.close();
      expect([first.crossed, first.dropped, second.crossed, second.dropped]).toEqual([200, 0, 200, 0]);
      await catEars.hears('199');
      await bob.close();
      expect((await Promise.all(sending)).every(({ accepted }) => accepted)).toBe(true);
    },
  );

  test('messages that were sent before the other topic is left reach its neighbours', async () => {
    const { a, b, atCat } = await acrossOne();
    await next(b.events$, ({ type }) => type === 'NeighborUp');
    const [across, catEars] = [bridge(a, b), ear(atCat)];
    await Promise.all([...texts.map((one) => a.gossip(bytes(one))), b.leave()]);
    await catEars.hears('199');
    expect([across.crossed, across.dropped]).toEqual([200, 0]);
  });

  test('a message that is sent after the call of close does not cross', async () => {
    const { a, b } = await acrossOne();
    const across = bridge(a, b);
    await Promise.all([a.gossip(bytes('before')), across.close(), a.gossip(bytes('after'))]);
    expect([across.crossed, across.dropped]).toEqual([1, 0]);
  });
});

describe('guards', () => {
  test.each<[string, () => unknown, number]>([
    ['null', () => null, 0],
    ['nothing', () => undefined, 0],
    ['a promise', () => Promise.resolve(false), 1],
    ['a rejected promise', () => Promise.reject(new Error('no')), 1],
  ])('a message does not cross if the filter returns %s', async (_, answer, dropped) => {
    const { atAnn, a, b, atCat } = await acrossOne();
    const across = bridge(a, b, { filter: (given) => (text(given) === 'public' || answer()) as boolean });
    const cat = ear(atCat);
    await atAnn.gossip(bytes('private'));
    await atAnn.gossip(bytes('public'));
    await cat.hears('public');
    expect([cat.heard, across.dropped]).toEqual([['public'], dropped]);
  });

  test('a filter in the wrong place is refused instead of ignored', async () => {
    const { a, b } = await acrossOne();
    const filter = (): boolean => false;
    const refused = expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG' });
    for (const options of [filter, null, { filer: filter }, { filter: /^public/ }])
      expect(() => bridge(a, b, options as never)).toThrow(refused);
    expect(() => bridge.both(a, b, { filter } as never)).toThrow(refused);
  });

  test('`map` may return the same buffer for each message', async () => {
    const { a, b, atCat } = await acrossOne();
    const buffer = Buffer.alloc(1);
    bridge(a, b, { map: (given) => buffer.fill(given) });
    const cat = ear(atCat);
    await Promise.all(['1', '2', '3'].map((each) => a.gossip(bytes(each))));
    await cat.hears('3');
    expect(cat.heard).toEqual(['1', '2', '3']);
  });
});
