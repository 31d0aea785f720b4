/** Tests what an app and its node can tell about messages and links. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import {
  defineMarks,
  withGossip,
  type Agent,
  type GossipApp,
  type GossipConfig,
  type HearsayNode,
  type Trace,
} from '../../../../src/index.ts';
import { ManualClock } from '../../../support/clock.ts';
import { TestNetwork, befriend, next } from '../../../support/nodes.ts';

const marks = defineMarks({ line: z.string().max(100) });
const lines: Agent = { onPoke: ({ data }) => marks.invent('line', data as string) };
type LineApp = GossipApp<{ readonly line: z.ZodString }>;

const run = (node: HearsayNode, config: Partial<GossipConfig> = {}): Promise<LineApp> =>
  node.run('lines', withGossip(lines, { hops: 2, ...config, marks }));

/** Says a line. @returns its id */
async function say(app: LineApp, line: string): Promise<string> {
  const said = next(app.published$);
  await app.poke('say', line);
  return (await said).id;
}

/** Why a peer has or lacks a message. */
function why(app: LineApp, id: string, { id: of }: HearsayNode): string | undefined {
  const found = app.explain(id)?.peers.find(({ peer }) => peer === of);
  return found?.reason === undefined ? found?.state : `${found.state} ${found.reason}`;
}

describe('app.explain', () => {
  test('says how a message came, and why a friend of ours did not get it', async () => {
    const network = new TestNetwork();
    const [ann, bob, cat, dan, eve] = [
      await network.node('ann'),
      await network.node('bob'),
      await network.node('cat'),
      await network.node('dan'),
      await network.node('eve'),
    ];
    const [atAnn, atBob, atCat] = [await run(ann), await run(bob), await run(cat)];
    for (const other of [ann, cat, dan, eve]) await befriend(bob, other);
    await eve.close();
    const arrived = next(atCat.received$);
    const id = await say(atAnn, 'hi');
    await arrived;
    expect(atAnn.explain(id)).toMatchObject({ from: ann.id, hops: 2 });
    expect(atBob.explain(id)).toMatchObject({ from: ann.id, hops: 1, at: expect.any(Number) });
    expect([why(atBob, id, ann), why(atBob, id, dan), why(atBob, id, eve)]).toEqual([
      'had',
      'away not-listening',
      'away offline',
    ]);
    expect(['sent', 'has']).toContain(why(atBob, id, cat));
    // Two hops are used up.
    expect([why(atCat, id, bob), atCat.explain(id)?.hops]).toEqual(['had', 0]);
    expect(atBob.explain('0'.repeat(64))).toBeUndefined();
    expect(atBob.explain(id.slice(0, 32))).toEqual(atBob.explain(id));
  });

  test('knows no message by a malformed id, even if the app answers every peek', async () => {
    const ann = await new TestNetwork().node('ann');
    const app = await ann.run('lines', withGossip({ onPeek: () => ({ hops: 1 }) }, { marks }));
    expect(app.explain('zz')).toBeUndefined();
  });

  test('says whom `tell` keeps out: who is no pal, and who has not added us', async () => {
    const network = new TestNetwork();
    const [ann, bob, cat] = [await network.node('ann'), await network.node('bob'), await network.node('cat')];
    const [atAnn] = [await run(ann, { tell: 'mutuals' }), await run(bob), await run(cat)];
    await befriend(ann, bob);
    await befriend(ann, cat);
    const dropped = next(ann.events$, ({ type }) => type === 'pal-dropped');
    await bob.pals.part(ann.id);
    await dropped;
    await ann.pals.part(cat.id);
    const id = await say(atAnn, 'psst');
    expect([why(atAnn, id, bob), why(atAnn, id, cat)]).toEqual(['refused not-mutual', 'refused not-a-pal']);
  });

  test('says that a message waits for a pal who has yet to add us, and then it arrives', async () => {
    const network = new TestNetwork();
    const ann = await network.node('ann');
    const bob = await network.node('bob', { bootstrap: ann.addresses });
    const [atAnn, atBob] = [await run(ann), await run(bob)];
    await ann.pals.meet(bob.id);
    const id = await say(atAnn, 'early');
    expect(why(atAnn, id, bob)).toBe('away not-mutual');
    await Promise.all([next(atBob.received$), bob.pals.meet(ann.id)]);
  });

  test('says the same of an item that is offered to each reader', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const audience = () => ({ to: [{ person: bob.id }] });
    const items = defineMarks({ post: { schema: z.object({ id: z.string() }), key: 'id', ttlMs: 60_000, audience } });
    const app = await ann.run('posts', withGossip({}, { marks: items }));
    await ann.pals.meet(bob.id);
    await app.publish('post', { id: 'drill' });
    expect(await app.explain()).toMatch(/does not have it yet: .*\(not-mutual\)/);
  });

  test('says that a message waits for a proxy, and which peer has it', async () => {
    const clock = new ManualClock();
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann', { clock }), await network.node('bob', { clock })];
    const [atAnn] = [await run(ann, { pass: true }), await run(bob)];
    await befriend(ann, bob);
    const id = await say(atAnn, 'who said that?');
    expect(atAnn.explain(id)).toEqual({
      from: undefined,
      at: undefined,
      hops: 2,
      peers: [{ peer: bob.id, state: 'waiting', reason: 'passing' }],
    });
  });
});

describe('app.trace$', () => {
  test('shows each step of a message while somebody subscribes', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const [atAnn, atBob] = [await run(ann), await run(bob)];
    await befriend(ann, bob);
    const [sent, got]: [Trace[], Trace[]] = [[], []];
    const [first, second] = [atAnn.trace$.subscribe((step) => sent.push(step)), atAnn.trace$.subscribe()];
    atBob.trace$.subscribe((step) => got.push(step));
    const arrived = next(atAnn.trace$, ({ type }) => type === 'arrived');
    const id = await say(atAnn, 'hi');
    await arrived;
    const idStart = id.slice(0, 32);
    expect(sent).toEqual([
      { type: 'went', idStart, peer: bob.id, hops: 1 },
      { type: 'arrived', idStart, peer: bob.id },
    ]);
    expect(got).toEqual([{ type: 'came', idStart, peer: ann.id, hops: 1, isCopy: false }]);
    first.unsubscribe();
    const stillSeen = next(atAnn.trace$);
    await say(atAnn, 'again');
    await stillSeen;
    second.unsubscribe();
    expect(sent).toHaveLength(2);
  });
});

describe('node.links and node.metrics', () => {
  test('count bytes, round trips, and what each app and each peer told each other', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const [atAnn, atBob] = [await run(ann), await run(bob)];
    await befriend(ann, bob);
    const arrived = next(atBob.received$);
    await say(atAnn, 'hi');
    await arrived;
    // A subscriber gets a message ahead of its write, and this call follows that write.
    await atBob.configure({});
    const [[toBob], [toAnn]] = [ann.links(), bob.links()];
    expect(toBob).toEqual({
      peer: bob.id,
      isCarried: false,
      via: undefined,
      address: undefined,
      sentBytes: expect.any(Number),
      receivedBytes: expect.any(Number),
      rttMs: expect.any(Number),
      version: 3,
    });
    expect(toAnn).toMatchObject({ peer: ann.id, address: expect.stringContaining('memory://ann') });
    expect(toAnn!.receivedBytes).toBeGreaterThan(300);
    expect(ann.metrics()).toMatchObject({
      links: 1,
      failedDials: 0,
      refused: 0,
      lost: 0,
      seen: 1,
      apps: [
        {
          name: 'lines',
          published: 1,
          received: 0,
          relayed: 0,
          peers: [{ peer: bob.id, told: 1, heard: 0, waiting: 0 }],
        },
      ],
    });
    expect(bob.metrics()).toMatchObject({
      apps: [{ name: 'lines', published: 0, received: 1, relayed: 1, peers: [{ peer: ann.id, told: 0, heard: 1 }] }],
    });
    const { sentBytes } = ann.metrics();
    const parted = next(ann.events$, ({ type }) => type === 'link-down');
    await bob.close();
    await parted;
    expect(ann.links()).toEqual([]);
    expect(ann.metrics().sentBytes).toBeGreaterThanOrEqual(sentBytes);
  });
});
