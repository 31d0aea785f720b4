/** The lazy loader of LevelDB's native module. */
import type * as level from 'level';
import { HearsayError } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';

/** Loads the package `level`. A node never needs it if the app supplies its own database (the option `store`). */
export const loadLevel: () => Promise<typeof level> = lazily(async () => {
  try {
    return await import('level');
  } catch (cause) {
    const message =
      'LevelDB does not load. Its native code cannot be in a bundle: leave the packages out, as esbuild does with --packages=external.';
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message, value: 'level', cause });
  }
});
