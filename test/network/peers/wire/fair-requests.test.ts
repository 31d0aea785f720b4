import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import {
  FairRequests,
  MAX_IN_PROGRESS,
  MAX_RANGE_BYTES,
  REQUEST_BYTES,
} from '../../../../src/network/peers/wire/fair-requests.ts';
import { FactBacklog } from '../../../../src/runtime/host/subscriptions/fact-backlog.ts';
import { Subscriber } from '../../../../src/runtime/host/subscriptions/incoming-subscriptions.ts';

const MAX_REQUESTS = MAX_RANGE_BYTES / REQUEST_BYTES;
const FACT = { mark: 'item', payload: new Uint8Array(1) } as never;

/** A peer's first letter is its address range. */
function stage() {
  const started: { readonly peer: string; answer(refused?: string): void }[] = [];
  const refusals: string[] = [];
  const link = { isFull: false };
  const queue = new FairRequests(
    {
      poked: (_topic, peer, _mark, _payload, answer) => void started.push({ peer, answer }),
      watched(_topic, subscriber, answer) {
        started.push({ peer: subscriber.peer, answer });
        answer();
        subscriber.give(FACT);
      },
    },
    (peer) => peer.slice(0, 1),
  );
  const answered = (refused?: string): void => void (refused !== undefined && refusals.push(refused));
  const poke = (peer: string, bytes = 0): void =>
    queue.poked('t', peer as PeerId, 'm', new Uint8Array(bytes), answered);
  const watch = (peer: string): Subscriber => {
    const sink = { fact: () => (link.isFull ? 'slow-reader' : undefined) } as never;
    const subscriber = new Subscriber(peer as PeerId, '/', sink, new FactBacklog(2 ** 20));
    queue.watched('t', subscriber, (refused) => (refused === undefined ? subscriber.open() : answered(refused)));
    return subscriber;
  };
  return { started, refusals, link, poke, watch };
}

test("the requests of a busy range wait in order, and another range's pass them", async () => {
  const { started, poke } = stage();
  for (let i = 0; i < 100; i += 1) poke(`a${i}`);
  poke('b');
  for (const { answer } of started.slice(0, 2)) answer();
  await nextTurn();
  expect(started.slice(MAX_IN_PROGRESS).map(({ peer }) => peer)).toEqual(['b', 'a16', 'a17']);
});

test('a flood of refused pokes takes a few in each turn of the event loop', async () => {
  const { started, poke } = stage();
  for (let i = 0; i < 100; i += 1) {
    poke('a');
    started[i]?.answer('bad-form');
  }
  await Promise.resolve();
  expect(started).toHaveLength(MAX_IN_PROGRESS);
  await nextTurn();
  expect(started).toHaveLength(2 * MAX_IN_PROGRESS);
});

test('a range is refused while its unanswered pokes fill its share', () => {
  const { started, refusals, poke } = stage();
  poke('a1', MAX_RANGE_BYTES - REQUEST_BYTES);
  poke('a2');
  poke('b');
  started[0]!.answer();
  poke('a3');
  expect([refusals, started.map(({ peer }) => peer)]).toEqual([['overloaded'], ['a1', 'b', 'a3']]);
});

test('a subscription counts against its range until it ends', async () => {
  const { started, refusals, watch } = stage();
  const [first] = Array.from({ length: MAX_REQUESTS + 1 }, (_, i) => watch(`a${i}`));
  await nextTurn();
  first!.end();
  watch('a');
  expect([refusals, started.length]).toEqual([['overloaded'], MAX_REQUESTS + 1]);
});

test('a watch keeps its place until its first facts have left, or it has ended', async () => {
  const { started, link, watch, poke } = stage();
  link.isFull = true;
  const [first, second] = Array.from({ length: MAX_IN_PROGRESS }, () => watch('a'));
  for (let i = 0; i < 3; i += 1) poke('a');
  const passed = async (): Promise<number> => nextTurn().then(() => started.length - MAX_IN_PROGRESS);
  expect(await passed()).toBe(0);
  first!.drained();
  expect(await passed()).toBe(0);
  link.isFull = false;
  first!.drained();
  expect(await passed()).toBe(1);
  first!.end();
  second!.cut();
  expect(await passed()).toBe(2);
});
