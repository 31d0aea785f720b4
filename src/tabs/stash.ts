/**
 * Keeps a page's unsaved changes in `localStorage`, the only storage that a closing page can still write. Nothing
 * tells a frozen page from one that was killed. So the tab with the node takes every entry, and leaves a receipt.
 */
import { primitives } from '../base/crypto/index.ts';
import { HearsayError } from '../base/errors.ts';
import type { Inherited, Unsaved } from '../base/unsaved.ts';
import type { Stash, Stashed } from './tab-types.ts';

declare const localStorage: {
  getItem(key: string): string | null;
  setItem(key: string, text: string): void;
  removeItem(key: string): void;
};

/** More than the tabs of one app that sleep with unsaved changes (our choice). */
const MAX_RECEIPTS = 32;

/** Shorter than any text with a change, so it always fits in the place of one. */
const ONLY_GAP = '{"edits":[],"calls":[],"gap":1}';

/** `localStorage` has no lock, and a tab deletes the key that it has read. So newer changes always get a new key. */
interface Entry {
  /** Ends with `<sinceMs>-<page>.<serial>`. An entry that release 0.8 or earlier saved has no serial. */
  readonly key: string;
  readonly text: string;
  /** When the page began to stash. Entries are read in this order. */
  readonly sinceMs: number;
}

export class LocalStash implements Stash {
  readonly #prefix: string;
  readonly #receiptsKey: string;
  readonly #page = crypto.getRandomValues(new Uint32Array(1)).join();
  /** Always of ten digits, so that the keys of a page sort by age. */
  #serial = 1e9;
  #own: Entry | undefined;

  constructor(dir: string, app: string) {
    this.#prefix = `hearsay-unsaved/${JSON.stringify(dir)}${app}`;
    this.#receiptsKey = `hearsay-taken/${JSON.stringify(dir)}${app}`;
  }

  get isEmpty(): boolean {
    return this.#own === undefined;
  }

  put(unsaved: Stashed): boolean {
    const own = this.#own;
    const text = JSON.stringify(unsaved);
    if (text === own?.text) return true;
    if (unsaved.edits.length + unsaved.calls.length === 0 && unsaved.gap === undefined) {
      this.#replace(undefined);
      return true;
    }
    this.#serial += 1;
    const sinceMs = own?.sinceMs ?? Date.now();
    const entry = { key: `${this.#prefix}${sinceMs}-${this.#page}.${this.#serial}`, text, sinceMs };
    this.#replace(write(entry) ?? squeeze(entry, own));
    return this.#own === entry;
  }

  #replace(entry: Entry | undefined): void {
    if (this.#own !== undefined && this.#own.key !== entry?.key) remove(this.#own.key);
    this.#own = entry;
  }

  taken(): Unsaved | undefined {
    const own = this.#own;
    if (own === undefined || !this.#receipts().includes(hash(own.key + own.text))) return undefined;
    this.#own = undefined;
    return JSON.parse(own.text) as Unsaved;
  }

  read(minAgeMs = 0): Inherited {
    // The clock may have been set back.
    const isYoung = (key: string): boolean =>
      Math.abs(Date.now() - parseInt(key.slice(this.#prefix.length))) < minAgeMs;
    const isOthers = (key: string): boolean => key.startsWith(this.#prefix) && key !== this.#own?.key;
    const keys = orElse(() => Object.keys(localStorage), []).filter((key) => isOthers(key) && !isYoung(key));
    const texts = keys.sort().map((key) => orElse(() => localStorage.getItem(key), null) ?? '');
    const newestByPage = new Map(keys.map((key, at) => [key.replace(/\.\d+$/, ''), texts[at] ?? '']));
    const all = [...newestByPage.values()].flatMap((text) => orElse(() => parse(text), []));
    return {
      edits: all.flatMap(({ edits }) => edits),
      calls: all.flatMap(({ calls }) => calls),
      ...(all.some(({ gap }) => gap === 1) && { loss: noRoom() }),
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

/**
 * Gives a new entry the room of the old one, or else marks the old one as incomplete. The page may be killed after any
 * write, so a gap stands in for the old entry meanwhile.
 * @returns the entry that counts
 */
function squeeze(entry: Entry, old: Entry | undefined): Entry | undefined {
  const gap = write({ ...(old ?? entry), text: ONLY_GAP });
  if (old === undefined) return gap;
  const incomplete: Stashed = { ...(JSON.parse(old.text) as Unsaved), gap: 1 };
  return write(entry) ?? write({ ...old, text: JSON.stringify(incomplete) }) ?? write(old) ?? gap;
}

function hash(text: string): string {
  return primitives().sha256OfText(text);
}

function noRoom(): HearsayError {
  const message =
    'The stash had no room for all unsaved changes of a page. The rest are lost, unless that page is still open. If `localStorage` is full, free some of it.';
  return new HearsayError('HEARSAY_STORE_FAILED', { field: 'app', message });
}

function parse(text: string): Stashed[] {
  const unsaved = JSON.parse(text) as Stashed;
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
