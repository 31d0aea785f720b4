/** `npm start`, as a process. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { builtFile, spawnModule } from '../support/child.ts';

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-start-'));
afterAll(() => rmSync(scratch, { recursive: true }));

async function runStartScript() {
  const manifest = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  const [, script = '', name = ''] = /"start": ".* && node (\S+) (\S+)"/.exec(manifest) ?? [];
  const child = spawnModule(script, [name], scratch, { TMPDIR: scratch, TEMP: scratch });
  const { code } = await child.ended;
  return { code, errors: child.errors, output: child.output.filter(Boolean), left: readdirSync(scratch) };
}

test('`npm start` tells who has got each line, warns of nothing, cleans up, and names the room', async () => {
  expect(await runStartScript()).toEqual({
    code: 0,
    errors: '',
    left: [],
    output: [
      'Ann, Bob and Cat each run a node on this computer, and Ann is a friend of both.',
      'Ann sends "hello".',
      '  Bob gets "hello".',
      '  Cat gets "hello".',
      'Ann labels Bob as family, and from now on tells only her family.',
      'Ann sends "for the family".',
      '  Bob gets "for the family".',
      '  Cat gets nothing.',
      "Bob's node stops.",
      'Ann sends "while you were out".',
      "Bob's node starts again, from its disk.",
      '  Bob gets "while you were out".',
      '  Cat gets nothing.',
      'Ann tells all her friends again.',
      'Ann sends "good night".',
      '  Bob gets "good night".',
      '  Cat gets "good night".',
      'The source is examples/three-friends/main.ts. To open a room in your browser, run:',
      '  npm run example -- room',
    ],
  });
});

test('if a line for the family reaches Cat, `npm start` says so, cleans up, and fails', async () => {
  const file = builtFile('build/examples/three-friends/main.js');
  writeFileSync(file, readFileSync(file, 'utf8').replace('{ label: "family" }', '"mutuals"'));
  const { output, ...rest } = await runStartScript();
  expect(rest).toEqual({ code: 1, errors: expect.stringContaining('Cat should have got nothing.'), left: [] });
  expect(output.at(-1)).toMatch(/^ {2}Cat gets "for the family"/);
});
