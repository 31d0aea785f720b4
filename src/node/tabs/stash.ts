/**
 * Keeps a page's unsaved changes in `localStorage`, the only storage that a closing page can still write. Nothing
 * tells a frozen page from one that was killed. So the tab with the node takes every entry, and leaves a receipt.
 */
import type { Inherited, Unsaved } from '../../wrapper/layer/replica.ts';
import { hash } from '../../wrapper/layer/values.ts';
import type { Stash } from './tab-types.ts';

declare const localStorage: {
  getItem(key: string): string | null;
  setItem(key: string, text: string): void;
  removeItem(key: string): void;
};

/** More than the tabs of one app that sleep with unsaved changes (our choice). */
const MAX_RECEIPTS = 32;

/** Write-once. `localStorage` has no lock, so a tab that deletes the key it has read must not hit a newer text. */
interface Entry {
  readonly key: string;
  readonly text: string;
  /** When the page began to stash. Entries are read in this order. */
  readonly sinceMs: number;
}

export class LocalStash implements Stash {
  readonly #prefix: string;
  readonly #receiptsKey: string;
  #own: Entry | undefined;

  constructor(dir: string, app: string) {
    this.#prefix = `hearsay-unsaved/${JSON.stringify(dir)}${app}`;
    this.#receiptsKey = `hearsay-taken/${JSON.stringify(dir)}${app}`;
  }

  get isEmpty(): boolean {
    return this.#own === undefined;
  }

  put(unsaved: Unsaved): void {
    const [own, text] = [this.#own, JSON.stringify(unsaved)];
    if (text === own?.text) return;
    // The old entry goes first, so that no single read finds both, and the new one can use its room.
    if (own !== undefined) remove(own.key);
    this.#own = undefined;
    if (unsaved.edits.length + unsaved.calls.length === 0) return;
    const sinceMs = own?.sinceMs ?? Date.now();
    const key = `${this.#prefix}${sinceMs}-${crypto.getRandomValues(new Uint32Array(1)).join()}`;
    this.#own = write({ key, text, sinceMs }) ?? (own && write(own));
  }

  taken(): Unsaved | undefined {
    const own = this.#own;
    if (own === undefined || !this.#receipts().includes(hash(own.key + own.text))) return undefined;
    this.#own = undefined;
    return JSON.parse(own.text) as Unsaved;
  }

  read(): Inherited {
    const isOthers = (key: string): boolean => key.startsWith(this.#prefix) && key !== this.#own?.key;
    const keys = orElse(() => Object.keys(localStorage), []).filter(isOthers);
    const texts = keys.sort().map((key) => orElse(() => localStorage.getItem(key), null) ?? '');
    const all = texts.flatMap((text) => orElse(() => parse(text), []));
    return {
      edits: all.flatMap(({ edits }) => edits),
      calls: all.flatMap(({ calls }) => calls),
      taken: () => {
        if (keys.length === 0) return;
        keys.forEach(remove);
        const receipts = [...this.#receipts(), ...keys.map((key, at) => hash(key + texts[at]))];
        orElse(() => localStorage.setItem(this.#receiptsKey, receipts.slice(-MAX_RECEIPTS).join()), undefined);
      },
    };
  }

  #receipts(): readonly string[] {
    return orElse(() => localStorage.getItem(this.#receiptsKey)?.split(','), undefined) ?? [];
  }
}

function parse(text: string): Unsaved[] {
  const unsaved = JSON.parse(text) as Unsaved;
  return [...unsaved.edits, ...unsaved.calls].every((pair) => Array.isArray(pair)) ? [unsaved] : [];
}

/** @returns `undefined` if the write fails */
function write(entry: Entry): Entry | undefined {
  return orElse(() => (localStorage.setItem(entry.key, entry.text), entry), undefined);
}

function remove(key: string): void {
  orElse(() => localStorage.removeItem(key), undefined);
}

/** `localStorage` may be blocked or full. */
function orElse<T>(run: () => T, fallback: T): T {
  try {
    return run();
  } catch {
    return fallback;
  }
}
