/** Removes the origin tracer's tags from data that an operator has made of whole messages. */
import { isPlain, ORIGIN } from '../../marks/payload-cbor-encoder.ts';

/**
 * Copies only what leads to a tag. The operator may still hold the tagged objects, and their origins must stay known.
 * @param results of the objects so far, which ends cycles
 */
export function withoutTags(data: unknown, results: Map<object, unknown> = new Map()): unknown {
  if (typeof data !== 'object' || data === null) return data;
  if (!results.has(data)) results.set(data, data).set(data, untagged(data, results));
  return results.get(data);
}

function untagged(data: object, results: Map<object, unknown>): unknown {
  if (Array.isArray(data) || data instanceof Set || data instanceof Map) {
    const items: readonly unknown[] = [...(data as Iterable<unknown>)];
    const bare = items.map((item) => withoutTags(item, results));
    if (bare.every((item, at) => Object.is(item, items[at]))) return data;
    if (data instanceof Map) return new Map(bare as [unknown, unknown][]);
    return data instanceof Set ? new Set(bare) : bare;
  }
  if (!isPlain(data)) return data;
  const changed = Object.entries(data).flatMap(([key, value]) => {
    const bare = withoutTags(value, results);
    return Object.is(bare, value) ? [] : [[key, bare] as const];
  });
  if (changed.length === 0 && !(ORIGIN in data)) return data;
  const copy = { ...data, ...Object.fromEntries(changed) };
  Reflect.deleteProperty(copy, ORIGIN);
  return copy;
}
