/** The memory that a replay needs for the calls of a group's log. */
import { expect, test } from '@jest/globals';
import type { Entry } from '../../../src/extensions/groups/messages/message-log.ts';
import type { AppLogView } from '../../../src/extensions/in-group/app-log-view.ts';
import { LoggedCalls } from '../../../src/extensions/in-group/logged-calls.ts';
import type { CheckedObject } from '../../../src/extensions/replicas/object/options.ts';

test.each([
  { size: 2 ** 20, deferred: [] },
  { size: 3 * 2 ** 20, deferred: [1, 2] },
])('with two calls of $size bytes on disk, a replay reads $deferred at their turn', ({ size, deferred }) => {
  const entries = [1, 2, 3].map((number) => ({ author: 'ann', number, size, isUnloaded: number < 3 }));
  const reads: number[] = [];
  const view = {
    log: { lines: new Map([['ann', entries]]), by: () => entries, get: (_: string, at: number) => entries[at - 1] },
    personOf: () => 'ann',
    waiting: () => [],
    readRevoked({ number }: Entry) {
      reads.push(number);
      return { by: 'ann', session: 1, number, count: number, mark: 'add' };
    },
  };
  const calls = new LoggedCalls(view as unknown as AppLogView, {} as CheckedObject).since();
  reads.length = 0;
  expect(Array.from(calls ?? [], ({ count }) => count)).toEqual([1, 2, 3]);
  expect(reads).toEqual(deferred);
});
