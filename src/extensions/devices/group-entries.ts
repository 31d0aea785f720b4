/**
 * The entries of the device map (the key-value map that a user's devices replicate) that list the user's groups, and
 * which of the user's devices can run each group.
 */
import { isBytes } from '../../base/util/is-bytes.ts';
import type { PeerContact } from '../groups/invites/group-registry-agent.ts';
import { isWelcome } from '../groups/invites/invite-redemption-client.ts';
import { authorOf, hasValidSignature } from '../groups/keys/keyring.ts';
import { MAX_WELCOMES, type ProvenWelcome } from './friend-device-admission.ts';
import { contextsOf, credentialsOf, isAboveV2, type GroupCredentials } from '../groups/keys/group-credentials.ts';
import type { PeerId } from '../../base/ids.ts';
import { GROUP, NEWER_GROUP, type DeviceMap } from './device-map.ts';

/** A group's entry in the device map. */
export interface GroupEntry extends GroupCredentials {
  readonly name: string;
  /** The user's id in the listed group, which is the id of the user's first device there. */
  readonly person: PeerId;
  /** The id of the private group that the user chose to merge into this one. */
  readonly replaces?: string | undefined;
  /** The member who invited the user. Each device keeps a link to it, and tells it of a lost one. */
  readonly guestOf?: PeerContact;
}

/** The groups in the device map by id, also those of versions that this node does not speak. */
export function groupEntries(map: DeviceMap): ReadonlyMap<string, GroupEntry> {
  return new Map([...map.all<GroupEntry>(GROUP), ...map.all<GroupEntry>(NEWER_GROUP)]);
}

export function groupKey(id: string, group: GroupCredentials): string {
  return (isAboveV2(group) ? NEWER_GROUP : GROUP) + id;
}

/**
 * Reads a friend's answer to a restored device, and keeps the groups in which one of the user's devices has signed.
 * @returns `undefined` if it is malformed
 */
export function provenGroupsIn(
  data: unknown,
  own: readonly PeerId[],
): { readonly groups: readonly GroupEntry[]; readonly isComplete: boolean } | undefined {
  const { groups, isComplete } = (data ?? {}) as Readonly<Record<string, unknown>>;
  if (!Array.isArray(groups) || groups.length > MAX_WELCOMES) return undefined;
  const isProven = (one: unknown): one is ProvenWelcome => {
    if (!isWelcome(one) || one.purpose !== undefined || ![undefined, 1, 2].includes(one.began)) return false;
    const { proof } = one as Partial<ProvenWelcome>;
    return isBytes(proof) && hasValidSignature(contextsOf(one), proof) && own.includes(authorOf(proof));
  };
  const entries = groups.filter(isProven).map((one) => ({ name: one.name, ...credentialsOf(one), person: one.person }));
  return { groups: entries, isComplete: isComplete === true };
}

/** The writes to the device map that delete a group's entry. */
export function withoutGroup(id: string): Readonly<Record<string, null>> {
  return { [GROUP + id]: null, [NEWER_GROUP + id]: null };
}
