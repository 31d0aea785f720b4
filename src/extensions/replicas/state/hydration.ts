/** Zustand's `persist`, whose stored copy must never count as an edit. */
import { nextTurn } from '#platform';
import { HearsayError } from '../../../base/errors.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';

type Merge = (persisted: unknown, current: object) => object;

interface Options {
  readonly name?: string;
  readonly storage?: { getItem(name?: string): unknown };
  readonly skipHydration?: boolean;
  readonly merge?: Merge;
  readonly onRehydrateStorage?:
    ((state: unknown) => ((state: unknown, error: unknown) => void) | undefined) | undefined;
}

interface Persist {
  hasHydrated(): boolean;
  onFinishHydration(listener: () => void): () => void;
  rehydrate(): unknown;
  getOptions(): Options;
  setOptions(options: Options): void;
}

function persistOf(store: object): Partial<Persist> {
  return (store as { readonly persist?: Partial<Persist> }).persist ?? {};
}

/** The store's stored copy cannot be read. Only a first start needs it. */
export class HydrationFailed extends HearsayError {
  constructor(cause: unknown) {
    const message = `The store could not load its persisted data (${errorOf(cause).message}), so nothing is shared yet. Mend its \`migrate\` or \`onRehydrateStorage\`, or call \`persist.clearStorage()\`.`;
    super('HEARSAY_BAD_DATA', { field: 'state.ready', message, cause });
  }
}

/** `undefined` unless the store is still loading. Rejects with {@link HydrationFailed}. */
export function hydrationOf(store: object): Promise<void> | undefined {
  const persist = persistOf(store);
  if (persist.hasHydrated?.() !== false) return undefined;
  const options = persist.getOptions?.() ?? {};
  const { onRehydrateStorage } = options;
  const loading = new Promise<void>((resolve, reject) => {
    const stop = persist.onFinishHydration!(() => (stop(), resolve()));
    // Zustand tells only this option of an error.
    persist.setOptions?.({
      onRehydrateStorage(state) {
        const done = onRehydrateStorage?.(state);
        return (loaded, error) => (error !== undefined && reject(new HydrationFailed(error)), done?.(loaded, error));
      },
    });
  }).finally(() => persist.setOptions?.({ onRehydrateStorage }));
  loading.catch(() => undefined); // `node.run` reports it.
  if (options.skipHydration !== true) retryIfStuck(persist, options).catch(() => undefined);
  return loading;
}

/** A hydration that began earlier has failed unseen, if it is not over once a later read of its storage is. */
async function retryIfStuck(persist: Partial<Persist>, { storage, name }: Options): Promise<void> {
  if (storage === undefined) return;
  await new Promise((resolve) => resolve(storage.getItem(name))).catch(() => undefined);
  await new Promise<void>((resolve) => nextTurn(resolve));
  if (persist.hasHydrated!() === false) await persist.rehydrate!();
}

/** Calls `listener` just before a later `rehydrate()` replaces the state. Returns the function that ends this. */
export function beforeRehydration(store: object, listener: () => void): () => void {
  const persist = persistOf(store);
  const merge = persist.getOptions?.().merge;
  if (merge === undefined) return () => undefined;
  persist.setOptions?.({ merge: (persisted, current) => (listener(), merge(persisted, current)) });
  return () => persist.setOptions?.({ merge });
}
