/** Text, undo, history and the interval on whole nodes. */
import { describe, expect, test } from '@jest/globals';
import { nextTurn } from '../../../../src/base/platform/node.ts';
import type { StateApp } from '../../../../src/index.ts';
import { pairIn, PLACES } from '../object/pair.ts';
import { notes } from './notes.ts';

function countOf({ published$ }: StateApp): () => number {
  let count = 0;
  published$.subscribe(() => (count += 1));
  return () => count;
}

describe.each(PLACES)('%s', (place) => {
  test('two people type into one note, and an undo takes back only one’s own keys', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const [hers, his] = [notes(), notes()];
    const [app] = [await run(ann, hers.agent), await run(bob, his.agent)];
    hers.type('|');
    await world.settle();
    for (let n = 0; n < 60; n += 1) {
      hers.type('a', n);
      his.type('b');
      await world.settle(15);
    }
    await world.settle(1_000);
    expect([hers.now().body, his.now().body]).toEqual(Array(2).fill(`${'a'.repeat(60)}|${'b'.repeat(60)}`));
    expect([app.undo(), hers.now().body, app.canRedo]).toEqual([true, `|${'b'.repeat(60)}`, true]);
    await world.settle(1_000);
    expect(his.now()).toEqual(hers.now());
    await world.until(app.close());
    expect([app.canUndo, app.redo()]).toEqual([false, false]);
    await expect(app.history()).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  });

  test('a subscriber of changed$ may write an unshared field', async () => {
    const { world, ann, run } = await pairIn(place);
    const { agent, store, type } = notes();
    const app = await run(ann, agent);
    let calls = 0;
    // The bound lets a loop fail the test.
    app.changed$.subscribe(() => (calls += 1) < 100 && store.setState({ canUndo: app.canUndo } as object));
    type('a');
    await world.settle();
    expect([calls < 20, store.getState()]).toEqual([true, expect.objectContaining({ canUndo: true })]);
  });

  test('items appended apart stay together, behind the older ones of a friend', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const [hers, his] = [notes({}), notes({})];
    const [app] = [await run(ann, hers.agent), await run(bob, his.agent)];
    const append = ({ store }: typeof hers, card: string) =>
      store.setState(({ cards }) => ({ cards: [...cards, card] }));
    append(hers, 'seen');
    await world.settle();
    for (const n of [1, 2, 3]) {
      append(his, `b${n}`);
      await world.settle(2);
      append(hers, `a${n}`);
      await world.until(app.saved());
      await world.settle(2);
    }
    await world.settle();
    expect(his.now().cards.join(' ')).toBe('seen b1 b2 b3 a1 a2 a3');
  });

  test('a wipe comes back from behind a checkpoint, while other tasks run', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const [hers, his, again] = [notes({}), notes({}), notes({})];
    const [app] = [await run(ann, hers.agent), await run(bob, his.agent)];
    hers.store.setState({ cards: ['a', 'b'] });
    await world.settle();
    his.store.setState({ cards: [] });
    await world.settle();
    await bob.stop();
    for (let x = 1; x <= 1_100; x += 1) await Promise.resolve(hers.store.setState({ x }));
    await world.until(app.close());
    const restarted = await run(ann, again.agent);
    again.store.setState({ cards: ['later'] });
    const changes = await world.until(restarted.history());
    const wipe = changes.find(({ removed }) => removed === 2)!;
    expect([changes.length, wipe.by === changes[0]!.by]).toEqual([1_103, false]);
    let turns = 0;
    const count = (): unknown => turns >= 0 && ((turns += 1), nextTurn(count));
    count();
    expect(await restarted.stateBefore(changes.at(-1)!.id)).toEqual({ body: '', cards: [], x: 1_100 });
    expect(turns).toBeGreaterThan(8);
    turns = -1;
    expect([await world.until(restarted.revert(wipe.id)), again.now().cards]).toEqual([true, ['a', 'b', 'later']]);
    const reading = restarted.history().catch((error: unknown) => error);
    await world.until(restarted.close());
    expect(await world.until(reading)).toMatchObject({ code: 'HEARSAY_CLOSED' });
  });

  test('with `text`, other edits are a second apart alone, and typing 100 ms beside a friend', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    await bob.stop();
    const hers = notes();
    const count = countOf(await run(ann, hers.agent));
    const move = (): void => hers.store.setState(({ x }) => ({ x: x + 1 }));
    const forTwoSeconds = async (edit: () => void): Promise<number> => {
      await world.settle();
      const before = count();
      for (let n = 0; n < 67; n += 1) await world.settle((edit(), 30));
      return count() - before;
    };
    expect([await forTwoSeconds(move), await forTwoSeconds(() => hers.type('a'))]).toEqual([3, 1]);
    await run(await bob.start(), notes().agent);
    expect(await forTwoSeconds(() => hers.type('a'))).toBe(21);
  });

  test('`saved`, an undo and a close do not wait for the interval, and a friend’s change does not', async () => {
    const { world, ann, bob, run } = await pairIn(place);
    const [hers, his] = [notes({ intervalMs: 60_000 }), notes({})];
    const [app] = [await run(ann, hers.agent), await run(bob, his.agent)];
    await world.settle();
    const after = async (action: () => unknown): Promise<number> => {
      await world.until(Promise.resolve(action()));
      await world.settle(1_000);
      return his.now().x;
    };
    const move = (x: number) => after(() => hers.store.setState({ x }));
    expect([await move(1), await move(2), await after(() => his.type('b'))]).toEqual([1, 1, 1]);
    expect([hers.now(), app.status.unconfirmed]).toEqual([{ body: 'b', cards: [], x: 2 }, 1]);
    expect([await after(app.saved), await move(3), await move(4), await after(app.undo)]).toEqual([2, 2, 2, 3]);
    await move(5);
    await world.until(app.close());
    const again = notes({});
    await run(ann, again.agent);
    expect(again.now().x).toBe(5);
  });
});

test.each([{ text: 'body' }, { intervalMs: -1 }, { intervalMs: '100' }, { intervalMs: NaN }, { version: {} }])(
  'the option %j is refused',
  (options) => {
    expect(() => notes(options as never)).toThrow(`\`${Object.keys(options)[0]}\``);
  },
);
