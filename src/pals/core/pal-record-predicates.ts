/** Predicates on a peer's `PalRecord`, and the choice of a record to evict. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import { RETRY_FOR_MS, type Gesture } from './friend-messages.ts';
import type { OwnGesture, PalRecord } from './types.ts';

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

/** The highest `seq` of this node's gestures that the peer can hold. An acknowledged one has replaced all others. */
export function highestSeq({ seq, acked, highest = seq }: OwnGesture): number {
  return acked ? seq : highest;
}

/** Finds the evictable peer whose last gesture is oldest. */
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

/** Whether neither side has added the other, and this node's `bye` was acknowledged or abandoned. */
function isEvictable(record: PalRecord, nowMs: number): boolean {
  const { lists, mine } = record;
  return lists === null && !hasAddedUs(record) && (mine === null || mine.acked || isGivenUp(mine, nowMs));
}
