/**
 * Key-value separation for logs. A large value of a log is cold: the database has it in a key range of its own, and a
 * stub with its length among the agent's values, so a start reads only the stub. The journal has plain values.
 */
import {
  batchesOf,
  checkedValue,
  damage,
  put,
  readChecked,
  VIEW,
  type Database,
  type Operation,
} from './database/abstract-level-operations.ts';
import { CHECKSUM_BYTES, withoutChecksum } from './database/checksum.ts';
import {
  agentEnd,
  agentKey,
  agentOf,
  AgentPart,
  agentPart,
  coldKey,
  kindOf,
  stubKey,
  writeUint32,
} from './database/key-layout.ts';

/** A group's entries and blocks, and an object's segments, their heads, and checkpoints. */
const COLD_KEY = /^(?:(?:m|block)\/[0-9a-f]{64}|\/object\/(?:segment|head|checkpoint))\//;
/** Smaller values cost about as much RAM as their keys (our choice). */
const MIN_COLD_BYTES = 1024;
/** CBOR's "break", with which no saved value begins. */
const STUB = 0xff;
const STUB_BYTES = 5;
/** A start verifies this many bytes of cold values, and the others when they are read (our choice). */
export const VERIFIED_AT_START_BYTES: number = 8 * 1024 * 1024;
/** A start preloads the cold values of an agent that has this few, such as a full chat (our choice). */
export const SHORT_LOG_BYTES: number = 16 * 1024 * 1024;
const MAX_PRELOADED_BYTES: number = 4 * SHORT_LOG_BYTES;
const SCAN_BYTES: number = 1024 * 1024;
const WHAT = 'a value of a log';

export function isCold(name: string, length: number): boolean {
  return length >= MIN_COLD_BYTES && COLD_KEY.test(name);
}

/** The length of the cold value that a stub stands for. `undefined` if the value is no stub. */
export function stubbedLength(value: Uint8Array | undefined): number | undefined {
  if (value?.length !== STUB_BYTES || value[0] !== STUB) return undefined;
  return new DataView(value.buffer, value.byteOffset).getUint32(1);
}

export function readsSynchronously({ supports }: { readonly supports: object }): boolean {
  return 'getSync' in supports && supports.getSync === true;
}

/** The operations that store a database entry as a cold value. `undefined` if it is none, or is damaged. */
export function separated(key: Uint8Array, stored: Uint8Array): Operation[] | undefined {
  if (stored.length < MIN_COLD_BYTES || kindOf(key) !== 'agents') return undefined;
  const { part, name } = agentPart(agentOf(key), key);
  if (part !== AgentPart.saved || !isCold(name, stored.length - CHECKSUM_BYTES)) return undefined;
  const value = withoutChecksum(key, stored);
  if (value === undefined) return undefined;
  const stub = new Uint8Array(STUB_BYTES).fill(STUB);
  writeUint32(stub, 1, value.length);
  return [put(key, stub), put(coldKey(key), value)];
}

/** Replaces a stub by its cold value, and passes any other value. @throws HearsayError `HEARSAY_STORE_DAMAGED` */
export async function resolved(db: Database, key: Uint8Array, value: Uint8Array): Promise<Uint8Array> {
  return stubbedLength(value) === undefined ? value : matching(value, await readChecked(db, coldKey(key), WHAT));
}

function matching(stub: Uint8Array, value: Uint8Array | undefined): Uint8Array {
  if (value === undefined || value.length !== stubbedLength(stub)) throw damage(`${WHAT} is missing`);
  return value;
}

export class ColdValues {
  readonly #db: Database;
  /** Key prefixes, up to the last slash, that have had a cold value. Only there can a write supersede one. */
  readonly #prefixes = new Set<string>();
  readonly #nameOf: (key: Uint8Array) => string;
  /** The stubs that the start has read, until {@link verify}. */
  readonly #found = new Map<string, { readonly key: Uint8Array; readonly length: number }>();
  /** Intact values as the database has them, until they are read or change. */
  readonly #preloaded = new Map<string, Uint8Array>();

  /** @param nameOf gives a key as text */
  constructor(db: Database, nameOf: (key: Uint8Array) => string) {
    this.#db = db;
    this.#nameOf = nameOf;
  }

  /** Notes a stub that the start has read. */
  foundStub(key: Uint8Array, length: number): void {
    const name = this.#nameOf(key);
    this.#found.set(name, { key, length });
    this.#prefixes.add(prefixOf(name));
  }

  /**
   * Reads short logs in one scan each, since a hundred single reads make LevelDB rewrite its tables. Call it before any
   * write. It leaves out what it cannot read, which {@link verify} or {@link read} then reports.
   */
  async preload(): Promise<void> {
    const sizes = new Map<string, number>();
    for (const { key, length } of this.#found.values()) {
      const agent = agentOf(key);
      sizes.set(agent, (sizes.get(agent) ?? 0) + length);
    }
    let room = readsSynchronously(this.#db) ? MAX_PRELOADED_BYTES : 0;
    for (const [agent, size] of sizes) {
      if (size > Math.min(SHORT_LOG_BYTES, room)) continue;
      room -= size;
      await this.#scan(agent).catch(() => undefined);
    }
  }

  async #scan(agent: string): Promise<void> {
    const range = { gte: coldKey(agentKey(agent, 0)), lt: coldKey(agentEnd(agent)) };
    for await (const batch of batchesOf(this.#db, range, SCAN_BYTES))
      for (const [key, stored] of batch) {
        const [name, value] = [this.#nameOf(stubKey(key)), withoutChecksum(key, stored)];
        if (value !== undefined && value.length === this.#found.get(name)?.length) this.#preloaded.set(name, value);
      }
  }

  dropPreloaded(): void {
    this.#preloaded.clear();
  }

  /** Reads cold values, up to `maxBytes` of them. @throws HearsayError `HEARSAY_STORE_DAMAGED` */
  verify(maxBytes: number): void {
    let bytes = 0;
    for (const [name, { key }] of readsSynchronously(this.#db) ? this.#found : [])
      if (bytes < maxBytes) bytes += (this.#preloaded.get(name) ?? this.read(key, undefined))?.length ?? 0;
    this.#found.clear();
  }

  /** Translates operations of the journal, by their keys as text, into those of the database. */
  operationsFor(changes: ReadonlyMap<string, Operation>): Operation[] {
    const separates = readsSynchronously(this.#db);
    const operations: Operation[] = [];
    for (const [name, change] of changes) {
      this.#preloaded.delete(name);
      const parts = separates && change.type === 'put' ? separated(change.key, change.value) : undefined;
      if (parts !== undefined) this.#prefixes.add(prefixOf(name));
      else if (this.#prefixes.has(prefixOf(name))) operations.push({ type: 'del', key: coldKey(change.key) });
      operations.push(...(parts ?? [change]));
    }
    return operations;
  }

  /** @param pending the key's last change, if the database may lack it */
  read(key: Uint8Array, pending: Operation | undefined): Uint8Array | undefined {
    if (pending !== undefined) return pending.type === 'put' ? checkedValue(key, pending.value, WHAT) : undefined;
    const name = this.#nameOf(key);
    const value = this.#preloaded.get(name) ?? this.#get(key);
    if (this.#preloaded.delete(name)) return value;
    return stubbedLength(value) === undefined ? value : matching(value!, this.#get(coldKey(key)));
  }

  #get(key: Uint8Array): Uint8Array | undefined {
    const stored = this.#db.getSync<Uint8Array, Uint8Array>(key, VIEW);
    return stored && checkedValue(key, stored, WHAT);
  }
}

function prefixOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/'));
}
