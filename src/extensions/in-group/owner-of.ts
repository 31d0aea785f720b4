/**
 * Maps each device of a group to the person to whom apps attribute its messages. By the membership rules, a new device
 * belongs to a person only after two statements: the person's claim of the device, and the device's `agree`. If the
 * device's messages arrived between the two, an app would get them twice: first with the device as a separate person,
 * and again under the real person. To avoid that, this module attributes them to the person as soon as the claim
 * arrives. That person gains nothing by this, because a device that was admitted only by that person's claims signs
 * `agree` automatically anyway. Sans-I/O.
 */
import { claimantOf, isUnanswered, type Grant } from '../groups/membership/grants.ts';
import type { MembershipLog } from '../groups/membership/membership-log.ts';
import type { PeerId } from '../../base/ids.ts';

/** A cache by list of grants: the person of each admitted device that has yet to sign its agreement. */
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
  // Reversed, so that a device's first grant wins.
  return new Map(claimed.reverse().map((grant) => [grant.device, devices.get(claimantOf(grant))!]));
}
