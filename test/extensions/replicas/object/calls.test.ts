/** What `app.call` promises both among friends and in a group. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import { withGossip } from '../../../../src/index.ts';
import { next } from '../../../support/nodes.ts';
import { pairIn, PLACES } from './pair.ts';
import { eventsOf, List } from './shared.ts';

const share = (list: List) =>
  withGossip(list, {
    methods: { add: z.string(), addOnce: z.string() },
    reset: () => list.load([]),
    adopt: () => [],
    hops: 1,
  });

describe.each(PLACES)('%s', (place) => {
  test.each([true, false])('a call returns its result, and carries a generated id (replay: %s)', async (replay) => {
    const { world, ann, bob, run } = await pairIn(place);
    let made = 0;
    const ids: number[] = [];
    const methods = { add: z.object({ id: z.number().default(() => (made += 1)) }) };
    const make = () =>
      withGossip({ add: ({ id }: { id: number }) => (ids.push(id), id) }, { methods, replay, hops: 1 });
    const [app] = [await run(ann, make()), await run(bob, make())];
    await world.settle();
    const result = await world.until(app.call.add<number>({}));
    await world.settle();
    expect([result, ...ids]).toEqual([1, 1, 1]);
  });

  test("a second argument is reported once, and `map`'s index is not", async () => {
    const { world, ann, run } = await pairIn(place);
    const app = await run(ann, share(new List()));
    const events = eventsOf(app, 'argument-dropped');
    const add: (item: string, count: number) => Promise<void> = app.call.add;
    await world.until(Promise.all(['a', 'b'].map(add)));
    expect(events).toEqual([]);
    await world.until(Promise.all([add('milk', 2), add('eggs', 6)]));
    expect(events).toMatchObject([{ method: 'add' }]);
  });

  test('the later of two conflicting calls fails, and its author learns that it was hers', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const before = await run(bob, share(new List()));
    for (const item of ['eggs', 'tea', 'milk']) await world.until(before.call.addOnce(item));
    await bob.stop();
    await world.settle(300_000);
    const atAnn = await run(ann, withGossip({ addOnce: String }, { methods: { addOnce: z.string() }, hops: 1 }));
    const [{ id }] = await world.until(Promise.all([next(atAnn.published$), atAnn.call.addOnce('milk')]));
    await world.until(atAnn.close());
    const hers = eventsOf(await run(ann, share(new List())), 'call-failed');
    const his = eventsOf(await run(await bob.start(), share(new List())), 'call-failed');
    await world.settle();
    const call = { id, method: 'addOnce', data: 'milk', by: ann.id, error: new Error('milk is there already') };
    expect(hers.at(-1)?.calls).toEqual([{ ...call, isMine: true }]);
    expect(his.at(-1)?.calls).toEqual([{ ...call, isMine: false }]);
  });

  test('`handlerTimeoutMs` bounds each call of a replay, and not their sum', async () => {
    const { world, ann, run } = await pairIn(place);
    const app = await run(ann, share(new List()));
    await world.until(Promise.all([...'abcd'].map(app.call.add)).then(() => app.close()));
    const taking = (ms: number) => {
      const add = (): Promise<void> => new Promise((resolve) => world.time.clockOf(0).after(ms, resolve));
      return withGossip({ add }, { methods: { add: z.string() }, hops: 1 });
    };
    await expect(run(ann, taking(31_000))).rejects.toMatchObject({ code: 'HEARSAY_TIMEOUT' });
    await run(ann, taking(20_000));
  });

  test.each([-40, 40])('a clock that was %i years off loses no call, and keeps causal order', async (years) => {
    const { world, ann, bob, run } = await pairIn(place);
    await ann.stop();
    const clock = world.time.clockOf(0);
    await ann.start({ clock: { ...clock, now: () => clock.now() + years * 365 * 86_400_000 } });
    await world.until((await run(ann, share(new List()))).call.add('a'));
    // A handshake refuses such a clock, so the call travels once the clock is corrected.
    await ann.stop();
    await ann.start();
    const lists = [new List(), new List()] as const;
    const apps = [await run(ann, share(lists[0])), await run(bob, share(lists[1]))];
    await world.settle();
    for (const [at, item] of [...'bcd'].entries()) {
      await world.until(apps[(at + 1) % 2]!.call.add(item));
      await world.settle();
    }
    expect(lists.map(({ items }) => items.join(''))).toEqual(['abcd', 'abcd']);
  });
});
