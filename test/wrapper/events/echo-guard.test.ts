import { expect, test } from '@jest/globals';
import { EchoGuard, LOOP_MS, MAX_REPEATS } from '../../../src/wrapper/events/echo-guard.ts';

function guarding(echoes?: boolean) {
  const guard = new EchoGuard(echoes, ({ mark, data }) => JSON.stringify([mark, data]));
  const deliver = (data: unknown, atMs: number): void => guard.deliver({ mark: 'chat', data }, atMs, () => undefined);
  const judge = (data: unknown, atMs: number) => guard.judge({ mark: 'chat', data }, undefined, () => atMs);
  /** The number of equal answers in a row that are published. */
  const repeats = (atMs: number): number => {
    for (let count = 0; count < 1_000; count += 1) {
      deliver('ok', atMs);
      if (judge('ok', atMs) === 'loop') return count;
    }
    return Infinity;
  };
  return { deliver, judge, repeats };
}

test('with `echoes: true`, each delivery is an echo once, however late', () => {
  const { deliver, judge } = guarding(true);
  for (const data of ['a', 'b']) deliver(data, 0);
  expect([judge('b', 10 * LOOP_MS), judge('b', 10 * LOOP_MS)]).toEqual(['echo', 'own']);
});

test('an emitter echoes only until its `emit` has returned', () => {
  const { deliver, judge } = guarding();
  deliver('a', 0);
  expect(judge('a', 0)).toBe('own');
});

test.each(['resolve', 'reject'] as const)(
  'an emitter echoes until the promise of its `emit` has settled: %s',
  async (how) => {
    const guard = new EchoGuard(undefined, (event) => JSON.stringify(event));
    const [event, emitting] = [{ mark: 'chat', data: 'a' }, Promise.withResolvers<void>()];
    for (const _ of 'ab') void guard.deliver(event, 0, () => emitting.promise);
    const before = guard.judge(event, undefined, () => 0);
    emitting[how]();
    await Promise.allSettled([emitting.promise]);
    expect([before, guard.judge(event, undefined, () => 0)]).toEqual(['echo', 'own']);
  },
);

test('an event that follows no delivery ends a row of repeats', () => {
  const { judge, repeats } = guarding();
  repeats(0);
  expect([judge('ok', 1), repeats(2)]).toEqual(['own', MAX_REPEATS]);
});

test('a delivered object is an echo, even if a listener has changed it', () => {
  const [{ deliver, judge }, same, changed] = [guarding(), { n: 1 }, { n: 2 }];
  for (const data of [same, changed]) deliver(data, 0);
  changed.n = 3;
  expect([judge(same, 1), judge(changed, 1)]).toEqual(['echo', 'echo']);
});

test.each([[['b']], [['a', 'b']]])('an answer with the arguments %j during a delivery is no echo', (data) => {
  const guard = new EchoGuard(true, (event) => JSON.stringify(event));
  const answer = () => guard.judge({ mark: 'chat', data }, undefined, () => 0);
  expect(guard.deliver({ mark: 'chat', data: ['a'] }, 0, answer)).toBe('own');
});
