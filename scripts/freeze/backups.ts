/** A backup in a fixture is the files `<name>.backup` and `<name>.words`. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Backup, HearsayNode } from '../../src/index.ts';

export async function saveBackup(node: HearsayNode, folder: string, name: string): Promise<void> {
  const { data, words } = await node.me.backup();
  writeFileSync(join(folder, `${name}.backup`), data);
  writeFileSync(join(folder, `${name}.words`), words);
}

export function readBackup(folder: string, name: string): Backup {
  const data = new Uint8Array(readFileSync(join(folder, `${name}.backup`)));
  return { data, words: readFileSync(join(folder, `${name}.words`), 'utf8') };
}
