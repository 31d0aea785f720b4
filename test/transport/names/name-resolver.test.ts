import { expect, test } from '@jest/globals';
import { MAX_ANSWER_AGE_MS, MAX_ANSWERS, STALE_AFTER_MS } from '../../../src/transport/names/name-resolver.ts';
import { Names } from './names.ts';

const [OLD, NEW] = [['192.0.2.1'], ['192.0.2.2']];

async function knowing(name: string): Promise<Names> {
  const names = new Names();
  names.ask(name);
  await names.answer(OLD);
  return names;
}

test('the callers of one name share a lookup, also with one whose caller has gone', async () => {
  const names = new Names();
  names.ask('a').abort();
  const calls = [names.ask('a'), names.ask('a')];
  await names.answer(OLD);
  expect([names.asked, calls.map(({ result }) => result), names.clock.timers]).toEqual([['a'], [OLD, OLD], 0]);
});

test('one lookup runs at a time, and urgent names go first', async () => {
  const names = new Names();
  for (const name of ['a', 'b', 'c']) names.ask(name, name === 'c');
  expect(names.asked).toEqual(['a']);
  await names.answer('EAI_AGAIN');
  expect(names.asked).toEqual(['a', 'c']);
  await names.answer(OLD);
  expect(names.asked).toEqual(['a', 'c', 'b']);
});

test('no lookup starts once its callers have gone', async () => {
  const names = new Names();
  const calls = ['a', 'b'].map((name) => names.ask(name));
  for (const call of calls) call.abort();
  await names.answer('EAI_AGAIN');
  await expect(names.resolver.resolve('c', AbortSignal.abort('early'), true)).rejects.toBe('early');
  expect([names.asked, calls[1]?.result, names.clock.timers]).toEqual([['a'], 'aborted', 0]);
});

test('an answer that came too late for its caller serves the next ones, while their lookup is slow', async () => {
  const names = new Names();
  names.ask('a').abort();
  await names.answer(OLD);
  const calls = [names.ask('a'), names.ask('a')];
  await names.pass(STALE_AFTER_MS);
  expect(calls.map(({ result }) => result)).toEqual([OLD, OLD]);
  await names.answer(NEW);
  const later = names.ask('a');
  await names.pass(STALE_AFTER_MS);
  expect(later.result).toEqual(NEW);
});

test('a timely answer replaces the last one', async () => {
  const names = await knowing('a');
  const call = names.ask('a');
  await names.pass(STALE_AFTER_MS - 1);
  await names.answer(NEW);
  expect(call.result).toEqual(NEW);
});

test('a silent name does not hold up one that is known', async () => {
  const names = await knowing('a');
  names.ask('silent');
  const call = names.ask('a');
  await names.pass(STALE_AFTER_MS);
  expect(call.result).toEqual(OLD);
});

test.each<[string, (names: Names) => Promise<unknown>, unknown]>([
  ['the resolver has failed', (names) => (names.ask('a'), names.answer('EAI_AGAIN')), OLD],
  ['the name has gone', (names) => (names.ask('a'), names.answer('ENOTFOUND')), undefined],
  ['the answer has aged', (names) => names.pass(MAX_ANSWER_AGE_MS), undefined],
  [
    'many other names have come',
    async (names) => {
      for (let number = 0; number < MAX_ANSWERS; number += 1) {
        names.ask(`${number}`);
        await names.answer(NEW);
      }
    },
    undefined,
  ],
])('the result during a slow lookup, after %s', async (_, happen, expected) => {
  const names = await knowing('a');
  await happen(names);
  const call = names.ask('a');
  await names.pass(STALE_AFTER_MS);
  expect(call.result).toEqual(expected);
});
