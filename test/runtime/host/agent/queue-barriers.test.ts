import { expect, test } from '@jest/globals';
import type { AgentInput } from '../../../../src/runtime/host/agent/event.ts';
import { EventQueue } from '../../../../src/runtime/host/agent/event-queue.ts';
import { QueueBarriers } from '../../../../src/runtime/host/agent/queue-barriers.ts';
import { OUR } from '../../../support/lone-host.ts';

const CALL: AgentInput = { handler: 'onPoke', command: { mark: 'call', data: null }, bytes: 0, src: OUR };

function barriersOf() {
  const queue = new EventQueue(OUR, { maxQueuedEvents: 100, maxQueuedBytes: 100 });
  const turnEnds: (() => void)[] = [];
  const barriers = new QueueBarriers({
    our: OUR,
    queue,
    enqueue: (event) => queue.push(event),
    current: () => undefined,
    scheduleTurn: () => undefined,
    afterTurn: (done) => turnEnds.push(done),
  });
  const handleNext = (): AgentInput => {
    const event = queue.shift()!;
    event.before?.();
    return event;
  };
  return { queue, barriers, turnEnds, handleNext };
}

function pending(): readonly [Promise<void>, () => void] {
  let settle!: () => void;
  return [new Promise((resolve) => (settle = resolve)), () => settle()];
}

test('changes without a call between them share a barrier, which opens with the last', async () => {
  const { queue, barriers, handleNext } = barriersOf();
  const [[first, applyFirst], [second, applySecond]] = [pending(), pending()];
  barriers.awaitChange(first);
  barriers.awaitChange(second);
  handleNext();
  applyFirst();
  await first;
  expect([queue.length, barriers.reached]).toEqual([0, 'change']);
  applySecond();
  await second;
  expect([barriers.reached, barriers.isChanging]).toEqual([undefined, false]);
});

test('a call between two changes gives each its own barrier', () => {
  const { queue, barriers } = barriersOf();
  barriers.awaitChange(pending()[0]);
  queue.push(CALL);
  expect(barriers.isCovered).toBe(false);
  barriers.awaitChange(pending()[0]);
  expect(queue.takeAll().map(({ handler }) => handler)).toEqual(['barrier', 'onPoke', 'barrier']);
});

test('a drain opens at the end of the turn in which it is committed', () => {
  const { barriers, turnEnds, handleNext } = barriersOf();
  barriers.drain();
  handleNext().answer?.();
  expect(barriers.reached).toBe('drain');
  turnEnds[0]!();
  expect(barriers.reached).toBeUndefined();
});

test('a read begins after the commit, and opens its barrier even if it fails', async () => {
  const { barriers, handleNext } = barriersOf();
  const reached: unknown[] = [];
  const read = barriers.whileReading(() => (reached.push(barriers.reached), Promise.reject(new Error('EIO'))));
  const event = handleNext();
  expect(reached).toEqual([]);
  event.answer?.();
  await expect(read).rejects.toThrow('EIO');
  expect([reached, barriers.reached]).toEqual([['read'], undefined]);
});
