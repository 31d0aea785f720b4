/**
 * The key layout of the database. Keys are binary, with big-endian integers, so that LevelDB's order is chronological.
 *
 *     h schema                           the version of the database's schema, in ASCII digits
 *     h migrating                        during a schema migration: the last key that has been migrated
 *     h incarnation                      a random id of 16 bytes; a new one tells pals that the database was lost
 *     h bringers                         a secret of 8 bytes, see below
 *     m <key>                            a node-wide value
 *     a <length> <agent> ran             the number by which the seen-log refers to the agent
 *     a <length> <agent> saved <key>     a saved value, or the stub of a cold one: 0xff, and its length in 4 bytes
 *     a <length> <agent> timer <wire>    a timer's deadline, ms since 1970 as a double
 *     a <length> <agent> handed          the agent has processed its rumors up to this number, a double
 *     c <length> <agent> saved <key>     a cold value, see cold-values.ts
 *     k <key>                            a record of a keeper for anybody, see keeper/embedded-database.ts
 *     s <bucket> <sequence>              a batch of the seen-log, see seen/id-record.ts
 *     j <position>                       a journal record, only in IndexedDB or a database that the app supplied
 *
 * The secret under `bringers` has two uses. It keys the hash by which the seen-set records which peer sent each rumor.
 * It also scrambles the header of each journal record, so that a peer cannot forge a record inside a rumor.
 *
 * Every value ends with a checksum (checksum.ts), except those of `schema`, `migrating` and the journal. Sans-I/O.
 */

/** The schema of a new database. Raise it when any key or value changes, and add a step to migrations.ts. */
export const SCHEMA_VERSION = 7;
/**
 * Schema 7 with the records of a keeper for anybody, which a reader of schema 7 would not serve. Only such a keeper
 * sets it. The next schema is 9.
 */
export const KEEPER_SCHEMA = 8;

/** Encodes the database's schema version as it is stored: in ASCII digits. */
export function schemaBytes(version: number): Uint8Array {
  return Uint8Array.from(String(version), (digit) => digit.charCodeAt(0));
}

/** The length of a time bucket: the ids that entered the seen-set within it expire together (our choice). */
export const BUCKET_MS: number = 6 * 60 * 60 * 1000;

/** A position in the seen-log (the seen-set on disk), which is ordered by time bucket, then by sequence number. */
export interface LogPosition {
  /** The time bucket: the number of six-hour periods since 1970, below 2^32. */
  readonly bucket: number;
  /** The sequence number of a batch of rumor ids, below 2^53. */
  readonly sequence: number;
}

/** The position before every batch of the seen-log. */
export const LOG_START: LogPosition = { bucket: 0, sequence: 0 };

/**
 * The kinds of an agent's entries, as the byte in their keys. `ran` holds its number in the seen-log, and `handed` that
 * of the last rumor it processed.
 */
export const AgentPart = { ran: 0, saved: 1, timer: 2, handed: 3 } as const;

const PREFIX = {
  header: 0x68,
  journal: 0x6a,
  values: 0x6d,
  agents: 0x61,
  cold: 0x63,
  ids: 0x73,
  keeper: 0x6b,
} as const;
const KINDS = Object.keys(PREFIX) as readonly (keyof typeof PREFIX)[];
const LOG_KEY_BYTES = 13;
const TWO_TO_32 = 0x1_0000_0000;

export const INCARNATION_BYTES = 16;

/** The key of the schema's number. It must never change, since every release reads it to identify the schema. */
export const SCHEMA_KEY: Uint8Array = headerKey('schema');
export const INCARNATION_KEY: Uint8Array = headerKey('incarnation');
export const MIGRATING_KEY: Uint8Array = headerKey('migrating');
export const SOURCES_KEY: Uint8Array = headerKey('bringers');
/** A key that sorts after all keys in use. */
export const LAST_KEY: Uint8Array = Uint8Array.of(0xff);

interface KeyRange {
  readonly gte: Uint8Array;
  readonly lt: Uint8Array;
}

/** The key ranges that a start verifies: agent state, the database's header, and the values of the node itself. */
export const VALUES_RANGES: readonly KeyRange[] = [PREFIX.agents, PREFIX.header, PREFIX.values].map(rangeOf);

export const KEEPER_RANGE: KeyRange = rangeOf(PREFIX.keeper);

/** The key of the cold value whose stub has this key. */
export function coldKey(key: Uint8Array): Uint8Array {
  return new Uint8Array(key).fill(PREFIX.cold, 0, 1);
}

/** The reverse of {@link coldKey}. */
export function stubKey(key: Uint8Array): Uint8Array {
  return new Uint8Array(key).fill(PREFIX.agents, 0, 1);
}

/** The key range of a journal that is stored in the database. */
export const JOURNAL_RANGE: KeyRange = rangeOf(PREFIX.journal);

/** The key of the journal's record at a position. */
export function journalKey(position: number): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = PREFIX.journal;
  writeUint32(key, 1, Math.floor(position / TWO_TO_32));
  writeUint32(key, 5, position % TWO_TO_32);
  return key;
}

/** Reads the journal position from the database key of a journal record. */
export function journalPosition(key: Uint8Array): number {
  const view = new DataView(key.buffer, key.byteOffset, key.byteLength);
  return view.getUint32(1) * TWO_TO_32 + view.getUint32(5);
}

export type KeyKind = keyof typeof PREFIX;

/** Classifies a key by its first byte. @returns `undefined` for an unknown key */
export function kindOf(key: Uint8Array): KeyKind | undefined {
  return KINDS.find((kind) => PREFIX[kind] === key[0]);
}

/** Whether the value of a key ends with a checksum. */
export function hasChecksum(key: Uint8Array): boolean {
  return !isSame(key, SCHEMA_KEY) && !isSame(key, MIGRATING_KEY) && key[0] !== PREFIX.journal;
}

/** The bucket of a time in ms since 1970. Times before 1970 are in bucket 0. */
export function bucketOf(ms: number): number {
  return Math.max(Math.floor(ms / BUCKET_MS), 0);
}

/** The database key of a batch of rumor ids in the seen-log. */
export function logKey({ bucket, sequence }: LogPosition): Uint8Array {
  const key = new Uint8Array(LOG_KEY_BYTES);
  key[0] = PREFIX.ids;
  writeUint32(key, 1, bucket);
  writeUint32(key, 5, Math.floor(sequence / TWO_TO_32));
  writeUint32(key, 9, sequence % TWO_TO_32);
  return key;
}

/** The first key after the seen-log. */
export const LOG_END: Uint8Array = Uint8Array.of(PREFIX.ids + 1);

/** The reverse of {@link logKey}; `undefined` if the key has another length. */
export function logPosition(key: Uint8Array): LogPosition | undefined {
  if (key.byteLength !== LOG_KEY_BYTES) return undefined;
  const view = new DataView(key.buffer, key.byteOffset, key.byteLength);
  return { bucket: view.getUint32(1), sequence: view.getUint32(5) * TWO_TO_32 + view.getUint32(9) };
}

export function isBefore(a: LogPosition, b: LogPosition): boolean {
  return a.bucket < b.bucket || (a.bucket === b.bucket && a.sequence < b.sequence);
}

/** The database key of a value that belongs to the node itself, not to an agent, such as the address book. */
export function valueKey(key: string): Uint8Array {
  const bytes = new Uint8Array(1 + 2 * key.length);
  bytes[0] = PREFIX.values;
  writeText(key, bytes, 1);
  return bytes;
}

/** Reads the name from the database key of a value that belongs to the node itself, not to an agent. */
export function valueName(key: Uint8Array): string {
  return readText(key, 1);
}

/** The key of an agent's entry. @param name a saved value's key or a timer's wire; empty for `ran` and `handed` */
export function agentKey(agent: string, part: number, name = ''): Uint8Array {
  const head = 5 + 2 * agent.length;
  const key = new Uint8Array(head + 1 + 2 * name.length);
  key[0] = PREFIX.agents;
  // The length prefix keeps the keys of different agents apart, whatever their names are.
  writeUint32(key, 1, agent.length);
  writeText(agent, key, 5);
  key[head] = part;
  writeText(name, key, head + 1);
  return key;
}

/** The exclusive upper bound of an agent's keys. */
export function agentEnd(agent: string): Uint8Array {
  return agentKey(agent, 0xff);
}

/**
 * Returns a test of whether a key belongs to `agent`. It decodes no names, since thousands of changes may be pending
 * while many groups open. It compares from the end, because the names of groups share a prefix.
 */
export function isKeyOf(agent: string): (key: Uint8Array) => boolean {
  const head = agentKey(agent, 0).subarray(0, -1);
  return (key) => {
    let i = key.length > head.length ? head.length - 1 : -1;
    if (i < 0) return false;
    while (i >= 0 && key[i] === head[i]) i -= 1;
    return i < 0;
  };
}

/** The name of the agent that a key belongs to. */
export function agentOf(key: Uint8Array): string {
  const length = new DataView(key.buffer, key.byteOffset, key.byteLength).getUint32(1);
  return readText(key.subarray(0, 5 + 2 * length), 5);
}

/** The reverse of {@link agentKey}, for a key of that agent. */
export function agentPart(agent: string, key: Uint8Array): { readonly part: number; readonly name: string } {
  const head = 5 + 2 * agent.length;
  return { part: key[head] ?? 0xff, name: readText(key, head + 1) };
}

/** @returns `''` for any key but that of a saved value */
export function savedName(key: Uint8Array): string {
  if (kindOf(key) !== 'agents') return '';
  const { part, name } = agentPart(agentOf(key), key);
  return part === AgentPart.saved ? name : '';
}

/** Returns a test of a key's last bytes, which rules out most saved values of other names without decoding them. */
export function endsLike(names: readonly string[]): (key: Uint8Array) => boolean {
  const endings = names.map((name) => agentKey('', AgentPart.saved, name).slice(-8));
  return (key) => endings.some((end) => end.every((byte, at) => key[key.length - end.length + at] === byte));
}

/** Writes big-endian without a `DataView`, whose read of `buffer` makes V8 move a short array off its heap. */
export function writeUint32(into: Uint8Array, at: number, value: number): void {
  for (let i = 0; i < 4; i += 1) into[at + i] = value >>> (24 - 8 * i);
}

function rangeOf(prefix: number): KeyRange {
  return { gte: Uint8Array.of(prefix), lt: Uint8Array.of(prefix + 1) };
}

function headerKey(name: string): Uint8Array {
  return Uint8Array.from([PREFIX.header, ...[...name].map((character) => character.charCodeAt(0))]);
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

/** Scratch space for the fast path of short Latin-1 names. Decoding names is much of the time to open a long group. */
const latin = new Uint8Array(256);

// Names are stored as UTF-16: they may be any string, and UTF-8 would map all lone surrogates to one character.
function writeText(text: string, into: Uint8Array, at: number): void {
  for (let i = 0; i < text.length; i += 1) {
    const unit = text.charCodeAt(i);
    into[at + 2 * i] = unit >>> 8;
    into[at + 2 * i + 1] = unit;
  }
}

function readText(bytes: Uint8Array, at: number): string {
  const length = Math.max(0, bytes.length - at) >> 1;
  if (length <= latin.length) {
    let high = 0;
    for (let i = 0; i < length; i += 1) {
      high |= bytes[at + 2 * i]!;
      latin[i] = bytes[at + 2 * i + 1]!;
    }
    if (high === 0) return String.fromCharCode.apply(undefined, latin.subarray(0, length) as unknown as number[]);
  }
  const units = new Uint16Array(length);
  for (let i = 0; i < units.length; i += 1) units[i] = (bytes[at + 2 * i]! << 8) | bytes[at + 2 * i + 1]!;
  // Converts in one call. Character by character, this dominated the time to open a long group.
  return String.fromCharCode.apply(undefined, units as unknown as number[]);
}
