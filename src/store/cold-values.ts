/**
 * Key-value separation for logs. A large value of a log is cold: the database has it in a key range of its own, and a
 * stub with its length among the agent's values, so a start reads only the stub. The journal has plain values.
 */
import {
  checkedValue,
  damage,
  put,
  readChecked,
  VIEW,
  type Database,
  type Operation,
} from './database/abstract-level-operations.ts';
import { CHECKSUM_BYTES, withoutChecksum } from './database/checksum.ts';
import { agentOf, AgentPart, agentPart, coldKey, kindOf, writeUint32 } from './database/key-layout.ts';

/** A group's entries and blocks, and an object's segments, their heads, and checkpoints. */
const COLD_KEY = /^(?:(?:m|block)\/[0-9a-f]{64}|\/object\/(?:segment|head|checkpoint))\//;
/** Smaller values cost about as much RAM as their keys (our choice). */
const MIN_COLD_BYTES = 1024;
/** CBOR's "break", with which no saved value begins. */
const STUB = 0xff;
const STUB_BYTES = 5;
/** A start verifies this many bytes of cold values, and the others when they are read (our choice). */
export const VERIFIED_AT_START_BYTES: number = 8 * 1024 * 1024;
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
  /** The keys of the stubs that the start has read, until {@link verify}. */
  readonly #found: Uint8Array[] = [];

  constructor(db: Database) {
    this.#db = db;
  }

  /** Notes a stub that the start has read. @param name its key as text */
  foundStub(key: Uint8Array, name: string): void {
    this.#found.push(key);
    this.#prefixes.add(prefixOf(name));
  }

  /** Reads cold values, up to `maxBytes` of them. @throws HearsayError `HEARSAY_STORE_DAMAGED` */
  verify(maxBytes: number): void {
    let bytes = 0;
    for (const key of this.#found.splice(0))
      if (bytes < maxBytes && readsSynchronously(this.#db)) bytes += this.read(key, undefined)?.length ?? 0;
  }

  /** Translates operations of the journal, by their keys as text, into those of the database. */
  operationsFor(changes: ReadonlyMap<string, Operation>): Operation[] {
    const separates = readsSynchronously(this.#db);
    const operations: Operation[] = [];
    for (const [name, change] of changes) {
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
    const value = this.#get(key);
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
