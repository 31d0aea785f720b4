/**
 * Plans the upload of a message log that needs several deltas (docs/protocol/keepers.md). This device's unconfirmed
 * entries go first. The keeper's summary names all that has yet to come as gaps, so that readers know of it. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Entry, MessageLog } from './message-log.ts';
import {
  joined,
  linesOf,
  MAX_GAPS,
  NOTHING,
  summaryOf,
  type Line,
  type Range,
  type VersionVector,
} from './version-vector.ts';

export interface LogUploadPort {
  readonly our: PeerId;
  readonly log: MessageLog;
  readonly unconfirmedData: { readonly confirmed: number };
}

/** The most entries that go up twice (our choice: a minute of typing). */
const MAX_REPEATED = 256;

type Lines = ReadonlyMap<PeerId, Line>;

/** The next delta for a keeper with this summary. */
export function entriesFor(
  { our, log, unconfirmedData }: LogUploadPort,
  theirs: unknown,
  maxBytes: number,
): readonly Entry[] {
  const lines = linesOf(theirs);
  const oldest = log.missing(withoutRunsAhead(our, log, theirs), maxBytes);
  const own = lines.get(our) ?? NOTHING;
  // A summary that has no room for a further gap could not list the entries, and they would go up again and again.
  const hasRoom = own.gaps.length + (log.lineOf(our)?.length ?? 0) / 2 < MAX_GAPS;
  if (!hasRoom || oldest.length === 0 || leftAfter(log, lines, oldest).size === 0) return oldest;
  const floor = Math.max(own.floor, unconfirmedData.confirmed);
  const others = Object.keys(log.summary()).map((author) => [author, [0, Number.MAX_SAFE_INTEGER]] as const);
  const ownLine = summaryOf({ ...own, floor }, own.gaps, MAX_GAPS);
  const unconfirmed = log.missing({ ...Object.fromEntries(others), [our]: ownLine }, maxBytes);
  return unconfirmed.length > 0 ? unconfirmed : oldest;
}

/** A keeper's summary once it has these entries, too. `undefined` if that is the log's own summary. */
export function summaryWith(
  { our, log }: LogUploadPort,
  theirs: unknown,
  entries: readonly Entry[],
): VersionVector | undefined {
  const lines = linesOf(theirs);
  const left = leftAfter(log, lines, entries);
  const ahead = log.authorsAhead(theirs).filter((author) => author !== our);
  if (left.size + ahead.length === 0) return undefined;
  const summary = { ...log.summary() };
  const ours = linesOf(summary);
  for (const author of new Set([...left.keys(), ...ahead])) {
    const line = ours.get(author) ?? NOTHING;
    const high = ahead.includes(author) ? (lines.get(author) ?? line).high : line.high;
    const gaps = joined(
      [...line.gaps, ...(left.get(author) ?? []), [line.high + 1, high] as const]
        .map(([from, to]): Range => [from, Math.min(to, high)])
        .filter(([from, to]) => from <= to),
    );
    const floor = Math.min(line.floor, (gaps[0]?.[0] ?? Infinity) - 1);
    summary[author] = summaryOf({ floor, high, gaps }, gaps, MAX_GAPS);
  }
  return summary;
}

/** The summary of an empty chain that knows of the entries which this one names, and which the log lacks. */
export function gapsFor({ log }: LogUploadPort, theirs: unknown): VersionVector | null {
  const ahead = log.authorsAhead(theirs);
  const lines = [...linesOf(theirs)].filter(([author]) => ahead.includes(author));
  return lines.length === 0
    ? null
    : Object.fromEntries(lines.map(([author, { high }]) => [author, [0, high, 1, high]]));
}

/** The number up to which the holder of a summary has this device's entries that follow `after`. */
export function copiedUpTo(
  { our, log }: Omit<LogUploadPort, 'unconfirmedData'>,
  theirs: unknown,
  after: number,
): number {
  const { high, gaps } = linesOf(theirs).get(our) ?? NOTHING;
  const [gap] = gaps.flatMap(([from, to]) => storedPart(log, our, [Math.max(from, after + 1), to]));
  return gap === undefined ? high : gap[0] - 1;
}

/** Entries that went ahead of the history go up again in their place, since members read a history from its end. */
function withoutRunsAhead(our: PeerId, log: MessageLog, theirs: unknown): unknown {
  const lines = linesOf(theirs);
  const own = lines.get(our);
  const isUnfinished = [...lines].some(([author, { gaps }]) => gaps.some((gap) => log.hasAny(author, ...gap)));
  const [oldest] = isUnfinished ? log.missing(theirs, 0) : [];
  if (own === undefined || oldest === undefined) return theirs;
  const lowest = Math.max(own.floor, own.high - MAX_REPEATED, own.gaps.at(-1)?.[1] ?? 0);
  let { high } = own;
  while (high > lowest && (log.get(our, high)?.order ?? 0) > oldest.order) high -= 1;
  return { ...(theirs as VersionVector), [our]: summaryOf({ ...own, high }, own.gaps, MAX_GAPS) };
}

/** The ranges that a keeper lacks after these entries, by author. Each begins with an entry of the log. */
function leftAfter(log: MessageLog, lines: Lines, entries: readonly Entry[]): ReadonlyMap<PeerId, readonly Range[]> {
  const given = new Map<PeerId, Range>();
  for (const { author, number } of entries) given.set(author, [given.get(author)?.[0] ?? number, number]);
  const left = new Map<PeerId, readonly Range[]>();
  for (const author of Object.keys(log.summary()) as PeerId[]) {
    const { high, gaps } = lines.get(author) ?? NOTHING;
    const [first, last] = given.get(author) ?? [0, 0];
    const ranges = [...gaps, [high + 1, log.high(author)] as const].flatMap(([from, to]) => [
      ...storedPart(log, author, [from, Math.min(to, first - 1)]),
      ...storedPart(log, author, [Math.max(from, last + 1), to]),
    ]);
    if (ranges.length > 0) left.set(author, ranges);
  }
  return left;
}

/** The range from its first stored entry on, or nothing. */
function storedPart(log: MessageLog, author: PeerId, [from, to]: Range): readonly Range[] {
  const first = from > to ? undefined : log.next(author, from - 1)?.number;
  return first !== undefined && first <= to ? [[first, to]] : [];
}
