/** Answers the wrapper's questions about blocks and labels, for people and not for single devices. */
import type { Trust } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import type { PeopleLookup } from './pals-handle.ts';

/** @param peek reads from the pals agent, and returns `undefined` while that does not run. Then nobody is trusted. */
export function trustOf(peek: (path: string) => unknown, known: Pick<PeopleLookup, 'devicesOf' | 'isOurs'>): Trust {
  const devicesOf = (peer: PeerId): readonly PeerId[] => [...new Set([peer, ...known.devicesOf(peer)])];
  const labelsOf = (device: PeerId): readonly string[] => (peek(`/labels/${device}`) as string[] | undefined) ?? [];
  // `isOurs` comes last, because it looks through all groups.
  return {
    isBlocked: (peer) => devicesOf(peer).some((device) => peek(`/blocked/${device}`) !== false) && !known.isOurs(peer),
    hasLabel: (peer, label) => devicesOf(peer).some((device) => labelsOf(device).includes(label)) || known.isOurs(peer),
  };
}
