/** Compares messages' data by value. */
import { primitives } from '../../base/crypto/index.ts';

/** Equal for data that are equal as JSON. `undefined` for data that have no such form, as with a cycle. */
export function fingerprintOf(data: unknown): string | undefined {
  try {
    const text = JSON.stringify([data], (_key, value: unknown) => (typeof value === 'bigint' ? `${value}n` : value));
    return primitives().sha256OfText(text);
  } catch {
    return undefined;
  }
}
