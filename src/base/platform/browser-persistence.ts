/** Whether the browser may evict this origin's storage (Storage Standard, "Persistence permission"). */

/** `undefined` until the browser has answered. */
let isPersistent: boolean | undefined;
const listeners = new Set<() => void>();
/** Referenced here, since a browser may otherwise collect it with its listener. */
let permission: PermissionStatus | undefined;

export function isEvictable(): boolean {
  return isPersistent === false;
}

/** Calls `run` when {@link isEvictable} may have changed. @returns a function that unsubscribes */
export function onEvictable(run: () => void): () => void {
  listeners.add(run);
  return () => void listeners.delete(run);
}

/**
 * Asks for persistent storage where that shows no prompt. No API says so beforehand: Chromium and WebKit, which both
 * name `AppleWebKit`, decide by themselves, and Firefox asks the user. Never rejects.
 */
export async function requestPersistence(): Promise<void> {
  // A page on plain HTTP has no `storage`, and a worker has no `persist`.
  const { storage } = navigator as { readonly storage?: Partial<StorageManager> };
  const note = async (answer: Promise<boolean> | undefined): Promise<void> => {
    isPersistent = (await answer?.catch(() => false)) === true;
    for (const run of listeners) run();
  };
  const isSilent = navigator.userAgent.includes('AppleWebKit');
  await note((isSilent ? storage?.persist?.() : undefined) ?? storage?.persisted?.());
  if (storage === undefined || !('permissions' in navigator)) return;
  // The app may ask by itself later. Safari does not know this permission.
  permission ??= await navigator.permissions.query({ name: 'persistent-storage' }).catch(() => undefined);
  if (permission !== undefined) permission.onchange = () => note(storage.persisted?.());
}
