/**
 * Runtime type checks for the arguments of public functions, since JavaScript callers have no compiler. Each throws a
 * HearsayError `HEARSAY_BAD_CONFIG`. The test suite verifies that every public method checks its arguments. Sans-I/O.
 */
import { expect, HearsayError } from './errors.ts';

/**
 * Requires an object. An array or a promise has none of the expected fields, and would silently select all defaults.
 */
export function expectObject(field: string, value: unknown): void {
  const isPromise = typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then === 'function';
  expect(!isPromise, field, 'to be an object. Did you forget `await`?', 'a promise');
  expect(typeof value === 'object' && value !== null && !Array.isArray(value), field, 'to be an object', value);
}

/**
 * Requires an object with only known options, since an ignored one can store, prune or expose data. The error quotes no
 * value, which may be a password. An unknown option is also refused while it is `undefined`, so that a first run fails.
 * @param within the option that holds these ones, if they are nested
 */
export function expectOptions(options: object, known: readonly string[], within?: string): void {
  expectObject(within ?? 'options', options);
  const name = Object.keys(options).find((key) => !known.includes(key));
  if (name === undefined) return;
  const field = within === undefined ? name : `${within}.${name}`;
  const rule = `to be one of the known options: ${known.join(', ')}`;
  throw new HearsayError('HEARSAY_BAD_CONFIG', { field, rule, value: name });
}

/** Reads optional options. `lines.forEach(group.send)` passes an index in their place, which counts as none. */
export function optionsOf<Options extends object>(
  given: Options | undefined,
  known: readonly (keyof Options & string)[],
): Partial<Options> {
  if (given === undefined || Number.isSafeInteger(given)) return {};
  expectOptions(given, known);
  return given;
}

export function expectText(field: string, value: unknown): void {
  expect(typeof value === 'string', field, 'to be a string', value);
}

/** Requires a string or a number. Use it for names that only serve as lookup keys, for which apps also pass numbers. */
export function expectKey(field: string, value: unknown): void {
  if (typeof value !== 'number') expectText(field, value);
}

/**
 * Reads optional options that are booleans. Text such as `'false'` must not count as a yes.
 * @param others the call's further options, which the caller reads
 */
export function flagsOf<Name extends string>(
  given: Readonly<Partial<Record<NoInfer<Name>, boolean | undefined>>> | undefined,
  defaults: Readonly<Record<Name, boolean>>,
  others: readonly string[] = [],
): Record<Name, boolean> {
  const flags: Record<Name, boolean> = { ...defaults };
  const options = optionsOf(given, [...Object.keys(defaults), ...others] as Name[]);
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
