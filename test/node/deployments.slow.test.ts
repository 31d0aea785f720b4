import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { createNode } from '../../src/index.ts';
import { spawnFixture } from '../support/child.ts';

const home = mkdtempSync(join(tmpdir(), 'hearsay-deploy-'));
afterAll(() => rmSync(home, { recursive: true }));
const newDir = (): string => mkdtempSync(join(home, 'n'));
const posixTest = process.platform === 'win32' ? test.skip : test;

test.each(['no ChaCha20', 'no sync of read-only handles', 'a scanner', 'a chdir'])(
  'two nodes share an album in spite of %s',
  async (trait) => {
    const dir = newDir();
    expect(await spawnFixture('node/fixtures/other-platform', [dir, trait]).next()).toBe('photo 7');
    expect(existsSync(join(dir, 'ann', 'files'))).toBe(true);
  },
);

posixTest.each([1, 120])(
  'after an app has read its own LOCK, in a folder name of %i bytes, a second process stays out until the node has closed',
  async (length) => {
    const dir = join(newDir(), 'd'.repeat(length));
    const attempt = (): Promise<unknown> => spawnFixture('store/fixtures/try-open', [dir]).next();
    const node = await createNode({ dir, listen: false, limits: { closeTimeoutMs: 60_000 } });
    readFileSync(join(dir, 'db', 'LOCK'));
    const outcomes = [await attempt()];
    // The node closes only after this handler.
    const app = await node.run('slow', { onPoke: async () => void outcomes.push(await attempt()) });
    await Promise.all([app.poke('work', 1), node.close()]);
    expect([...outcomes, await attempt()]).toEqual(['HEARSAY_LOCKED', 'HEARSAY_LOCKED', 'opened']);
  },
);

posixTest('group access to the identity needs the option that the error names, which admits nobody else', async () => {
  const dir = newDir();
  const start = async (options = {}): Promise<string> => {
    await using node = await createNode({ dir, listen: false, ...options });
    return node.id;
  };
  const id = await start();
  chmodSync(join(dir, 'identity'), 0o660);
  await expect(start()).rejects.toThrow(/allowGroupAccess: true.*HEARSAY_ALLOW_GROUP_ACCESS=1/);
  await expect(start({ allowGroupAccess: 'no' })).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG' });
  expect(await start({ allowGroupAccess: true })).toBe(id);
  process.env['HEARSAY_ALLOW_GROUP_ACCESS'] = '1';
  try {
    expect(await start()).toBe(id);
    await expect(start({ allowGroupAccess: false })).rejects.toMatchObject({ value: 'mode 660' });
  } finally {
    delete process.env['HEARSAY_ALLOW_GROUP_ACCESS'];
  }
  chmodSync(join(dir, 'identity'), 0o664);
  await expect(start({ allowGroupAccess: true })).rejects.toMatchObject({ value: 'mode 664' });
});
