/**
 * The hash of the identity's seed, in `db/identity-hash`. The file `identity` cannot get a checksum, since earlier
 * releases would refuse it. A hash that fits no seed counts as missing, so it needs no sync.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const pathIn = (dir: string): string => join(dir, 'db', 'identity-hash');

function hashOf(seed: Uint8Array): string {
  return createHash('sha256').update('hearsay/1 identity hash\0').update(seed).digest('hex');
}

/** Writes only beside a node's journal, since `db` may be another program's. Never fails. */
export async function noteSeed(dir: string, seed: Uint8Array): Promise<void> {
  const files = await readdir(join(dir, 'db')).catch(() => []);
  if (files.some((file) => file.startsWith('journal-')))
    await writeFile(pathIn(dir), hashOf(seed), { mode: 0o600 }).catch(() => undefined);
}

/** @returns the noted seed if this one differs from it in one hex digit. Any other seed is noted in its place */
export async function mendSeed(dir: string, seed: Uint8Array): Promise<Uint8Array | undefined> {
  const noted = await readFile(pathIn(dir), 'latin1').catch(() => undefined);
  if (noted === hashOf(seed)) return undefined;
  for (const [at, byte] of noted === undefined ? [] : seed.entries()) {
    for (let digit = 1; digit < 16; digit += 1) {
      const candidates = [digit, digit << 4].map((mask) => Uint8Array.from(seed).fill(byte ^ mask, at, at + 1));
      const found = candidates.find((candidate) => hashOf(candidate) === noted);
      if (found !== undefined) return found;
    }
  }
  await noteSeed(dir, seed);
  return undefined;
}
