/** Lets an event carry an instance of a class, where its schema describes that as an object. */
import { kindOf } from '../../marks/payload-cbor-encoder.ts';

const WITH_FIELDS = ['an object', 'an instance of a class', 'an Error', 'a DOMException'];

export function hasFields(value: unknown): boolean {
  return WITH_FIELDS.includes(kindOf(value));
}

/**
 * Replaces each such instance by the fields that the schema keeps, so that no other field leaves the device.
 * @param output what the schema makes of `data`
 */
export function plainFields(data: unknown, output: unknown): unknown {
  if (data === output) return data;
  if (Array.isArray(data) && Array.isArray(output)) return data.map((item, at) => plainFields(item, output[at]));
  if (kindOf(output) !== 'an object' || !hasFields(data)) return data;
  const [given, made] = [data as Record<string, unknown>, output as Record<string, unknown>];
  const keys = kindOf(data) === 'an object' ? Object.keys(given) : Object.keys(made).filter((key) => key in given);
  return Object.fromEntries(keys.map((key) => [key, plainFields(given[key], made[key])]));
}
