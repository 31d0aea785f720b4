import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, test } from '@jest/globals';
import { createNode, withGossip } from '../../../src/index.ts';
import { parsePath, parseTypedPath } from '../../../src/tools/cli/parse-path.ts';
import { run } from './command.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-paths-'));
afterAll(() => rmSync(home, { recursive: true }));
const photo = join(home, "Ann's view (1) & é.jpg");
writeFileSync(photo, '');
const typo = join(home, 'anne');

test.each([
  ['a person', photo],
  ['macOS', `${photo.replace(/[\\ '()&]/g, '\\$&')} `],
  ['GNOME', `'${photo.replace("'", "'\\''")}' `],
  ['Explorer', `"${photo}"`],
  ['PowerShell', `& '${photo.replace("'", "''")}'`],
  ['a file manager', pathToFileURL(photo).href],
])('the chat finds a file whose path %s wrote', (_, line) => {
  expect(parseTypedPath(line)).toBe(photo);
});

test('a tilde means the home folder only as a whole first segment', () => {
  expect(['~', '~/a', '~a', 'a/~'].map(parsePath)).toEqual([homedir(), `${homedir()}/a`, '~a', 'a/~']);
});

test.each(['seen export -t list', 'name', 'name Ann', 'link', 'id', 'backup', 'status', 'store inspect'])(
  'hearsay %s fails in a mistyped directory, and creates nothing',
  async (words) => {
    const { code, errors } = await run([...words.split(' '), '--dir', typo]);
    expect([code > 0, errors, existsSync(typo)]).toEqual([true, [expect.stringContaining('anne')], false]);
  },
);

test('hearsay seen export tells a mistyped name from an app that has seen nothing', async () => {
  const dir = join(home, 'ann');
  const node = await createNode({ dir, listen: false });
  await node.run('list', withGossip({ add: (item: string) => item }, { methods: { add: String } }));
  await node.close();
  const words = ['seen', 'export', '--dir', pathToFileURL(dir).href, '--topic'];
  expect(await run([...words, 'list'])).toEqual({ code: 0, output: [], errors: [] });
  expect(await run([...words, 'List'])).toMatchObject({ code: 2, errors: [expect.stringMatching(/list.*List/)] });
});

test.each([
  ['no JSON', 'ids'],
  ['no entry', '{}'],
  ['too long', 'x'.repeat(2 ** 20 + 1)],
])('hearsay seen import names a line that is %s, and creates nothing', async (_, line) => {
  const { code, errors } = await run(['seen', 'import', '-t', 'list', '--dir', typo], `\r\n\r\n${line}\r\n`);
  expect([code, errors, existsSync(typo)]).toEqual([1, [expect.stringMatching(/line 3 /i)], false]);
});
