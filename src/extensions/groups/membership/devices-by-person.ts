/** Groups the devices of a membership log by person. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { claimantOf, isUnanswered } from './grants.ts';
import { isLink } from './personal-links.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import type { MembershipLog, MemberRole } from './membership-log.ts';

/** The roles, from the highest to the lowest. */
export const RANKS: readonly MemberRole[] = ['owner', 'admin', 'member', 'reader'];

/** Every person who is or was in the group. A suspended device shows as out, since its removal will be repeated. */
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
    // A device that joined by itself, and was claimed later, keeps the role that it had.
    const roles = inside.map((device) => log.roles?.roleOf(device));
    const role = RANKS.find((one) => roles.includes(one));
    const hasLink = inside.some((device) => isLink(log, device));
    return { id, name: log.nameOf(id), isIn, role, devices, inside, reassigned, ...(hasLink && { hasLink }) };
  });
}

/**
 * Maps each claimed device that has signed no profile to the person who claims it. A device with a profile decides for
 * itself, so nobody can claim the messages of another.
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
