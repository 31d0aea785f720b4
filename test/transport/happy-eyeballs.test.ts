import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { firstToAnswer } from '../../src/transport/happy-eyeballs.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** An attempt that answers or fails when the test says so. */
function attempts(): {
  readonly begun: string[];
  readonly attempt: (item: string) => Promise<string>;
  answer(item: string): Promise<void>;
  fail(item: string): Promise<void>;
} {
  const begun: string[] = [];
  const ends = new Map<string, { resolve(item: string): void; reject(error: Error): void }>();
  const settle = async (end: () => void): Promise<void> => {
    end();
    await jest.advanceTimersByTimeAsync(0);
  };
  return {
    begun,
    attempt: (item) => {
      begun.push(item);
      return new Promise((resolve, reject) => ends.set(item, { resolve, reject }));
    },
    answer: (item) => settle(() => ends.get(item)?.resolve(item)),
    fail: (item) => settle(() => ends.get(item)?.reject(new Error(item))),
  };
}

test('seven ways that nobody answers cost less than two seconds', async () => {
  const { begun, attempt, answer } = attempts();
  const found = firstToAnswer([...'1234567', 'good'], attempt);
  jest.advanceTimersByTime(1_750);
  expect(begun.at(-1)).toBe('good');
  await answer('good');
  expect(await found).toBe('good');
  expect(jest.getTimerCount()).toBe(0);
});

test('the next way is tried at once when one fails, and none any more when one has succeeded', async () => {
  const { begun, attempt, answer, fail } = attempts();
  const found = firstToAnswer(['a', 'b', 'c'], attempt);
  await fail('a');
  expect(begun).toEqual(['a', 'b']);
  await answer('b');
  jest.advanceTimersByTime(10_000);
  expect([await found, begun]).toEqual(['b', ['a', 'b']]);
});

test('when all fail, the error has the reason of each, and without any way it comes at once', async () => {
  const { attempt, fail } = attempts();
  const failed = expect(firstToAnswer(['a', 'b'], attempt)).rejects.toMatchObject({
    errors: [{ message: 'b' }, { message: 'a' }],
  });
  await jest.advanceTimersByTimeAsync(250);
  await fail('b');
  await fail('a');
  await failed;
  await expect(firstToAnswer([], attempt)).rejects.toMatchObject({ errors: [] });
});

test('with too much under way, the next attempt waits until there is room, or until the last one failed', async () => {
  const { begun, attempt, fail } = attempts();
  let mayHurry = false;
  firstToAnswer(['a', 'b', 'c'], attempt, () => mayHurry).catch(() => undefined);
  jest.advanceTimersByTime(5_000);
  expect(begun).toEqual(['a']);
  await fail('a');
  expect(begun).toEqual(['a', 'b']);
  mayHurry = true;
  jest.advanceTimersByTime(250);
  expect(begun).toEqual(['a', 'b', 'c']);
});
