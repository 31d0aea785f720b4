/** The lazy loader of LevelDB's native module. */
import { existsSync } from 'node:fs';
import type * as level from 'level';
import { HearsayError } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';

/** Loads the package `level`. A node never needs it if the app supplies its own database (the option `store`). */
export const loadLevel: () => Promise<typeof level> = lazily(async () => {
  try {
    return await import('level');
  } catch (cause) {
    const message = explain(String((cause as Error).message));
    throw new HearsayError('HEARSAY_STORE_FAILED', { field: 'store', message, value: 'level', cause });
  }
});

function explain(reason: string): string {
  // The loader names the folder that it searched. In a bundle, that is not the package's, or an invented one.
  const folder = /No native build.*loaded from: (.*classic-level)/s.exec(reason)?.[1];
  if (folder !== undefined && existsSync(folder))
    return `LevelDB has no native binary for ${process.platform}-${process.arch}. Install a C++ compiler and run "npm rebuild classic-level", use Node for another processor, or pass a database as \`store\`.`;
  return `LevelDB does not load: ${reason.split('\n')[0]}. If this is a bundle, leave hearsay out of it: with serverExternalPackages: ['hearsay'] in Next.js, or --packages=external in esbuild. SvelteKit needs it in "dependencies". Otherwise run "npm rebuild classic-level".`;
}
