import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { nodeLimits } from '../../src/base/limits.ts';
import { openStore } from '../../src/store/open-store.ts';
import { spawnFixture } from '../support/child.ts';
import { AGENT, idOf, stateAfter } from './fixtures/events.ts';

test('if the disk fails, everything appended until then fails and stays away after a crash, and later events are written', async () => {
  const dir = await mkdtemp(join(tmpdir(), 'hearsay-failures-'));
  try {
    const fixture = spawnFixture('store/fixtures/failing-disk', [dir]);
    const said: unknown[] = [];
    while (said.at(-1) !== 'done') said.push(await fixture.next());
    await fixture.kill();
    const full = expect.stringMatching(/2 events.*no space left on device/);
    expect(said).toEqual([
      1,
      { n: 2, error: full },
      { n: 3, error: full },
      4,
      { n: 5, error: expect.stringMatching(/1 events.*EIO/) },
      'done',
    ]);
    const store = await openStore({ dir }, nodeLimits(), Date.now);
    expect(await store.readAgent(AGENT)).toEqual(stateAfter(4));
    expect([1, 2, 3, 4, 5].filter((n) => store.seen(idOf(n)) !== undefined)).toEqual([1, 4]);
    await store.close();
  } finally {
    await rm(dir, { recursive: true });
  }
});

test('if one acknowledgement throws, the others still come, and the error is an uncaught exception', async () => {
  const fixture = spawnFixture('store/fixtures/throwing-done');
  expect([await fixture.next(), await fixture.next()]).toEqual(['second', { uncaught: 'of the caller' }]);
  expect(await fixture.ended).toEqual({ code: 0, signal: null });
});
