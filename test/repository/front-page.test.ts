/** Runs the programs of the README and chapter 1 as a new user does, and checks the description of the package. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from '@jest/globals';
import { transformSync } from 'esbuild';
import { builtFile, spawnModule, type Running } from '../support/child.ts';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const readme = read('README.md');
const blocks = [...readme.matchAll(/^```(?:js|ts)\n(.*?)^```$/gms)].map(([, code = '']) => code);
const [chat = '', trust = '', operator = '', restart = ''] = blocks;
const directory = mkdtempSync(join(tmpdir(), 'hearsay-front-page-'));
const terminals = mkdtempSync(join(tmpdir(), 'hearsay-terminals-'));
afterAll(() => {
  for (const folder of [directory, terminals]) rmSync(folder, { recursive: true });
});

function addAboveLastLine(program: string, addition: string): string {
  const lines = program.trimEnd().split('\n');
  return [...lines.slice(0, -1), addition, ...lines.slice(-1)].join('\n');
}

/** The program must end by itself, print exactly what its `// →` comments say, and leave no file behind. */
async function expectCommentedOutput(program: string): Promise<void> {
  const output = [...program.matchAll(/; \/\/ → (.*)$/gm)].map(([, line]) => line);
  expect(output).not.toEqual([]);
  writeFileSync(builtFile('front-page.js'), transformSync(program, { loader: 'ts' }).code);
  const child = spawnModule('front-page.js', [], directory);
  const { code } = await child.ended;
  expect({ code, errors: child.errors, output: child.output }).toEqual({ code: 0, errors: '', output });
  expect(readdirSync(directory)).toEqual([]);
}

describe('the programs in the README', () => {
  test('the README has four parts of a program that these tests run, and no other code', () => {
    expect(blocks).toHaveLength(4);
  });

  test('an event reaches a friend, `tell` excludes another, an operator stops a line, and a restart repeats none', async () => {
    // The reader runs the file after each addition, in the same folder.
    let program = chat;
    for (const addition of ['', trust, operator, restart]) {
      program = addAboveLastLine(program, addition);
      await expectCommentedOutput(program);
    }
    await expectCommentedOutput(program.replace("from 'hearsay';", "from 'hearsay/gossip';"));
  });

  test('every node listens on loopback or nowhere', () => {
    const lines = blocks.flatMap((code) => code.split('\n')).filter((line) => line.includes('createNode('));
    expect(lines).not.toEqual([]);
    for (const line of lines) expect(line).toMatch(/listen: (false|'ws:\/\/127\.0\.0\.1:0')/);
  });
});

test("the manual's first program talks between terminals, brings a friend only what he missed, and adds a third", async () => {
  const [, program = ''] = /^```ts\n(.*?)^```$/ms.exec(read('docs/manual/1-getting-started.md')) ?? [];
  writeFileSync(builtFile('chat.js'), transformSync(program, { loader: 'ts' }).code);
  const start = (...args: readonly string[]): Running => spawnModule('chat.js', args, terminals);
  const reads = (one: Running, text: string): Promise<string> => one.line((line) => line === `friend: ${text}`);
  const end = async (one: Running): Promise<void> => {
    one.hangUp();
    expect([await one.ended, one.errors]).toEqual([{ code: 0, signal: null }, '']);
  };

  const ann = start('ann');
  const invite = (): Promise<string> => {
    ann.write('/invite');
    return ann.line((line) => line.startsWith('hearsay:invite?'));
  };
  const bob = start('bob', await invite());
  bob.write('Are you there?');
  await reads(ann, 'Are you there?');
  ann.write('Yes');
  await reads(bob, 'Yes');
  await end(bob);

  ann.write('And now?');
  const bobAgain = start('bob');
  await reads(bobAgain, 'And now?');

  const cat = start('cat', await invite());
  cat.write('Me too');
  await reads(ann, 'Me too');
  ann.write('Welcome');
  await Promise.all([reads(bobAgain, 'Welcome'), reads(cat, 'Welcome')]);
  ann.write('/explain');
  await ann.line((line) => /\bcat\b/.test(line));
  await Promise.all([ann, bobAgain, cat].map(end));
  const heard = [bobAgain, cat].map(({ output }) => output.filter((line) => line.startsWith('friend: ')));
  expect(heard).toEqual([['friend: And now?', 'friend: Welcome'], ['friend: Welcome']]);
});

test('the README and llms.txt open with the description in package.json', () => {
  const { description } = JSON.parse(read('package.json')) as { readonly description: string };
  for (const text of [readme, read('llms.txt')]) expect(text.split('\n')[2]).toContain(description);
});
