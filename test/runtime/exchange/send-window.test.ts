import { expect, test } from '@jest/globals';
import { MAX_IN_FLIGHT, SendWindow } from '../../../src/runtime/exchange/send-window.ts';
import { idOf } from './support/pair.ts';

const numbers = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => first + at);

test('Acks release the records in order, also after the ring has wrapped and grown', () => {
  const window = new SendWindow(0);
  const released: (readonly [number, number])[] = [];
  const release = (count: number) => window.release(count, (...record) => released.push(record));
  for (const number of numbers(1, 50)) window.add(number, number % 15);
  release(40);
  for (const number of numbers(51, 300)) window.add(number, number % 15);
  release(300);
  expect(released).toEqual(numbers(1, 300).map((number) => [number, number % 15]));
});

test('a full window still has room for the answers to Wants, unless the link is full', () => {
  const window = new SendWindow(0);
  while (window.hasRoom) window.add();
  expect([window.sent, window.hasRoomForWanted]).toEqual([MAX_IN_FLIGHT / 2, true]);
  window.stall(true);
  expect(window.hasRoomForWanted).toBe(false);
});

test('a close names the records in flight, and leaves nothing queued', () => {
  const window = new SendWindow(0);
  for (const number of [4, 5, 6]) window.add(number, 1);
  window.release(1, () => undefined);
  window.asked.push(5, 6);
  window.askById(5, idOf('five'));
  expect([window.asked, window.askedIds]).toEqual([[6], [idOf('five')]]);
  const unsent: number[] = [];
  window.close((number) => unsent.push(number));
  expect([unsent, window.isOpen, window.acked, window.asked, window.askedIds]).toEqual([[5, 6], false, 3, [], []]);
});
