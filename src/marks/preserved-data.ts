/** Compares the data that a schema was given with its output, path by path. */
import { isPlain } from './payload-cbor-encoder.ts';

/** The longest list whose items may have a schema each (our choice). */
export const MAX_TUPLE = 8;

/** Whether the output has each value of the data at the same path, which is the common case. */
export function isPreserved(data: unknown, output: unknown): boolean {
  if (data === undefined || isSameValue(data, output)) return true;
  if (!isContainer(data) || typeof output !== 'object' || output === null) return false;
  if (Array.isArray(data)) return Array.isArray(output) && data.every((item, i) => isPreserved(item, output[i]));
  return Object.keys(data).every((key) => isPreserved(data[key], memberOf(output, key)));
}

/** A Date cannot travel, so the text or the number that it was made of stands for it. */
export function isSameValue(data: unknown, output: unknown): boolean {
  if (Object.is(data, output)) return true;
  const isTime = output instanceof Date && (typeof data === 'string' || typeof data === 'number');
  return isTime && new Date(data).getTime() === output.getTime();
}

export function isContainer(value: unknown): value is unknown[] | Record<string, unknown> {
  return typeof value === 'object' && value !== null && (Array.isArray(value) || isPlain(value));
}

export function memberOf(value: unknown, key: string): unknown {
  if (value instanceof Map) return value.get(key);
  const has = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
  return has ? (value as Readonly<Record<string, unknown>>)[key] : undefined;
}

export function isJsonScalar(value: unknown): boolean {
  if (typeof value === 'string') return !/\p{Surrogate}/u.test(value);
  return value === null || typeof value === 'boolean' || Number.isFinite(value);
}
