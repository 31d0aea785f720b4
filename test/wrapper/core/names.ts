/** Peers and rumors for tests. */
import type { PeerId, RumorId } from '../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { seededRandom } from '../../../src/base/random.ts';
import type { CoreSetup } from '../../../src/wrapper/core/gossip-core.ts';

const hex = (n: number): string => n.toString(16).padStart(64, '0');

export const peerOf = (n: number): PeerId => hex(n) as PeerId;
export const rumorOf = (n: number): RumorId => hex(n) as RumorId;

export const ANN: PeerId = peerOf(0xa);
export const BOB: PeerId = peerOf(0xb);
export const CAT: PeerId = peerOf(0xc);
export const DAN: PeerId = peerOf(0xd);

/** Settings that every core needs and most tests do not care about. */
export const BOUNDS: Pick<
  CoreSetup<never>,
  'held' | 'quarantined' | 'random' | 'maxQuarantined' | 'maxQuarantinedBytes' | 'maxHeld' | 'maxHeldBytes'
> = {
  ...DEFAULT_NODE_LIMITS,
  held: [],
  quarantined: [],
  random: seededRandom(1),
};
export const NOW = 1_700_000_000_000;
