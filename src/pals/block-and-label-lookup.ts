/**
 * Implements `Trust`, by which `withGossip` learns whom the user has blocked or labelled. Each answer covers all
 * devices of a person.
 */
import type { Trust } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import type { PeopleLookup } from './pals-handle.ts';

/**
 * Creates the functions that tell whether the user has blocked a peer, or has given it a label.
 * @param peek queries the agent that stores the friend graph. It returns `undefined` while that agent is not running,
 *   and every peer other than the user's own devices then counts as blocked and as having no labels
 */
export function trustOf(peek: (path: string) => unknown, known: Pick<PeopleLookup, 'devicesOf' | 'isOurs'>): Trust {
  const devicesOf = (peer: PeerId): readonly PeerId[] => [...new Set([peer, ...known.devicesOf(peer)])];
  const labelsOf = (device: PeerId): readonly string[] => (peek(`/labels/${device}`) as string[] | undefined) ?? [];
  // The user's own devices are never blocked, and count as having every label. `known.isOurs` tells whether a peer is
  // such a device. It is slow, since it searches all groups, so `isBlocked` and `hasLabel` call it only if it could
  // change their answer.
  return {
    isBlocked: (peer) => devicesOf(peer).some((device) => peek(`/blocked/${device}`) !== false) && !known.isOurs(peer),
    isForgotten: (peer) =>
      devicesOf(peer).some((device) => peek(`/blocked/${device}`) === true && peek(`/forgotten/${device}`) === true) &&
      !known.isOurs(peer),
    hasLabel: (peer, label) => devicesOf(peer).some((device) => labelsOf(device).includes(label)) || known.isOurs(peer),
  };
}
