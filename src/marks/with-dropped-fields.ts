/** Puts back into a schema's output what the schema has dropped from its input. */
import { isBytes } from '../base/util/is-bytes.ts';
import { MAX_DEPTH } from './payload-cbor-constants.ts';
import { isPlain } from './payload-cbor-encoder.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * A value counts as dropped if the output lacks it, or has `null`, an empty string or a shorter list in its place.
 * Defaults and converted values stay.
 * @returns `output` itself if nothing was dropped
 */
export function withDroppedFields(output: unknown, given: unknown, depth = 0): unknown {
  if (Object.is(output, given) || isEmpty(given) || depth > MAX_DEPTH) return output;
  if (isEmpty(output)) return given;
  if (!hasFields(given)) return output;
  // A transform has made another form, whose parts cannot be matched.
  if (Array.isArray(output) !== Array.isArray(given) || !hasFields(output)) return given;
  const keys = keysOf(given);
  const restored = keys.map((key) => [key, withDroppedFields(output[key], given[key], depth + 1)] as const);
  const dropped = restored.filter(([key, value]) => !Object.is(value, output[key]));
  if (dropped.length === 0) return output;
  const copy: object = Array.isArray(output) ? [...output] : isPlain(output) ? { ...output } : Object.create(output);
  for (const [key, value] of dropped) Object.defineProperty(copy, key, { value, enumerable: true });
  return copy;
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || value === '';
}

function hasFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !isBytes(value);
}

/** The own fields, and the getters of an instance's classes. */
function keysOf(value: object): readonly string[] {
  const keys = Object.keys(value);
  if (Array.isArray(value)) return keys;
  for (let owner = value; !isPlain(owner);) {
    owner = Object.getPrototypeOf(owner) as object;
    for (const [key, { get }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) if (get) keys.push(key);
  }
  return [...new Set(keys)];
}
