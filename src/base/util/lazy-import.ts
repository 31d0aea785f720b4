import { expectFileDescriptors, prefetch } from '#platform';

/** Every on-demand part that the modules loaded so far declare. */
const parts: (() => Promise<unknown>)[] = [];

/**
 * Loads code with the first call. If that fails, the next call tries again. Node remembers a failed `import()` for
 * good, so none begins while the system has no room for its files. Call it only at the top of a module: the part is
 * never released.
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
 * Loads every on-demand part, including those that a loaded part declares. Never rejects: a part that fails reports
 * its error to the call that needs it.
 */
export async function loadAll(): Promise<void> {
  for (const part of parts) await part().catch(() => undefined);
}
