/** Gives an agent's `onAgent` the messages that an earlier version without that handler has left unread. */
import { forget, type Bowl, type Effect, type Effects, type Rumor, type Sign, type Wire } from '../../base/agent.ts';
import { laggedEvent } from '../../base/loss-events.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import { eventEffect } from '../effects/event-effects.ts';
import { POISON, savedDelivery } from '../effects/own-events.ts';
import { keyOf, restoreMessage, restoreMessages } from './saved-message-format.ts';

/** One event for each, on the wire of its key. */
export function inheritedDeliveries(marks: MarkCodec, { saved }: Bowl): readonly Effect[] {
  const restored = restoreMessages(saved, marks);
  const count = restored.filter(({ message }) => message === undefined).length;
  const effects = restored.map(({ number, message }) =>
    message === undefined ? forget(keyOf(number)) : savedDelivery(keyOf(number), message.id, message.src),
  );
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
