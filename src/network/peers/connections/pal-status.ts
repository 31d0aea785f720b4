/** Says what comes next for a pal, for people and programs. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import type { PeerState, NextAction } from './peer-state.ts';

export interface PalLinkStatus {
  readonly peer: PeerId;
  readonly link: 'direct' | 'carried' | 'none';
  /** How long it has been so, as far as this node knows. Absent if there was no link yet. */
  readonly forSeconds?: number;
  /** Absent if nothing is to be done, or a search is under way. */
  readonly next?: {
    /**
     * dial: to have a link. ask-friends: the same, but we know no address, and ask pals that we have in common. door:
     * to let others call us through the pal. direct: to do without the carrier of the link.
     */
    readonly how: 'dial' | 'ask-friends' | 'door' | 'direct';
    readonly inSeconds: number;
    /** How often it did not work so far. */
    readonly failures: number;
    readonly why?: NonNullable<NextAction['why']>;
  };
}

/**
 * @param nowMs by the clock of the table
 * @param reachedMs how long ago we last reached the peer, as the address book has it. `undefined`: never
 */
export function palLinkStatus(
  { peer, link, sinceMs, next, failures }: PeerState,
  nowMs: number,
  hasAddress: boolean,
  reachedMs: number | undefined,
): PalLinkStatus {
  const forMs = sinceMs === undefined ? reachedMs : nowMs - sinceMs;
  const how = next?.how === 'dial' && !hasAddress ? 'ask-friends' : next?.how;
  return {
    peer,
    link: link === undefined ? 'none' : link.isCarried ? 'carried' : 'direct',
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
