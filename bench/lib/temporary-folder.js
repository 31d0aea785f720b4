import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';

/** Makes a folder that is deleted when this process exits. */
export function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-bench-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
