/** Translates the effects of the gossip core into the effects that the host performs. */
import {
  forget,
  kick,
  leave,
  poke,
  refuse,
  rest,
  save,
  wait,
  watch,
  type Bowl,
  type Effect,
} from '../../base/agent.ts';
import { isOwnDevice } from '../../base/own-devices.ts';
import { withSignature } from '../../marks/define-marks.ts';
import { GOSSIP_RUMOR, RUMORS_PATH } from '../../marks/reserved-paths.ts';
import { FORBIDDEN } from '../core/hear-tell-enforcement.ts';
import type { GossipEffect } from '../core/inputs-and-effects.ts';
import { bytesOf, type Body } from '../rumor/decode-body.ts';
import { passedRumor } from '../../marks/rumor-format.ts';
import { heldValue } from '../saved/held-rumor-format.ts';
import {
  CONFIG_KEY,
  HEAR_WIRES,
  HELD_KEYS,
  OVERLAY_WIRE,
  PALS_WIRES,
  PASS_WIRES,
  QUARANTINE_KEYS,
  timerWire,
} from '../saved/reserved-names.ts';
import { COUNTED } from './reports.ts';

/** An answer is for its subscriber alone, also if that is another device of the user. */
const NOBODY = new Uint8Array(0);
const PALS_AGENT = 'pals';
const OVERLAY_AGENT = 'overlay';

export function hostEffect(effect: GossipEffect<Body>, bowl: Bowl): Effect {
  const { our, agent } = bowl;
  switch (effect.type) {
    case 'WatchPals':
      return watch(PALS_WIRES.of(effect.list), our, PALS_AGENT, `/${effect.list}`);
    case 'WatchOverlay':
      return watch(OVERLAY_WIRE, our, OVERLAY_AGENT, `/${effect.role}/${agent}`);
    case 'LeaveOverlay':
      return leave(OVERLAY_WIRE, our, OVERLAY_AGENT);
    case 'Watch':
      return watch(HEAR_WIRES.of(effect.peer), effect.peer, agent, RUMORS_PATH);
    case 'Leave':
      return leave(HEAR_WIRES.of(effect.peer), effect.peer, agent);
    case 'SetTimer':
      return wait(timerWire(effect.timer), effect.delayMs);
    case 'CancelTimer':
      return rest(timerWire(effect.timer));
    case 'Kick':
      return kick([RUMORS_PATH], effect.peer, effect.reason);
    case 'Refuse':
      return refuse(effect.reason);
    case 'Reconsider':
      return { type: 'reconsider', paths: [RUMORS_PATH], ...(effect.peer !== undefined && { peer: effect.peer }) };
    case 'Pass':
      return poke(
        PASS_WIRES.of(effect.id),
        effect.to,
        agent,
        GOSSIP_RUMOR,
        passedRumor(bytesOf(effect.body), effect.hops),
      );
    case 'SaveHeld':
      return save(HELD_KEYS.of(effect.id), heldValue(effect, bowl));
    case 'ForgetHeld':
      return forget(HELD_KEYS.of(effect.id));
    case 'SaveQuarantined':
      return saveQuarantined(effect, bowl);
    case 'ForgetQuarantined':
      return forget(QUARANTINE_KEYS.of(effect.id));
    case 'SaveConfig':
      return save(CONFIG_KEY, effect.config);
    default:
      return rumorEffect(effect, bowl);
  }
}

function saveQuarantined(effect: Extract<GossipEffect<Body>, { type: 'SaveQuarantined' }>, bowl: Bowl): Effect {
  const { id, order, from, body, mayHaveHops } = effect;
  const hops = Math.max(bowl.seen(id)?.hops ?? 0, mayHaveHops ? 1 : 0);
  return save(QUARANTINE_KEYS.of(id), { order, from, hops, rumor: bytesOf(body) });
}

type RumorEffect = Extract<
  GossipEffect<Body>,
  { type: 'Relay' | 'Remember' | 'Publish' | 'Answer' | 'Deliver' | 'ReportConfig' | 'ReportPublished' | 'Notice' }
>;

/** Translates the effects that only wrappers may return to the host. */
function rumorEffect(effect: RumorEffect, bowl: Bowl): Effect {
  const { our, seen, isFollowed } = bowl;
  switch (effect.type) {
    case 'Relay': {
      const { maxHops, isSilent, isDiscreet, isPublic } = effect;
      return { type: 'relay', maxHops, isSilent, isDiscreet, isPublic };
    }
    case 'Remember': {
      const { id, hops, delivered, relayed } = effect;
      return { type: 'remember', id, hops, delivered, relayed };
    }
    case 'Publish': {
      const { id, hops, body, from, had, isHidden } = effect;
      const publish: Effect = { type: 'publish', id, body: bytesOf(body), hops, had, isHidden };
      if (body.readers !== undefined) return { ...publish, readers: body.readers };
      return from === our ? publish : { ...publish, from };
    }
    case 'Answer': {
      const { to, id, body, hops } = effect;
      const flag = isOwnDevice(to, bowl) ? { names: NOBODY, isLastHop: effect.isLastHop === true } : undefined;
      return { type: 'answer', to, id, body: bytesOf(body), hops, ...(body.load && { load: body.load }), ...flag };
    }
    case 'Deliver': {
      const { id, from, body } = effect;
      return {
        type: 'deliver',
        wire: RUMORS_PATH,
        sign: withSignature({ type: 'fact', ...body.shown, id }, body.shown.signature),
        src: from,
        bytes: bytesOf(body).length,
      };
    }
    case 'ReportConfig':
      return { type: 'report', report: { type: 'config', config: effect.config } };
    case 'ReportPublished': {
      if (isFollowed === false) return COUNTED.published;
      const { id, hops, body, passed, refused } = effect;
      return {
        type: 'report',
        report: {
          type: 'published',
          rumor: {
            id,
            ...body.shown,
            hops,
            src: our,
            sent: [],
            refused: refused.map((peer) => ({ peer, reason: FORBIDDEN })),
            passed,
            known: seen(id) !== undefined,
          },
        },
      };
    }
    case 'Notice':
      return { type: 'report', report: { type: 'event', event: effect.event } };
  }
}
