/** Zustand's `persist`, whose stored copy must never count as an edit. */

type Merge = (persisted: unknown, current: object) => object;

interface Persist {
  hasHydrated(): boolean;
  onFinishHydration(listener: () => void): () => void;
  getOptions(): { readonly merge?: Merge };
  setOptions(options: { readonly merge: Merge }): void;
}

function persistOf(store: object): Partial<Persist> {
  return (store as { readonly persist?: Partial<Persist> }).persist ?? {};
}

/** `undefined` unless the store is still loading. */
export function hydrationOf(store: object): Promise<void> | undefined {
  const persist = persistOf(store);
  if (persist.hasHydrated?.() !== false) return undefined;
  return new Promise((resolve) => {
    const stop = persist.onFinishHydration!(() => (stop(), resolve()));
  });
}

/** Calls `listener` just before a later `rehydrate()` replaces the state. Returns the function that ends this. */
export function beforeRehydration(store: object, listener: () => void): () => void {
  const persist = persistOf(store);
  const merge = persist.getOptions?.().merge;
  if (merge === undefined) return () => undefined;
  persist.setOptions?.({ merge: (persisted, current) => (listener(), merge(persisted, current)) });
  return () => persist.setOptions?.({ merge });
}
