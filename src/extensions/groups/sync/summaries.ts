/**
 * Operations on summaries, the plain data that describe a replica's content: comparing, merging, and splitting them
 * into parts that fit a message. Sans-I/O.
 */
import { isBytes } from '../../../base/util/is-bytes.ts';
import { utf8Length } from '../../../marks/name-validation.ts';

/** The most bytes of a delta or a summary that one message carries: with its framing it fits a payload of 64 KiB. */
export const PART_BYTES: number = 48 * 1024;
/** The most bytes retained of one summary of one neighbour. The version vector of a full group takes half. */
const MAX_SUMMARY_BYTES: number = 256 * 1024;
/** Stands for a summary that is not known: the neighbour may have anything. */
export const UNKNOWN: symbol = Symbol('unknown');

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isBytes(value);
}

/** Applies the changed fields of a `have` to the summary known so far. A record in `given` may be mutated. */
export function merged(given: unknown, changes: unknown): unknown {
  // A set's first summary is a list of all ids, and each later one a record of the new ids.
  const before = isRecord(changes) ? asRecord(given) : given;
  if (!isRecord(before) || !isRecord(changes)) return isRecord(changes) ? { ...changes } : changes;
  return sizeOf(before) > MAX_SUMMARY_BYTES ? UNKNOWN : Object.assign(before, changes);
}

/** An upper bound on the encoded size of plain data, in bytes. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string') return 4 + utf8Length(value);
  if (isBytes(value)) return 4 + value.length;
  if (typeof value !== 'object' || value === null) return 9;
  return Object.entries(value).reduce(
    (sum, [field, each]) => sum + sizeOf(each) + (Array.isArray(value) ? 0 : sizeOf(field)),
    4,
  );
}

/** Cuts summaries into parts that fit a payload. A list or a record that does not fit one is cut, too. */
export function inParts(summaries: Readonly<Record<string, unknown>>): readonly Readonly<Record<string, unknown>>[] {
  const pieces = Object.entries(summaries).flatMap(([name, summary]) =>
    sizeOf(summary) > PART_BYTES ? cut(summary).map((piece) => [name, piece] as const) : [[name, summary] as const],
  );
  const parts: Record<string, unknown>[] = [];
  let bytes = Infinity;
  for (const [name, summary] of pieces) {
    const more = sizeOf(name) + sizeOf(summary);
    if (bytes + more > PART_BYTES || Object.hasOwn(parts.at(-1)!, name)) {
      parts.push({});
      bytes = 0;
    }
    parts.at(-1)![name] = summary;
    bytes += more;
  }
  return parts;
}

function cut(summary: unknown): readonly unknown[] {
  // Only a list of strings is a set. Any other list may be a tuple, which must stay whole.
  const isList = Array.isArray(summary) && summary.every((one) => typeof one === 'string');
  if (!isList && !isRecord(summary)) return [summary];
  const fields = Object.entries(summary);
  const count = Math.min(fields.length, Math.ceil((2 * sizeOf(summary)) / PART_BYTES));
  const length = Math.ceil(fields.length / count);
  return Array.from({ length: count }, (_, i) => {
    const some = fields.slice(i * length, (i + 1) * length);
    return isList ? some.map(([, each]) => each as unknown) : Object.fromEntries(some);
  });
}

/** Truncates a list that does not fit a `want`. The delta then repeats some ids that this device has. */
export function short(summary: unknown): unknown {
  if (summary === undefined) return null;
  return Array.isArray(summary) && sizeOf(summary) > PART_BYTES ? cut(summary)[0] : summary;
}

/** The fields of a record that changed. Any other summary is returned whole. */
export function changedFields(before: unknown, now: unknown): unknown {
  if (!isRecord(before) || !isRecord(now)) return now;
  return Object.fromEntries(Object.entries(now).filter(([field, value]) => !isSame(before[field], value)));
}

/** Turns a list of ids into a record whose fields are the ids. */
export function asRecord(summary: unknown): unknown {
  return Array.isArray(summary) ? Object.fromEntries(summary.map((name) => [String(name), 1])) : summary;
}

/** Whether two pieces of plain data are equal. */
export function isSame(a: unknown, b: unknown): boolean {
  // A replica may return a cached summary, which needs no deep comparison.
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b);
  const [one, other] = [Object.entries(a), Object.entries(b)];
  return (
    one.length === other.length &&
    one.every(([field, value], i) => field === other[i]![0] && isSame(value, other[i]![1]))
  );
}
