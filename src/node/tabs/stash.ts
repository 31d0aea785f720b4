/** Keeps a closing page's unsaved changes in `localStorage`, the only storage that such a page can still write. */
import type { Unsaved } from '../../wrapper/layer/replica.ts';
import type { Stash } from './tab-types.ts';

/** Only the tab with the node reads and removes them, so each is applied once. */
export function stashOf(dir: string): Stash {
  const prefixOf = (app: string): string => `hearsay-unsaved/${JSON.stringify(dir)}${app}`;
  return {
    put(app, unsaved) {
      const key = `${prefixOf(app)}${Date.now()}-${crypto.getRandomValues(new Uint32Array(1)).join()}`;
      orElse(() => localStorage.setItem(key, JSON.stringify(unsaved)), undefined);
    },
    read(app) {
      const keys = orElse(() => Object.keys(localStorage), []).filter((key) => key.startsWith(prefixOf(app)));
      const all = keys.sort().flatMap((key) => orElse(() => parse(localStorage.getItem(key)!), []));
      return {
        edits: all.flatMap(({ edits }) => edits),
        calls: all.flatMap(({ calls }) => calls),
        taken: () => keys.forEach((key) => localStorage.removeItem(key)),
      };
    },
  };
}

function parse(text: string): Unsaved[] {
  const unsaved = JSON.parse(text) as Unsaved;
  return [...unsaved.edits, ...unsaved.calls].every((pair) => Array.isArray(pair)) ? [unsaved] : [];
}

/** `localStorage` may be blocked or full. */
function orElse<T>(run: () => T, fallback: T): T {
  try {
    return run();
  } catch {
    return fallback;
  }
}
