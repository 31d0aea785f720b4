/**
 * Strips from outgoing data the fields that their schema ignores. Schemas may drop fields, and users rely on that to
 * keep the other columns of a row private. But receivers run the schema too, so they need its input, not its output.
 *
 * A part of the input is sent if the output has the same value at the same path, or if the schema needs it. A value
 * that the schema never reads is not needed. For each other value, the schema is run again without that value. The
 * whole message is refused if that takes too many runs, or if the outputs cannot be compared, as when they contain
 * functions. If what remains still has values that the output lacks, such as filtered items or masked text, the output
 * is sent in its place, provided that it validates to itself.
 */
import { HearsayError } from '../base/errors.ts';
import { HARD_MAX_PAYLOAD_BYTES } from '../base/limits.ts';
import { compareOutputs } from './deep-equality-of-parsed-values.ts';
import type { Comparison } from './deep-equality-of-parsed-values.ts';
import { oneLine } from './name-validation.ts';
import { isPlain } from './payload-cbor-encoder.ts';
import { MAX_DEPTH } from './payload-cbor-constants.ts';
import { validate } from './schema-validation.ts';
import type { Schema } from './schema-validation.ts';

/**
 * The result of validating outgoing data against a schema. On success, `value` is the schema's output, and `toSend` is
 * the original data without the fields that the schema drops. On failure, `reason` says why the data are invalid.
 */
export type CheckedToSend =
  | { readonly ok: true; readonly value: unknown; readonly toSend: unknown }
  | { readonly ok: false; readonly reason: string };

/**
 * The most trials for one outgoing message (our choice). A trial leaves out a set of the message's fields and runs the
 * schema again, up to twice, to learn whether those fields affect its output. If they do, the set is halved and each
 * half is tried. So the limit is enough for 512 fields if all affect the output, or for thousands if only dozens do.
 */
const MAX_TRIES = 1_024;
/**
 * To learn whether the schema needs an input value, the schema is run again without it. Up to this many values at one
 * nesting depth are tested one by one, and more are tested in sets (our choice). Each run is linear in the size of the
 * data, so testing all values singly would take quadratic time.
 */
const MAX_SINGLY = 64;
/** The most characters of a path that an error shows. */
const SHOWN_CHARACTERS = 80;
const LEFT_OUT = Symbol();

/** A node in the tree of the data that the app wants to send: the root, an object's field or an array's item. */
interface Part {
  readonly key: string;
  /**
   * The dotted path of this value within the outgoing data. It has no array indexes, so all items of an array share one
   * path.
   */
  readonly path: string;
  readonly depth: number;
  readonly given: unknown;
  /**
   * Finds the counterpart of this input value in a result of running the schema. For example, if this value is
   * `input.items[2]`, the function returns `output.items[2]`.
   */
  readonly at: (output: unknown) => unknown;
  /**
   * Validating the outgoing data against their schema returns a parsed copy of them. This is the value in that copy
   * that corresponds to this field or item: the one under the same keys and indexes.
   */
  readonly made: unknown;
  /**
   * True if the schema's output lacks or changes this input value, or anything nested in it. Only such values are
   * candidates for being stripped from the outgoing data.
   */
  readonly isInDoubt: boolean;
  isRead?: true;
  /**
   * The value to send to peers in place of this field or array item of the app's data. It is the original value if the
   * schema needs that, `null` if the schema only requires some value to be present, or the sentinel {@link LEFT_OUT} if
   * the value can be omitted.
   */
  sent: unknown;
  /**
   * If this part of the outgoing data is an object or an array, its fields or elements. The list is built only when it
   * is needed, since the data may contain a huge value that the schema never reads.
   */
  members?: readonly Part[];
}

/**
 * Validates outgoing data.
 * @returns the schema's output, and in `toSend` the data without the fields that the schema drops. The schema gives the
 *   same output for `toSend` as for `given`
 * @throws HearsayError `HEARSAY_BAD_DATA` if the data nest deeper than a payload may, `HEARSAY_TOO_LARGE` if no
 *   stripping can make them fit `maxBytes`, and as {@link validate}
 */
export function checkToSend(schema: Schema, given: unknown, maxBytes: number = HARD_MAX_PAYLOAD_BYTES): CheckedToSend {
  const checked = validate(schema, given);
  if (!checked.ok) return checked;
  const { value } = checked;
  if (isPreserved(given, value)) return { ok: true, value, toSend: given };
  expectRoom(given, value, maxBytes);
  const root: Part = {
    key: '',
    path: '',
    depth: 0,
    given,
    at: (output) => output,
    made: value,
    isInDoubt: true,
    sent: given,
  };
  const doubtful = reduce(schema, root);
  if (doubtful === undefined) {
    const stripped = toSend(root);
    const output = isPreserved(stripped, value) ? undefined : outputAsInput(schema, stripped, value);
    return { ok: true, value, toSend: output === undefined ? stripped : output.data };
  }
  return {
    ok: false,
    reason: `${oneLine(doubtful.path.slice(1, SHOWN_CHARACTERS), ' ')}: the schema's output lacks this value, and hearsay cannot tell whether it is needed. Remove it from the data, or keep it in the output`,
  };
}

/**
 * The schema's output as data to send, if it can travel and validates to itself. Fields that the schema added are left
 * out: they may be local, and each receiver's schema adds its own.
 */
function outputAsInput(schema: Schema, input: unknown, output: unknown): { readonly data: unknown } | undefined {
  const [paths, leaves] = [new Set<string>(), new Set<unknown>()];
  const note = (value: unknown, path: string, depth: number): void => {
    paths.add(path);
    if (!isContainer(value)) return void leaves.add(value);
    expectDepth(depth);
    // A filter shifts the items, so all have one path.
    if (Array.isArray(value)) for (const item of value) note(item, `${path}[]`, depth + 1);
    else for (const [key, field] of Object.entries(value)) note(field, `${path}.${key}`, depth + 1);
  };
  const strangers: unknown[] = [];
  const copy = (value: unknown, path: string): unknown => {
    if (!paths.has(path) || !(isContainer(value) || isJsonScalar(value) || leaves.has(value))) strangers.push(value);
    if (strangers.length > 0 || !isContainer(value)) return value;
    if (Array.isArray(value)) return value.map((item) => copy(item, `${path}[]`));
    const fields = Object.entries(value).filter(([key, field]) => field !== undefined && paths.has(`${path}.${key}`));
    return Object.fromEntries(fields.map(([key, field]) => [key, copy(field, `${path}.${key}`)]));
  };
  note(input, '', 0);
  const data = copy(output, '');
  if (strangers.length > 0) return undefined;
  const [again, before] = [validate(schema, data), validate(schema, input)];
  const isSame = again.ok && before.ok && compareOutputs(output, again.value, before.value) === 'same';
  return isSame && isPreserved(data, again.value) ? { data } : undefined;
}

function isJsonScalar(value: unknown): boolean {
  if (typeof value === 'string') return !/\p{Surrogate}/u.test(value);
  return value === null || typeof value === 'boolean' || Number.isFinite(value);
}

/** Checks a lower bound of the encoded size, since stripping takes hundreds of bytes of heap for each value. */
function expectRoom(given: unknown, made: unknown, maxBytes: number): void {
  let bytes = 0;
  const count = (data: unknown, output: unknown, keyBytes: number, depth: number): void => {
    if (isContainer(data) && typeof output === 'object' && output !== null) {
      expectDepth(depth);
      bytes += keyBytes + 1;
      if (Array.isArray(data)) data.forEach((item, i) => count(item, memberOf(output, String(i)), 0, depth + 1));
      else for (const key of Object.keys(data)) count(data[key], memberOf(output, key), key.length + 1, depth + 1);
    } else if (data !== undefined && Object.is(data, output)) {
      bytes += keyBytes + leastBytesOf(data);
    }
    if (bytes <= maxBytes) return;
    const rule = `to take at most ${maxBytes} bytes`;
    throw new HearsayError('HEARSAY_TOO_LARGE', { field: 'data', rule, value: `at least ${bytes} bytes` });
  };
  count(given, made, 0, 0);
}

function leastBytesOf(value: unknown): number {
  if (typeof value === 'string') return 1 + value.length;
  return typeof value === 'number' && value > 0xff ? 3 : 1;
}

/** Bounds the recursion into cyclic data. */
function expectDepth(depth: number): void {
  if (depth <= MAX_DEPTH) return;
  throw new HearsayError('HEARSAY_BAD_DATA', {
    field: 'data',
    rule: `to nest at most ${MAX_DEPTH} deep`,
    value: 'more',
  });
}

/**
 * Finds the values in the outgoing data that do not affect the schema's output, and marks each to be omitted or sent as
 * `null`. It tests values by running the schema again without them.
 * @returns a value that could not be decided, if there is one: the limit on runs was reached, or the outputs with and
 *   without it could not be compared
 */
function reduce(schema: Schema, root: Part): Part | undefined {
  const runWith = (parts: readonly Part[], other: (part: Part) => unknown): ReturnType<typeof validate> => {
    const before = parts.map(({ sent }) => sent);
    for (const part of parts) part.sent = other(part);
    const data = toSend(root);
    parts.forEach((part, i) => (part.sent = before[i]));
    return validate(schema, data);
  };
  /**
   * Tests whether some values in the outgoing data (`parts`) affect the schema's output, by running the schema with
   * each of them omitted or set to `null`, as `other` specifies. If the output stays the same, that change is also made
   * to the data that will be sent.
   */
  const replace = (parts: readonly Part[], other: unknown): Comparison => {
    const again = runWith(parts, () => other);
    if (!again.ok) return 'different';
    // The output for the reduced data is about to be compared with the earlier output for the app's original data. Some
    // values, such as a timestamp that the schema adds, differ between runs even for equal input. To find and ignore
    // them, run the schema on the original data a second time. Do so after the run on the reduced data: if the clock
    // had advanced by that run, the two outputs for the original data then differ as well.
    const before = validate(schema, root.given);
    const comparison = before.ok ? compareOutputs(root.made, again.value, before.value) : 'unknown';
    if (comparison === 'same') for (const part of parts) part.sent = other;
    return comparison;
  };
  /**
   * Whether the schema computes its output from the input values `parts`. The test changes each string and number
   * slightly, runs the schema again, and checks whether the output at their paths changes, or validation fails.
   * Omitting the values would be a weaker test: the schema might fill in a default that happens to equal them, such as
   * the current time.
   */
  const isTransformed = (parts: readonly Part[]): boolean => {
    const again = runWith(parts, ({ given }) => (/^(str|num)/.test(typeof given) ? (given as number) + 1 : given));
    return !again.ok || parts.some(({ made, at }) => compareOutputs(made, at(again.value), made) !== 'same');
  };
  let tries = 0;
  /**
   * Finds, by bisection, the fields of the outgoing data that do not affect the output of the mark's schema, and omits
   * them from the message. If the schema requires a field but ignores its value, the field is sent as `null`.
   * @param sets the values to try omitting, grouped by field. For example, all values of `rows[i].name` form one set
   * @returns a value for which it remains unknown whether the schema needs it, if there is one. That happens if the
   *   schema has been run too often for this message, or if its outputs with and without the value cannot be compared
   */
  const leaveOut = (sets: readonly (readonly Part[])[]): Part | undefined => {
    if (sets.length === 0 || (tries += 1) > MAX_TRIES) return sets[0]?.[0];
    const comparison = replace(sets.flat(), LEFT_OUT);
    if (comparison === 'same') return undefined;
    const half = sets.length >> 1;
    if (half > 0) return leaveOut(sets.slice(0, half)) ?? leaveOut(sets.slice(half));
    return comparison === 'unknown' ? sets[0]![0] : void replace(sets[0]!, null);
  };

  const unread = unreadParts(schema, root);
  const fate = unread.length > 0 && replace(unread, LEFT_OUT) === 'different' ? null : LEFT_OUT;
  for (const part of unread) part.sent = fate;
  for (let level = [root]; level.length > 0; tries += 1) {
    level = level
      .flatMap((part) => (part.sent === part.given ? membersOf(part) : []))
      .filter(({ isInDoubt, sent }) => isInDoubt && sent !== LEFT_OUT);
    if (tries > MAX_TRIES) return level[0];
    const parts = level.filter((part) => !isReplaced(part) || !isContainer(part.given));
    const sets = setsOf(parts, parts.length <= MAX_SINGLY && tries < MAX_TRIES / 4);
    const isNeeded = (set: readonly Part[]): boolean =>
      isReplaced(set[0]!) && (sets.length > MAX_SINGLY || isTransformed(set));
    const doubtful = leaveOut(sets.filter((set) => !isNeeded(set)));
    if (doubtful !== undefined) return doubtful;
  }
  return undefined;
}

/**
 * Takes one value within the data that the app wants to send, such as a field. Returns whether the message's schema
 * reads that value during validation, and the schema's output also has a value at the same path.
 */
function isReplaced({ isRead, made }: Part): boolean {
  return isRead === true && made !== undefined;
}

/**
 * Groups the values in an outgoing message into sets, to test which of them can be stripped. A whole set is tested at
 * once: if the message's schema parses the message to the same result without the set, none of its values has to be
 * sent. With `isSingly`, each value is a set of its own. Otherwise a set holds the same field from the items of an
 * array, such as every `rows[i].name`.
 */
function setsOf(parts: readonly Part[], isSingly: boolean): (readonly Part[])[] {
  const sets = new Map<unknown, Part[]>();
  for (const part of parts) {
    const kind = isSingly ? part : [part.path, part.isRead, typeof part.given, typeof part.made].join();
    if (sets.get(kind)?.push(part) === undefined) sets.set(kind, [part]);
  }
  return [...sets.values()];
}

/**
 * Runs the schema on a copy of the input whose getters record each read.
 * @returns the input values that the schema never read, and that so cannot affect its output
 */
function unreadParts(schema: Schema, root: Part): readonly Part[] {
  const traced = validate(schema, traceOf(root));
  // The schema has just run on a copy of the input that records which fields are read; unread fields will be stripped.
  // But a schema can pass an object through to its output without reading its fields, and those must stay. This
  // comparison reads every field of the output, so the copy records those fields as read, too.
  const comparison = traced.ok ? compareOutputs(root.made, traced.value, traced.value) : 'different';
  const unreadIn = ({ members = [] }: Part): readonly Part[] =>
    // Fields of the input that the schema never read are stripped before sending. But the schema's output may contain
    // values that cannot be inspected, such as a closure that reads an input object later. If it does, strip fields
    // only from objects of which the schema has already read at least one field.
    comparison === 'same' || members.some(({ isRead }) => isRead)
      ? members.flatMap((part) => (part.isInDoubt && !part.isRead ? part : unreadIn(part)))
      : [];
  return comparison === 'different' ? [] : unreadIn(root);
}

function traceOf(part: Part): unknown {
  if (!part.isInDoubt || !isContainer(part.given)) return part.given;
  const copy = Array.isArray(part.given) ? [] : {};
  for (const member of membersOf(part)) {
    let now: unknown;
    const set = (to: unknown): unknown => ((member.isRead = true), (now = to));
    const get = (): unknown => (member.isRead ? now : set(traceOf(member)));
    Object.defineProperty(copy, member.key, { get, set, enumerable: true, configurable: true });
  }
  return copy;
}

function membersOf(part: Part): readonly Part[] {
  const whole = part.given;
  if (!isContainer(whole)) return [];
  expectDepth(part.depth);
  const isList = Array.isArray(whole);
  return (part.members ??= Object.entries(isList ? [...whole] : whole).map(([key, given]) => {
    const made = memberOf(part.made, key);
    const at = (output: unknown): unknown => memberOf(part.at(output), key);
    const path = isList ? part.path : `${part.path}.${key}`;
    return { key, path, depth: part.depth + 1, given, at, made, isInDoubt: !isPreserved(given, made), sent: given };
  }));
}

/**
 * Builds the data to send, without copying unchanged values. An array item that the schema does not need becomes `null`
 * if later items are sent, so that those keep their indexes.
 */
function toSend({ given, sent, members }: Part): unknown {
  if (sent !== given || members === undefined) return sent;
  const values = members.map(toSend);
  if (members.every((member, i) => Object.is(member.given, values[i]))) return given;
  const isSent = (value: unknown): boolean => value !== LEFT_OUT;
  return Array.isArray(given)
    ? values.slice(0, values.findLastIndex(isSent) + 1).map((value) => (isSent(value) ? value : null))
    : Object.fromEntries(members.map(({ key }, i) => [key, values[i]] as const).filter(([, value]) => isSent(value)));
}

/**
 * Whether validating `data` against a schema dropped and changed nothing: every value nested in `data` appears under
 * the same keys and indexes in `output`, the value that the schema returned. This is the common case.
 */
function isPreserved(data: unknown, output: unknown): boolean {
  if (data === undefined || Object.is(data, output)) return true;
  if (!isContainer(data) || typeof output !== 'object' || output === null) return false;
  if (Array.isArray(data)) return Array.isArray(output) && data.every((item, i) => isPreserved(item, output[i]));
  return Object.keys(data).every((key) => isPreserved(data[key], memberOf(output, key)));
}

function isContainer(value: unknown): value is unknown[] | Record<string, unknown> {
  return typeof value === 'object' && value !== null && (Array.isArray(value) || isPlain(value));
}

function memberOf(value: unknown, key: string): unknown {
  if (value instanceof Map) return value.get(key);
  const has = typeof value === 'object' && value !== null && Object.hasOwn(value, key);
  return has ? (value as Readonly<Record<string, unknown>>)[key] : undefined;
}
