import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nextTurn } from '#platform';
import { expect, test } from '@jest/globals';
import { HearsayError } from '../../../src/base/errors.ts';
import type { RumorId } from '../../../src/base/ids.ts';
import { exportSeen, importSeen, restoreSeen } from '../../../src/store/seen/seen-export-import.ts';
import type { SeenEntry, Store } from '../../../src/store/store.ts';

/** Two commits. */
const ENTRIES: readonly SeenEntry[] = Array.from({ length: 2_000 }, (_, i) => ({
  id: i.toString(16).padStart(64, '0') as RumorId,
  hops: 1,
  delivered: true,
  relayed: true,
  sinceMs: 0,
}));

test('on a full disk, a restore fails once, and no other error ends the process', async () => {
  const full = new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message: 'The disk is full.' });
  const store = { append: (_changes: unknown, done: (error: Error) => void) => nextTurn(() => done(full)) };
  const restored = restoreSeen(store as unknown as Store, 'notes', slowly(ENTRIES));
  await expect(restored).rejects.toBe(full);
});

/** The rest comes after the first commits have failed. */
async function* slowly(entries: readonly SeenEntry[]): AsyncGenerator<SeenEntry> {
  yield* entries;
  for (let turns = 0; turns < 3; turns += 1) await new Promise<void>(nextTurn);
}

test('a restore that meets an invalid entry keeps all entries before it', async () => {
  const kept: SeenEntry[] = [];
  const append = ({ remember }: { remember: SeenEntry[] }, done: () => void): unknown =>
    nextTurn(() => {
      kept.push(...remember);
      done();
    });
  const valid = ENTRIES.slice(0, 1_500);
  const restored = restoreSeen({ append } as unknown as Store, 'notes', [...valid, { ...valid[0]!, hops: -1 }]);
  await expect(restored).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
  expect(kept.map(({ id }) => id)).toEqual(valid.map(({ id }) => id));
});

test('an import counts its lines, and the export then has each of them', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-seen-'));
  try {
    const entries = [...'abc'].map((digit) => ({ ...ENTRIES[0]!, id: digit.repeat(64) }));
    const lines = entries.map((entry) => JSON.stringify(entry));
    expect([await importSeen(dir, 'notes', ['']), await importSeen(dir, 'notes', lines)]).toEqual([0, 3]);
    const exported = [];
    for await (const line of exportSeen(dir, 'notes')) exported.push(JSON.parse(line).id[0]);
    expect(exported.sort()).toEqual([...'abc']);
  } finally {
    rmSync(dir, { recursive: true });
  }
});
