/** Without `inPlace`, too, a call that throws after a merge has no effect. */
import { describe, expect, jest, test } from '@jest/globals';
import { AppLogView } from '../../../../src/extensions/in-group/app-log-view.ts';
import { UNDONE_MARK } from '../../../../src/marks/reserved-paths.ts';
import { hallAt, type HallSetup } from './hall.ts';
import { pairIn, PLACES } from './pair.ts';

/** Ann books, and then Bob, who has not heard of it. */
async function merged(place: (typeof PLACES)[number], setup: HallSetup, hers: string[], his: string[]) {
  const pair = await pairIn(place);
  const { world, ann, bob } = pair;
  await bob.stop();
  await (await hallAt(pair, ann, setup)).bookAll(hers);
  await ann.stop();
  await world.settle(240_000);
  const atBob = await hallAt(pair, await bob.start(), setup);
  await atBob.bookAll(his);
  const atAnn = await hallAt(pair, await ann.start(), setup);
  await world.settle();
  return { pair, atAnn, atBob };
}

describe.each(PLACES)('%s', (place) => {
  test.each<HallSetup>([{}, { isAsync: true }, { hasSnapshot: true }, { isAsync: true, hasSnapshot: true }])(
    'the later of two bookings is undone at both, and the calls after it stay (%j)',
    async (setup) => {
      const { pair, atAnn, atBob } = await merged(place, setup, ['a', 'b'], ['c', 'a', 'd', 'b', 'e']);
      const paid = [...'abcde'];
      expect([atAnn.paid, atBob.paid]).toEqual([paid, paid]);
      expect(atAnn.shown.filter((seats) => new Set(seats).size < seats.length)).toEqual([]);
      expect(atBob.events.findLast(({ name }) => name === 'call-failed')?.calls).toMatchObject([
        { data: 'a', isMine: true },
        { data: 'b', isMine: true },
      ]);
      for (const { app, marks } of [atAnn, atBob]) {
        expect([...marks]).toEqual(['book']);
        expect(app.status).toMatchObject({ isCaughtUp: true, unconfirmed: 0 });
      }
      await pair.bob.stop();
      expect((await hallAt(pair, await pair.bob.start(), setup)).paid).toEqual(paid);
    },
  );

  test('it stays undone when the app adds `inPlace`', async () => {
    const { pair } = await merged(place, {}, ['a'], ['a', 'b']);
    await pair.ann.stop();
    const { paid, app } = await hallAt(pair, await pair.ann.start(), { inPlace: true });
    expect([paid, app.status.isOutdated]).toEqual([['a', 'b'], undefined]);
  });

  test('with `snapshot`, a start runs each call twice at most, however many fail', async () => {
    const seats = Array.from({ length: 60 }, (_, n) => String(n));
    const { pair } = await merged(place, { hasSnapshot: true }, seats, seats);
    await pair.bob.stop();
    const { paid, runs } = await hallAt(pair, await pair.bob.start(), { hasSnapshot: true });
    expect(paid).toEqual(seats);
    expect(runs).toBeLessThanOrEqual(2 * 120);
  });
});

test('in a group, the notice of an undone call is repeated at the next start until the log has it', async () => {
  const { appendBatched } = AppLogView.prototype;
  let notices = 0;
  using _ = jest.spyOn(AppLogView.prototype, 'appendBatched').mockImplementation(function (this: AppLogView, ...given) {
    const fails = given[0].mark === UNDONE_MARK && (notices += 1) === 1;
    return fails ? Promise.reject(new Error('full')) : appendBatched.apply(this, given);
  });
  const { pair } = await merged('in a group', {}, ['a'], ['a']);
  const counts = [notices];
  for (let start = 0; start < 2; start += 1) {
    await pair.bob.stop();
    await hallAt(pair, await pair.bob.start(), {});
    await pair.world.settle();
    counts.push(notices);
  }
  expect(counts).toEqual([1, 2, 2]);
});
