/**
 * Maps a device to the person whose messages it writes. A new device joins its owner's person once it signs its
 * agreement, but its messages can arrive before that statement. An app would then get them twice, so here the owner's
 * grant is enough. That gives the owner no new power: a device with only such grants agrees automatically. Sans-I/O.
 */
import { claimantOf, isUnanswered } from '../../groups/membership/grants.ts';
import type { Grant } from '../../groups/membership/grants.ts';
import type { MembershipLog } from '../../groups/membership/membership-log.ts';
import type { PeerId } from '../../base/ids.ts';

/**
 * A cache, keyed by a group's list of grants. It maps each new device that has not yet signed its agreement to join a
 * person to the id of that person.
 */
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
  // Reverse the grants, because a Map keeps the last value for a key, and a device's first grant must win.
  return new Map(claimed.reverse().map((grant) => [grant.device, devices.get(claimantOf(grant))!]));
}
