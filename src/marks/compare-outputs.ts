/** Structural comparison of two outputs of a schema. Class instances are compared by their observable state. */
import { primitives } from '../base/crypto/index.ts';
import { isBytes } from '../base/util/is-bytes.ts';
import { isPlain, isRecord } from './payload-cbor-encoder.ts';

/** `unknown`: no difference is observable, but the outputs contain functions or opaque objects. */
export type Comparison = 'same' | 'different' | 'unknown';

/** Twice the depth of a payload. Bounds the recursion into getters that create new objects forever. */
const MAX_DEPTH = 32;

/**
 * Compares `one` with `other`, ignoring nondeterministic values.
 * @param before a second output for the same input as `one`. A value that differs there does not depend on the input
 */
export function compareOutputs(one: unknown, other: unknown, before: unknown): Comparison {
  const visited = new Map<object, unknown>();
  let isUnknown = false;
  const differs = (a: unknown, b: unknown, c: unknown, depth: number): boolean => {
    if (Object.is(a, b)) return false;
    isUnknown ||= typeof a === 'function' || depth > MAX_DEPTH;
    if (typeof a !== 'object' || a === null) return Object.is(a, c);
    if (typeof b !== 'object' || b === null || Array.isArray(a) !== Array.isArray(b)) return true;
    if (visited.get(a) === b || depth > MAX_DEPTH) return false;
    if (isBytes(a) && isBytes(b) && primitives().isSame(a, b)) return false;
    visited.set(a, b);
    return membersDiffer(a, b, c, depth);
  };
  const membersDiffer = (a: object, b: object, c: unknown, depth: number): boolean => {
    // Most outputs are plain data, which need no views.
    if (Array.isArray(a) && Array.isArray(b) && Array.isArray(c) && a.length === b.length)
      return a.findIndex((item, at) => differs(item, b[at], c[at], depth + 1)) >= 0;
    if (isRecord(a) && isRecord(b) && isRecord(c)) {
      const differsAt = (key: string): boolean => differs(own(a, key), own(b, key), own(c, key), depth + 1);
      return Object.keys(a).some(differsAt) || Object.keys(b).some((key) => !Object.hasOwn(a, key) && differsAt(key));
    }
    const [x, y, z] = [viewOf(a), viewOf(b), typeof c === 'object' && c !== null ? viewOf(c) : undefined];
    isUnknown ||= x.size === 0 && !isPlain(a);
    const keys = new Set([...x.keys(), ...y.keys()]);
    return [...keys].some((key) => differs(x.get(key), y.get(key), z?.get(key), depth + 1));
  };
  return differs(one, other, before, 0) ? 'different' : isUnknown ? 'unknown' : 'same';
}

function own(record: Readonly<Record<string, unknown>>, key: string): unknown {
  return Object.hasOwn(record, key) ? record[key] : undefined;
}

/** The observable state of an object: its own properties, and the results of its getters, `toJSON` and `toString`. */
function viewOf(value: object): ReadonlyMap<PropertyKey, unknown> {
  if (value instanceof Date) return new Map([['time', value.getTime()]]);
  if (Array.isArray(value) || isBytes(value) || value instanceof Map || value instanceof Set) {
    const items: readonly unknown[] = [...value];
    return new Map<PropertyKey, unknown>([['length', items.length], ...items.entries()]);
  }
  if (isPlain(value)) return new Map(Object.entries(value));
  const view = new Map<PropertyKey, unknown>();
  for (let owner: object = value; Object.getPrototypeOf(owner) !== null; owner = Object.getPrototypeOf(owner) as object)
    for (const key of Object.getOwnPropertyNames(owner)) {
      // An error's stack records where the schema ran, which differs between runs.
      if (view.has(key) || (key === 'stack' && value instanceof Error)) continue;
      const isMethod = key === 'toJSON' || key === 'toString';
      const isState = owner === value || Object.getOwnPropertyDescriptor(owner, key)?.get !== undefined;
      if (isMethod || isState) view.set(key, shown(value, key, isMethod, owner === value));
    }
  return view;
}

/** Reads one member. Omits class instances from inherited getters, which may create a new one at each read. */
function shown(value: object, key: string, isMethod: boolean, isOwn: boolean): unknown {
  try {
    const member: unknown = Reflect.get(value, key);
    const result: unknown = isMethod && typeof member === 'function' ? member.call(value) : member;
    const isData = typeof result !== 'object' || result === null || isPlain(result) || Symbol.iterator in result;
    return isOwn || isData || result instanceof Date ? result : undefined;
  } catch {
    return undefined;
  }
}
