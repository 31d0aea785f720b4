/** Carries the fields that this device's schema lacks from an item's stored version into its edit. */
import { readHex } from '../base/ids.ts';
import { groupBy } from '../base/util/group-by.ts';
import { compareOutputs } from './compare-outputs.ts';
import { encodePayload, isPlain } from './payload-cbor-encoder.ts';
import { validate, type Schema } from './schema-validation.ts';
import { checkToSend } from './strip-undeclared-fields.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * @param edit decoded data to send, as is `stored`
 * @returns `edit` itself if the schema declares all of `stored`, or refuses it
 */
export function withUndeclaredFields(schema: Schema, edit: unknown, stored: unknown): unknown {
  const checked = checkToSend(schema, stored, Infinity);
  if (!checked.ok || checked.toSend === stored) return edit;
  const whole = carried(edit, stored, checked.toSend);
  const [before, after, again] = [validate(schema, edit), validate(schema, whole), validate(schema, edit)];
  // A schema may read a field only beside certain others, and the edit must mean here what the app has given.
  if (!before.ok || !after.ok || !again.ok) return edit;
  return compareOutputs(before.value, after.value, again.value) === 'different' ? edit : whole;
}

/** @param known the part of `stored` that the schema declares */
function carried(edit: unknown, stored: unknown, known: unknown): unknown {
  if (Array.isArray(edit) && Array.isArray(stored) && Array.isArray(known)) return carriedInList(edit, stored, known);
  if (!isFields(edit) || !isFields(stored) || !isFields(known)) return edit;
  const undeclared = Object.entries(stored).filter(([key]) => !Object.hasOwn(known, key));
  const edited = Object.entries(edit).map(([key, value]) => [key, carried(value, stored[key], known[key])] as const);
  return Object.fromEntries([...undeclared, ...edited]);
}

/** A position is no identity, so an element is recognised by its `id`, or else by being unchanged. */
function carriedInList(edit: readonly unknown[], stored: readonly unknown[], known: readonly unknown[]): unknown {
  // The schema filters this list.
  if (known.length !== stored.length) return edit;
  const places = groupBy(known.keys(), (at) => identityOf(known[at]));
  return edit.map((element) => {
    const at = places.get(identityOf(element))?.shift();
    return at === undefined ? element : carried(element, stored[at], known[at]);
  });
}

function identityOf(element: unknown): string {
  const id = isFields(element) ? element['id'] : undefined;
  const bytes = encodePayload(id === undefined ? element : { id }, Infinity);
  return readHex(bytes, 0, bytes.length);
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && isPlain(value);
}
