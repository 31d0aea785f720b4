import { isDeepStrictEqual } from 'node:util';
import { expect, test } from '@jest/globals';
import { distinctUntilChanged, map, pipe, scan } from 'rxjs';
import type { Message, Operator } from '../../../src/wrapper/intercept/operator-types.ts';
import { Pipeline, type Output } from '../../../src/wrapper/intercept/pipeline.ts';

function through(operator: Operator, ...all: unknown[]): readonly Output[] {
  const pipeline = new Pipeline('notes.incoming', operator, { later: () => undefined, refusalOf: () => undefined });
  return all.flatMap((data) => pipeline.push({ mark: 'note', data }) as Output[]);
}

test('equal messages compare as equal', () => {
  const outputs = through(distinctUntilChanged<Message>(isDeepStrictEqual), { x: 1 }, { x: 1 }, { x: 2 });
  expect(outputs.map(({ message }) => message.data)).toEqual([{ x: 1 }, { x: 2 }]);
});

const PEN = { mark: 'x' };
const NOTE = { mark: 'note', data: PEN };

test.each<[string, (one: Message) => unknown, unknown]>([
  ['data that have a field `mark`', ({ data }) => data, PEN],
  ['a whole message', (one) => one, NOTE],
  ['a nested list', (one) => ({ all: [one] }), { all: [NOTE] }],
  ['a Map and a Set', (one) => new Map([[1, new Set([one])]]), new Map([[1, new Set([NOTE])]])],
])('an output has no tag in %s', (_, extract, expected) => {
  const wrap = (data: unknown): Message => ({ mark: 'note', data });
  const [output] = through(pipe(map(extract), map(wrap)), PEN);
  expect(isDeepStrictEqual(output!.message.data, expected)).toBe(true);
});

test('the messages that an operator still holds keep their origins after they have left as data', () => {
  const collect = scan((all: Message[], one: Message) => [...all, one], []);
  const outputs = through(
    pipe(
      collect,
      map((data) => ({ mark: 'note', data })),
    ),
    1,
    2,
  );
  expect(outputs.map(({ input }) => input?.data)).toEqual([1, undefined]);
});

test('data without tags stay the same object, also with a cycle', () => {
  const data: { self?: object } = {};
  data.self = data;
  expect(
    through(
      map((one) => ({ ...one, data })),
      1,
    )[0]!.message.data,
  ).toBe(data);
});
