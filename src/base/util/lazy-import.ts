/** Lazy loading of code-splitting chunks, with retry and prefetch. */
import { expectFileDescriptors, isCodeLocal } from '#platform';

/** A page's call that has waited this long for its code gets a warning (our choice). */
const PATIENCE_MS = 10_000;
let hasWarned = false;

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
    return load();
  };
  const part = (): Promise<Code> =>
    (loading ??= begin().catch((error: unknown) => {
      loading = undefined;
      throw error;
    }));
  parts.push(part);
  if (isCodeLocal) return part;
  let watched: Promise<Code> | undefined;
  // Only a call waits for its chunk. A prefetch may take any time.
  return () => {
    const loaded = part();
    if (loaded !== watched) warnIfSlow(loaded);
    watched = loaded;
    return loaded;
  };
}

function warnIfSlow(loaded: Promise<unknown>): void {
  const timer = setTimeout(() => {
    if (hasWarned) return;
    hasWarned = true;
    // eslint-disable-next-line no-console -- There may be no node yet that could emit an event.
    console.warn(
      'hearsay: A part of its code has not loaded after 10 s. The network or the host may be slow. Or the page awaits hearsay at its top level, which never ends if the bundler, like Vite 7, lets that part import the page. Move each top-level `await` into a function.',
    );
  }, PATIENCE_MS);
  const stop = (): void => clearTimeout(timer);
  loaded.then(stop, stop);
}

/** Loads all chunks registered with `lazily`, transitively. Never rejects: the code that needs a failed one retries. */
export async function loadAll(): Promise<void> {
  for (const part of parts) await part().catch(() => undefined);
}
