/**
 * Decides which part of checked data leaves this node. Schemas may leave fields out, and people count on that to keep
 * the other columns of a row at home. But receivers run the schema, too, so they need its input and not its output.
 *
 * A part of the input is sent if the output holds that very value at that place, or if the schema needs it. A value
 * that the schema never reads is not needed. For the others, we run the schema without them. If we cannot tell, nothing
 * is sent.
 */
import { HearsayError } from '../base/errors.ts';
import { compareOutputs } from './compare-outputs.ts';
import type { Comparison } from './compare-outputs.ts';
import { oneLine } from './names.ts';
import { isPlain } from './payload-encode.ts';
import { MAX_DEPTH } from './payload-format.ts';
import { validate } from './schema.ts';
import type { Schema } from './schema.ts';

/** The schema's output and the data to send, or why they are invalid. */
export type CheckedToSend =
  | { readonly ok: true; readonly value: unknown; readonly toSend: unknown }
  | { readonly ok: false; readonly reason: string };

/**
 * How often we try to leave parts out (our choice: it decides on 512 fields that a transform needs, or finds dozens of
 * them among thousands). Each try runs the schema up to twice.
 */
const MAX_TRIES = 1_024;
/** Parts of one depth that we judge one by one (our choice). Each run costs as much as the data, so this is squared. */
const MAX_SINGLY = 64;
/** Characters of a path that a reason shows. */
const SHOWN_CHARACTERS = 80;
const LEFT_OUT = Symbol();

/** The input, or a field or an item in it. */
interface Part {
  readonly key: string;
  /** All items of an array share theirs. */
  readonly path: string;
  readonly depth: number;
  readonly given: unknown;
  /** Finds the same place in an output. */
  readonly at: (output: unknown) => unknown;
  /** The value at this path in the schema's output. */
  readonly made: unknown;
  /** True unless `made` holds all of `given`. */
  readonly isInDoubt: boolean;
  isRead?: true;
  /** `given`, `null` or {@link LEFT_OUT}. */
  sent: unknown;
  /** Listed on demand, since a field that nobody reads may be huge. */
  members?: readonly Part[];
}

/**
 * Runs a schema on data to send.
 * @returns with `toSend`, the data without the fields that the schema leaves out. The schema makes the same of them.
 * @throws HearsayError `HEARSAY_BAD_DATA` if it needs more levels than a payload has, and as {@link validate}
 */
export function checkToSend(schema: Schema, given: unknown): CheckedToSend {
  const checked = validate(schema, given);
  if (!checked.ok) return checked;
  const { value } = checked;
  if (isPreserved(given, value)) return { ok: true, value, toSend: given };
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
  if (doubtful === undefined) return { ok: true, value, toSend: toSend(root) };
  return {
    ok: false,
    reason: `${oneLine(doubtful.path.slice(1, SHOWN_CHARACTERS), ' ')}: the schema's output lacks this value, and hearsay cannot tell whether it is needed. Remove it from the data, or keep it in the output`,
  };
}

/** Sets `sent` of each part that the schema does not need. @returns a part on which we cannot decide */
function reduce(schema: Schema, root: Part): Part | undefined {
  const runWith = (parts: readonly Part[], other: (part: Part) => unknown): ReturnType<typeof validate> => {
    const before = parts.map(({ sent }) => sent);
    for (const part of parts) part.sent = other(part);
    const data = toSend(root);
    parts.forEach((part, i) => (part.sent = before[i]));
    return validate(schema, data);
  };
  /** Replaces the parts if the output stays the same. */
  const replace = (parts: readonly Part[], other: unknown): Comparison => {
    const again = runWith(parts, () => other);
    if (!again.ok) return 'different';
    // The clock moves on between these two. So what it changes shows in the second one, too.
    const before = validate(schema, root.given);
    const comparison = before.ok ? compareOutputs(root.made, again.value, before.value) : 'unknown';
    if (comparison === 'same') for (const part of parts) part.sent = other;
    return comparison;
  };
  /** Leaving a value out does not show this if a default happens to equal it, or the clock has a share in it. */
  const isTransformed = (parts: readonly Part[]): boolean => {
    const again = runWith(parts, ({ given }) => (/^(str|num)/.test(typeof given) ? (given as number) + 1 : given));
    return !again.ok || parts.some(({ made, at }) => compareOutputs(made, at(again.value), made) !== 'same');
  };
  let tries = 0;
  /** Finds by halves what the schema needs. A part that only has to be there goes as `null`. */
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

/** Whether the schema reads the part, and has something else at its place. */
function isReplaced({ isRead, made }: Part): boolean {
  return isRead === true && made !== undefined;
}

/** The parts of a set share their fate: each part alone, or those that are alike in all items of an array. */
function setsOf(parts: readonly Part[], isSingly: boolean): (readonly Part[])[] {
  const sets = new Map<unknown, Part[]>();
  for (const part of parts) {
    const kind = isSingly ? part : [part.path, part.isRead, typeof part.given, typeof part.made].join();
    if (sets.get(kind)?.push(part) === undefined) sets.set(kind, [part]);
  }
  return [...sets.values()];
}

/** Runs the schema on a copy that notes what is read. @returns the parts whose values cannot matter */
function unreadParts(schema: Schema, root: Part): readonly Part[] {
  const traced = validate(schema, traceOf(root));
  // The output may contain objects of the input. Comparing it reads their fields.
  const comparison = traced.ok ? compareOutputs(root.made, traced.value, traced.value) : 'different';
  const unreadIn = ({ members = [] }: Part): readonly Part[] =>
    // An output that shows nothing may hide an object of which no field was read.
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
  // Ends the descent into data that contain themselves.
  if (part.depth > MAX_DEPTH)
    throw new HearsayError('HEARSAY_BAD_DATA', {
      field: 'data',
      rule: `to nest at most ${MAX_DEPTH} deep`,
      value: 'more',
    });
  const isList = Array.isArray(whole);
  return (part.members ??= Object.entries(isList ? [...whole] : whole).map(([key, given]) => {
    const made = memberOf(part.made, key);
    const at = (output: unknown): unknown => memberOf(part.at(output), key);
    const path = isList ? part.path : `${part.path}.${key}`;
    return { key, path, depth: part.depth + 1, given, at, made, isInDoubt: !isPreserved(given, made), sent: given };
  }));
}

/** Unchanged values are not copied. An item that is left out before others becomes `null`, so indexes stay. */
function toSend({ given, sent, members }: Part): unknown {
  if (sent !== given || members === undefined) return sent;
  const values = members.map(toSend);
  if (members.every((member, i) => Object.is(member.given, values[i]))) return given;
  const isSent = (value: unknown): boolean => value !== LEFT_OUT;
  return Array.isArray(given)
    ? values.slice(0, values.findLastIndex(isSent) + 1).map((value) => (isSent(value) ? value : null))
    : Object.fromEntries(members.map(({ key }, i) => [key, values[i]] as const).filter(([, value]) => isSent(value)));
}

/** Whether the output has each value of the data at the same place. Nearly always it does. */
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
