/**
 * Notices that a store has returned to the very objects of its initial state, as at a logout. Equal values are no
 * evidence, since a user may empty a list on purpose.
 */
import { isBranch, kindOf, membersOf, type Key } from '../layer/values.ts';

/** A part of the initial state. Only an object with fields is looked into, since `get` may build it anew. */
interface Part {
  readonly value: unknown;
  readonly fields: readonly (readonly [Key, Part])[];
}

export class ResetWatch {
  readonly #initial: Part;
  #last: unknown;
  /** The number of the initial state's branches that {@link #last} had. */
  #kept = 0;

  constructor(initial: unknown) {
    this.#initial = partOf(initial);
  }

  /** @returns for a reset, the value before it, unless the store has changed that in place */
  see(value: unknown): { readonly before: unknown } | undefined {
    const last = this.#last;
    const kept = this.#kept;
    this.#last = value;
    this.#kept = keptOf(this.#initial, value);
    if (this.#kept <= kept || !isAt(this.#initial, value)) return undefined;
    return { before: keptOf(this.#initial, last) === kept ? last : undefined };
  }
}

/** Beyond this many fields, an object is a collection, which no `get` builds anew (our choice). */
const MAX_FIELDS = 32;

function partOf(value: unknown): Part {
  const fields = kindOf(value) === 'object' ? membersOf(value) : [];
  return { value, fields: fields.length > MAX_FIELDS ? [] : fields.map(([key, field]) => [key, partOf(field)]) };
}

function keptOf({ value, fields }: Part, now: unknown): number {
  let kept = value === now && isBranch(kindOf(value)) ? 1 : 0;
  for (const [key, field] of fields) kept += keptOf(field, fieldOf(now, key));
  return kept;
}

function isAt({ value, fields }: Part, now: unknown): boolean {
  if (fields.length === 0) return Object.is(value, now);
  return fields.every(([key, field]) => isAt(field, fieldOf(now, key))) && membersOf(now).length === fields.length;
}

function fieldOf(value: unknown, key: Key): unknown {
  return (value as Record<Key, unknown> | null | undefined)?.[key];
}
