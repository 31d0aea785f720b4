import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { makeDirectory } from '../../../src/base/util/mkdir.ts';
import { spawnModule } from '../../support/child.ts';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-directory-'));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

test('makeDirectory makes missing directories for the owner only, and leaves existing ones alone', async () => {
  await mkdir(join(dir, 'there'), { mode: 0o750 });
  const [above, below] = [join(dir, 'there', 'above'), join(dir, 'there', 'above', 'below')];
  await makeDirectory(below);
  await makeDirectory(below);
  if (process.platform === 'win32') return;
  const modes = await Promise.all(
    [join(dir, 'there'), above, below].map(async (each) => (await stat(each)).mode & 0o777),
  );
  expect(modes).toEqual([0o750, 0o700, 0o700]);
});

test('two simultaneous calls of makeDirectory both succeed', async () => {
  const below = join(dir, 'a', 'b', 'c');
  await Promise.all([makeDirectory(below), makeDirectory(below)]);
  expect((await stat(below)).isDirectory()).toBe(true);
});

test('makeDirectory accepts links to directories, the root and relative paths', async () => {
  await mkdir(join(dir, 'there'));
  await symlink(join(dir, 'there'), join(dir, 'link'), 'junction');
  for (const each of [join(dir, 'link'), join(dir, 'link', 'below'), '/', '.']) await makeDirectory(each);
  expect(existsSync(join(dir, 'there', 'below'))).toBe(true);
});

test.each([
  { name: 'at a file', at: 'file', code: 'EEXIST' },
  { name: 'below a file', at: 'file/below', code: 'ENOTDIR' },
  { name: 'at a broken link', at: 'link', code: 'EEXIST' },
  { name: 'below a broken link', at: 'link/below/deeper', code: 'EEXIST' },
])('makeDirectory fails with the error of the system $name', async ({ at, code }) => {
  await writeFile(join(dir, 'file'), '');
  await symlink(join(dir, 'nowhere'), join(dir, 'link'));
  await expect(makeDirectory(join(dir, at))).rejects.toMatchObject({ code });
  expect(existsSync(join(dir, 'nowhere'))).toBe(false);
});

// In a process of its own, which can be killed if it hangs.
if (existsSync('/proc/self')) {
  test.each(['/proc/nope', '/proc/nope/below'])(
    '`hearsay up` reports a directory that cannot be made, and ends with code 1: %s',
    async (nowhere) => {
      const up = spawnModule('src/tools/cli/bin.js', ['up', '-d', nowhere]);
      expect(await up.ended).toEqual({ code: 1, signal: null });
      expect(up.errors).toMatch(
        /^hearsay: The directory \/proc\/nope.* cannot be created: ENOENT.*HEARSAY_STORE_FAILED/m,
      );
    },
  );
} else {
  test.skip('needs /proc: a directory that cannot be made', () => undefined);
}
