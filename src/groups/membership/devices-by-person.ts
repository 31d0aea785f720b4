/** Groups the devices of a membership log by person. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import { claimantOf, isUnanswered } from './grants.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import type { MembershipLog, MemberRole } from './membership-log.ts';

/** The roles, from the highest to the lowest. */
export const RANKS: readonly MemberRole[] = ['owner', 'admin', 'member', 'reader'];

/**
 * Every person who is or was in the group. A removed device can formally become a member again, as when the member who
 * removed it was removed concurrently, which invalidates the first removal. This list still shows such a device as
 * removed, since one of the remaining members will automatically sign a new removal of it.
 */
export function peopleIn(log: MembershipLog): readonly KnownPerson[] {
  const people = new Map<PeerId, { isIn: boolean; devices: PeerId[] }>();
  const claimed = claimedIn(log);
  const { suspended } = log;
  const isActive = (device: PeerId): boolean => log.isIn(device) && !suspended.includes(device);
  for (const { device, person: own } of log.members.values()) {
    if (log.isSpare(device)) continue;
    const person = claimed.get(device) ?? own;
    const found = people.get(person) ?? { isIn: false, devices: [] };
    people.set(person, found);
    found.isIn ||= isActive(device);
    found.devices.push(device);
  }
  return [...people].map(([id, { isIn, devices }]) => {
    const reassigned = devices.map((device) => log.members.get(device)!).filter(({ former }) => former);
    const inside = devices.filter(isActive);
    // In group protocol v3, one person's devices can have different roles: a device that joined as a separate person
    // keeps its role when another person later adds it as their own device. Report the most privileged of these roles.
    const roles = inside.map((device) => log.roles?.roleOf(device));
    const role = RANKS.find((one) => roles.includes(one));
    return { id, name: log.nameOf(id), isIn, role, devices, inside, reassigned };
  });
}

/**
 * Maps each device with an unconfirmed claim to the person who claims it as their own. Only devices that have signed
 * neither an `agree` nor a profile are included. A device with a profile is already a member in its own right, and
 * including it would let a person pass off that member's messages as their own, just by claiming the device.
 */
function claimedIn(log: MembershipLog): ReadonlyMap<PeerId, PeerId> {
  const { grants } = log;
  const isSilent = (device: PeerId): boolean =>
    !log.hasProfile(device) && grants.every((grant) => grant.device !== device || isUnanswered(grant));
  return new Map(
    grants
      .filter((grant) => isUnanswered(grant) && isSilent(grant.device))
      .map((grant) => [grant.device, grants.find(({ id }) => id === claimantOf(grant))!.device]),
  );
}
