/** Counts the process's file descriptors. At their limit, Node closes each new connection without an event. */
import { readFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import type { Gauge } from './metrics.ts';

export class FileDescriptors {
  #max: number | undefined;
  #open = 0;

  /** As of the last count. None on a system without `/proc`. */
  get gauges(): readonly Gauge[] {
    if (this.#max === undefined) return [];
    const limit = { max: this.#max, flag: '`ulimit -n` or LimitNOFILE' };
    return [{ name: 'file_descriptors', help: 'Open file descriptors', value: this.#open, limit }];
  }

  async count(): Promise<void> {
    // `prlimit` can change the limit of a running process.
    this.#max = readLimit() ?? this.#max;
    if (this.#max === undefined) return;
    try {
      this.#open = (await readdir('/proc/self/fd')).length;
    } catch (error) {
      // The count itself needs one.
      if ((error as NodeJS.ErrnoException).code === 'EMFILE') this.#open = this.#max;
    }
  }
}

function readLimit(): number | undefined {
  try {
    const [, max] = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
    return max === undefined ? undefined : Number(max);
  } catch {
    return undefined;
  }
}
