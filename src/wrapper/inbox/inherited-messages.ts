/** Gives an agent's `onAgent` the messages that an earlier version without that handler has left unread. */
import { forget, type Bowl, type Effect, type Effects, type Rumor, type Sign, type Wire } from '../../base/agent.ts';
import { laggedEvent } from '../../base/loss-events.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import { eventEffect } from '../effects/event-effects.ts';
import { POISON, savedDelivery } from '../effects/own-events.ts';
import { dropIfBlockedSince } from '../saved/block-horizon.ts';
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
  bowl: Bowl,
  deliver: (message: Rumor, own: () => readonly Effect[]) => Effects,
): Effects {
  if (sign === POISON || !bowl.saved.has(wire)) return forget(wire);
  const { message, blockEpoch } = restoreMessage(wire, bowl.saved.get(wire), marks);
  if (message === undefined) return forget(wire);
  const dropped = dropIfBlockedSince(blockEpoch, message, bowl, hostOf(bowl).inbox);
  return dropped === undefined ? deliver(message, () => [forget(wire)]) : [forget(wire), ...dropped];
}
