/** Lets a device into a group that does not run, by the word of another one of the same person. Pure. */
import { concat } from '../../../base/util/concat.ts';
import { contextOf } from '../../keys/credentials.ts';
import type { GroupCredentials } from '../../keys/credentials.ts';
import { protocolOf } from '../../group-chunk.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import { signed } from '../../keys/group-crypto.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Identity } from '../../../transport/identity.ts';

/** The members of a group, as one of them sees them. @param roll what members have signed */
export function membersOf(group: GroupCredentials, our: PeerId, statements: readonly Uint8Array[]): MembershipLog {
  const members = protocolOf(group).membership(our, group.creator);
  members.merge(statements);
  return members;
}

/**
 * @param by who is in, or nothing happens
 * @param name for the device, until it says one itself
 * @returns what members have signed, and what these two have to say
 */
export function admitOffline(
  statements: readonly Uint8Array[],
  group: GroupCredentials,
  by: Identity,
  device: Identity,
  name: string,
  nowMs: number,
): readonly Uint8Array[] {
  const context = contextOf(group);
  const signBy = (who: Identity, statement: object): Uint8Array =>
    signed(who.id, (bytes) => who.sign(concat([context, bytes])), statement);
  const inside = membersOf(group, by.id, statements);
  if (!inside.isIn(by.id) || inside.isIn(device.id)) return statements;
  const { person } = inside.members.get(by.id)!;
  const added = [...statements, ...Array.from(inside.admit(device.id, true, name, nowMs), (one) => signBy(by, one))];
  // First it agrees to be a device of that person. A node says the rest itself.
  const [agreement] = membersOf(group, device.id, added).introduce({ person, name }, nowMs, () => new Uint8Array(32));
  return agreement === undefined ? added : [...added, signBy(device, agreement)];
}
