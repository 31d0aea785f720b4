/** The content of an envelope in a chain, and of a bundle: a CBOR array of entries. Sans-I/O. */
import { primitives } from '../../../base/crypto/index.ts';
import { HALF_ID_BYTES } from '../../../base/ids.ts';
import { MAX_HOPS } from '../../../base/limits.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { isName } from '../../../marks/name-validation.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { BODY_KEY_BYTES } from './body.ts';

/** `id` is the first half of a rumor's id, and `hops` are those left at the reader. */
export interface RumorEntry {
  readonly type: 'rumor';
  readonly id: Uint8Array;
  readonly hops: number;
  readonly body: Uint8Array;
  /** For a device of the same user: the people to whom it may forward the rumor (reader-names.ts). */
  readonly names?: Uint8Array | undefined;
}

/** A rumor whose body is a file at the relay. */
export interface ReferenceEntry {
  readonly type: 'reference';
  readonly id: Uint8Array;
  readonly hops: number;
  readonly key: Uint8Array;
  readonly names?: Uint8Array | undefined;
}

/** Asks for first answers, and for working references to these rumors. `atMs` makes each request a new one. */
export interface AgainEntry {
  readonly type: 'again';
  readonly atMs: number;
  readonly hasGap: boolean;
  readonly ids: readonly Uint8Array[];
}

export type Entry =
  | RumorEntry
  | ReferenceEntry
  | AgainEntry
  /** More entries in a file, which the chain's other readers need not download. */
  | { readonly type: 'bundle'; readonly id: Uint8Array; readonly key: Uint8Array }
  /** Ends the first answers. */
  | { readonly type: 'greeted'; readonly isWhole: boolean }
  /** Rumors that left the writer's log before they reached its outbox. */
  | { readonly type: 'lost'; readonly count: number }
  /** The writer has listed this rumor, and has no body for it any more. */
  | { readonly type: 'gone'; readonly id: Uint8Array }
  | { readonly type: 'poke'; readonly mark: string; readonly payload: Uint8Array };

/** The most ids in one {@link AgainEntry}. */
export const MAX_ASKED = 512;

type Check = (value: unknown) => boolean;

const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isHops: Check = (value) => isCount(value) && (value as number) <= MAX_HOPS;
const isFlag: Check = (value) => typeof value === 'boolean';
const isId: Check = (value) => isBytes(value) && value.length === HALF_ID_BYTES;
const isKey: Check = (value) => isBytes(value) && value.length === BODY_KEY_BYTES;
const areIds: Check = (value) => Array.isArray(value) && value.length <= MAX_ASKED && value.every(isId);

/** On the wire, an entry is an array of its index in this table and its fields. */
const FORMS: readonly (readonly [type: Entry['type'], fields: Readonly<Record<string, Check>>])[] = [
  ['rumor', { id: isId, hops: isHops, body: isBytes }],
  ['reference', { id: isId, hops: isHops, key: isKey }],
  ['bundle', { id: isId, key: isKey }],
  ['greeted', { isWhole: isFlag }],
  ['lost', { count: isCount }],
  ['poke', { mark: isName, payload: isBytes }],
  ['again', { atMs: isCount, hasGap: isFlag, ids: areIds }],
  ['gone', { id: isId }],
];

/** On the wire, an array of this and `names` stands before the rumors that share them. `null` ends that. */
const READERS = 8;
const READERS_BYTES = 5;

export function encodeEntries(entries: readonly Entry[]): Uint8Array {
  const arrays = entries.flatMap((entry, at) => {
    const names = namesIn(entry);
    return names === namesIn(entries[at - 1]) ? [arrayOf(entry)] : [[READERS, names ?? null], arrayOf(entry)];
  });
  return new Uint8Array(encodePayload(arrays, Infinity));
}

export function namesIn(entry: Entry | undefined): Uint8Array | undefined {
  return entry?.type === 'rumor' || entry?.type === 'reference' ? entry.names : undefined;
}

export function bundleIdOf(body: Uint8Array): Uint8Array {
  return primitives().sha256(body).slice(0, HALF_ID_BYTES);
}

/** Skips malformed entries, and the types and fields of later versions. */
export function entriesIn(content: Uint8Array): readonly Entry[] {
  const data = dataIn(content);
  let names: Uint8Array | undefined;
  return (Array.isArray(data) ? (data as unknown[]) : []).flatMap((one) => {
    if (Array.isArray(one) && one[0] === READERS) names = isBytes(one[1]) ? one[1] : undefined;
    const entry = entryIn(one);
    const isNamed = names !== undefined && (entry?.type === 'rumor' || entry?.type === 'reference');
    return isNamed ? { ...entry, names } : (entry ?? []);
  });
}

/** An upper bound on an entry's size on the wire. */
export function bytesOf(entry: Entry): number {
  if (entry.type === 'poke') return 72 + entry.payload.length;
  if (entry.type === 'again') return 16 + (HALF_ID_BYTES + 1) * entry.ids.length;
  const names = namesIn(entry);
  return (entry.type === 'rumor' ? 25 + entry.body.length : 37) + (names ? 2 * READERS_BYTES + names.length : 0);
}

/** Divides entries, in order, into lists of at most `maxBytes`. A larger entry stands alone. */
export function divided<One>(all: readonly One[], sizeOf: (one: One) => number, maxBytes: number): readonly One[][] {
  const lists: One[][] = [];
  let bytes = Infinity;
  for (const one of all) {
    bytes += sizeOf(one);
    if (bytes > maxBytes) {
      lists.push([]);
      bytes = sizeOf(one);
    }
    lists.at(-1)?.push(one);
  }
  return lists;
}

function arrayOf(entry: Entry): readonly unknown[] {
  const index = FORMS.findIndex(([type]) => type === entry.type);
  return [index, ...Object.keys(FORMS[index]?.[1] ?? {}).map((field) => entry[field as keyof Entry])];
}

function entryIn(data: unknown): Entry | undefined {
  const form = Array.isArray(data) && isCount(data[0]) ? FORMS[data[0] as number] : undefined;
  if (form === undefined) return undefined;
  const fields = Object.entries(form[1]).map(
    ([name, check], at) => [name, (data as unknown[])[at + 1], check] as const,
  );
  if (!fields.every(([, value, check]) => check(value))) return undefined;
  return { type: form[0], ...Object.fromEntries(fields.map(([name, value]) => [name, value])) } as Entry;
}
