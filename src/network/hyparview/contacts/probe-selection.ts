/**
 * Chooses when to probe a topic's address book, and which entries, to heal partitions (test/rules.md#address-book).
 * With HyParView's views alone, a partitioned topic stays partitioned. Measured: after 20 shuffle intervals apart no
 * halves met again; with probes, all did. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import { MAX_CONTACTS } from '../config.ts';
import { jittered, pick, sample } from '../random-choice.ts';
import type { OverlayContact } from '../messages.ts';
import { ENOUGH_NEIGHBORS } from '../protocol/neighbor-search.ts';

const PROBE_INTERVAL_MS = 60_000;
const PROBE_SPREAD_PERCENT = 50;
/**
 * A probe that is unlikely to help, as when this node has enough neighbours, is sent one time in this many (our
 * choice).
 */
export const RARE_PROBE_ODDS = 8;
/**
 * A topic's address book of up to this size is probed in every round, and a larger one with probability 10 / entries.
 */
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
 * Whether to probe a peer that a rendezvous node introduced, and that need not be in the topic. A node with enough
 * neighbours probes only occasionally, in case the topic is partitioned; this includes known members, which can replace
 * neighbours that forward nothing. A node with too few always probes, even after it has found a member, so that the
 * introducer cannot tell which of the introduced peers was the member.
 */
export function shouldProbeStranger(neighbors: number, random: Random): boolean {
  return neighbors < ENOUGH_NEIGHBORS || random.below(RARE_PROBE_ODDS) === 0;
}

/** Picks up to 8 random entries of a topic's address book, as the contacts through which to join the overlay. */
export function pickJoins(book: readonly OverlayContact[], random: Random): OverlayContact[] {
  return sample(book, MAX_CONTACTS, random);
}
