/** Predicates on a peer's `PalRecord`, and the choice of a record to evict. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import { RETRY_FOR_MS } from './add-and-drop-messages.ts';
import type { Gesture } from './add-and-drop-messages.ts';
import type { PalRecord } from './types.ts';

/** The record of an unknown peer. */
export const STRANGER: PalRecord = Object.freeze({
  lists: null,
  receipt: null,
  mine: null,
  theirs: null,
  incarnation: null,
});

export function hasAddedUs({ theirs }: PalRecord): boolean {
  return theirs?.kind === 'hey';
}

/** Whether this node's `hey` or `bye` (it added or dropped the peer) is too old to be retransmitted. */
export function isGivenUp(mine: Gesture, nowMs: number): boolean {
  return nowMs - mine.seq > RETRY_FOR_MS;
}

/**
 * Chooses the record to evict from a full table: of the peers with no friendship in either direction, the one whose
 * last `hey` or `bye` is oldest.
 */
export function oldestEvictable(pals: ReadonlyMap<PeerId, PalRecord>, nowMs: number): PeerId | undefined {
  let oldest: PeerId | undefined;
  let oldestSeq = Infinity;
  for (const [peer, record] of pals) {
    const seq = Math.max(record.mine?.seq ?? 0, record.theirs?.seq ?? 0);
    if (seq >= oldestSeq || !isEvictable(record, nowMs)) continue;
    oldest = peer;
    oldestSeq = seq;
  }
  return oldest;
}

/**
 * Whether a peer's record may be evicted: neither side has added the other, and this node no longer retransmits the
 * `bye` by which it dropped the peer.
 */
function isEvictable(record: PalRecord, nowMs: number): boolean {
  const { lists, mine } = record;
  return lists === null && !hasAddedUs(record) && (mine === null || mine.acked || isGivenUp(mine, nowMs));
}
