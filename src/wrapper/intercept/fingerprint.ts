/** Compares messages' data by value. */
import { primitives } from '../../base/crypto/index.ts';
import { isBytes } from '../../base/util/is-bytes.ts';

/** Equal for data that are equal as JSON. `undefined` for data that have no such form, as with a cycle. */
export function fingerprintOf(data: unknown): string | undefined {
  try {
    return primitives().sha256OfText(JSON.stringify(hashedBytesIn([data]), replace));
  } catch {
    return undefined;
  }
}

function replace(_key: string, value: unknown): unknown {
  return typeof value === 'bigint' ? `${value}n` : hashedBytesIn(value);
}

/**
 * Replaces a container's bytes by their hash. JSON would spell out each byte, and calls the `toJSON` of a Buffer before
 * the replacer sees it.
 */
function hashedBytesIn(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !Object.values(value).some(isBytes)) return value;
  const hashed = (field: unknown): unknown => (isBytes(field) ? { '\0bytes': primitives().sha256Hex(field) } : field);
  if (Array.isArray(value)) return value.map(hashed);
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, hashed(field)]));
}
