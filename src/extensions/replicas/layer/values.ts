/** The values that `state` and `inPlace` share, as JSON. Canonical CBOR would sort keys, and stops at depth 16. */
import { Buffer } from '#platform';
import { primitives } from '../../../base/crypto/index.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';

export const MAX_VALUE_DEPTH = 64;

export type Key = string | number;
export type BranchKind = 'list' | 'object' | 'map' | 'set';
export type Kind = BranchKind | 'scalar' | 'date' | 'bytes' | 'other';
export type Member = readonly [key: Key, value: unknown];

/** A value or a change that breaks the format or a schema. */
export class Invalid extends Error {
  readonly reason: 'invalid' | 'unknown-format' | 'too-large' | 'ambiguous';
  path: readonly Key[] = [];

  constructor(message: string, reason: Invalid['reason'] = 'invalid') {
    super(message);
    this.reason = reason;
  }
}

export function need(holds: boolean, message: string, reason?: Invalid['reason']): asserts holds {
  if (!holds) throw new Invalid(message, reason);
}

/** 96 bits of SHA-256, in base64. */
export function hash(text: string): string {
  return primitives().sha256OfText(text);
}

const TAGS: Readonly<Record<string, Kind>> = { '[object Date]': 'date', '[object Map]': 'map', '[object Set]': 'set' };

/** Avoids `instanceof`, which fails for values of another realm. */
export function kindOf(value: unknown): Kind {
  if (typeof value !== 'object' || value === null) return 'scalar';
  if (Array.isArray(value)) return 'list';
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null)
    return 'object';
  return isBytes(value) ? 'bytes' : (TAGS[Object.prototype.toString.call(value)] ?? 'other');
}

export function isBranch(kind: unknown): kind is BranchKind {
  return kind === 'object' || kind === 'list' || kind === 'map' || kind === 'set';
}

export function isKey(key: unknown): key is Key {
  return typeof key === 'string' || Number.isFinite(key);
}

/** An `undefined` field of a store is absent, and a function stays local. */
export function isShared(field: unknown): boolean {
  return field !== undefined && typeof field !== 'function';
}

export function idOf(value: unknown): Key | undefined {
  const id = kindOf(value) === 'object' ? (value as { id?: unknown }).id : undefined;
  return isKey(id) ? id : undefined;
}

export function membersOf(value: unknown): Member[] {
  const kind = kindOf(value);
  if (kind === 'object') return Object.entries(value as object).filter((member) => isShared(member[1]));
  if (kind === 'set') return Array.from(value as Set<Key>, (member) => [member, true]);
  return isBranch(kind) ? [...(value as Map<Key, unknown>).entries()] : [];
}

export function build(kind: Kind, members: readonly Member[]): unknown {
  if (kind === 'list') return members.map((member) => member[1]);
  if (kind === 'set') return new Set(members.map((member) => member[0]));
  return kind === 'map' ? new Map(members) : Object.fromEntries(members);
}

export function checkMember(kind: Kind, key: unknown, value: unknown): asserts key is Key {
  const isFit = kind === 'object' ? typeof key === 'string' && key !== '__proto__' : isKey(key);
  need(isFit, 'A key, or a member of a Set, must be a string or a number, and not `__proto__`.');
  need(kind !== 'set' || value === true, 'A member of a Set has no value.');
}

/** @param keepsAll for arguments: keeps `undefined` fields, and refuses functions */
export function encode(value: unknown, keepsAll = false, depth = 0): unknown {
  need(depth <= MAX_VALUE_DEPTH, `The value nests deeper than ${MAX_VALUE_DEPTH} levels, or has a cycle.`);
  const kind = kindOf(value);
  if (!isBranch(kind)) return encodeLeaf(kind, value);
  const code: unknown[] = [kind];
  for (const [key, member] of keepsAll && kind === 'object' ? Object.entries(value as object) : membersOf(value)) {
    checkMember(kind, key, member);
    if (kind !== 'list') code.push(key);
    try {
      code.push(encode(member, keepsAll, depth + 1));
    } catch (error) {
      if (error instanceof Invalid) error.path = [kind === 'list' ? '*' : key, ...error.path];
      throw error;
    }
  }
  return code;
}

function encodeLeaf(kind: Kind, value: unknown): unknown {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number') return Number.isFinite(value) ? value : ['number', String(value)];
  if (value === undefined) return ['undefined'];
  if (kind === 'date') return [kind, Number.isNaN(Number(value)) ? null : Number(value)];
  if (kind === 'bytes') return [kind, Buffer.from(value as Uint8Array).toString('hex')];
  throw new Invalid(`A value of the type ${value.constructor?.name} cannot be shared. Use plain data.`);
}

export function decode(code: unknown, depth = 0): unknown {
  need(depth <= MAX_VALUE_DEPTH, `The value nests deeper than ${MAX_VALUE_DEPTH} levels.`);
  if (kindOf(code) === 'scalar' && code !== undefined) return code === 0 ? 0 : code; // A checkpoint would lose -0.
  need(Array.isArray(code), 'A value is malformed.');
  const kind: unknown = code[0];
  if (!isBranch(kind)) return decodeLeaf(kind, code[1]);
  if (kind === 'list') return code.slice(1).map((item) => decode(item, depth + 1));
  const members: Member[] = [];
  for (let at = 1; at < code.length; at += 2) {
    const [key, member]: unknown[] = [code[at], decode(code[at + 1], depth + 1)];
    checkMember(kind, key, member);
    members.push([key, member]);
  }
  return build(kind, members);
}

function decodeLeaf(tag: unknown, content: unknown): unknown {
  if (tag === 'undefined') return undefined;
  if (tag === 'number' && ['NaN', 'Infinity', '-Infinity'].includes(content as string)) return Number(content);
  if (tag === 'date' && (content === null || Number.isInteger(content))) return new Date((content as number) ?? NaN);
  const isHex = typeof content === 'string' && content.length % 2 === 0 && !/[^0-9a-f]/.test(content);
  need(tag === 'bytes' && isHex, 'A value has an unknown type.', 'unknown-format');
  return new Uint8Array(Buffer.from(content, 'hex'));
}

/** The number of values in a value, counted only until it exceeds `most`. Skips what nests too deep to be shared. */
export function sizeOf(value: unknown, most: number): number {
  let size = 0;
  const count = (one: unknown, depth: number): boolean => {
    if ((size += 1) > most || depth > MAX_VALUE_DEPTH) return false;
    const kind = kindOf(one);
    if (!isBranch(kind)) return true;
    const members = kind === 'object' ? Object.values(one as object).filter(isShared) : (one as unknown[]).values();
    for (const member of members) if (!count(member, depth + 1)) return false;
    return true;
  };
  count(value, 0);
  return size;
}

export function textOf(value: unknown): string {
  return JSON.stringify(encode(value));
}

export function copyOf(value: unknown): unknown {
  return decode(encode(value));
}

export function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Invalid('The text is not JSON.');
  }
}
