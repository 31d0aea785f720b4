/**
 * Keeps a page's unsaved changes in `localStorage`, the only storage that a closing page can still write. Nothing
 * tells a frozen page from one that was killed. So the tab with the node takes every entry, and leaves a receipt.
 */
import { primitives } from '../base/crypto/index.ts';
import { HearsayError } from '../base/errors.ts';
import type { Edit, Inherited, Unsaved } from '../base/unsaved.ts';
import type { Receipts, Stash, Stashed } from './tab-types.ts';

declare const localStorage: {
  getItem(key: string): string | null;
  setItem(key: string, text: string): void;
  removeItem(key: string): void;
};

/** More than the tabs of one app that sleep with unsaved changes (our choice). */
const MAX_RECEIPTS = 32;
/** Far more than a user makes between two visits to one app (our choice). */
const MAX_CHANGES = 256;

/** Far longer than a write of one tab takes to reach the others (our choice). */
const TRACE_MS = 60_000;

const ONLY_GAP = '{"edits":[],"calls":[],"gap":1}';

/**
 * `localStorage` has no lock, and a tab deletes the key that it has read. So newer changes get a new key. If there is
 * no room for two entries, one write replaces the text, and a small *witness* beside it names the new text. A reader
 * that finds only the witness knows that a tab has deleted that text unread.
 */
interface Entry {
  /** Ends with `<sinceMs>-<page>.<serial>`. An entry that release 0.8 or earlier saved has no serial. */
  readonly key: string;
  readonly text: string;
  /** When the page began to stash. Entries are read in this order. */
  readonly sinceMs: number;
}

interface Stored extends Stashed {
  /** In a witness: the receipt of its entry. */
  readonly witnessOf?: string;
}

/**
 * The end of a store's edit that a tab has taken. Its page may have extended the edit in that moment, and only the
 * extension is left to do. Calls need no such trace, since they have ids.
 */
interface Trace {
  readonly page: string;
  /** A hash of the edit's start. */
  readonly from: string;
  readonly to: string;
  readonly atMs: number;
}

let tag: string | undefined;
let stashCount = 0;

/** Is in the keys of all this page's entries. */
function pageTag(): string {
  return (tag ??= `${crypto.getRandomValues(new Uint32Array(1)).join()}x`);
}

export class LocalStash implements Stash {
  readonly #prefix: string;
  readonly #receiptsKey: string;
  readonly #page = `${pageTag()}${(stashCount += 1)}`;
  /** Always of ten digits, so that the keys of a page sort by age. */
  #serial = 1e9;
  #own: Entry | undefined;
  #witness: Entry | undefined;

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
    const written = write(entry);
    this.#replace(written ?? squeeze(entry, own));
    if (written === undefined && own !== undefined) this.#witness = write(witnessOf(this.#own ?? own));
    return this.#own?.text === text;
  }

  #replace(entry: Entry | undefined): void {
    if (this.#witness !== undefined) remove(this.#witness.key);
    if (this.#own !== undefined && this.#own.key !== entry?.key) remove(this.#own.key);
    this.#witness = undefined;
    this.#own = entry;
  }

  taken(): Unsaved | undefined {
    const own = this.#own;
    if (own === undefined) return undefined;
    if (!this.#receipts().includes(hash(own.key + own.text))) return this.#takenPartOf(own);
    this.#replace(undefined);
    return JSON.parse(own.text) as Unsaved;
  }

  #takenPartOf({ key, text }: Entry): Unsaved | undefined {
    const traces = this.#traces();
    const [edit] = traces.length === 0 ? [] : (JSON.parse(text) as Unsaved).edits;
    const trace = edit && traceOf(traces, pageOf(key), edit);
    return edit && trace && { edits: [[edit[0], trace.to]], calls: [] };
  }

  read(minAgeMs = 0): Inherited {
    // The clock may have been set back.
    const isYoung = (key: string): boolean =>
      Math.abs(Date.now() - parseInt(key.slice(this.#prefix.length))) < minAgeMs;
    const isOthers = (key: string): boolean =>
      key.startsWith(this.#prefix) && key !== this.#own?.key && key !== this.#witness?.key;
    const keys = orElse(() => Object.keys(localStorage), []).filter((key) => isOthers(key) && !isYoung(key));
    const texts = keys.sort().map(textAt);
    const newestByPage = new Map(keys.map((key, at) => [pageOf(key), texts[at] ?? '']));
    const entries = [...newestByPage].flatMap(([page, text]) =>
      orElse(() => parse(text), []).map((one) => ({ page, ...one })),
    );
    const edits = entries.flatMap(({ page, edits: ofPage }) => ofPage.map((edit) => ({ page, edit })));
    const traces = this.#traces();
    const restOf = (page: string, edit: Edit): Edit =>
      edit.with(0, traceOf(traces, page, edit)?.to ?? edit[0]) as unknown as Edit;
    const receiptsOfRead = (): string[] => keys.map((key, at) => hash(key + texts[at]));
    const isLost = ({ gap, witnessOf: receipt }: Stored): boolean =>
      gap === 1 || (receipt !== undefined && ![...this.#receipts(), ...receiptsOfRead()].includes(receipt));
    return {
      edits: edits.map(({ page, edit }) => restOf(page, edit)),
      calls: entries.flatMap(({ calls }) => calls),
      ...(entries.some(isLost) && { loss: noRoom() }),
      taken: () => {
        for (const [at, key] of keys.entries()) if (textAt(key) === texts[at]) remove(key);
        this.#trace(edits.map(({ page, edit: [from, to] }) => ({ page, from: hash(from), to, atMs: Date.now() })));
        if (keys.length === 0) return;
        const receipts = [...this.#receipts(), ...receiptsOfRead()];
        orElse(() => localStorage.setItem(this.#receiptsKey, receipts.slice(-MAX_RECEIPTS).join()), undefined);
      },
    };
  }

  #traces(): readonly Trace[] {
    const text = textAt(`${this.#receiptsKey}/edits`);
    return text === '' ? [] : orElse(() => [...(JSON.parse(text) as Trace[])], []);
  }

  #trace(added: readonly Trace[]): void {
    const [key, earlier] = [`${this.#receiptsKey}/edits`, this.#traces()];
    const isNeeded = ({ page, atMs }: Trace): boolean =>
      Math.abs(Date.now() - atMs) < TRACE_MS && added.every((one) => one.page !== page);
    const traces = [...earlier.filter(isNeeded), ...added];
    if (traces.length > 0) write({ key, text: JSON.stringify(traces), sinceMs: 0 });
    else if (earlier.length > 0) remove(key);
  }

  #receipts(): readonly string[] {
    return orElse(() => localStorage.getItem(this.#receiptsKey)?.split(','), undefined) ?? [];
  }
}

/** The ids of the newest changes of trust that a tab has made, since several stashes can name one change. */
export function localReceipts(dir: string): Receipts {
  const key = `hearsay-changed/${JSON.stringify(dir)}`;
  const all = (): string[] => textAt(key).split(',');
  return {
    has: (id) => all().includes(id),
    add: (id) => void write({ key, text: [...all(), id].slice(-MAX_CHANGES).join(), sinceMs: 0 }),
  };
}

/**
 * Removes the stashes of `dir`, and all other keys that name it in the same way.
 * @param isOnlyOwn spares those of other pages
 */
export function eraseNotes(dir: string, isOnlyOwn: boolean): void {
  for (const key of orElse(() => Object.keys(localStorage), [])) {
    const [, owner = ''] = /^hearsay-[a-z]+\/(.*)/s.exec(key) ?? [];
    if (owner.startsWith(JSON.stringify(dir)) && (!isOnlyOwn || key.includes(`-${pageTag()}`))) remove(key);
  }
}

/**
 * Puts a new text in the place of the old one, or else marks the old one as incomplete. The page may be killed after
 * any write, so each leaves a whole entry.
 * @returns the entry that counts
 */
function squeeze(entry: Entry, old: Entry | undefined): Entry | undefined {
  if (old === undefined) return write({ ...entry, text: ONLY_GAP });
  const incomplete: Stashed = { ...(JSON.parse(old.text) as Unsaved), gap: 1 };
  return write({ ...old, text: entry.text }) ?? write({ ...old, text: JSON.stringify(incomplete) }) ?? old;
}

function pageOf(key: string): string {
  return key.replace(/\.\d+$/, '');
}

function traceOf(traces: readonly Trace[], page: string, [from]: Edit): Trace | undefined {
  return traces.find((trace) => trace.page === page && trace.from === hash(from));
}

function witnessOf({ key, text, sinceMs }: Entry): Entry {
  const witness: Stored = { edits: [], calls: [], witnessOf: hash(key + text) };
  return { key: `${key}w`, text: JSON.stringify(witness), sinceMs };
}

function textAt(key: string): string {
  return orElse(() => localStorage.getItem(key), null) ?? '';
}

function hash(text: string): string {
  return primitives().sha256OfText(text);
}

function noRoom(): HearsayError {
  const message =
    'The stash had no room for all unsaved changes of a page. The rest are lost, unless that page is still open. If `localStorage` is full, free some of it.';
  return new HearsayError('HEARSAY_STORE_FAILED', { field: 'app', message });
}

function parse(text: string): Stored[] {
  const unsaved = JSON.parse(text) as Stored;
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
