/** A pal's link state and next planned connection attempt, for status output. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { PeerState, NextAction } from './connection-manager-types.ts';

export interface PalLinkStatus {
  readonly peer: PeerId;
  readonly link: 'direct' | 'carried' | 'none';
  /** How long the link has been up or down, as far as this node knows. Absent if there was no link yet. */
  readonly forSeconds?: number;
  /** The next planned attempt to connect to the pal. Absent if none is planned, or while a dial is in progress. */
  readonly next?: {
    /** ask-friends: ask mutual pals for an address. door: request a relay reservation. direct: hole-punch. */
    readonly how: 'dial' | 'ask-friends' | 'door' | 'direct';
    readonly inSeconds: number;
    /** How many attempts have failed so far. */
    readonly failures: number;
    readonly why?: NonNullable<NextAction['why']>;
  };
}

export function palLinkStatuses(
  all: Iterable<PeerState>,
  nowMs: number,
  book: { of(peer: PeerId): readonly string[]; reachedMs(peer: PeerId): number | undefined },
): readonly PalLinkStatus[] {
  const pals = [...all].filter(({ isPal }) => isPal);
  return pals.map((pal) => palLinkStatus(pal, nowMs, book.of(pal.peer).length > 0, book.reachedMs(pal.peer)));
}

/**
 * Summarises the connection manager's state of a pal.
 * @param nowMs the time on the connection manager's monotonic clock
 * @param reachedMs how long ago the peer was last reached, by the address book. `undefined` if never
 */
function palLinkStatus(
  { peer, link, sinceMs, next, failures }: PeerState,
  nowMs: number,
  hasAddress: boolean,
  reachedMs: number | undefined,
): PalLinkStatus {
  const forMs = sinceMs === undefined ? reachedMs : nowMs - sinceMs;
  const how = next?.how === 'dial' && !hasAddress ? 'ask-friends' : next?.how;
  return {
    peer,
    link: link === undefined ? 'none' : link.isRelayed ? 'carried' : 'direct',
    ...(forMs !== undefined && { forSeconds: Math.round(forMs / 1_000) }),
    ...(next !== undefined &&
      how !== undefined &&
      how !== 'end' && {
        next: {
          how,
          inSeconds: Math.max(0, Math.round((next.atMs - nowMs) / 1_000)),
          failures: link?.failures ?? failures,
          ...(next.why !== undefined && { why: next.why }),
        },
      }),
  };
}
