import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { AgentEvent } from '../../src/base/agent.ts';
import { UnreadBuffer } from '../../src/base/unread-buffer.ts';

function bufferOf(maxUnread: number) {
  const events: Partial<AgentEvent>[] = [];
  const blocked = new Set<unknown>();
  const buffer = new UnreadBuffer<{ mark: string; data: number }>(
    { maxUnread, maxUnreadBytes: Infinity },
    {
      kind: 'no-listener',
      needsReader: ({ mark }) => mark !== 'item',
      dropIfBlocked: ({ mark }) => (blocked.has(mark) ? [mark] : undefined),
      blocked: (count) => events.push({ name: 'missed', count }),
      report: (event) => events.push(event),
    },
  );
  return { buffer, events, blocked };
}

test('each message is taken, counted in one event, or at risk', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'add', 'add', 'release', 'block'), fc.constantFrom('a', 'b', 'c'));
  const property = fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
    const { buffer, events, blocked } = bufferOf(3);
    const taken: number[] = [];
    let added = 0;
    const settled = () => taken.length + events.reduce((sum, { count = 0 }) => sum + count, 0);
    for (const [verb, mark] of steps) {
      if (verb === 'add') buffer.add({ mark, data: (added += 1) });
      else if (verb === 'block') blocked.add(mark);
      else buffer.release((one) => one.mark === mark && taken.push(one.data) > 0);
      expect(settled() + buffer.atRisk).toBe(added);
    }
    buffer.end();
    expect([settled(), buffer.atRisk]).toEqual([added, 0]);
  });
  await fc.assert(property);
});

test('the end hands back the messages by mark, and counts the overflow with the oldest', () => {
  const { buffer, events } = bufferOf(3);
  for (const [data, mark] of ['a', 'a', 'b', 'item', 'a'].entries()) buffer.add({ mark, data });
  expect(buffer.end()).toHaveLength(2);
  expect(events).toMatchObject([
    { name: 'unheard', method: 'b', count: 3, value: [{ data: 2 }] },
    { name: 'unheard', method: 'a', count: 1, value: [{ data: 4 }] },
  ]);
});

test('the count is to be saved only when it changes', () => {
  const { buffer } = bufferOf(3);
  expect([buffer.takeChange(), buffer.takeChange(1)]).toEqual([undefined, 1]);
  buffer.add({ mark: 'a', data: 1 });
  buffer.add({ mark: 'item', data: 2 });
  expect(buffer.takeChange()).toBeUndefined();
  buffer.release(() => true);
  expect(buffer.takeChange()).toBe(0);
});

test('the end reports an overflow once, also if a block has dropped all that is left', () => {
  const { buffer, events, blocked } = bufferOf(1);
  for (const [data, mark] of ['item', 'a', 'b'].entries()) buffer.add({ mark, data });
  blocked.add('b');
  buffer.end();
  buffer.release(() => true);
  expect(events).toMatchObject([
    { name: 'missed', count: 1 },
    { name: 'lagged', count: 1 },
  ]);
});
