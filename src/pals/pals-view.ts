/** The typed view of the pals agent. The compiler checks the agent's answers and its readers against one table. */
import type { PeerId } from '../base/ids.ts';
import type { SentGesture } from './core/friend-messages.ts';
import type { PalRecord } from './core/types.ts';
import type { SavedInvite } from './invite-table.ts';

/** The answer at each path. Lists of peers and of labels are sorted. */
export interface PalsPeeks {
  '/targets': readonly PeerId[];
  [ofLabel: `/targets/${string}`]: readonly PeerId[];
  '/mutuals': readonly PeerId[];
  [ofLabel: `/mutuals/${string}`]: readonly PeerId[];
  '/leeches': readonly PeerId[];
  '/lists': readonly string[];
  [ofPeer: `/labels/${string}`]: readonly string[];
  '/revision': number;
  [ofPeer: `/record/${string}`]: PalRecord | undefined;
  '/blocked': readonly PeerId[];
  '/forgotten': readonly PeerId[];
  [ofPeer: `/${'blocked' | 'forgotten'}/${string}`]: boolean;
  '/unblocked': number | undefined;
  [ofPeer: `/unblocked/${string}`]: number | undefined;
  /** The name that a pal has sent. */
  [ofPeer: `/name/${string}`]: string | undefined;
  /** For each peer that has answered this node's `hey`, whether it acknowledged it. */
  '/receipts': ReadonlyMap<PeerId, boolean>;
  /** The gesture that each peer has not acknowledged. */
  '/unanswered': ReadonlyMap<PeerId, SentGesture>;
  '/invites': readonly SavedInvite[];
  [ofHexToken: `/invite/${string}`]: SavedInvite | undefined;
}

/** Each answer is `IfStopped` while the agent is not running. */
export type PalsView<IfStopped = undefined> = <At extends keyof PalsPeeks>(path: At) => PalsPeeks[At] | IfStopped;

export function palsView<IfStopped extends undefined = undefined>(
  peek: (path: string) => unknown,
): PalsView<IfStopped> {
  return peek as PalsView<IfStopped>;
}
