/** Nodes with disks of their own, which send files and start from backups. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach } from '@jest/globals';
import * as today from '../../../src/index.ts';
import type { Attachment, Group, HearsayNode, NodeOptions } from '../../../src/index.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-backup-files-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const nodes: HearsayNode[] = [];
afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));

const network = new today.MemoryNetwork();
let made = 0;

export async function start(
  given: Pick<NodeOptions, 'backup' | 'link'> = {},
  { createNode }: typeof today = today,
): Promise<HearsayNode> {
  const name = `host-${(made += 1)}`;
  const where = { dir: join(root, name), transports: [network.transport(name)], listen: `memory://${name}` };
  nodes.push(await createNode({ ...where, ...given }));
  return nodes.at(-1)!;
}

export async function send(group: Group, name: string, size: number): Promise<Attachment> {
  const attachment = await group.attach(new Uint8Array(size).fill(name.charCodeAt(0)), { name });
  await group.send(attachment);
  return attachment;
}
