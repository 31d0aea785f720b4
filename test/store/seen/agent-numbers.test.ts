import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { openStore } from '../../../src/store/open-store.ts';
import { commit, event, idOf, replayed } from '../fixtures/events.ts';

test('each agent replays only its own ids, also from the 256th on and after a restart', async () => {
  const level = new MemoryLevel();
  const numbers = Array.from({ length: 600 }, (_, n) => n);
  for (const part of [numbers.slice(0, 300), numbers.slice(300), []]) {
    const store = await openStore({ level }, DEFAULT_NODE_LIMITS, Date.now);
    await Promise.all(part.map((n) => commit(store, { ...event(n), agent: `app ${n}` })));
    for (const n of part.length > 0 ? part.slice(-1) : numbers)
      expect(await replayed(store, `app ${n}`)).toEqual([idOf(n)]);
    await store.close();
  }
});
