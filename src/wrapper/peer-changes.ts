/** Reads the facts by which the pals agent and the overlay report a change of a peer. */
import { isPeerId, type PeerId } from '../base/ids.ts';
import type { NeighborChange, PalChange } from './core/inputs-and-effects.ts';
import type { Fact } from './inner-agent.ts';

const PAL_CHANGES: readonly unknown[] = ['meet', 'part', 'near', 'away'];

export function palsEffect({ mark, data }: Fact): { readonly change: PalChange; readonly peer: PeerId } | undefined {
  if (mark !== 'pals-effect' || typeof data !== 'object' || data === null) return undefined;
  const { type, peer } = data as Readonly<Record<string, unknown>>;
  return PAL_CHANGES.includes(type) && isPeerId(peer) ? { change: type as PalChange, peer } : undefined;
}

export function overlayEffect({
  mark,
  data,
}: Fact): { readonly change: NeighborChange; readonly peer: PeerId } | undefined {
  if (mark !== 'overlay-effect' || typeof data !== 'object' || data === null) return undefined;
  const { type, peer } = data as Readonly<Record<string, unknown>>;
  return (type === 'up' || type === 'down') && isPeerId(peer) ? { change: type, peer } : undefined;
}
