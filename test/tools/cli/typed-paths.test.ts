import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, test } from '@jest/globals';
import { createIdentity, createNode, withGossip } from '../../../src/index.ts';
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

test.each(['id', 'status'])('hearsay %s explains a --dir that is empty, a file or a database', async (command) => {
  const dir = join(home, command);
  await (await createNode({ dir, listen: false })).close();
  expect((await run([command, '-d', ''])).errors).toEqual([expect.stringContaining('is empty')]);
  expect((await run([command, '-d', join(dir, 'identity')])).errors).toEqual([expect.stringContaining('is a file')]);
  expect((await run([command, '-d', join(dir, 'db')])).errors).toEqual([expect.stringContaining(`directory, ${dir}.`)]);
});

test('hearsay pals part names a mistyped label, and removes the others', async () => {
  const [dir, { id }] = [join(home, 'labels'), createIdentity()];
  const node = await createNode({ dir, listen: false });
  await node.pals.meet(id, ['family', 'work']);
  const ran = await run(['pals', 'part', id, 'famly', 'work', '-d', dir]);
  const people = node.pals.people();
  await node.close();
  expect(ran).toEqual({ code: 0, output: [], errors: [expect.stringContaining('no label "famly"')] });
  expect(people).toMatchObject([{ lists: ['family'] }]);
});

test('the command accepts a pasted id with a space, and warns of a label that nobody has', async () => {
  const dir = join(home, 'pasted');
  const node = await createNode({ dir, listen: false });
  await node.run('list', withGossip({ add: (item: string) => item }, { methods: { add: String }, hops: 1 }));
  const tell = (label: string) => run(['config', 'set', 'tell', `label:${label}`, '-d', dir]);
  const ran = [
    await run(['pals', 'meet', `${createIdentity().id} `, 'family', '-d', dir]),
    await tell('family'),
    await tell('famly'),
  ];
  await node.close();
  expect(ran).toMatchObject([
    { code: 0 },
    { code: 0, errors: [] },
    { code: 0, errors: [expect.stringContaining('Nobody has the label "famly"')] },
  ]);
});

test('hearsay seen export tells a mistyped name from an app that has seen nothing', async () => {
  const dir = join(home, 'ann');
  const node = await createNode({ dir, listen: false });
  await node.run('list', withGossip({ add: (item: string) => item }, { methods: { add: String }, hops: 1 }));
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
