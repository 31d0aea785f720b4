/**
 * Runs programs of the docs as Node gets them from a reader. A compiler would lower `await using`, and so hide what the
 * engine refuses.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { builtFile, spawnModule } from '../support/child.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-uncompiled-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test('the program of the reference of topics runs as it stands', async () => {
  const page = readFileSync(new URL('../../docs/reference/topics.md', import.meta.url), 'utf8');
  const [, code = ''] = /^```ts\n(.*?)^```/ms.exec(page) ?? [];
  expect(code).toContain('await using ann = await createNode');
  writeFileSync(builtFile('topics.js'), code);
  const program = spawnModule('topics.js', [], dir);
  expect([await program.ended, program.errors, program.output]).toEqual([
    { code: 0, signal: null },
    '',
    ['The walls have ears.'],
  ]);
});
