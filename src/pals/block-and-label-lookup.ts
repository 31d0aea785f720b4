/**
 * Implements `Trust`, by which `withGossip` learns whom the user has blocked or labelled. Each answer covers all
 * devices of a person.
 */
import type { Trust } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import type { PeopleLookup } from './pals-handle.ts';

/**
 * @param peek reads from the pals agent. It returns `undefined` while the agent is not running, and then nobody is
 *   trusted
 */
export function trustOf(peek: (path: string) => unknown, known: Pick<PeopleLookup, 'devicesOf' | 'isOurs'>): Trust {
  const devicesOf = (peer: PeerId): readonly PeerId[] => [...new Set([peer, ...known.devicesOf(peer)])];
  const labelsOf = (device: PeerId): readonly string[] => (peek(`/labels/${device}`) as string[] | undefined) ?? [];
  // `known.isOurs` tells whether a peer is one of the user's own devices. It is slow, since it searches all groups, so
  // both conditions below evaluate it last.
  return {
    isBlocked: (peer) => devicesOf(peer).some((device) => peek(`/blocked/${device}`) !== false) && !known.isOurs(peer),
    hasLabel: (peer, label) => devicesOf(peer).some((device) => labelsOf(device).includes(label)) || known.isOurs(peer),
  };
}
