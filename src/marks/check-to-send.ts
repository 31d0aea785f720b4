/**
 * Decides which part of checked data leaves this node. Schemas may leave fields out, and people count on that to keep
 * the other columns of a row at home. But receivers run the schema, too, so they need its input and not its output.
 *
 * A field that the output lacks stays here, unless the output would be another without it, as with a transform. If we
 * cannot tell, nothing is sent.
 */
import { compareOutputs } from './compare-outputs.ts';
import type { Comparison } from './compare-outputs.ts';
import { oneLine } from './names.ts';
import { isPlain } from './payload-encode.ts';
import { validate } from './schema.ts';
import type { Schema } from './schema.ts';

/** The schema's output and the data to send, or why they are invalid. */
export type CheckedToSend =
  | { readonly ok: true; readonly value: unknown; readonly toSend: unknown }
  | { readonly ok: false; readonly reason: string };

/**
 * How often we try to leave fields out (our choice: it decides on 512 fields that a transform needs, or finds dozens
 * of them among thousands). Each try runs the schema twice.
 */
const MAX_TRIES = 1_024;
/** Stands in a path for the last items of an array, which the output lacks. */
const REST = '…';
/** Characters of a path that a reason shows. */
const SHOWN_CHARACTERS = 80;

/**
 * Runs a schema on data to send.
 * @returns with `toSend`, the data without the fields that the schema leaves out. The schema makes the same of them.
 * @throws HearsayError as {@link validate}
 */
export function checkToSend(schema: Schema, given: unknown): CheckedToSend {
  const checked = validate(schema, given);
  if (!checked.ok) return checked;
  const { value } = checked;
  if (!isLacking(given, value)) return { ok: true, value, toSend: given };
  const compare = (less: unknown): Comparison => {
    const again = validate(schema, less);
    if (!again.ok) return 'different';
    // The clock moves on between these two. So what it changes shows in the second one, too.
    const before = validate(schema, given);
    return before.ok ? compareOutputs(value, again.value, before.value) : 'unknown';
  };
  const traced = trace(given, value);
  validate(schema, traced.copy);
  const read = traced.withoutUnread();
  const data = read !== given && compare(read) !== 'different' ? read : given;
  const needless = new Set<string>();
  /** Fields that only have to be there, as to rule out a branch of a union. They go as `null`. */
  const blanked = new Set<string>();
  const less = (leftOut: ReadonlySet<string>): unknown =>
    withoutFields(data, value, (path) => (blanked.has(path) ? null : leftOut.has(path)));
  const isBlankable = (path: string): boolean => {
    blanked.add(path);
    if (path.endsWith(REST) || compare(less(needless)) !== 'same') blanked.delete(path);
    return blanked.has(path);
  };
  let tries = 0;
  /** A transform may need some fields. We find them by halves, then look into them. @returns one that is in doubt */
  const leaveOut = (paths: readonly string[]): string | undefined => {
    if (paths.length === 0 || (tries += 1) > MAX_TRIES) return paths[0];
    const comparison = compare(less(new Set([...needless, ...paths])));
    if (comparison === 'same') return void paths.forEach((path) => needless.add(path));
    const half = Math.ceil(paths.length / 2);
    if (paths.length > 1) return leaveOut(paths.slice(0, half)) ?? leaveOut(paths.slice(half));
    if (comparison === 'unknown') return paths[0];
    return isBlankable(paths[0]!) ? undefined : leaveOut(lackingFields(data, value, paths[0]));
  };
  const doubtful = leaveOut(lackingFields(data, value));
  if (doubtful === undefined) return { ok: true, value, toSend: less(needless) };
  const name = oneLine(doubtful.slice(1, SHOWN_CHARACTERS).replaceAll('\0', '.'), ' ');
  return {
    ok: false,
    reason: `${name}: the schema's output lacks this field, and hearsay cannot tell whether it is needed. Remove it from the data, or keep it in the output`,
  };
}

/** A copy of the data that notes which fields a schema reads. */
interface Traced {
  readonly copy: unknown;
  /** The data without the fields that were not read and that the output lacks. What stays whole is not copied. */
  withoutUnread(): unknown;
}

function trace(data: unknown, output: unknown): Traced {
  const whole = { copy: data, withoutUnread: () => data };
  if (data === output || typeof data !== 'object' || data === null) return whole;
  if (Array.isArray(data)) {
    const items = data.map((item, i) => trace(item, memberOf(output, String(i)) ?? item));
    const withoutUnread = (): unknown => {
      const less = items.map((item) => item.withoutUnread());
      return less.every((item, i) => item === data[i]) ? data : less;
    };
    return { copy: items.map(({ copy }) => copy), withoutUnread };
  }
  if (!isPlain(data)) return whole;
  const read = new Set<string>();
  const copy = {};
  const fields = Object.entries(data).map(([key, member]: [string, unknown]) => {
    const traced = trace(member, memberOf(output, key) ?? member);
    let now = traced.copy;
    const get = (): unknown => (read.add(key), now);
    Object.defineProperty(copy, key, { get, set: (to) => (now = to), enumerable: true, configurable: true });
    return [key, traced] as const;
  });
  const withoutUnread = (): unknown => {
    // A schema that reads no field of an object may have kept the object itself.
    const kept = fields.filter(([key]) => read.size === 0 || read.has(key) || hasMember(output, key));
    const less = kept.map(([key, traced]) => [key, traced.withoutUnread()] as const);
    const isWhole = less.length === fields.length && less.every(([key, member]) => member === memberOf(data, key));
    return isWhole ? data : Object.fromEntries(less);
  };
  return { copy, withoutUnread };
}

/** Whether the output lacks any field. Nearly always it has them all. */
function isLacking(data: unknown, output: unknown): boolean {
  if (data === output || typeof data !== 'object' || data === null) return false;
  if (Array.isArray(data))
    return isShorter(output, data) || data.some((item, i) => isLacking(item, memberOf(output, String(i))));
  if (!isPlain(data)) return false;
  return Object.keys(data).some((key) => {
    const member = (data as Readonly<Record<string, unknown>>)[key];
    return member !== undefined && (!hasMember(output, key) || isLacking(member, memberOf(output, key)));
  });
}

/** @returns the paths to what the output lacks; with `within`, to the fields of such a field */
function lackingFields(data: unknown, output: unknown, within?: string): string[] {
  const found = new Set<string>();
  withoutFields(data, output, (path, above) => {
    if (within === undefined || above === within) found.add(path);
    // The last items may be needed, and then their fields have to be judged one by one.
    return within === undefined && !path.endsWith(`\0${REST}`);
  });
  return [...found];
}

/**
 * Leaves out some of the fields that a schema's output lacks. What stays whole is not copied.
 * @param isNeedless gets the path to such a field, and to the object that has it. All items of an array share theirs.
 *   `null` keeps the field, without its value.
 */
function withoutFields(
  data: unknown,
  output: unknown,
  isNeedless: (path: string, above: string) => boolean | null,
  above = '',
): unknown {
  if (data === output || typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return withoutItems(data, output, isNeedless, above);
  if (!isPlain(data)) return data;
  let less: Record<string, unknown> | undefined;
  for (const [key, member] of Object.entries(data)) {
    const isLacking = member !== undefined && !hasMember(output, key);
    // Most members are neither lacking nor objects, and need no path.
    if (!isLacking && typeof member !== 'object') continue;
    const path = `${above}\0${key}`;
    const isLeftOut = isLacking && isNeedless(path, above);
    const part = isLeftOut === false ? withoutFields(member, memberOf(output, key), isNeedless, path) : null;
    if (part === member && isLeftOut !== true) continue;
    less ??= { ...data };
    if (isLeftOut === true) Reflect.deleteProperty(less, key);
    else less[key] = part;
  }
  return less ?? data;
}

function withoutItems(
  data: readonly unknown[],
  output: unknown,
  isNeedless: (path: string, above: string) => boolean | null,
  above: string,
): unknown {
  const kept =
    isShorter(output, data) && isNeedless(`${above}\0${REST}`, above) === true ? data.slice(0, output.length) : data;
  const items = kept.map((item, i) => withoutFields(item, memberOf(output, String(i)), isNeedless, above));
  return kept === data && items.every((item, i) => item === data[i]) ? data : items;
}

function isShorter(output: unknown, data: readonly unknown[]): output is readonly unknown[] {
  return Array.isArray(output) && output.length < data.length;
}

/** A member that a schema has set to `undefined` is left out. */
function hasMember(value: unknown, key: string): boolean {
  return memberOf(value, key) !== undefined;
}

function memberOf(value: unknown, key: string): unknown {
  if (value instanceof Map) return value.get(key);
  const has = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
  return has ? (value as Readonly<Record<string, unknown>>)[key] : undefined;
}
