/** Lazy loading of code-splitting chunks, with retry and prefetch. */
import { expectFileDescriptors, prefetch } from '#platform';

/** The loader of every chunk that the modules loaded so far declare. */
const parts: (() => Promise<unknown>)[] = [];

/**
 * Returns a loader that imports a chunk at its first call, and retries at the next call after a failure. Node caches a
 * failed `import()` permanently, so no import starts while file descriptors are short. Call `lazily` only at the top
 * level of a module: its loader is never released.
 */
export function lazily<Code>(load: () => Promise<Code>): () => Promise<Code> {
  let loading: Promise<Code> | undefined;
  const begin = async (): Promise<Code> => {
    expectFileDescriptors();
    prefetch(loadAll);
    return load();
  };
  const part = (): Promise<Code> =>
    (loading ??= begin().catch((error: unknown) => {
      loading = undefined;
      throw error;
    }));
  parts.push(part);
  return part;
}

/**
 * Loads every chunk, including those that a loaded chunk declares. Never rejects: a chunk that fails reports its error
 * to the call that needs it.
 */
export async function loadAll(): Promise<void> {
  for (const part of parts) await part().catch(() => undefined);
}
