import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { spawnFixture } from '../support/child.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-heap-'));
afterAll(() => rmSync(home, { recursive: true }));

test.each([
  ['rows', /at most 65536 bytes/],
  ['edges', /at most 2000000 edges.*line 2001001/],
])('too many %s are refused before they exhaust a small heap', async (input, said) => {
  expect(await spawnFixture('node/fixtures/small-heap', [input, join(home, input)]).next()).toMatch(said);
});
