/**
 * Maps each device of a group to the person whose messages it writes. By the membership rules, a new device belongs to
 * a person only after two statements: the person's claim, and the device's `agree`. The device's messages can arrive
 * between the two. An app would then get them twice: first with the device as a person of its own, and again under the
 * real person. To avoid that, the claim alone is enough here. That gives the claimant no new power, because a device
 * that was admitted only by that person's claims agrees automatically. Sans-I/O.
 */
import { claimantOf, isUnanswered } from '../../groups/membership/grants.ts';
import type { Grant } from '../../groups/membership/grants.ts';
import type { MembershipLog } from '../../groups/membership/membership-log.ts';
import type { PeerId } from '../../base/ids.ts';

/**
 * A cache, keyed by a group's list of grants. It covers the new devices that a person has admitted as their own, but
 * that have not signed their agreement yet, and maps each to that person's id.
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
  // If several people have claimed a device, it maps to the one whose grant comes first in the list. The grants are
  // reversed because a Map keeps the last value for a key.
  return new Map(claimed.reverse().map((grant) => [grant.device, devices.get(claimantOf(grant))!]));
}
