/**
 * Chooses when to send a probe, a Neighbor request that heals partitions, and to which of a topic's known members
 * (test/rules.md#address-book). HyParView alone does not heal them. Measured on overlays that were cut in two for 20
 * shuffle intervals: without probes none merged again, and with probes all did. Sans-I/O.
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
 * To heal partitions, a timer periodically asks a member from the topic's address book to become a neighbour. If the
 * book has at most this many members, it does so every time. With more, it does so with probability 10 / members.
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
 * Whether to send a HyParView Neighbor request to a peer that another node has introduced by rendezvous, and that may
 * or may not be in the topic.
 *
 * While this node has too few neighbours, it asks every introduced peer. If it stopped at the first member of the
 * topic, the introducing node could infer that the last peer asked is a member. With enough neighbours, it asks only
 * occasionally, in case the topic's overlay is partitioned. Peers that are already known to be members are asked too,
 * since they can replace neighbours that forward nothing.
 */
export function shouldProbeStranger(neighbors: number, random: Random): boolean {
  return neighbors < ENOUGH_NEIGHBORS || random.below(RARE_PROBE_ODDS) === 0;
}

/** Picks up to 8 random entries of a topic's address book, as the contacts through which to join the overlay. */
export function pickJoins(book: readonly OverlayContact[], random: Random): OverlayContact[] {
  return sample(book, MAX_CONTACTS, random);
}
