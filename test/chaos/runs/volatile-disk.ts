/**
 * A real directory whose machine can lose power. A library that is preloaded into the node's process copies a file at
 * each sync, and a cut puts those copies back. Names stay as they are, and syncs reach no device. Needs Linux and `cc`.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Random } from '../../../src/base/random.ts';

const PAGE_BYTES = 4_096;

/** A sync takes 2 ms, so that cuts strike during one. It covers only what was written before it began. */
const LIBRARY = String.raw`
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;

int fsync(int fd) {
  struct statx file;
  if (statx(fd, "", AT_EMPTY_PATH, STATX_TYPE | STATX_INO | STATX_BTIME, &file) != 0) return -1;
  if (!S_ISREG(file.stx_mode)) return 0;
  const char *folder = getenv("SYNCED_COPIES");
  char source[64], partial[4096], copy[4096];
  snprintf(source, sizeof source, "/proc/self/fd/%d", fd);
  snprintf(partial, sizeof partial, "%s/partial", folder);
  snprintf(copy, sizeof copy, "%s/%llu-%lld", folder, file.stx_ino,
           file.stx_btime.tv_sec * 1000000000LL + file.stx_btime.tv_nsec);
  pthread_mutex_lock(&turn);
  int from = open(source, O_RDONLY | O_CLOEXEC), to = open(partial, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  ssize_t sent;
  while ((sent = sendfile(to, from, NULL, 1 << 30)) > 0) {}
  close(from);
  close(to);
  usleep(2000);
  int result = sent == 0 ? rename(partial, copy) : -1;
  pthread_mutex_unlock(&turn);
  return result;
}

int fdatasync(int fd) { return fsync(fd); }
`;

export class VolatileDisk {
  /** Goes before the command that starts the node. */
  readonly command: readonly string[];
  readonly #dir: string;
  readonly #copies: string;

  /** @param dir need not exist. The library and the copies lie beside it */
  constructor(dir: string) {
    const library = join(dirname(dir), 'sync.so');
    this.#dir = dir;
    this.#copies = `${dir}.synced`;
    mkdirSync(this.#copies, { recursive: true });
    if (!existsSync(library))
      execFileSync('cc', ['-shared', '-fPIC', '-pthread', '-x', 'c', '-o', library, '-'], { input: LIBRARY });
    // A sync through io_uring would pass the library by.
    this.command = ['env', `LD_PRELOAD=${library}`, `SYNCED_COPIES=${this.#copies}`, 'UV_USE_IO_URING=0'];
  }

  /**
   * Takes each file back to its last sync. Call it once the process has ended.
   * @param random lets each unsynced page and length survive by a chance of its own
   */
  losePower(random?: Random): void {
    const files = readdirSync(this.#dir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => {
        const path = join(parentPath, name);
        const { ino, birthtimeNs } = statSync(path, { bigint: true });
        const copy = join(this.#copies, `${ino}-${birthtimeNs}`);
        const synced = existsSync(copy) ? readFileSync(copy) : Buffer.alloc(0);
        return { path, copy, bytes: random ? mixed(synced, readFileSync(path), random) : synced };
      });
    rmSync(this.#copies, { recursive: true });
    mkdirSync(this.#copies);
    for (const { path, copy, bytes } of files) for (const file of [path, copy]) writeFileSync(file, bytes);
  }
}

function mixed(synced: Buffer, written: Buffer, random: Random): Buffer {
  const bytes = Buffer.alloc((random.below(2) === 0 ? synced : written).length);
  synced.copy(bytes);
  for (let at = 0; at < Math.min(bytes.length, written.length); at += PAGE_BYTES)
    if (random.below(2) === 0) written.copy(bytes, at, at, at + PAGE_BYTES);
  return bytes;
}
