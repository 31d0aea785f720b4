/** Reads the facts by which the pals agent and the overlay report a change of a peer. */
import type { Sign } from '../base/agent.ts';
import { isPeerId, type PeerId } from '../base/ids.ts';
import type { Input, NeighborChange, PalChange, PalsList } from './core/inputs-and-effects.ts';
import type { Fact } from './inner-agent.ts';
import type { Body } from './rumor/decode-body.ts';

const PAL_CHANGES: readonly unknown[] = ['meet', 'part', 'near', 'away'];

export function palsInput(list: PalsList, sign: Sign): Input<Body> | undefined {
  if (sign.type === 'kick') return { type: 'PalsKicked', list };
  if (sign.type === 'watch-ack' && sign.refused !== undefined)
    return { type: 'PalsRefused', list, reason: sign.refused };
  const update = sign.type === 'fact' ? palsEffect(sign) : undefined;
  return update && { type: 'PalChanged', ...update };
}

export function overlayInput(sign: Sign): Input<Body> | undefined {
  if (sign.type === 'kick') return { type: 'OverlayKicked' };
  if (sign.type === 'watch-ack' && sign.refused !== undefined) return { type: 'OverlayRefused', reason: sign.refused };
  const update = sign.type === 'fact' ? overlayEffect(sign) : undefined;
  return update && { type: 'NeighborChanged', ...update };
}

function palsEffect({ mark, data }: Fact): { readonly change: PalChange; readonly peer: PeerId } | undefined {
  if (mark !== 'pals-effect' || typeof data !== 'object' || data === null) return undefined;
  const { type, peer } = data as Readonly<Record<string, unknown>>;
  return PAL_CHANGES.includes(type) && isPeerId(peer) ? { change: type as PalChange, peer } : undefined;
}

function overlayEffect({ mark, data }: Fact): { readonly change: NeighborChange; readonly peer: PeerId } | undefined {
  if (mark !== 'overlay-effect' || typeof data !== 'object' || data === null) return undefined;
  const { type, peer } = data as Readonly<Record<string, unknown>>;
  return (type === 'up' || type === 'down') && isPeerId(peer) ? { change: type, peer } : undefined;
}
