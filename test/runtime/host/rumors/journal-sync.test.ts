import { expect, test } from '@jest/globals';
import { JournalSync, RETRY_MS } from '../../../../src/runtime/host/rumors/journal-sync.ts';
import { ManualClock } from '../../../support/clock.ts';

function syncing() {
  const clock = new ManualClock();
  const flushes: (() => void)[] = [];
  const store = { isSynced: false, flush: () => new Promise<void>((resolve) => flushes.push(resolve)) };
  const state = { ends: 0 };
  const sync = new JournalSync(store, clock, () => (state.ends += 1));
  const finish = async (isSynced: boolean): Promise<void> => {
    store.isSynced = isSynced;
    flushes.at(-1)!();
    await Promise.resolve();
  };
  return { clock, flushes, state, sync, finish };
}

test('requests share the sync that is under way', async () => {
  const { flushes, state, sync, finish } = syncing();
  sync.request();
  sync.request();
  await finish(true);
  expect([flushes.length, state.ends]).toEqual([1, 1]);
  sync.request();
  expect(flushes).toHaveLength(2);
});

test('after a failed sync, the next one waits for a pause', async () => {
  const { clock, flushes, state, sync, finish } = syncing();
  sync.request();
  await finish(false);
  sync.request();
  expect([flushes.length, state.ends]).toEqual([1, 0]);
  clock.advance(RETRY_MS);
  sync.request();
  expect([flushes.length, state.ends]).toEqual([2, 1]);
});

test('a sync that fails after the stop leaves no timer', async () => {
  const { clock, sync, finish } = syncing();
  sync.request();
  sync.stop();
  await finish(false);
  expect(clock.timers).toBe(0);
});
