/** Runs the chat as people do: in real processes, each in its own terminal. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { spawnModule, type Running } from '../support/child.ts';

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-chat-'));
});
afterAll(async () => {
  await rm(dir, { recursive: true });
});

const terminal = (...args: string[]): Running => spawnModule('scripts/example.js', ['chat', ...args], dir);
const inviteOf = (one: Running): Promise<string> => one.line((line) => line.startsWith('hearsay:invite'));
const shows = (one: Running, text: string): Promise<string> => one.line((line) => line === text);
/** The conversation as that terminal shows it. */
const linesOf = (one: Running): string[] => one.output.filter((line) => !line.startsWith('hearsay:'));

test('two terminals talk; a third sees what was said; the first is killed, and misses nothing', async () => {
  const ann = terminal('Ann');
  const bob = terminal('Bob', await inviteOf(ann));
  await shows(ann, 'Bob: Bob is here');
  const link = await inviteOf(bob);
  ann.write('I have the tickets');
  await shows(bob, 'Ann: I have the tickets');
  const cat = terminal('Cat', link);
  await shows(cat, 'Cat: Cat is here');
  expect(linesOf(cat)).toEqual(['Ann: Ann is here', 'Bob: Bob is here', 'Ann: I have the tickets', 'Cat: Cat is here']);
  await shows(ann, 'Cat: Cat is here');

  await ann.kill();
  for (const text of ['ok', 'ok', 'where is Ann?']) cat.write(text);
  await shows(bob, 'Cat: where is Ann?');
  const back = terminal('Ann');
  await shows(back, 'Cat: where is Ann?');
  await shows(bob, 'Ann: Ann is here');
  expect(linesOf(back).filter((line) => line.startsWith('Cat: '))).toEqual([
    'Cat: Cat is here',
    'Cat: ok',
    'Cat: ok',
    'Cat: where is Ann?',
  ]);
  for (const one of [back, bob, cat]) one.hangUp();
  for (const one of [back, bob, cat]) expect([await one.ended, one.errors]).toEqual([{ code: 0, signal: null }, '']);
});
