/**
 * When to use a topic's address book, and which entries (test/rules.md#address-book). Pure. With the paper's views
 * alone, a split topic stays split. Measured: after 20 shuffle intervals apart no halves met again; with probes, all
 * did.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS } from '../config.ts';
import { jittered, pick, sample } from '../random-choice.ts';
import type { OverlayContact } from '../messages.ts';
import { ENOUGH_NEIGHBORS } from '../protocol/neighbor-search.ts';

const PROBE_INTERVAL_MS = 60_000;
const PROBE_SPREAD_PERCENT = 50;
/** One in eight (our choice). */
export const RARE_PROBE_ODDS = 8;
/** A book with more entries is probed with a probability of 10 / entries. */
const ALWAYS_PROBE_ENTRIES = 10;

/** Time until the next {@link pickProbe}: 30,000 to 90,000 ms. */
export function probeDelayMs(random: Random): number {
  return jittered(PROBE_INTERVAL_MS, PROBE_SPREAD_PERCENT, random);
}

/** A random entry to probe that is no neighbour, or `undefined` to probe none this time. */
export function pickProbe(
  book: readonly OverlayContact[],
  isNeighbor: (peer: PeerId) => boolean,
  random: Random,
): OverlayContact | undefined {
  if (book.length > ALWAYS_PROBE_ENTRIES && random.below(book.length) >= ALWAYS_PROBE_ENTRIES) return undefined;
  return pick(
    book.filter(({ peer }) => !isNeighbor(peer)),
    random,
  );
}

/**
 * Whether to probe somebody who need not be in the topic. With enough neighbours only now and then, in case the topic
 * is in pieces. Also those whom we know as members: they take places from neighbours that pass nothing on. With fewer
 * we try everybody, also once we have found a member: so whoever named these strangers cannot find out which of them it
 * was.
 */
export function shouldProbeStranger(neighbors: number, random: Random): boolean {
  return neighbors < ENOUGH_NEIGHBORS || random.below(RARE_PROBE_ODDS) === 0;
}

/** Random entries for a `JoinRequested`. */
export function pickJoins(book: readonly OverlayContact[], random: Random): OverlayContact[] {
  return sample(book, MAX_CONTACTS, random);
}
