import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import {
  configure,
  defineMarks,
  fact,
  poke,
  save,
  watch,
  withGossip,
  type Agent,
  type AgentEvent,
  type GossipAgent,
  type GossipApp,
  type GossipOptions,
  type HearsayNode,
} from '../../src/gossip.ts';
import { TestNetwork, befriend, next } from '../support/core-nodes.ts';

const marks = defineMarks({ line: z.string().max(100) });
type Schemas = typeof marks extends { readonly names: readonly (infer _)[] } ? { readonly line: z.ZodString } : never;
type LineApp = GossipApp<Schemas>;

/** Saves all lines, and sends the latest five to new subscribers. */
const lines: Agent = {
  onPoke: ({ mark, data }, bowl) => {
    if (mark === 'config') return configure(data as object);
    return [
      save('lines', [...((bowl.saved.get('lines') as string[] | undefined) ?? []), data]),
      marks.invent('line', data as string),
    ];
  },
  onAgent: (wire, sign, { saved }) => {
    const heard = marks.heard(wire, sign);
    return heard?.mark === 'line'
      ? save('lines', [...((saved.get('lines') as string[] | undefined) ?? []), heard.data])
      : undefined;
  },
  onWatch: (_path, { saved }) =>
    ((saved.get('lines') as string[] | undefined) ?? []).slice(-5).map((line) => marks.answer('line', line)),
  onPeek: (_path, { saved }) => saved.get('lines') ?? [],
};

function gossiping(options: Partial<GossipOptions<Schemas>> = {}): GossipAgent<Schemas> {
  return withGossip(lines, { hops: 2, ...options, marks });
}

/** Starts nodes that are pals in a chain and run the app. */
async function chain(
  count: number,
  options: Partial<GossipOptions<Schemas>> = {},
): Promise<{ network: TestNetwork; nodes: HearsayNode[]; apps: LineApp[] }> {
  const network = new TestNetwork();
  const nodes: HearsayNode[] = [];
  const apps: LineApp[] = [];
  for (let i = 0; i < count; i += 1) {
    const node = await network.node(`n${i}`);
    apps.push(await node.run('lines', gossiping(options)));
    const before = nodes.at(-1);
    if (before !== undefined) await befriend(before, node);
    nodes.push(node);
  }
  return { network, nodes, apps };
}

function heardBy(app: LineApp | undefined): string[] {
  const heard: string[] = [];
  app?.received$.subscribe(({ data }) => heard.push(data as string));
  return heard;
}

const hears = (app: LineApp | undefined, line: string): Promise<unknown> =>
  app === undefined ? Promise.reject(new Error('no app')) : next(app.received$, ({ data }) => data === line);

describe('a chain of pals', () => {
  test('a line travels exactly as far as its hops allow, and arrives once at each node', async () => {
    const { apps } = await chain(4);
    const [ann, bob, cat, dan] = apps;
    const heard = apps.map(heardBy);
    const two = [hears(bob, 'two'), hears(cat, 'two')];
    await ann?.poke('say', 'two');
    await Promise.all(two);
    // Links keep their order. If Cat had relayed the line, Dan would have it before this one.
    const after = [hears(dan, 'after'), hears(ann, 'after')];
    await cat?.poke('say', 'after');
    await Promise.all(after);
    expect(heard).toEqual([['after'], ['two', 'after'], ['two'], ['after']]);
  });

  // test/rules.md#same-data
  test('a rumor keeps its id, mark and data on its way, while its hops and src change', async () => {
    const { nodes, apps } = await chain(3);
    const got = [
      next((apps[1] as LineApp).received$),
      next((apps[2] as LineApp).received$),
      next((apps[1] as LineApp).relayed$),
    ];
    const published = next((apps[0] as LineApp).published$);
    await apps[0]?.poke('say', 'x');
    const [atBob, atCat, relayed] = await Promise.all(got);
    const { id } = await published;
    expect(await published).toEqual({
      id,
      mark: 'line',
      data: 'x',
      hops: 1,
      src: nodes[0]?.id,
      sent: [nodes[1]?.id],
      refused: [],
      passed: false,
      known: false,
    });
    expect(atBob).toEqual({ id, mark: 'line', data: 'x', hops: 1, src: nodes[0]?.id });
    expect(relayed).toEqual({ id, mark: 'line', data: 'x', hops: 0, src: nodes[0]?.id });
    expect(atCat).toEqual({ id, mark: 'line', data: 'x', hops: 0, src: nodes[1]?.id });
  });

  test('a signed message names its author wherever it arrives, and not the peer that passed it on', async () => {
    const votes = defineMarks({ vote: { schema: z.string(), signed: true } });
    const heard: (string | undefined)[] = [];
    const agent: Agent = {
      onPoke: ({ data }) => votes.invent('vote', data as string),
      onAgent: (wire, sign) => {
        const vote = votes.heard(wire, sign);
        if (vote?.mark === 'vote') heard.push(vote.by);
      },
    };
    const network = new TestNetwork();
    const nodes = [await network.node('ann'), await network.node('bob'), await network.node('cat')] as const;
    const [ann, bob, cat] = nodes;
    const [atAnn, atBob, atCat] = await Promise.all(
      nodes.map((node) => node.run('votes', withGossip(agent, { hops: 2, marks: votes }))),
    );
    await befriend(ann, bob);
    await befriend(bob, cat);
    const received = [next(atBob!.received$), next(atBob!.relayed$), next(atCat!.received$)];
    await atAnn!.poke('vote', 'yes');
    expect(await Promise.all(received)).toMatchObject([
      { src: ann.id, by: ann.id },
      { src: ann.id, by: ann.id },
      { src: bob.id, by: ann.id },
    ]);
    expect(heard).toEqual([ann.id, ann.id]);
  });

  test('with hops 0, nothing is published', async () => {
    const { apps } = await chain(2);
    const [ann, bob] = apps;
    const heard = heardBy(bob);
    await ann?.poke('config', { hops: 0 });
    await ann?.poke('say', 'to myself');
    await ann?.poke('config', { hops: 1 });
    const aloud = hears(bob, 'aloud');
    await ann?.poke('say', 'aloud');
    await aloud;
    expect(heard).toEqual(['aloud']);
    expect(ann?.peek('/lines')).toEqual(['to myself', 'aloud']);
  });
});

describe('trust at run time', () => {
  test('a narrower `tell` kicks only the peers that are no longer allowed', async () => {
    const { nodes, apps } = await chain(3, { tell: 'targets' });
    const [ann, bob, cat] = nodes as [HearsayNode, HearsayNode, HearsayNode];
    const kicked = next((apps[1] as LineApp).events$, ({ name }) => name === 'kicked');
    await ann.pals.part(bob.id);
    expect(await kicked).toMatchObject({ peer: ann.id });
    const still = hears(apps[2], 'still here');
    await apps[1]?.poke('say', 'still here');
    await still;
    expect(cat.pals.mutuals()).toEqual([bob.id]);
  });

  test('an admin can change the config by poke until it is blocked, and others cannot', async () => {
    const network = new TestNetwork();
    const admin = await network.node('admin');
    const ann = await network.node('ann', { admins: [admin.id], bootstrap: admin.addresses });
    const stranger = await network.node('stranger', { bootstrap: ann.addresses });
    const app = await ann.run('lines', gossiping());
    const steer: Agent = {
      onPoke: ({ data }) => poke('/steer', ann.id, 'lines', 'gossip-config', data),
      onAgent: (_wire, sign) => fact(['/answers'], 'answer', sign),
    };
    const refusalOf = async (node: HearsayNode, hops: number): Promise<string | undefined> => {
      const steering = await node.run('steer', steer);
      const answer = next(steering.watch('/answers'));
      await steering.poke('m', { hops });
      const { data } = await answer;
      await steering.close();
      return (data as { refused?: string }).refused;
    };
    expect([await refusalOf(admin, 5), await refusalOf(stranger, 7)]).toEqual([undefined, 'forbidden']);
    await ann.pals.block(admin.id);
    expect(await refusalOf(admin, 9)).toBe('forbidden');
    expect(await next(app.config$)).toMatchObject({ hops: 5 });
  });
});

describe('a restart', () => {
  // test/rules.md#once
  test('a restarted node is sent everything again, and delivers nothing twice', async () => {
    const { network, nodes, apps } = await chain(2);
    const [ann, bob] = nodes as [HearsayNode, HearsayNode & { remains: Parameters<TestNetwork['node']>[2] }];
    for (const line of ['one', 'two']) {
      const arrived = hears(apps[1], line);
      await apps[0]?.poke('say', line);
      await arrived;
    }
    await bob.close();
    const restarted = await network.node('n1', {}, bob.remains);
    expect(restarted.seenCount).toBe(2);
    const app = await restarted.run('lines', gossiping());
    const heard = heardBy(app);
    const three = hears(app, 'three');
    await next(restarted.events$, ({ type }) => type === 'link-up');
    await apps[0]?.poke('say', 'three');
    await three;
    expect(heard).toEqual(['three']);
    expect(app.peek('/lines')).toEqual(['one', 'two', 'three']);
    expect(restarted.pals.mutuals()).toEqual([ann.id]);
  });
});

describe('a lost link', () => {
  test('after a lost link, watches continue without a kick', async () => {
    const { network, apps } = await chain(2);
    const events: AgentEvent[] = [];
    for (const app of apps) app.events$.subscribe((event) => events.push(event));
    const back = hears(apps[1], 'back');
    network.memory.cut('n0', 'n1');
    await apps[0]?.poke('say', 'back');
    await back;
    expect(events).toEqual([]);
  });
});

describe('other wrappers', () => {
  /** Wraps an agent and counts its events. */
  function counting(agent: Agent, count: { events: number }): Agent {
    return new Proxy(agent, {
      get(target, arm: keyof Agent) {
        const value = target[arm];
        if (typeof value !== 'function') return value;
        return (...args: unknown[]) => {
          count.events += 1;
          return (value as (...all: unknown[]) => unknown)(...args);
        };
      },
    });
  }

  test('other wrappers work inside and outside of withGossip, and the streams still emit', async () => {
    const network = new TestNetwork();
    const [around, inside] = [{ events: 0 }, { events: 0 }];
    const ann = await network.node('ann');
    const bob = await network.node('bob');
    const said = await ann.run('lines', counting(gossiping(), around) as GossipAgent<Schemas>);
    const heard = await bob.run('lines', withGossip(counting(lines, inside), { marks }));
    await befriend(ann, bob);
    const published = next(said.published$);
    const received = next(heard.received$);
    await said.poke('say', 'x');
    expect([(await published).data, (await received).data]).toEqual(['x', 'x']);
    expect([around.events > 3, inside.events > 1]).toEqual([true, true]);
  });
});

describe('strangers', () => {
  test('a stranger can use only open pokes and paths of running agents', async () => {
    const network = new TestNetwork();
    const ann = await network.node('ann');
    await ann.run('lines', gossiping());
    await ann.run('shop', { open: { pokes: ['ask'], paths: ['/prices'] }, onWatch: () => fact([], 'price', 7) });
    const eve = await network.node('eve', { bootstrap: ann.addresses });
    const asks: Agent = {
      onPoke: () => [
        poke('/order', ann.id, 'shop', 'order', 1),
        poke('/ask', ann.id, 'shop', 'ask', 1),
        poke('/none', ann.id, 'nothing', 'ask', 1),
        watch('/prices', ann.id, 'shop', '/prices'),
        watch('/stock', ann.id, 'shop', '/stock'),
        watch('/gossip', ann.id, 'lines', '/~/gossip/gossip'),
        watch('/pals', ann.id, 'pals', '/targets'),
      ],
      onAgent: (wire, sign) => fact(['/answers'], 'answer', [wire, 'refused' in sign ? sign.refused : sign.type]),
    };
    const app = await eve.run('asks', asks);
    const answers: unknown[] = [];
    const all = new Promise<void>((resolve) => {
      app.watch('/answers').subscribe(({ data }) => {
        answers.push(data);
        if (answers.length === 8) resolve();
      });
    });
    await app.poke('go');
    await all;
    expect(Object.fromEntries(answers as [string, string][])).toEqual({
      '/order': 'forbidden',
      '/ask': 'forbidden',
      '/none': 'forbidden',
      '/prices': 'fact',
      '/stock': 'forbidden',
      '/gossip': 'forbidden',
      '/pals': 'forbidden',
    });
  });
});
