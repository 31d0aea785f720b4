/**
 * Delivers a rumor that was set aside as unknown (quarantined), and that this version of the app can read. The agent
 * may have received it before in undecoded form, under the mark `gossip-unknown`.
 */
import type { Bowl, Effect, Effects, Sign } from '../../base/agent.ts';
import type { RumorId } from '../../base/ids.ts';
import { NOT_ACCEPTED } from '../../marks/reserved-paths.ts';
import type { Input } from '../core/inputs-and-effects.ts';
import { eventEffect, notForwarded } from '../effects/event-effects.ts';
import { POISON } from '../effects/own-events.ts';
import type { Body, ShownData } from '../rumor/decode-body.ts';
import type { RumorValidator } from '../rumor/rumor-validator.ts';
import { readEntry } from './quarantine-entries.ts';
import { QUARANTINE_KEYS } from './reserved-names.ts';

type OwnEffects = (bowl: Bowl) => readonly Effect[];

interface ReleasePort {
  readonly run: {
    step(input: Input<Body>, bowl: Bowl): readonly Effect[];
    deliver(id: RumorId, shown: ShownData, hops: number, bowl: Bowl, own: OwnEffects, replayed: boolean): Effects;
  };
  readonly validator: RumorValidator;
  /** Whether a rumor has stayed at this node for good, since `accept` could not judge it when it came. */
  readonly mayHoldUp: boolean;
}

export function releaseQuarantined(
  id: RumorId,
  sign: Sign,
  { run, validator, mayHoldUp }: ReleasePort,
  bowl: Bowl,
): Effects {
  const entry = readEntry(id, bowl.saved.get(QUARANTINE_KEYS.of(id)), bowl.limits.maxPayloadBytes);
  if (entry === undefined) return undefined;
  const read: OwnEffects = (now) => run.step({ type: 'QuarantineRead', id }, now);
  if (sign === POISON) return read(bowl);
  const released = validator.release(id, entry.rumor, bowl);
  if (released === undefined) return [...read(bowl), eventEffect({ name: NOT_ACCEPTED, peer: bowl.src })];
  const { shown, refusal } = released;
  const notice: Effect[] = [];
  if (refusal !== undefined) notice.push({ type: 'report', report: refusal });
  else if (mayHoldUp && entry.hops > 0) notice.push(notForwarded(shown.mark));
  return run.deliver(id, shown, 0, bowl, (now) => [...read(now), ...notice], true);
}
