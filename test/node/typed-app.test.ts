import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { defineAgent, defineMarks, poke, save, withGossip, type Agent, type Sign } from '../../src/gossip.ts';
import { befriend, next, TestNetwork } from '../support/core-nodes.ts';

const marks = defineMarks({ at: z.object({ x: z.number() }) });

describe('`app.publish` and `app.configure`', () => {
  test('an app without handlers publishes with the hops that it was configured to, or with fewer', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    const [atAnn, atBob] = [
      await ann.run('a', withGossip({}, { marks })),
      await bob.run('a', withGossip({}, { marks })),
    ];
    await befriend(ann, bob);
    await atAnn.configure({ hops: 4 });
    expect((await next(atAnn.config$)).hops).toBe(4);
    const heard = Promise.all([1, 2].map((x) => next(atBob.received$, ({ data }) => 'x' in data && data.x === x)));
    const reused = { x: 1 };
    await Promise.all([atAnn.publish('at', reused), atAnn.publish('at', Object.assign(reused, { x: 2 }), 2)]);
    expect((await heard).map(({ hops }) => hops)).toEqual([3, 1]);
  });

  test('both reject what they cannot do', async () => {
    const app = await (await new TestNetwork().node('ann')).run('a', withGossip({}, { marks }));
    await expect(app.publish('to' as 'at', { x: 1 })).rejects.toMatchObject({ code: 'HEARSAY_UNKNOWN_MARK' });
    await expect(app.publish('at', {} as never)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    await expect(app.publish('at', { x: 1 }, 16)).rejects.toMatchObject({ code: 'HEARSAY_BAD_EFFECT' });
    await expect(app.configure({ hops: 16 })).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
    await app.configure({ hops: 0 });
    await expect(app.publish('at', { x: 1 })).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
    await app.close();
    await expect(app.publish('at', { x: 1 })).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  });
});

test('a poke has its plain data as they were at the call, and anything else as it is', async () => {
  const got: unknown[] = [];
  const app = await (await new TestNetwork().node('ann')).run('a', { onPoke: ({ data }) => void got.push(data) });
  const data = { steps: [0], bytes: Buffer.from([0]), date: new Date(0), self: {} };
  data.self = data;
  const poked = app.poke('go', data);
  data.steps[0] = data.bytes[0] = 1;
  await poked;
  const [copy] = got as (typeof data)[];
  expect([copy!.steps, copy!.bytes]).toEqual([[0], Buffer.from([0])]);
  expect([copy!.date === data.date, copy!.self === copy]).toEqual([true, true]);
});

describe('`defineAgent`', () => {
  const counter = defineAgent({
    open: { pokes: ['add'] },
    pokes: { add: z.string().transform(Number) },
    peeks: { '/count': ({ saved }) => Number(saved.get('count') ?? 0) },
    onPoke: ({ data }, { saved }) => save('count', Number(saved.get('count') ?? 0) + data),
  });

  test('`onPoke` gets the output of its schema, and nothing that does not fit', async () => {
    const app = await (await new TestNetwork().node('ann')).run('counter', withGossip(counter, { marks }));
    await app.poke('add', '2');
    await expect(app.poke('add', 2 as never)).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    await expect(app.poke('constructor' as 'add', '2')).rejects.toMatchObject({ code: 'HEARSAY_UNKNOWN_MARK' });
    expect([app.peek('/count'), app.peek('toString' as '/count')]).toEqual([2, undefined]);
  });

  test('a poke of a peer that does not fit is refused', async () => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    await ann.run('counter', counter);
    await befriend(ann, bob);
    const answer = new Promise<Sign>((resolve) => {
      const asker: Agent = {
        onInit: () => poke('/add', ann.id, 'counter', 'add', 2),
        onAgent: (_wire, sign) => resolve(sign),
      };
      void bob.run('asker', asker);
    });
    expect(await answer).toEqual({ type: 'poke-ack', refused: 'bad-form' });
  });

  test.each<[string, object]>([
    ['pokes.add', { pokes: { add: 1 }, onPoke: () => undefined }],
    ['peeks./', { peeks: { '/': 1 } }],
    ['onPoke', { pokes: { add: z.number() } }],
    ['onPeek', { onPeek: () => 1 }],
  ])('a bad `%s` is refused', (field, definition) => expect(() => defineAgent(definition)).toThrow(`\`${field}\``));
});
