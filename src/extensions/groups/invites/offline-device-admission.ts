/**
 * Adds another device of the same person to a group, working only on a saved copy of the group's membership log,
 * without opening the group or contacting its members. A device that is already a member signs the new device's grant.
 * Backups and personal links use this module.
 */
import { concat } from '../../../base/util/concat.ts';
import { contextOf, type GroupCredentials } from '../keys/group-credentials.ts';
import { protocolOf } from '../group-chunk.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { signed } from '../keys/keyring.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Identity } from '../../../transport/identity.ts';

/** Evaluates a saved membership log, as the device `our` sees it. */
export function membersOf(group: GroupCredentials, our: PeerId, statements: readonly Uint8Array[]): MembershipLog {
  const members = protocolOf(group).membership(our, group.creator);
  members.merge(statements);
  return members;
}

/**
 * Signs the new device's grant and its `agree`.
 * @param by a member. Otherwise nothing is signed
 * @param name for the device, until it signs a profile
 * @param after as in {@link MembershipLog.admit}
 * @returns the given statements, followed by the new ones
 */
export function admitOffline(
  statements: readonly Uint8Array[],
  group: GroupCredentials,
  by: Identity,
  device: Pick<Identity, 'id' | 'sign'>,
  name: string,
  after?: number,
): readonly Uint8Array[] {
  const context = contextOf(group);
  const signBy = (who: typeof device, statement: object): Uint8Array =>
    signed(who.id, (bytes) => who.sign(concat([context, bytes])), statement);
  const inside = membersOf(group, by.id, statements);
  if (!inside.isIn(by.id) || inside.isIn(device.id)) return statements;
  const { person } = inside.members.get(by.id)!;
  const adds = inside.admit(device.id, true, name, false, after);
  const added = [...statements, ...Array.from(adds, (one) => signBy(by, one))];
  // Only the first statement, the `agree`, is signed here. A running node signs its profile itself.
  const [agreement] = membersOf(group, device.id, added).introduce({ person, name }, () => new Uint8Array(32));
  return agreement === undefined ? added : [...added, signBy(device, agreement)];
}
