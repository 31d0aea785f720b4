/**
 * A defensive copy of the data that a caller hands to an agent. The agent reads them in a subsequent turn, and the
 * caller may reuse its object at once.
 */
import type { Effect, Emission } from '../base/agent.ts';
import { isBytes } from '../base/util/is-bytes.ts';
import { isPlain } from './payload-cbor-encoder.ts';

/** The recursion limit, which is deeper than any data that can be stored or sent. */
const MAX_DEPTH = 32;

/** Deep-copies arrays, bytes and plain objects, and leaves the rest to a schema. @param other hears of it */
export function copyPlain(data: unknown, other?: () => void): unknown {
  return copy(data, sliced, other);
}

/** Likewise, but a Buffer becomes the plain `Uint8Array` that receivers get. */
export function copyAsReceived(data: unknown, other: () => void): unknown {
  return copy(data, (bytes) => new Uint8Array(bytes), other);
}

/**
 * Copies the data in what an Observable emits, which wait for an event of their own. The effects are not validated yet.
 * @param isSpared picks the effects that the caller copies itself
 */
export function copyEmission(emission: Emission, isSpared?: (effect: Effect) => boolean): Emission {
  const copied = (effect: Effect): Effect => {
    if (typeof effect !== 'object' || effect === null || isSpared?.(effect) === true) return effect;
    if (effect.type === 'save') return { type: 'save', key: effect.key, value: copyPlain(effect.value) };
    return effect.type === 'fact' || effect.type === 'poke' ? { ...effect, data: copyPlain(effect.data) } : effect;
  };
  if (typeof emission !== 'object') return emission;
  return Array.isArray(emission) ? emission.map(copied) : copied(emission as Effect);
}

/** This copies a Buffer into a Buffer, whereas a Buffer's own `slice` would share the memory. */
function sliced(bytes: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(bytes);
}

/** @param copies ends cycles */
function copy(
  data: unknown,
  ofBytes: typeof sliced,
  other?: () => void,
  copies?: Map<object, object>,
  depth = 0,
): unknown {
  if (typeof data !== 'object' || data === null || depth > MAX_DEPTH) return data;
  if (isBytes(data)) return ofBytes(data);
  if (!Array.isArray(data) && !isPlain(data)) return (other?.(), data);
  const known = copies?.get(data);
  if (known !== undefined) return known;
  const made = (Array.isArray(data) ? data.slice() : { ...data }) as Record<string, unknown>;
  let all = copies?.set(data, made);
  for (const key of Object.keys(made))
    if (typeof made[key] === 'object')
      made[key] = copy(made[key], ofBytes, other, (all ??= new Map([[data, made]])), depth + 1);
  return made;
}
