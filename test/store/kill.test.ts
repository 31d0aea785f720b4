import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { nodeLimits } from '../../src/base/limits.ts';
import { openStore } from '../../src/store/open-store.ts';
import { spawnFixture } from '../support/child.ts';
import { AGENT, idOf, numberBytes, rumorsOf, stateAfter } from './fixtures/events.ts';

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-kill-'));
});
afterAll(async () => {
  await rm(dir, { recursive: true });
});

test.each([
  { perGroup: 1, after: 1, valueBytes: 0 },
  { perGroup: 7, after: 4_000, valueBytes: 0 },
  // A thread writes such a group, and may be killed in the middle of it.
  { perGroup: 3, after: 30, valueBytes: 8 * 1024 * 1024 },
])(
  'after a SIGKILL every acknowledged event is there, and no group in part ($after events, $perGroup in a group of $valueBytes bytes)',
  async ({ perGroup, after, valueBytes }) => {
    const location = { dir: join(dir, String(after)) };
    const fixture = spawnFixture('store/fixtures/append-loop', [location.dir, String(perGroup), String(valueBytes)]);
    let acknowledged = 0;
    while (acknowledged < after) expect(await fixture.next()).toBe((acknowledged += 1));
    expect(await fixture.kill()).toEqual({ code: null, signal: 'SIGKILL' });
    // It may have acknowledged more before it died.
    for (
      let said = await fixture.next().catch(() => undefined);
      said !== undefined;
      said = await fixture.next().catch(() => undefined)
    )
      expect(said).toBe((acknowledged += 1));

    const store = await openStore(location, nodeLimits(), Date.now);
    const count = store.seenCount;
    expect({ count, isWhole: count % perGroup === 0, isThere: count >= acknowledged }).toEqual({
      count,
      isWhole: true,
      isThere: true,
    });
    for (let n = 1; n <= count; n += 1)
      if (store.seen(idOf(n)) === undefined) throw new Error(`id ${n} of ${count} is lost`);
    expect(await store.readAgent(AGENT)).toEqual(stateAfter(count));
    const value = (await store.readAgent('large'))?.saved.get('value');
    expect([value?.length, value?.every((byte) => byte === count % 256)]).toEqual([valueBytes, true]);
    const rumors = (await rumorsOf(store, AGENT)).map(({ part }) => part);
    expect(rumors).toEqual(Array.from({ length: count / perGroup }, (_, i) => numberBytes((i + 1) * perGroup)));
    await store.close();
  },
);
