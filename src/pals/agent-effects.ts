/**
 * Maps the effects of the friend graph's state machine to agent effects, and loads its records, which are saved under
 * one key per peer.
 */
import { fact, forget, poke, refuse, save, wait, type Effect } from '../base/agent.ts';
import { assertNever } from '../base/errors.ts';
import { isPeerId, type PeerId } from '../base/ids.ts';
import type { PalRecord, PalsEffect } from './core/types.ts';
import { EFFECT, GESTURE, HELLO, PALS } from './messages.ts';

const PREFIX = '/pal/';

export function toEffect(effect: PalsEffect): Effect {
  switch (effect.type) {
    case 'SendGesture':
      return poke(`/gesture/${effect.gesture.seq}`, effect.to, PALS, GESTURE, effect.gesture);
    case 'SendHello':
      return poke('/hello', effect.to, PALS, HELLO, effect.hello);
    case 'SetTimer':
      return wait(`/retry/${effect.peer}`, effect.delayMs);
    case 'Emit':
      return fact(
        [effect.event.type === 'meet' || effect.event.type === 'part' ? '/targets' : '/leeches'],
        EFFECT,
        effect.event,
      );
    case 'Notify':
      return {
        type: 'report',
        report: { type: 'event', event: { name: `pal:${effect.notice.type}`, peer: effect.notice.peer } },
      };
    case 'Save':
      return save(PREFIX + effect.peer, effect.record);
    case 'Forget':
      return forget(PREFIX + effect.peer);
    case 'Refuse':
      return refuse(effect.reason);
    default:
      return assertNever(effect);
  }
}

export function* savedPals(saved: ReadonlyMap<string, unknown>): Generator<readonly [PeerId, PalRecord]> {
  for (const key of saved.keys()) {
    const peer = key.slice(PREFIX.length);
    if (key.startsWith(PREFIX) && isPeerId(peer)) yield [peer, saved.get(key) as PalRecord];
  }
}
