import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { Level } from 'level';
import { absoluteDir } from '../../src/base/platform/absolute-dir.ts';
import { createNode } from '../../src/index.ts';

// Windows refuses to move or delete the directory of a running node.
const posixTest = process.platform === 'win32' ? test.skip : test;
let [home, dir, moved] = ['', '', ''];
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'hearsay-misplaced-'));
  [dir, moved] = [join(home, 'ann'), join(home, 'moved')];
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(home, { recursive: true });
});

async function historyIn(place: string): Promise<readonly unknown[]> {
  const node = await createNode({ dir: place, listen: false });
  const history = (await node.group('team')).history.map(({ data }) => data);
  await node.close();
  return history;
}

test.each<[string, (text: string) => unknown]>([
  ['text', (text) => text],
  ['two lines', (text) => text.replace(' ', '\r\n')],
  ['bytes', (text) => Buffer.from(text)],
  ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['a field', (text) => ({ key: text })],
])('an error does not quote an identity file that was given as %s', async (_, wrap) => {
  const node = await createNode({ dir, listen: false });
  const text = readFileSync(join(dir, 'identity'), 'utf8');
  const identity = wrap(text) as never;
  const results = await Promise.allSettled([createNode({ dir, listen: false, identity }), node.pals.meet(identity)]);
  await node.close();
  for (const result of results) {
    expect(result).toMatchObject({ reason: { value: expect.any(String) } });
    expect(inspect(result)).not.toContain(text.split(' ')[1]!.slice(0, 12));
  }
});

posixTest('a node confirms no write after its directory was copied and deleted', async () => {
  const node = await createNode({ dir, listen: false });
  const group = await node.group('team');
  await group.send('before');
  cpSync(dir, moved, { recursive: true, filter: (path) => !/(LOCK|\.sock)$/.test(path) });
  rmSync(dir, { recursive: true });
  const [sent] = await Promise.allSettled([group.send('after')]);
  await node.close();
  expect(sent).toMatchObject({ reason: { code: 'HEARSAY_STORE_FAILED' } });
  expect(await historyIn(moved)).toEqual(['before']);
});

posixTest('a node goes on saving after its directory was renamed', async () => {
  const node = await createNode({ dir, listen: false });
  const group = await node.group('team');
  renameSync(dir, moved);
  await group.send('after');
  await node.close();
  expect(await historyIn(moved)).toEqual(['after']);
});

test('a node warns only if it creates an identity beside earlier data', async () => {
  const warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  await historyIn(dir);
  expect(warn).not.toHaveBeenCalled();
  rmSync(join(dir, 'identity'));
  await historyIn(dir);
  await historyIn(dir);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('was missing'), { code: 'HEARSAY_NEW_IDENTITY' }]]);
});

test.each([
  ['~', 1],
  ['~/ann', 1],
  ['file:///ann', 1],
  ['./~/ann', 0],
  ['~ann', 0],
])('the dir %s is taken literally, with %i warnings', (given, count) => {
  const warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  expect(absoluteDir(given)).toBe(resolve(given));
  expect(warn).toHaveBeenCalledTimes(count);
});

posixTest('a dir that is a broken symbolic link is called so', async () => {
  symlinkSync(moved, dir);
  await expect(historyIn(dir)).rejects.toThrow(`${dir} is a file or a broken symbolic link`);
});

test('a node repairs one damaged digit of its identity, and takes another key as it is', async () => {
  const warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const idAtStart = async (): Promise<string> => {
    await using node = await createNode({ dir, listen: false });
    return node.id;
  };
  const id = await idAtStart();
  const file = join(dir, 'identity');
  const text = readFileSync(file, 'utf8');
  writeFileSync(file, `${text.slice(0, -2)}${text.at(-2) === '0' ? '1' : '0'}\n`);
  expect([await idAtStart(), readFileSync(file, 'utf8')]).toEqual([id, text]);
  writeFileSync(file, `hearsay-identity-1 ${'7'.repeat(64)}\n`);
  expect(await idAtStart()).not.toBe(id);
  expect(warn.mock.calls).toEqual([[expect.any(String), { code: 'HEARSAY_DAMAGED_IDENTITY' }]]);
});

test('a database with files of another user fails with advice', async () => {
  // No file mode would stop a test that runs as root.
  jest.spyOn(Level.prototype, 'open').mockRejectedValue(new Error('IO error: MANIFEST-000004: Permission denied'));
  await expect(historyIn(dir)).rejects.toMatchObject({
    code: 'HEARSAY_STORE_FAILED',
    message: expect.stringContaining('chown -R'),
  });
});

test('a locked directory names the command that finds its node', async () => {
  const node = await createNode({ dir, listen: false });
  await expect(historyIn(dir).finally(() => node.close())).rejects.toThrow(`hearsay status --dir "${dir}"`);
});
