/** Nodes of a test, each in a directory of its own. They close after it. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach } from '@jest/globals';
import { AttackedNode, type Setup } from './attacked-node.ts';

const open: AttackedNode[] = [];
let root = '';

afterEach(async () => {
  await Promise.all(open.splice(0).map((node) => node.close()));
  if (root !== '') await rm(root, { recursive: true });
  root = '';
});

/** Starts a node. One that was closed goes on where it was. */
export async function startAttacked(
  name: string,
  apps: Setup['apps'],
  more: Omit<Setup, 'dir' | 'apps'> = {},
): Promise<AttackedNode> {
  root ||= await mkdtemp(join(tmpdir(), 'hearsay-hostile-'));
  const node = await AttackedNode.start({ dir: join(root, name), apps, ...more });
  open.push(node);
  return node;
}
