/**
 * Encodes the state of a wrapped object so that it comes back exactly. The canonical CBOR that encodes messages is not
 * exact enough: it sorts keys, drops `undefined`, and copies an object that is referenced twice. A method can observe
 * each of those differences, so a node that loaded such a state would diverge from those that replay the calls.
 */
import { assert, HearsayError } from '../../../base/errors.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { encodePayload, viewsIn } from '../../../marks/payload-cbor-codec.ts';

/**
 * The type tag that begins the array of each encoded non-scalar. `bare` is an object without a prototype, and `again` a
 * back-reference by index in the order of encoding.
 */
const Tag = { array: 0, object: 1, bare: 2, bytes: 3, again: 4, undefined: 5, minusZero: 6, date: 7, map: 8, set: 9 };

/** @throws HearsayError `HEARSAY_BAD_DATA` unless the state is plain data */
export function encodeState(state: unknown): Uint8Array {
  const numbers = new Map<object, number>();
  const pack = (value: unknown): unknown => {
    if (value === undefined) return [Tag.undefined];
    if (Object.is(value, -0)) return [Tag.minusZero];
    if (typeof value !== 'object' || value === null) return value;
    if (numbers.has(value)) return [Tag.again, numbers.get(value)];
    numbers.set(value, numbers.size);
    expectExact(value);
    if (isBytes(value)) return [Tag.bytes, value];
    if (Array.isArray(value)) return [Tag.array, ...Array.from(value, pack)];
    if (isExactly(value, Date)) return [Tag.date, value.getTime()];
    if (isExactly(value, Map)) return [Tag.map, ...Array.from(value).flat().map(pack)];
    if (isExactly(value, Set)) return [Tag.set, ...Array.from(value, pack)];
    const prototype: unknown = Object.getPrototypeOf(value);
    // Pass an instance of a class through unchanged: `encodePayload` refuses it, with an error that names the class.
    if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return value;
    const members = Object.entries(value).flatMap(([key, member]) => [key, pack(member)]);
    return [prototype === null ? Tag.bare : Tag.object, ...members];
  };
  return encodePayload(pack(state), Infinity);
}

/** By name, which also holds across realms, and not for a subclass. */
function isExactly<T extends object>(value: object, type: new () => T): value is T {
  return value.constructor?.name === type.name && Object.prototype.toString.call(value) === `[object ${type.name}]`;
}

/** Rejects values that would not round-trip: a `Buffer` becomes a `Uint8Array`, and a hole in an array `undefined`. */
function expectExact(value: object): void {
  const name = isBytes(value) ? 'Uint8Array' : Array.isArray(value) ? 'Array' : undefined;
  const hasHoles = Array.isArray(value) && Object.keys(value).length !== value.length;
  if (name === undefined || (value.constructor.name === name && !hasHoles)) return;
  const given = hasHoles ? 'an array with holes or named fields' : value.constructor.name;
  throw new HearsayError('HEARSAY_BAD_DATA', { field: 'snapshot', rule: `to hold a plain ${name}`, value: given });
}

/** Decodes an object's state from {@link encodeState}. Each call returns a fresh copy. */
export function decodeState(bytes: Uint8Array): unknown {
  return stateCopier(bytes)();
}

/** Decodes a state once, and returns a function that makes fresh copies of it. */
export function stateCopier(bytes: Uint8Array): () => unknown {
  const decoded = viewsIn(bytes);
  assert(decoded !== undefined, 'a snapshot can be read again');
  return () => unpackState(decoded);
}

function unpackState(state: unknown): unknown {
  const objects: unknown[] = [];
  const begin = <T>(object: T): T => (objects.push(object), object);
  const unpack = (packed: unknown): unknown => {
    if (!Array.isArray(packed)) return packed;
    const [tag, first] = packed as readonly unknown[];
    if (tag === Tag.undefined) return undefined;
    if (tag === Tag.minusZero) return -0;
    if (tag === Tag.again) return objects[first as number];
    if (tag === Tag.bytes) return begin(new Uint8Array(first as Uint8Array));
    if (tag === Tag.date) return begin(new Date(first as number));
    if (tag === Tag.set)
      return packed.slice(1).reduce((set: Set<unknown>, one) => set.add(unpack(one)), begin(new Set()));
    if (tag === Tag.map) {
      const map = begin(new Map<unknown, unknown>());
      for (let at = 1; at < packed.length; at += 2) map.set(unpack(packed[at]), unpack(packed[at + 1]));
      return map;
    }
    if (tag === Tag.array) {
      const items = begin<unknown[]>([]);
      for (let at = 1; at < packed.length; at += 1) items.push(unpack(packed[at]));
      return items;
    }
    const object = begin((tag === Tag.bare ? Object.create(null) : {}) as Record<string, unknown>);
    for (let at = 1; at < packed.length; at += 2) {
      const [key, value] = [packed[at] as string, unpack(packed[at + 1])];
      // Assigning to an inherited key may do something else: `__proto__` would change the prototype.
      if (key in object) Object.defineProperty(object, key, { value, ...OWN });
      else object[key] = value;
    }
    return object;
  };
  return unpack(state);
}

const OWN = { writable: true, enumerable: true, configurable: true };
