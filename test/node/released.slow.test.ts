import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { spawnFixture } from '../support/child.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-released-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('the memory of a closed node is freed, so a process can restart its node for months', async () => {
  expect(await spawnFixture('node/fixtures/released', [dir]).next()).toBe(0);
});
