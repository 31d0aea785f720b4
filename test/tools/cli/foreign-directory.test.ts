/** Directories that are not the caller's to open. */
import { chownSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, jest, test } from '@jest/globals';
import { createNode } from '../../../src/index.ts';
import { run } from './command.ts';
import { newDir } from './processes.ts';

afterEach(() => void jest.restoreAllMocks());

async function stoppedNode(): Promise<string> {
  const dir = newDir();
  await (await createNode({ dir, listen: false })).close();
  return dir;
}

test("`createNode` refuses another node's `db` folder, and leaves nothing in it", async () => {
  const dir = join(await stoppedNode(), 'db');
  const opened = createNode({ dir, listen: false }).then((node) => node.close());
  await expect(opened).rejects.toMatchObject({ code: 'HEARSAY_BAD_CONFIG', field: 'dir' });
  expect(['db', 'identity'].filter((name) => existsSync(join(dir, name)))).toEqual([]);
});

(process.platform === 'win32' ? test.skip : test)("the command warns root in another user's directory", async () => {
  const dir = await stoppedNode();
  expect((await run(['id', '-d', dir])).errors).toEqual([]);
  if (process.geteuid?.() === 0) chownSync(join(dir, 'db'), 1_234, 1_234);
  else jest.spyOn(process as Required<typeof process>, 'geteuid').mockReturnValue(0);
  expect(await run(['id', '-d', dir])).toMatchObject({ code: 0, errors: [expect.stringMatching(/sudo -u '#\d+'/)] });
});
