/** Gives an agent's `onAgent` the messages that an earlier version without that handler has left unread. */
import { forget, type Bowl, type Effect, type Effects, type Rumor, type Sign, type Wire } from '../../base/agent.ts';
import { laggedEvent } from '../../base/loss-events.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import { GOSSIP_RUMOR } from '../../marks/reserved-paths.ts';
import { eventEffect } from '../effects/event-effects.ts';
import { keyOf, restoreMessage, restoreMessages } from './saved-message-format.ts';

/** Takes the place of a message on which the process has died too often. */
const POISON: Sign = { type: 'fact', mark: 'poison', data: null };

/** One event for each, on the wire of its key. */
export function inheritedDeliveries(marks: MarkCodec, { saved }: Bowl): readonly Effect[] {
  const restored = restoreMessages(saved, marks);
  const count = restored.filter(({ message }) => message === undefined).length;
  const effects = restored.map(({ number, message }): Effect => {
    if (message === undefined) return forget(keyOf(number));
    const sign: Sign = { type: 'fact', mark: GOSSIP_RUMOR, data: null };
    const ifPoison = { sign: POISON, detail: { id: message.id }, isNew: true };
    return { type: 'deliver', wire: keyOf(number), sign, src: message.src, bytes: 0, ifPoison };
  });
  return count === 0 ? effects : [...effects, eventEffect(laggedEvent('no-listener', { count }))];
}

export function deliverInherited(
  wire: Wire,
  sign: Sign,
  marks: MarkCodec,
  { saved }: Bowl,
  deliver: (message: Rumor, own: () => readonly Effect[]) => Effects,
): Effects {
  const message = sign !== POISON && saved.has(wire) ? restoreMessage(saved.get(wire), marks) : undefined;
  return message === undefined ? forget(wire) : deliver(message, () => [forget(wire)]);
}
