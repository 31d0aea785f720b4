/** Erases what a page under `share` has stored in this browser. */
import { own, store, storedKeys, storedText } from '../../stores/storage-patch.ts';
import type { ShareOptions } from '../share-types.ts';
import type { PageStart } from './page-start.ts';
import type { StoreDefaults } from './store-defaults.ts';

/** An app may save its copy of the data once more as the page unloads. */
export function ignoreWrites(options: ShareOptions): void {
  if (options.keys === undefined) return;
  const nothing = (): undefined => undefined;
  own({ owns: (key) => isShared(options, key), read: nothing, write: nothing, clear: nothing, keys: () => [] });
}

/** Under a running app, this would remove everybody's data. */
export async function eraseData({ options, access, storage }: PageStart, defaults: StoreDefaults): Promise<void> {
  // The classic script's first file has its own copy of the patch, whose guard would withhold these removals.
  storage?.close();
  for (const key of storedKeys().filter((one) => isShared(options, one))) {
    store(key, undefined);
    localStorage.removeItem(`hearsay-version/${key}`);
  }
  if (options.keys !== undefined) return;
  await access.ready;
  await access.set(defaults.value);
}

/** Whether {@link eraseData} would leave words in the app's storage that may be its user's. */
export function leavesData({ defaults }: { readonly defaults: StoreDefaults }): boolean {
  const texts = storedKeys().map((key) => storedText(key) ?? '');
  return defaults.doubtfulWords.some((word) => texts.some((text) => text.includes(JSON.stringify(word))));
}

export function eraseNotes(name: string, except: readonly string[]): void {
  for (const area of ['localStorage', 'sessionStorage'] as const)
    for (const key of notesIn(area, name)) if (!except.includes(key)) globalThis[area].removeItem(key);
}

/** Whether a closed or frozen tab has left changes that no log has yet. */
export function hasStashedChanges(name: string): boolean {
  return notesIn('localStorage', name).some((key) => key.startsWith('hearsay-unsaved/'));
}

/** The keys of `PageMemory` and of `LocalStash`. */
function notesIn(area: 'localStorage' | 'sessionStorage', name: string): readonly string[] {
  try {
    return Object.keys(globalThis[area]).filter((key) => {
      const [, owner] = /^hearsay-(?!version\/)[^/]+\/(.*)$/s.exec(key) ?? [];
      return owner === name || owner?.startsWith(JSON.stringify(name));
    });
  } catch {
    return []; // A blocked storage has none.
  }
}

function isShared({ keys = [] }: ShareOptions, key: string): boolean {
  return 'includes' in keys ? keys.includes(key) : key.search(keys) >= 0;
}
