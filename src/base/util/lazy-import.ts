/** Lazy loading of code-splitting chunks, with retry and prefetch. */
import { expectFileDescriptors, prefetch } from '#platform';

/** Every loader that `lazily` has returned so far, so that `loadAll` can prefetch their code-splitting chunks. */
const parts: (() => Promise<unknown>)[] = [];

/**
 * Returns a loader that imports a code-splitting chunk at its first call, and retries at the next call after a failure.
 * Node caches a failed `import()` permanently, so no import starts while file descriptors are short. Call `lazily` only
 * at the top level of a module: its loader is never released.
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

/** Loads all chunks registered with `lazily`, transitively. Never rejects: the code that needs a failed one retries. */
export async function loadAll(): Promise<void> {
  for (const part of parts) await part().catch(() => undefined);
}
