/**
 * A defensive copy of the data that a caller hands to an agent. The agent reads them in a subsequent turn, and the
 * caller may reuse its object at once.
 */
import { isBytes } from '../base/util/is-bytes.ts';
import { isPlain } from './payload-cbor-encoder.ts';

/** The recursion limit, which is deeper than any data that can be stored or sent. */
const MAX_DEPTH = 32;

/** Deep-copies arrays, bytes and plain objects, and leaves the rest to a schema. `copies` ends cycles. */
export function copyPlain(data: unknown, copies?: Map<object, object>, depth = 0): unknown {
  if (typeof data !== 'object' || data === null || depth > MAX_DEPTH) return data;
  // `Uint8Array.prototype.slice` copies a Buffer into a Buffer, whereas a Buffer's own `slice` would share the memory.
  if (isBytes(data)) return Uint8Array.prototype.slice.call(data);
  if (!Array.isArray(data) && !isPlain(data)) return data;
  const known = copies?.get(data);
  if (known !== undefined) return known;
  const copy = (Array.isArray(data) ? data.slice() : { ...data }) as Record<string, unknown>;
  let all = copies?.set(data, copy);
  for (const key of Object.keys(copy))
    if (typeof copy[key] === 'object') copy[key] = copyPlain(copy[key], (all ??= new Map([[data, copy]])), depth + 1);
  return copy;
}
