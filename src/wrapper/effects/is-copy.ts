/** Tells whether an operator has left a message's data as they were. */
import { isBytes } from '../../base/util/is-bytes.ts';
import { isPlain } from '../../marks/payload-cbor-encoder.ts';

/**
 * Whether `other` is what `copyPlain` makes of `one`.
 * @param compared ends cycles
 */
export function isCopy(one: unknown, other: unknown, compared: Map<object, object> = new Map()): boolean {
  if (Object.is(one, other)) return true;
  if (isBytes(one) && isBytes(other)) return one.length === other.length && one.every((byte, at) => byte === other[at]);
  if (!isCopied(one) || !isCopied(other) || Array.isArray(one) !== Array.isArray(other)) return false;
  if (compared.has(one)) return compared.get(one) === other;
  compared.set(one, other);
  const keys = Object.keys(one);
  if (keys.length !== Object.keys(other).length) return false;
  return keys.every((key) => key in other && isCopy(one[key], other[key], compared));
}

function isCopied(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && (Array.isArray(value) || isPlain(value));
}
