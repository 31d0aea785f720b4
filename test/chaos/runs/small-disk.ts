/** A disk of its own, which a run can fill and empty. Needs root. */
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const SIZE = '64m';
const BLOCK: Uint8Array = new Uint8Array(1024 * 1024);

export class SmallDisk {
  readonly dir: string;
  readonly #filler: string;

  private constructor(dir: string) {
    this.dir = dir;
    this.#filler = join(dir, 'filler');
  }

  /** Mounts a tmpfs. @returns why not, if that is not permitted */
  static async mount(): Promise<SmallDisk | string> {
    const dir = await mkdtemp(join(tmpdir(), 'hearsay-disk-'));
    try {
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${SIZE}`, 'tmpfs', dir], { stdio: 'pipe' });
      return new SmallDisk(dir);
    } catch (error) {
      await rm(dir, { recursive: true });
      return `cannot mount a tmpfs here: ${error instanceof Error ? error.message.trim() : ''}`;
    }
  }

  async fill(): Promise<void> {
    for (let size = BLOCK.length; size > 0; size = Math.floor(size / 2)) {
      for (;;) {
        try {
          await writeFile(this.#filler, BLOCK.subarray(0, size), { flag: 'a' });
        } catch {
          break;
        }
      }
    }
  }

  async empty(): Promise<void> {
    await rm(this.#filler, { force: true });
  }

  async unmount(): Promise<void> {
    execFileSync('umount', ['-l', this.dir]);
    await rm(this.dir, { recursive: true });
  }
}
