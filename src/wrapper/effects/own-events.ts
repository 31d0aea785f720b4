/** The events that the wrapper queues for itself. */
import type { Effect, Sign, Wire } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { GOSSIP_RUMOR } from '../../marks/reserved-paths.ts';

/** Takes the place of a saved message on which the process has died too often. */
export const POISON: Sign = { type: 'fact', mark: 'poison', data: null };

/** Queues an event on one of the wrapper's own wires, with `src` as its sender. */
export function eventFor(src: PeerId, wire: Wire): Effect {
  return { type: 'deliver', wire, sign: { type: 'fact', mark: 'later', data: null }, src, bytes: 0 };
}

/** Queues the delivery of the message that is saved under the key `wire`. */
export function savedDelivery(wire: Wire, id: RumorId, src: PeerId): Effect {
  const sign: Sign = { type: 'fact', mark: GOSSIP_RUMOR, data: null };
  return { type: 'deliver', wire, sign, src, bytes: 0, ifPoison: { sign: POISON, detail: { id }, isNew: true } };
}
