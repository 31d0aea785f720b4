/**
 * The person whose messages a device writes. A new device joins its owner's person once it agrees, and messages can
 * arrive before that statement. An app would get their copies twice, so here the owner's grant is enough. That gives
 * the owner no new power: a device whose only grants are such ones agrees by itself. Pure.
 */
import { claimantOf, isUnanswered } from '../../groups/membership/grants.ts';
import type { Grant } from '../../groups/membership/grants.ts';
import type { MembershipLog } from '../../groups/membership/membership-log.ts';
import type { PeerId } from '../../base/ids.ts';

/** For each list of grants: the owners of the devices that have yet to agree. */
const found = new WeakMap<readonly Grant[], ReadonlyMap<PeerId, PeerId>>();

export function ownerOf({ members, grants }: Pick<MembershipLog, 'members' | 'grants'>, device: PeerId): PeerId {
  if (!found.has(grants)) found.set(grants, claimsIn(grants));
  const person = members.get(device)?.person ?? device;
  return found.get(grants)!.get(person) ?? person;
}

function claimsIn(grants: readonly Grant[]): ReadonlyMap<PeerId, PeerId> {
  const devices = new Map(grants.map(({ id, device }) => [id, device]));
  const settled = new Set(grants.filter((grant) => !isUnanswered(grant)).map(({ device }) => device));
  const claimed = grants.filter(({ device }) => !settled.has(device));
  // The first grant of a device counts.
  return new Map(claimed.reverse().map((grant) => [grant.device, devices.get(claimantOf(grant))!]));
}
