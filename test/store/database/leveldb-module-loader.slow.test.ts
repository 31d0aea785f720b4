import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { builtFile, spawnFixture } from '../../support/child.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-load-level-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const installed = join(dir, 'node_modules/classic-level');
mkdirSync(installed, { recursive: true });

test.each([
  ['in a bundle', '/app', '--packages=external'],
  ['in a bundle that invents a folder', join(dir, 'ROOT/node_modules/classic-level'), 'serverExternalPackages'],
  ['on another processor', installed, `no native binary for ${process.platform}`],
])('where LevelDB does not load, as %s, the error says what to do', async (_, folder, advice) => {
  const message = `No native build was found\n loaded from: ${folder}`;
  const file = builtFile('src/store/database/leveldb-module-loader.js');
  writeFileSync(file, readFileSync(file, 'utf8').replace('"level"', '"./level.js"'));
  writeFileSync(join(file, '../level.js'), `throw new Error(${JSON.stringify(message)});`);
  expect(await spawnFixture('transport/rtc/fixtures/listen', [dir, 'ws://127.0.0.1:0']).next()).toEqual([
    'HEARSAY_STORE_FAILED',
    expect.stringContaining(advice),
  ]);
});
