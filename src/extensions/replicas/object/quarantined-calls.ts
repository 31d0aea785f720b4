/** The calls that an object cannot read: tells the app that it is outdated, and lists those that it may pass on. */
import type { Bowl, Effect } from '../../../base/agent.ts';
import { claimedAuthor } from '../../../marks/define-marks.ts';
import { KNOWN_KINDS } from '../../../marks/rumor-format.ts';
import type { GossipCore } from '../../../wrapper/core/gossip-core.ts';
import type { StaticSettings } from '../../../wrapper/effects/route-effects.ts';
import type { Body } from '../../../wrapper/rumor/decode-body.ts';
import { blockedAuthor } from '../../../wrapper/rumor/rumor-validator.ts';
import { readEntry, readQuarantine, type SavedRumor } from '../../../wrapper/saved/quarantine-entries.ts';
import { QUARANTINE_KEYS } from '../../../wrapper/saved/reserved-names.ts';
import { isOwnDevice } from '../../../base/own-devices.ts';
import { outdated } from './object-events.ts';
import type { OfferPolicy } from './offer-policy.ts';
import type { LoggedCall } from './stored-calls.ts';

/** `outdated`, if calls stay in quarantine after a start. A blocked author's calls do not count. */
export function outdatedAtStart(readable: readonly Pick<SavedRumor, 'id'>[], bowl: Bowl): readonly Effect[] {
  const leaving = new Set(readable.map(({ id }) => id));
  const { entries } = readQuarantine(bowl);
  const staying = entries.find(({ id, rumor }) => !leaving.has(id) && blockedAuthor(rumor, bowl.trust) === undefined);
  return staying === undefined ? [] : [outdated(staying.rumor.mark)];
}

/** Offers exactly the calls that the node forwards on their arrival: those of unknown methods. */
export function quarantinedOffers(
  core: GossipCore<Body>,
  { marks, pinAudience }: StaticSettings,
  policy: OfferPolicy,
  bowl: Bowl,
): readonly LoggedCall[] {
  return core.quarantinedIds.flatMap((id) => {
    const entry = readEntry(id, bowl.saved.get(QUARANTINE_KEYS.of(id)), bowl.limits.maxPayloadBytes);
    if (entry === undefined) return [];
    const { kind, mark: method, payload } = entry.rumor;
    const by = claimedAuthor(payload);
    if (!KNOWN_KINDS.includes(kind) || marks.has(method) || (pinAudience && isOwnDevice(by, bowl))) return [];
    const call = { id, method, payload, count: 0, ...(by !== undefined && { by }) };
    const left = Math.max(entry.hops, bowl.seen(id)?.hops ?? 0);
    // Nobody has verified the author, so the name may only shorten the reach.
    const hops = Math.min(left, policy.reachOf(call, left));
    return hops === 0 ? [] : [{ call, hops }];
  });
}
