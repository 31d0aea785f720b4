/**
 * `migrations` for the keys of `localStorage`, which a page reads before the log is open. Tabs of two versions of
 * the app write them, so each key has a note of its version. The note has a checksum of the text, since not every write
 * gets a note. A note precedes its text, and also describes the text before it, since a page may be
 * killed between the two writes.
 */
import { provisionalId, type Converted } from '../../../extensions/replicas/state/provisional-ids.ts';
import { store, storedKeys, storedText, type TrustedNews } from '../../stores/storage-patch.ts';
import { textOf, valueOf, type KeyHooks, type KeyTexts, type StoredData } from '../../stores/storage-state.ts';
import type { ShareOptions } from '../share-types.ts';
import { PageMemory } from './page-memory.ts';

/** For programs without the types of the DOM. */
declare function addEventListener(type: string, listener: (event: TrustedNews) => void, options: true | object): void;

type Note = readonly [version: number, checksum: number, ...earlier: [] | [version: number, checksum: number]];

export class KeyVersions implements KeyHooks {
  /** Set while the keys may have provisional ids. */
  readonly converted: PageMemory<Converted>;
  readonly #steps: NonNullable<ShareOptions['migrations']>;
  /** The newest version that has converted the keys. It may have renamed them to ones that this page does not know. */
  readonly #newest: PageMemory<number>;
  /** The version of a page that may have written texts without notes: it is still open, or it was killed. */
  readonly #unfinished: PageMemory<number>;
  /** Set once the log has the data, so that the keys are only a copy. */
  readonly #isLogged: PageMemory<true>;
  readonly #isTouched: () => boolean;
  /** Whether the page cannot read its data until the log has loaded. */
  #isBlind = false;

  constructor({ name, migrations = [] }: ShareOptions, isTouched: () => boolean) {
    this.converted = new PageMemory('localStorage', `converted-${migrations.length}`, name);
    this.#newest = new PageMemory('localStorage', 'newest', name);
    this.#unfinished = new PageMemory('localStorage', 'writing', name);
    this.#isLogged = new PageMemory('localStorage', 'logged', name);
    this.#steps = migrations;
    this.#isTouched = isTouched;
  }

  prepare(owns: (key: string) => boolean): KeyTexts | undefined {
    const current = this.#steps.length;
    const unfinished = current === 0 ? undefined : this.#unfinished.value;
    // A tab without `share` may have written such a text, too. So a mere copy is dropped, as after a rollback.
    const unnoted = unfinished === undefined ? 0 : this.#isLogged.value ? Infinity : unfinished;
    const keys = new Map(
      storedKeys()
        .filter(owns)
        .map((key) => [key, noteFor(key)?.[0] ?? unnoted]),
    );
    this.#isBlind = (this.#newest.value ?? 0) > current;
    if (!this.#isBlind) this.#newest.write(current || undefined);
    // After a rollback, the page might take the newer form for damage. The log has those data.
    for (const [key, version] of keys) {
      if (version <= current) continue;
      this.#storeAll(new Map([[key, undefined]]));
      this.#isBlind = true;
    }
    let texts: KeyTexts | undefined;
    try {
      if (Math.min(...keys.values()) < current) texts = this.#convert(keys, owns);
      if (texts !== undefined) this.#storeAll(texts);
      if (current > 0) this.#noteOwnWritesAtEnd(owns);
      return undefined;
    } catch {
      this.#isBlind ||= texts === undefined; // The app's start reports a step that fails.
      return texts;
    }
  }

  store(key: string, text: string | undefined): void {
    // Beside a page with `migrations`, a text without a note could be that page's.
    if (this.#steps.length === 0 && this.#unfinished.read() === undefined) store(key, text);
    else this.#storeAll(new Map([[key, text]]));
  }

  /** A page that misses its data writes its defaults, which must not replace everybody's. */
  isEdit(): boolean {
    return !this.#isBlind || this.#isTouched();
  }

  /** The keys now have the log's data. */
  loaded(): void {
    this.#isBlind = false;
    if (this.#newest.value !== undefined) this.#newest.write(this.#steps.length || undefined);
    if (this.#steps.length > 0) this.#isLogged.write(true);
    this.converted.write(undefined);
  }

  /**
   * An assignment, or a write after the close, passes no hook. Without a note, the next load would convert it again.
   * It is this page's write unless a `storage` event has told of that text.
   */
  #noteOwnWritesAtEnd(owns: (key: string) => boolean): void {
    const foreign = new Map<string, string | null>();
    const begin = (): void => void this.#unfinished.write(this.#steps.length);
    const hear = ({ isTrusted, key, newValue }: TrustedNews): void => {
      if (key === this.#unfinished.key && newValue === null) begin();
      if (isTrusted && key !== null && owns(key)) foreign.set(key, newValue);
    };
    const note = (): void => {
      const own = storedKeys().filter((key) => owns(key) && !noteFor(key) && foreign.get(key) !== storedText(key));
      if (own.every((key) => this.#note(key, storedText(key)))) this.#unfinished.write(undefined);
    };
    begin();
    addEventListener('pageshow', begin, true);
    // This listener precedes the one that stops such events. A page that returns from the cache has missed some.
    addEventListener('storage', hear, true);
    addEventListener('pagehide', note, { once: true });
  }

  #convert(keys: ReadonlyMap<string, number>, owns: (key: string) => boolean): KeyTexts {
    const dataOf = (wanted: number): StoredData =>
      Object.fromEntries(
        [...keys].filter(([, version]) => version === wanted).map(([key]) => [key, valueOf(storedText(key))]),
      );
    const oldest = Math.min(...keys.values());
    const ids = new Map<object, string>();
    let count = 0;
    const idOf = (part: object): string => {
      const id = ids.get(part) ?? provisionalId(count);
      ids.set(part, id);
      count += 1;
      return id;
    };
    let data = dataOf(oldest);
    for (const [from, step] of this.#steps.entries()) {
      if (from < oldest) continue;
      // A result that is no JSON throws here, and each step gets objects of its own.
      const next = JSON.parse(JSON.stringify(step.up(data, idOf))) as StoredData;
      data = { ...next, ...dataOf(from + 1) };
    }
    if (count > 0) this.converted.write([oldest, dataOf(oldest)]);
    return new Map([...Object.keys(data).filter(owns), ...keys.keys()].map((key) => [key, textOf(data[key])]));
  }

  /** Stores all texts with their notes, or none: the next load would convert a text without a note again. */
  #storeAll(texts: KeyTexts): void {
    const undos: (() => unknown)[] = [];
    try {
      for (const [key, text] of texts) {
        const oldText = storedText(key);
        const oldNote = noteOf(key).value;
        const isNoted = text === undefined || this.#note(key, text);
        undos.push(() => noteOf(key).write(oldNote));
        store(key, text);
        undos.push(() => store(key, oldText));
        if (text === undefined) noteOf(key).write(undefined);
        // A blocked storage has taken nothing.
        else if (!isNoted && storedText(key) !== undefined)
          throw new DOMException('`localStorage` is full.', 'QuotaExceededError');
      }
    } catch (error) {
      for (const undo of undos.reverse()) undo();
      throw error;
    }
  }

  #note(key: string, text = ''): boolean {
    return noteOf(key).write([this.#steps.length, checksumOf(text), ...(noteFor(key) ?? [])]);
  }
}

function noteOf(key: string): PageMemory<Note> {
  return new PageMemory('localStorage', 'version', key);
}

/** The part of a key's note that describes its present text. */
function noteFor(key: string): [version: number, checksum: number] | undefined {
  const [version, checksum, earlierVersion, earlierChecksum] = noteOf(key).value ?? [];
  const sum = checksumOf(storedText(key) ?? '');
  const found = sum === checksum ? version : sum === earlierChecksum ? earlierVersion : undefined;
  return found === undefined ? undefined : [found, sum];
}

/** 32-bit FNV-1a, over UTF-16 code units. */
function checksumOf(text: string): number {
  let sum = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) sum = Math.imul(sum ^ text.charCodeAt(at), 0x01000193);
  return sum;
}
