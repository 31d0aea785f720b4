/** Runs the programs of the README as a new user does, and compares its description with the package's. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { transformSync } from 'esbuild';
import { builtFile, spawnModule } from '../support/child.ts';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const readme = read('README.md');
const blocks = [...readme.matchAll(/^```(?:js|ts)\n(.*?)^```$/gms)].map(([, code = '']) => code);
const [chat = '', trust = '', operator = '', restart = ''] = blocks;
const directory = mkdtempSync(join(tmpdir(), 'hearsay-front-page-'));
afterAll(() => rmSync(directory, { recursive: true }));

function addAboveLastLine(program: string, addition: string): string {
  const lines = program.trimEnd().split('\n');
  return [...lines.slice(0, -1), addition, ...lines.slice(-1)].join('\n');
}

/** The program must end by itself, print exactly what its `// →` comments say, and warn only where they do. */
async function expectCommentedOutput(program: string): Promise<void> {
  const output = [...program.matchAll(/; \/\/ → (.*)$/gm)].map(([, line]) => line);
  expect(output).not.toEqual([]);
  writeFileSync(builtFile('front-page.js'), transformSync(program, { loader: 'ts' }).code);
  const child = spawnModule('front-page.js', [], directory);
  const { code } = await child.ended;
  const warnings = [...program.matchAll(/; \/\/ The node warns: (.*)$/gm)].map(([, text = '']) =>
    expect.stringContaining(text),
  );
  const errors = child.errors.split('\n').filter((line) => line !== '');
  expect({ code, errors, output: child.output }).toEqual({ code: 0, errors: warnings, output });
}

describe('the programs in the README', () => {
  test('the README has four parts of a program that these tests run, and a fragment that compiles', () => {
    expect(blocks).toHaveLength(5);
  });

  test('an event reaches a friend, `tell` and an operator stop the next, and a restart repeats none', async () => {
    // The reader runs the file after each addition, in the same folder.
    let program = chat;
    for (const addition of ['', trust, operator, restart]) {
      program = addAboveLastLine(program, addition);
      await expectCommentedOutput(program);
    }
  });

  test('every node listens on loopback or nowhere', () => {
    const lines = blocks.flatMap((code) => code.split('\n')).filter((line) => line.includes('createNode('));
    expect(lines).not.toEqual([]);
    for (const line of lines) expect(line).toMatch(/listen: (false|'ws:\/\/127\.0\.0\.1:0')/);
  });
});

test('the README and llms.txt open with the description in package.json', () => {
  const { description } = JSON.parse(read('package.json')) as { readonly description: string };
  for (const text of [readme, read('llms.txt')]) expect(text.split('\n')[2]).toContain(description);
});
