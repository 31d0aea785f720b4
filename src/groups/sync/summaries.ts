/**
 * Operations on summaries, the plain data that describe a replica's content: comparing, merging, and splitting them
 * into parts that fit a message. Sans-I/O.
 */
import { isBytes } from '../../base/util/is-bytes.ts';
import { utf8Length } from '../../marks/name-validation.ts';

/** The most bytes of a delta or a summary that one message carries: with its framing it fits a payload of 64 KiB. */
export const PART_BYTES: number = 48 * 1024;
/**
 * The most bytes that this device stores of one neighbour's summary of one replica. The version vector of a group with
 * the maximum number of devices takes about half of this.
 */
const MAX_SUMMARY_BYTES: number = 256 * 1024;
/**
 * A sentinel that takes the place of a neighbour's anti-entropy summary of a replica when this device does not know
 * that summary. The neighbour may then have any of the replica's data.
 */
export const UNKNOWN: symbol = Symbol('unknown');

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !isBytes(value);
}

/**
 * Updates this node's copy of a neighbour's summary of a replica, such as its version vector, and returns the result.
 * @param given the summary known so far, which may be mutated
 * @param changes the changed fields of that summary, from the neighbour's `have` message
 */
export function merged(given: unknown, changes: unknown): unknown {
  // A neighbour first summarises a replica that is a set as an array of the ids of all its elements. Its later `have`
  // messages carry an object whose keys are only the new ids. So convert the array to such an object before merging the
  // two.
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

/**
 * Splits the anti-entropy summaries of several replicas, such as their version vectors, into parts that each fit one
 * message. A single summary that is too large for a message is split too, if it is a list of ids or an object.
 */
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
  // A replica's summary that is too large for one anti-entropy message is split into smaller ones here. An array of
  // strings is a set of ids, so it can be split between any two elements. Any other array may be a tuple whose
  // positions matter, so it is not split.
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

/**
 * Truncates a summary that lists the ids in a set, if it is too long for a `want`. The neighbour then also sends the
 * elements whose ids were cut off, although this device has them.
 */
export function short(summary: unknown): unknown {
  if (summary === undefined) return null;
  return Array.isArray(summary) && sizeOf(summary) > PART_BYTES ? cut(summary)[0] : summary;
}

export function pick(
  record: Readonly<Record<string, unknown>>,
  fields: readonly string[],
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(fields.flatMap((field) => (field in record ? [[field, record[field]]] : [])));
}

/**
 * The fields that differ between two summaries of a replica, with their new values. If either summary is not a plain
 * object, the new one is returned whole.
 */
export function changedFields(before: unknown, now: unknown): unknown {
  if (!isRecord(before) || !isRecord(now)) return now;
  return Object.fromEntries(Object.entries(now).filter(([field, value]) => !isSame(before[field], value)));
}

/**
 * Turns a summary that is a list of ids into a record whose fields are the ids, so that it can be compared and merged
 * field by field. Any other summary is returned as it is.
 */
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
