/**
 * Runtime type checks for the arguments of public functions, since JavaScript callers have no compiler. Each throws a
 * HearsayError `HEARSAY_BAD_CONFIG`. The test suite verifies that every public method checks its arguments. Sans-I/O.
 */
import { expect } from './errors.ts';

/**
 * Requires an object. An array or a promise has none of the expected fields, and would silently select all defaults.
 */
export function expectObject(field: string, value: unknown): void {
  const isPromise = typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then === 'function';
  expect(!isPromise, field, 'to be an object. Did you forget `await`?', 'a promise');
  expect(typeof value === 'object' && value !== null && !Array.isArray(value), field, 'to be an object', value);
}

/** Reads optional options. `lines.forEach(group.send)` passes an index in their place, which counts as none. */
export function optionsOf<Options extends object>(given: Options | undefined): Partial<Options> {
  if (given === undefined || Number.isSafeInteger(given)) return {};
  expectObject('options', given);
  return given;
}

export function expectText(field: string, value: unknown): void {
  expect(typeof value === 'string', field, 'to be a string', value);
}

/** Requires a string or a number. Use it for names that only serve as lookup keys, for which apps also pass numbers. */
export function expectKey(field: string, value: unknown): void {
  if (typeof value !== 'number') expectText(field, value);
}

/** Reads optional options that are all booleans. Text such as `'false'` must not count as a yes. */
export function flagsOf<Name extends string>(
  given: Readonly<Partial<Record<NoInfer<Name>, boolean | undefined>>> | undefined,
  defaults: Readonly<Record<Name, boolean>>,
): Record<Name, boolean> {
  const [flags, options] = [{ ...defaults } as Record<Name, boolean>, optionsOf(given)];
  for (const name of Object.keys(defaults) as Name[]) {
    const value = options[name];
    expect(value === undefined || typeof value === 'boolean', name, 'to be true or false', value);
    flags[name] = value ?? defaults[name];
  }
  return flags;
}

export function expectFunction(field: string, value: unknown): void {
  expect(typeof value === 'function', field, 'to be a function', value);
}

/** Recognises an object by its methods, which also works for one of another realm or another copy of a package. */
export function expectMethods(field: string, value: unknown, what: string, ...names: readonly string[]): void {
  const fits = names.every((name) => typeof (value as Record<string, unknown> | undefined)?.[name] === 'function');
  expect(fits, field, `to be ${what}`, value instanceof Object ? value.constructor?.name : value);
}
