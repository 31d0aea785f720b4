/**
 * Runs programs of the docs as Node gets them from a reader. A compiler would lower `await using`, and so hide what the
 * engine refuses. The phase `second-node` runs this file on Node 24.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { builtFile, spawnModule } from '../support/child.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-uncompiled-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const HAS_USING = Number.parseInt(process.versions.node) >= 24;

test('the program of the reference of topics runs as it stands, or with `close` on a Node without `using`', async () => {
  const page = readFileSync(new URL('../../docs/reference/topics.md', import.meta.url), 'utf8');
  const [, code = ''] = /^```ts\n(.*?)^```/ms.exec(page) ?? [];
  expect(code).toContain('await using ann = await createNode');
  const closing = `${code.replaceAll('await using', 'const')}await bob.close();\nawait ann.close();`;
  writeFileSync(builtFile('topics.js'), HAS_USING ? code : closing);
  const program = spawnModule('topics.js', [], dir);
  expect([await program.ended, program.errors, program.output]).toEqual([
    { code: 0, signal: null },
    '',
    ['The walls have ears.'],
  ]);
});
