/** A journal in files reports the errors of its disk. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { JournalFile } from '../../../src/store/journal/journal-file.ts';
import type { JournalVisitor } from '../../../src/store/journal/record-format.ts';
import { spawnFixture } from '../../support/child.ts';

let dir = '';
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'hearsay-journal-'))));
afterEach(() => rmSync(dir, { recursive: true }));

test('a scan skips a file that is gone, and fails for one that cannot be read', async () => {
  const reader = (): JournalVisitor => ({ operation: () => undefined, ids: () => undefined, rumors: () => undefined });
  const journal = new JournalFile(dir, 1_000_000, false, 1);
  await journal.open(0, reader);
  rmSync(join(dir, 'journal-0'));
  await journal.scan(reader);
  mkdirSync(join(dir, 'journal-0'));
  await expect(journal.scan(reader)).rejects.toMatchObject({ code: 'EISDIR' });
  await journal.close();
});

test.each([
  { code: 'EIO', results: ['EIO', 'EIO', 'written'] },
  { code: 'EINVAL', results: ['written', 'written', 'written'] },
])(
  'while a sync of the directory gives $code, synced writes to a new file are $results.0',
  async ({ code, results }) => {
    const fixture = spawnFixture('store/fixtures/failing-dir-sync', [dir, code]);
    expect(await fixture.next()).toEqual(results);
    await fixture.ended;
  },
);
