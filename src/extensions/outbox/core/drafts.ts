/** Packs entries into as few envelopes as their audiences allow, since each pays for all its slots. Sans-I/O. */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import { bytesOf, divided, encodeEntries, type Entry } from '../format/entries.ts';
import { MAX_CONTENT_BYTES, type Draft, type OwnChain } from './own-chain.ts';
import { rumorsIn, STANDING_MS } from './read-position.ts';

export interface Addressed {
  readonly entry: Entry;
  readonly to: readonly PeerId[];
  readonly untilMs: number;
  readonly isOwn?: boolean;
  /** Its body does not outlast `untilMs` by much, so it shares no envelope with an entry that stays longer. */
  readonly isBrief?: boolean;
}

/** An array's head in CBOR. */
const LIST_BYTES = 3;

/**
 * Entries with one audience stay in order.
 * @param isOrdered so do all entries of each reader, at the cost of more envelopes
 */
export function draftsOf(all: readonly Addressed[], isOrdered = false): readonly Draft[] {
  const byAudience = isOrdered ? runsOf(all) : [...groupBy(all, ({ to }) => to.join()).values()];
  const groups = byAudience.flatMap(dividedByLife);
  return groups.flatMap((same) =>
    divided(same, ({ entry }) => bytesOf(entry), MAX_CONTENT_BYTES - LIST_BYTES).map((some) => ({
      to: some[0]?.to ?? [],
      content: encodeEntries(some.map(({ entry }) => entry)),
      untilMs: Math.max(...some.map(({ untilMs }) => untilMs)),
      rumors: rumorsIn(some.map(({ entry }) => entry)),
      own: some.filter(({ isOwn }) => isOwn === true).length,
    })),
  );
}

/** Divides entries, in order, where one would keep a reference beyond its body. */
function dividedByLife(all: readonly Addressed[]): readonly (readonly Addressed[])[] {
  const lists: Addressed[][] = [];
  let [longestMs, briefestMs] = [Infinity, -Infinity];
  for (const one of all) {
    const limitMs = one.isBrief === true ? one.untilMs : Infinity;
    [longestMs, briefestMs] = [Math.max(longestMs, one.untilMs), Math.min(briefestMs, limitMs)];
    if (longestMs > briefestMs) {
      lists.push([]);
      [longestMs, briefestMs] = [one.untilMs, limitMs];
    }
    lists.at(-1)?.push(one);
  }
  return lists;
}

/** An entry joins the last run of its audience, unless one of its readers is in a later run. */
function runsOf(all: readonly Addressed[]): readonly (readonly Addressed[])[] {
  const runs: Addressed[][] = [];
  const lastRuns = new Map<PeerId | undefined, Addressed[]>();
  for (const one of all) {
    const { to } = one;
    const last = lastRuns.get(to[0]);
    const fits = last?.[0]?.to.length === to.length && to.every((reader) => lastRuns.get(reader) === last);
    const run = fits ? last : [];
    run.push(one);
    if (fits) continue;
    runs.push(run);
    for (const reader of to) lastRuns.set(reader, run);
  }
  return runs;
}

/** Readers who get equal content share an envelope. */
export function sharedDrafts(contents: ReadonlyMap<PeerId, Uint8Array>, untilMs: number): readonly Draft[] {
  const byContent = groupBy([...contents], ([, content]) => primitives().sha256Hex(content));
  return [...byContent.values()].flatMap((same) =>
    same[0] === undefined ? [] : { to: same.map(([reader]) => reader), content: same[0][1], untilMs },
  );
}

/**
 * Makes each reader's envelope on a subject say this, and takes the envelopes of other readers back. Only a chain of
 * pokes may have subjects, since its readers look for no gaps. An entry that fits no envelope waits for a link.
 */
export function stand(chain: OwnChain, subject: string, entries: ReadonlyMap<PeerId, Entry>, nowMs: number): void {
  const contents = new Map([...entries].map(([reader, entry]) => [reader, encodeEntries([entry])]));
  for (const [reader, { length }] of contents) if (length > MAX_CONTENT_BYTES) contents.delete(reader);
  for (const envelope of [...chain.envelopes].filter((one) => one.subject === subject))
    chain.keepReaders(envelope, (_index, reader) => {
      const content = reader && contents.get(reader);
      return (
        content !== undefined && primitives().isSame(content, envelope.content) && contents.delete(reader as PeerId)
      );
    });
  for (const draft of sharedDrafts(contents, nowMs + STANDING_MS)) chain.add({ ...draft, subject }, nowMs);
}

/** An empty envelope shows its readers that earlier ones are missing. */
export function revealGap(chain: OwnChain, readers: readonly PeerId[], nowMs: number): void {
  chain.add(
    { to: [...new Set(readers)], content: encodeEntries([]), untilMs: nowMs + STANDING_MS, subject: 'gap' },
    nowMs,
  );
}
