/** Copies whatever data an object has, as far as they can be seen. It serves to hand them back, not to restore them. */
import { isBytes } from '../../../base/util/is-bytes.ts';
import { kindOf } from '../layer/values.ts';

/** A field may lead into a large graph, such as a socket's. The depth is what a saved value can hold (our choices). */
const MAX_VALUES = 1_000_000;
const MAX_DEPTH = 14;

/** Instances of classes become plain objects. Functions, cycles and what lies beyond the bounds become `undefined`. */
export function roughCopy(root: unknown): unknown {
  const above = new Set<unknown>();
  let left = MAX_VALUES;
  const copy = (value: unknown): unknown => {
    left -= 1;
    if (typeof value === 'function' || typeof value === 'symbol') return undefined;
    if (typeof value !== 'object' || value === null) return value;
    if (isBytes(value)) return new Uint8Array(value);
    if (kindOf(value) === 'date') return new Date(Number(value));
    if (above.has(value) || above.size === MAX_DEPTH || left < 0) return undefined;
    above.add(value);
    const result = copyBranch(value, copy);
    above.delete(value);
    return result;
  };
  return copy(root);
}

function copyBranch(value: object, copy: (member: unknown) => unknown): unknown {
  if (Array.isArray(value)) return Array.from(value, copy);
  if (kindOf(value) === 'set') return new Set(Array.from(value as Set<unknown>, copy));
  if (kindOf(value) === 'map')
    return new Map(Array.from(value as Map<unknown, unknown>, ([key, member]) => [copy(key), copy(member)]));
  const fields = Object.keys(value).map((key) => [key, copy(fieldOf(value, key))] as const);
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined));
}

function fieldOf(object: object, key: string): unknown {
  try {
    return Reflect.get(object, key);
  } catch {
    // A getter may fail before the first `reset`.
    return undefined;
  }
}
