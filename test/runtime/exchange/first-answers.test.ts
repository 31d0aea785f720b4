import { expect, jest, test } from '@jest/globals';
import { FirstAnswers, type FirstAnswer } from '../../../src/runtime/exchange/first-answers.ts';
import { keyOf } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { idOf } from './support/pair.ts';

function answerOf(text: string): FirstAnswer {
  const id = idOf(text);
  return { id, key: keyOf(id, 0), size: 100, bytes: 100, hops: 0, record: () => undefined, arrived: jest.fn() };
}

test('an answer can be requested, and counts, until the Ack of its Offer', () => {
  const [answers, answer] = [new FirstAnswers(), answerOf('state')];
  answers.add(answer);
  expect([answers.offered(answer.id), answers.offer(answer, 4)]).toEqual([undefined, true]);
  answers.acknowledged(4);
  expect([answers.offered(answer.id), answers.bytes, answers.awaited]).toEqual([answer, 100, 1]);
  answers.acknowledged(5);
  expect([answers.offered(answer.id), answers.bytes, answers.awaited]).toEqual([undefined, 0, 0]);
  expect(answer.arrived).toHaveBeenCalledTimes(1);
});

test('a retracted answer is neither offered nor served, and never counts as arrived', () => {
  const [answers, offered, waiting] = [new FirstAnswers(), answerOf('one'), answerOf('two')];
  for (const answer of [offered, waiting]) answers.add(answer);
  answers.offer(offered, 0);
  for (const { id } of [offered, waiting]) answers.retract(id);
  expect([answers.offered(offered.id), answers.offer(waiting, 1)]).toEqual([undefined, false]);
  answers.acknowledged(2);
  expect(answers.bytes).toBe(0);
  expect(offered.arrived).not.toHaveBeenCalled();
});
