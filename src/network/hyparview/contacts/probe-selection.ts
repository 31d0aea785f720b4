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
 * A probe is a Neighbor request that heals a possible partition. One that is unlikely to help, as when this node has
 * enough neighbours, is sent one time in this many (our choice).
 */
export const RARE_PROBE_ODDS = 8;
/**
 * If a topic's address book has at most this many members, one of them is probed (asked to become a neighbour) in every
 * round. With more, that happens with probability 10 / members.
 */
const ALWAYS_PROBE_ENTRIES = 10;

/** The time until this node next asks a member from the topic's address book to become a neighbour: 30 to 90 s. */
export function probeDelayMs(random: Random): number {
  return jittered(PROBE_INTERVAL_MS, PROBE_SPREAD_PERCENT, random);
}

/**
 * Picks a random member from a topic's address book, which is no neighbour yet, to ask to become one. Returns
 * `undefined` to skip this round.
 */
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
 * Whether to probe (send a Neighbor request to) a peer that a rendezvous node introduced, and that may not be in the
 * topic. A node with enough neighbours probes only occasionally, in case the topic is partitioned. It then probes known
 * members too, since they can replace neighbours that forward nothing. A node with too few neighbours always probes,
 * even after it has found a member, so that the introducer cannot tell which of the introduced peers was the member.
 */
export function shouldProbeStranger(neighbors: number, random: Random): boolean {
  return neighbors < ENOUGH_NEIGHBORS || random.below(RARE_PROBE_ODDS) === 0;
}

/** Picks up to 8 random entries of a topic's address book, as the contacts through which to join the overlay. */
export function pickJoins(book: readonly OverlayContact[], random: Random): OverlayContact[] {
  return sample(book, MAX_CONTACTS, random);
}
