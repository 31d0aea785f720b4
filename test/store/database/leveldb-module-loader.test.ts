import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { builtFile, spawnFixture } from '../../support/child.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-load-level-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('where LevelDB does not load, as in a bundle, the error says what to do', async () => {
  const file = builtFile('src/store/database/leveldb-module-loader.js');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"level"', '"not-installed"'));
  expect(await spawnFixture('transport/rtc/fixtures/listen', [dir, 'ws://127.0.0.1:0']).next()).toEqual([
    'HEARSAY_STORE_FAILED',
    expect.stringContaining('--packages=external'),
  ]);
});
