import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { US } from '../../../../../src/extensions/groups/files/storage/file-eviction.ts';
import { openFileStore } from '../../../../../src/extensions/groups/files/storage/folder-store.ts';
import { VolatileDisk } from '../../../../chaos/runs/volatile-disk.ts';
import { builtFile } from '../../../../support/child.ts';

const onLinux = process.platform === 'linux' ? test : test.skip;
const home = mkdtempSync(join(tmpdir(), 'hearsay-attach-'));
afterAll(() => rmSync(home, { recursive: true }));

onLinux('an attached file is whole, and counts as own, after a power cut', async () => {
  const dir = join(home, 'ann');
  const disk = new VolatileDisk(dir);
  const [command = '', ...args] = disk.command;
  const fixture = builtFile('test/extensions/groups/files/storage/fixtures/attach.js');
  const file = execFileSync(command, [...args, process.execPath, fixture, dir], { encoding: 'utf8' });
  disk.losePower();

  const store = await openFileStore(dir, 'trip');
  expect(store.files.get(file)).toMatchObject({ by: US, isWhole: true });
  expect((await store.find(file))?.chunks).toEqual([0, 1, 2]);
  await store.close();
});
