/** The in-memory view of the key-value state that an agent or a group has saved. */
import { HearsayError, assert } from '../../base/errors.ts';
import type { Limits } from '../../base/limits.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { ITEMS_PATH, RESERVED } from '../../marks/reserved-paths.ts';
import { dataIn, viewsIn } from '../../marks/payload-cbor-codec.ts';
import { isCold, stubbedLength } from '../../store/cold-values.ts';
import type { Store, ValueChange } from '../../store/store.ts';

/** The keys that count against `maxLogBytes`: a group's entries, also those that await a merge, and an object's. */
const LOG_KEY = /^(?:(?:m|block)\/[0-9a-f]{64}|app\/waiting|\/object)\//;
/** The cold values that stay decoded (our choice): a rollback reads a checkpoint and a few segments. */
const MAX_DECODED_COLD = 8;
/** The encoded versions of items, which no app gets. A copy of each would keep every photo in RAM once more. */
const ITEM_BODIES = `${ITEMS_PATH}/body/`;

type Quotas = Pick<Limits, 'maxSavedBytes' | 'maxLogBytes'>;

interface ColdSource {
  readonly store: Pick<Store, 'hasColdValues' | 'readCold'>;
  readonly agent: string;
  /** Called before a read throws `HEARSAY_STORE_FAILED`. */
  failed(error: HearsayError): void;
}

/**
 * A read-only map of the key-value state that an agent or a group has saved, which also reflects later saves. Each
 * value is decoded from CBOR when it is first read. The decoded value is deeply frozen, because mutating it would not
 * change the stored data. Cold values leave RAM once they are on disk, so `get` throws what `Store.readCold` throws.
 */
export class SavedValuesView implements ReadonlyMap<string, unknown> {
  /** Each change replaces it. */
  stamp: object = {};
  /** Of a value that has left RAM, only the length. */
  readonly #bytes: Map<string, { readonly length: number }>;
  readonly #decoded: Map<string, unknown> = new Map();
  /** The cold values among the decoded ones, least recently used first. */
  readonly #recent = new Set<string>();
  readonly #pinned = new Set<string>();
  readonly #quotas: Quotas;
  readonly #source: ColdSource | undefined;
  #size = 0;
  #logSize = 0;

  /**
   * @param saved the view takes ownership of this map, which may have stubs
   * @param quotas keys with the prefix `RESERVED` do not count: they belong to wrappers such as `withGossip`, which
   *   enforce their own bounds
   */
  constructor(
    saved: ReadonlyMap<string, Uint8Array>,
    quotas: Quotas = { maxSavedBytes: Infinity, maxLogBytes: Infinity },
    source?: ColdSource,
  ) {
    this.#bytes = saved as Map<string, Uint8Array>;
    this.#quotas = quotas;
    this.#source = source?.store.hasColdValues === true ? source : undefined;
    for (const [key, bytes] of saved) {
      const length = stubbedLength(bytes) ?? bytes.length;
      this.#resize(key, sizeOf(key, { length }));
      this.#evict(key, length);
    }
  }

  /** The bytes that count against `maxLogBytes`. */
  readonly logBytes = (): number => this.#logSize;

  get size(): number {
    return this.#bytes.size;
  }

  /** All saved keys and values as a list of changes, from which {@link apply} rebuilds the view. */
  get changes(): readonly ValueChange[] {
    return [...this.#bytes].map(([key]) => ({ key, value: this.#bytesOf(key) }));
  }

  has(key: string): boolean {
    return this.#bytes.has(key);
  }

  get(key: string): unknown {
    const bytes = this.#bytes.get(key);
    if (bytes === undefined) return undefined;
    if (this.#recent.delete(key)) this.#recent.add(key);
    if (this.#decoded.has(key)) return this.#decoded.get(key);
    const isOfLog = isCold(key, bytes.length);
    const decode = key.startsWith(ITEM_BODIES) ? viewsIn : dataIn;
    // One copy serves the hundreds of entries in a block or a segment.
    const decoded = isOfLog ? viewsIn(new Uint8Array(this.#bytesOf(key))) : decode(this.#bytesOf(key));
    assert(decoded !== undefined, `what was saved under ${key} can be read again`);
    const value = deepFreeze(decoded);
    this.#decoded.set(key, value);
    if (isOfLog && !this.#pinned.has(key) && this.#recent.add(key).size > MAX_DECODED_COLD)
      this.#forgetDecoded(this.#recent.values().next().value!);
    return value;
  }

  /** Keeps a value in RAM until it changes, so that reading it cannot fail. */
  pin(key: string): void {
    if (!isCold(key, this.#bytes.get(key)?.length ?? 0)) return;
    this.#bytes.set(key, this.#bytesOf(key));
    this.#pinned.add(key);
  }

  /** Yields each key with the encoded size of its value in bytes, without decoding any value. */
  *lengths(): MapIterator<[string, number]> {
    for (const [key, { length }] of this.#bytes) yield [key, length];
  }

  *keys(): MapIterator<string> {
    yield* this.#bytes.keys();
  }

  *values(): MapIterator<unknown> {
    for (const key of this.#bytes.keys()) yield this.get(key);
  }

  *entries(): MapIterator<[string, unknown]> {
    for (const key of this.#bytes.keys()) yield [key, this.get(key)];
  }

  [Symbol.iterator](): MapIterator<[string, unknown]> {
    return this.entries();
  }

  forEach(visit: (value: unknown, key: string, map: ReadonlyMap<string, unknown>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  /** Applies changes without checking the size limit of the saved keys and values, so call {@link check} first. */
  apply(changes: readonly ValueChange[]): void {
    this.stamp = {};
    for (const { key, value } of changes) {
      this.#resize(key, sizeOf(key, value) - sizeOf(key, this.#bytes.get(key)));
      this.#forgetDecoded(key);
      this.#pinned.delete(key);
      if (value === undefined) this.#bytes.delete(key);
      else this.#bytes.set(key, value);
    }
  }

  /** Call it when the store has confirmed changes. */
  written(changes: readonly ValueChange[]): void {
    for (const { key, value } of changes) if (value && this.#bytes.get(key) === value) this.#evict(key, value.length);
  }

  /** @throws HearsayError `HEARSAY_TOO_LARGE` if these changes would exceed the quota */
  check(changes: readonly ValueChange[]): void {
    let [size, logSize] = [this.#size, this.#logSize];
    // If a key changes more than once, the last change counts.
    for (const [key, value] of new Map(changes.map((change) => [change.key, change.value]))) {
      const growth = sizeOf(key, value) - sizeOf(key, this.#bytes.get(key));
      size += growth;
      if (LOG_KEY.test(key)) logSize += growth;
    }
    this.#expectWithin('maxSavedBytes', size - logSize);
    this.#expectWithin(this.#quotas.maxLogBytes > this.#quotas.maxSavedBytes ? 'maxLogBytes' : 'maxSavedBytes', size);
    if (logSize > this.#logSize) this.#expectWithin('maxLogBytes', logSize);
  }

  #expectWithin(quota: keyof Quotas, size: number): void {
    if (size <= this.#quotas[quota]) return;
    throw new HearsayError('HEARSAY_TOO_LARGE', {
      field: 'save',
      message: `The agent would save ${size} bytes in all. limits.${quota} allows ${this.#quotas[quota]}.`,
      value: size,
    });
  }

  #resize(key: string, growth: number): void {
    this.#size += growth;
    if (LOG_KEY.test(key)) this.#logSize += growth;
  }

  #evict(key: string, length: number): void {
    if (this.#source !== undefined && isCold(key, length) && !this.#pinned.has(key)) this.#bytes.set(key, { length });
  }

  #forgetDecoded(key: string): void {
    if (this.#decoded.delete(key)) this.#recent.delete(key);
  }

  #bytesOf(key: string): Uint8Array {
    const bytes = this.#bytes.get(key);
    if (isBytes(bytes)) return bytes;
    const source = this.#source!;
    try {
      return source.store.readCold(source.agent, key);
    } catch (error) {
      if (error instanceof HearsayError && error.code === 'HEARSAY_STORE_FAILED') source.failed(error);
      throw error;
    }
  }
}

function sizeOf(key: string, value: { readonly length: number } | undefined): number {
  return value === undefined || key.startsWith(RESERVED) ? 0 : key.length + value.length;
}

function deepFreeze(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || isBytes(value)) return value;
  for (const part of Array.isArray(value) ? (value as unknown[]) : Object.values(value)) deepFreeze(part);
  return Object.freeze(value);
}
