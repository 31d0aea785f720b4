/**
 * Most schemas only drop or rename fields, filter lists, or change single values. A few more runs then prove what can
 * travel, which spares the search of `strip-undeclared-fields.ts`.
 */
import { compareOutputs } from './compare-outputs.ts';
import { MAX_DEPTH } from './payload-cbor-constants.ts';
import { isContainer, isJsonScalar, isSameValue, MAX_TUPLE, memberOf } from './preserved-data.ts';
import { validate, type Schema } from './schema-validation.ts';

/** Each takes a run of the schema (our choice: the search takes about as many). */
const MAX_CHANGED_PATHS = 8;
const NO_MATCH = Symbol();

/** The keys and indexes from the root to a value. */
type Position = readonly (string | number)[];

/** The input without the values that the output lacks, if the schema makes the same output of that. */
export function tidiedInput(schema: Schema, given: unknown, output: unknown): { readonly data: unknown } | undefined {
  const compare = (data: unknown): string => {
    const run = validate(schema, data);
    return run.ok ? compareOutputs(output, run.value, output) : 'different';
  };
  const matcher = new Matcher((_, made) => made);
  const data = matcher.match(given, output);
  if (data === NO_MATCH) return undefined;
  const changed = [...matcher.changed.values()];
  // If the schema makes such a value without being given one, it has dropped that field, and the value is a local one.
  if (changed.some(([first = []]) => compare(without(data, first)) !== 'different')) return undefined;
  // After each probe, so that a value which the clock has changed there differs here, too.
  if (compare(data) === 'same') return { data };

  // The output is no input, as after a change of units. The search finds masks among several such paths.
  const [positions, other] = changed;
  if (positions === undefined || other !== undefined) return undefined;
  const probe = validate(schema, new Matcher((value) => (value as number) + 1).match(given, output));
  const isRead = (position: Position): boolean =>
    probe.ok && !Object.is(valueAt(output, position), valueAt(probe.value, position));
  const original = positions.every(isRead) ? new Matcher((value) => value).match(given, output) : NO_MATCH;
  return original !== NO_MATCH && compare(original) === 'same' ? { data: original } : undefined;
}

class Matcher {
  /** The values that the schema seems to have changed or renamed, by their path. */
  readonly changed = new Map<string, Position[]>();
  readonly #choose: (given: unknown, made: unknown) => unknown;
  readonly #position: (string | number)[] = [];
  /** The position without the indexes of long lists. */
  readonly #path: (string | number)[] = [];
  /** In a filtered list, only its values tell which item is which. */
  #isFiltered = false;

  /** @param choose what stands for a changed value */
  constructor(choose: (given: unknown, made: unknown) => unknown) {
    this.#choose = choose;
  }

  match(data: unknown, output: unknown): unknown {
    if (isSameValue(data, output)) return data;
    if (!isContainer(data) || !isContainer(output)) return this.#matchScalar(data, output);
    if (this.#position.length > MAX_DEPTH) return NO_MATCH;
    if (!Array.isArray(data) && !Array.isArray(output)) return this.#matchFields(data, output);
    return Array.isArray(data) && Array.isArray(output) ? this.#matchItems(data, output) : NO_MATCH;
  }

  #matchScalar(data: unknown, output: unknown): unknown {
    if (!isJsonScalar(data) || !isJsonScalar(output)) return NO_MATCH;
    const areTexts = typeof data === 'string' && typeof output === 'string';
    if (areTexts && data.toLowerCase().includes(output.toLowerCase())) return output;
    return this.#noted(this.#choose(data, output));
  }

  #noted(value: unknown, ...key: string[]): unknown {
    if (this.#isFiltered) return NO_MATCH;
    const position = [...this.#position, ...key];
    const path = JSON.stringify([...this.#path, ...key]);
    if (this.changed.get(path)?.push(position) === undefined) this.changed.set(path, [position]);
    return this.changed.size > MAX_CHANGED_PATHS ? NO_MATCH : value;
  }

  #matchFields(data: Record<string, unknown>, output: Record<string, unknown>): unknown {
    const copy: Record<string, unknown> = {};
    let added: ReadonlySet<unknown> | undefined;
    for (const key of Object.keys(data)) {
      if (data[key] === undefined) continue;
      const isKept = Object.hasOwn(output, key);
      if (!isKept && !(added ??= addedValues(data, output)).has(data[key])) continue;
      const field = isKept ? this.#matchAt(key, key, data[key], output[key]) : this.#noted(data[key], key);
      if (field === NO_MATCH || key === '__proto__') return NO_MATCH;
      copy[key] = field;
    }
    return copy;
  }

  #matchItems(data: readonly unknown[], output: readonly unknown[]): unknown {
    const wasFiltered = this.#isFiltered;
    this.#isFiltered ||= output.length < data.length;
    const items: unknown[] = [];
    // Ends as soon as too few items are left.
    for (let at = 0; items.length < output.length && data.length - at >= output.length - items.length; at += 1) {
      const item = this.#matchAt(items.length, data.length > MAX_TUPLE ? 0 : at, data[at], output[items.length]);
      if (item !== NO_MATCH) items.push(item);
    }
    this.#isFiltered = wasFiltered;
    return items.length === output.length ? items : NO_MATCH;
  }

  #matchAt(step: string | number, name: string | number, data: unknown, output: unknown): unknown {
    this.#position.push(step);
    this.#path.push(name);
    const matched = this.match(data, output);
    this.#path.pop();
    this.#position.pop();
    return matched;
  }
}

/** A renamed field has one of these. */
function addedValues(data: object, output: Record<string, unknown>): ReadonlySet<unknown> {
  const added = new Set();
  for (const key of Object.keys(output)) if (!Object.hasOwn(data, key)) added.add(output[key]);
  return added;
}

function valueAt(output: unknown, position: Position): unknown {
  return position.reduce((value: unknown, step) => memberOf(value, String(step)), output);
}

function without(data: unknown, [step, ...rest]: Position): unknown {
  if (step === undefined) return undefined;
  if (Array.isArray(data)) return data.with(step as number, without(data[step as number], rest));
  const { [step]: field, ...others } = data as Record<string, unknown>;
  return rest.length === 0 ? others : { ...(data as object), [step]: without(field, rest) };
}
