/** `state` and `inPlace` have everything that a wrapped object has. */
import { describe, expect, test } from '@jest/globals';
import { simulateApp } from '../../../../src/tools/sim/index.ts';
import { Timed } from '../../groups/support/timed.ts';
import { pairIn, PLACES } from '../object/pair.ts';
import { FORMS, wordsIn, type Words } from './forms.ts';

describe.each(FORMS)('with %s', (form) => {
  describe.each(PLACES)('%s', (place) => {
    test('earlier data are shared once, and received$ emits when the app shows the change', async () => {
      const { world, ann, bob, run } = await pairIn(place);
      const [hers, his, seen] = [wordsIn(form, {}, ['rent']), wordsIn(form), [] as boolean[]];
      const apps = [await run(ann, hers.agent), await run(bob, his.agent)];
      await world.settle();
      for (const [at, words] of [hers, his].entries()) {
        apps[at]!.received$.subscribe(() => seen.push(words.all().length === 3));
        words.add(`word ${at}`);
      }
      await world.settle();
      await ann.stop();
      const again = wordsIn(form, {}, hers.all());
      await run(await ann.start(), again.agent);
      expect([again.all(), seen]).toEqual([his.all(), [true, true]]);
      expect(again.all().toSorted()).toEqual(['rent', 'word 0', 'word 1']);
    });

    test.each(['app', 'node', ...(place === 'in a group' ? ['group'] : [])])(
      'closing the %s saves a burst of changes',
      async (what) => {
        const { world, ann, run } = await pairIn(place);
        const [words, again] = [wordsIn(form), wordsIn(form)];
        const app = await run(ann, words.agent);
        for (let n = 0; n < 300; n += 1) words.add(`${n}`);
        await world.until((what === 'app' ? app : what === 'node' ? ann.node : ann.trip).close());
        await expect(app.saved()).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
        await ann.stop();
        await run(await ann.start(), again.agent);
        expect(again.all()).toHaveLength(300);
      },
    );

    test('received$ emits each of many concurrent changes once', async () => {
      const { world, ann, bob, run } = await pairIn(place);
      const [all, counts] = [[wordsIn(form), wordsIn(form)] as const, [0, 0]];
      const apps = [await run(ann, all[0].agent), await run(bob, all[1].agent)];
      for (const [at, app] of apps.entries()) app.received$.subscribe(() => (counts[at]! += 1));
      await world.settle();
      for (let n = 0; n < 20; n += 1) {
        for (const words of all) words.add(`${n} ${all.indexOf(words)}`);
        await world.until(Promise.all(apps.map((app) => app.saved())));
      }
      await world.settle();
      expect(counts).toEqual([20, 20]);
    });

    test('a change made during node.run is kept, at the first start and at a later one', async () => {
      const { world, ann, run } = await pairIn(place);
      for (const expected of [['0'], ['0', '1']]) {
        const words = wordsIn(form);
        const starting = run(ann, words.agent);
        words.add(expected.at(-1)!);
        await world.until((await starting).close());
        expect(words.all()).toEqual(expected);
      }
    });

    test('a change that sorts before saved checkpoints arrives, and survives a restart', async () => {
      const { world, ann, bob, run } = await pairIn(place);
      const [hers, his, again] = [wordsIn(form), wordsIn(form), wordsIn(form)];
      await ann.stop();
      await run(bob, his.agent);
      his.add('late');
      await bob.stop();
      await world.settle(1_000);
      const app = await run(await ann.start(), hers.agent);
      for (let n = 0; n < 1_100; n += 1) await Promise.resolve(hers.add(`${n}`));
      await world.until(app.saved());
      await run(await bob.start(), his.agent);
      await world.settle();
      await ann.stop();
      await run(await ann.start(), again.agent);
      const expected = ['late', ...Array.from({ length: 1_100 }, (_, n) => `${n}`)];
      expect([hers.all(), his.all(), again.all()]).toEqual([expected, expected, expected]);
    });

    test('status counts a change from the moment it is made until a friend has it', async () => {
      const { world, ann, bob, run } = await pairIn(place);
      const [words, counts] = [wordsIn(form), [] as number[]];
      const app = await run(ann, words.agent);
      await run(bob, wordsIn(form).agent);
      await world.settle();
      app.status$.subscribe(({ unconfirmed }) => counts.push(unconfirmed));
      await Promise.resolve(words.add('milk'));
      expect(app.status).toEqual({
        connection: 'online',
        online: [{ id: bob.id, name: 'Bob' }],
        unconfirmed: 1,
        isCaughtUp: true,
      });
      await world.settle();
      expect(counts).toEqual([0, 1, 0]);
    });

    test('a backup has the state', async () => {
      const { world, ann, bob, run } = await pairIn(place);
      await bob.stop();
      await run(ann, wordsIn(form, {}, ['rent']).agent);
      const backup = await ann.node.me.backup();
      await ann.stop();
      const words = wordsIn(form);
      await run(await world.device('Ann', { backup }), words.agent);
      expect(words.all()).toEqual(['rent']);
    });

    test('a linked device gets the state', async () => {
      const { world, ann, run } = await pairIn(place);
      await run(ann, wordsIn(form, {}, ['rent']).agent);
      const [phone, words] = [await ann.link(), wordsIn(form)];
      if (place === 'in a group') await phone.open();
      await run(phone, words.agent);
      await world.settle();
      expect(words.all()).toEqual(['rent']);
    });
  });

  test('a change goes to the audience under which it was made, and explain says so', async () => {
    const { world, ann, bob, run } = await pairIn('among friends');
    const [hers, his, ids] = [wordsIn(form, { hops: 0 }), wordsIn(form), [] as string[]];
    const app = await run(ann, hers.agent);
    (await run(bob, his.agent)).received$.subscribe(({ id }) => ids.push(id));
    hers.add('private');
    const configured = app.configure({ hops: 1 });
    hers.add('public');
    await world.until(configured);
    await world.settle();
    expect(his.all()).toEqual(['public']);
    expect(app.explain(ids[0]!)?.peers).toMatchObject([{ peer: bob.id }]);
  });

  test('with pinAudience, a later friend gets the later changes', async () => {
    const { world, ann, run } = await pairIn('among friends');
    const [cat, hers, cats] = [await world.device('Cat'), wordsIn(form, { pinAudience: true }), wordsIn(form)];
    await run(ann, hers.agent);
    await run(cat, cats.agent);
    hers.add('before');
    await world.settle();
    await cat.befriend(ann);
    await world.settle();
    hers.add('after');
    await world.settle();
    expect(cats.all()).toEqual(['after']);
  });

  test('unsigned changes count only where the code names pass', async () => {
    const world = new Timed();
    const ann = await world.device('Ann');
    const all = [wordsIn(form, { pass: true, hops: 3 }), wordsIn(form, { pass: false }), wordsIn(form)];
    for (const [at, words] of all.entries()) {
      const device = at === 0 ? ann : await world.device(`Friend ${at}`);
      if (at > 0) await device.befriend(ann);
      await world.until(device.node.run('app', words.agent));
    }
    await world.settle();
    all[0]!.add('anonymous');
    await world.settle(300_000);
    expect(all.map((words) => words.all())).toEqual([['anonymous'], ['anonymous'], []]);
  });

  test('a keeper carries a change between members who are never online together', async () => {
    const { world, ann, bob, run } = await pairIn('in a group');
    await ann.befriend(await world.device('Box', { storeForFriends: true }));
    await world.settle();
    await bob.stop();
    await run(ann, wordsIn(form, {}, ['rent']).agent);
    await world.settle();
    await ann.stop();
    const words = wordsIn(form);
    await run(await bob.start(), words.agent);
    await world.settle();
    expect(words.all()).toEqual(['rent']);
  });

  test('simulateApp shows that a change goes as far as its hops', async () => {
    const all: Words[] = [];
    const simulation = await simulateApp({
      graph: [[1], [0, 2], [1, 3], [2]],
      run: (node, person) => node.run('app', (all[person] = wordsIn(form, { hops: 2 })).agent),
    });
    all[0]!.add('tip');
    await simulation.apps[0]!.saved();
    await simulation.pass(10_000);
    await simulation.close();
    expect(all.map((words) => words.all().length)).toEqual([1, 1, 1, 0]);
  });
});
