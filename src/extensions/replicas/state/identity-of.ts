/** The identity of an item in a store's data. Sans-I/O. */
import { isKey, kindOf, type Key } from '../layer/values.ts';

export const ID_FIELDS: readonly Key[] = ['id', '_id', 'uuid', 'uid', 'guid'];

/** The value by which an app most likely knows an object. */
export function identityOf(value: unknown): Key | undefined {
  if (kindOf(value) !== 'object') return undefined;
  for (const name of ID_FIELDS) {
    const id = (value as Record<Key, unknown>)[name];
    if (isKey(id)) return id;
  }
  return undefined;
}
