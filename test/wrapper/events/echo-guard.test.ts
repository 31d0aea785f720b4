import { expect, test } from '@jest/globals';
import { ECHO_MS, EchoGuard, MAX_REPEATS, MAX_REPEATS_IF_KEPT } from '../../../src/wrapper/events/echo-guard.ts';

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

test('each delivery is an echo once, and not after its time', () => {
  const { deliver, judge } = guarding(true);
  for (const data of ['a', 'b']) deliver(data, 0);
  expect([judge('a', 1), judge('a', 2), judge('b', ECHO_MS + 1)]).toEqual(['echo', 'own', 'own']);
});

test('an emitter that has handed nothing back for a while is taken for a socket', () => {
  const { deliver, judge } = guarding(true);
  deliver('a', 0);
  deliver('b', 3_000);
  expect(judge('b', 3_001)).toBe('own');
});

test('a target that has kept a delivery may repeat more events, but not without end', () => {
  const kept = guarding();
  kept.deliver('kept', 0);
  expect([guarding().repeats(0), kept.repeats(ECHO_MS + 1)]).toEqual([MAX_REPEATS, MAX_REPEATS_IF_KEPT]);
});

test('an event that follows no delivery ends a row of repeats', () => {
  const { judge, repeats } = guarding();
  repeats(0);
  expect([judge('ok', 1), repeats(2)]).toEqual(['own', MAX_REPEATS]);
});

test('a delivered object is an echo, unless the app has changed it', () => {
  const [{ deliver, judge }, same, changed] = [guarding(), { n: 1 }, { n: 2 }];
  for (const data of [same, changed]) deliver(data, 0);
  changed.n = 3;
  expect([judge(same, 1), judge(changed, 1)]).toEqual(['echo', 'own']);
});

test.each([[['b']], [['a', 'b']]])('an answer with the arguments %j during a delivery is no echo', (data) => {
  const guard = new EchoGuard(true, (event) => JSON.stringify(event));
  const answer = () => guard.judge({ mark: 'chat', data }, undefined, () => 0);
  expect(guard.deliver({ mark: 'chat', data: ['a'] }, 0, answer)).toBe('own');
});
