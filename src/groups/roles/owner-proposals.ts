/** Lists the proposals of a new owner that this device's user could still accept, by proposed person. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { Proposal } from '../group-types.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { peopleIn } from '../membership/devices-by-person.ts';
import { memoizedPerState } from './membership-keyed-cache.ts';

/** A proposal of a new owner that this device's user could accept. */
export interface OpenProposal extends Proposal {
  /** The id of the `succession` statement. */
  readonly statement: string;
}

export const openProposalsOf: (members: MembershipLog) => readonly OpenProposal[] = memoizedPerState((members) => {
  const { proposals } = members.roles!;
  const people = proposals.length === 0 ? [] : peopleIn(members);
  const personOf = (device: PeerId) => people.find(({ inside }) => inside.includes(device));
  return proposals.flatMap(({ id: statement, owner: device, by: signer, isRival }) => {
    // Look up the person who signed the proposal by all the devices that they have ever had in the group, including
    // removed ones. Other members may have accepted the proposed owner before the signing device was removed. If
    // that removal also revoked the device's admission, it belongs to nobody here, and its own id stands in.
    const [owner, by] = [personOf(device), people.find(({ devices }) => devices.includes(signer))];
    return owner ? { statement, person: owner.id, name: owner.name, by: by?.id ?? signer, isRival } : [];
  });
});

/**
 * Lists the proposals of a new owner that the user could still accept, one for each proposed person. If several
 * statements propose the same person, only the last of them is listed. That is the statement which the user accepts by
 * choosing this person.
 */
export const proposalsOf: (members: MembershipLog) => readonly Proposal[] = memoizedPerState((members) => {
  const pairs = openProposalsOf(members).map(({ statement: _id, ...proposal }) => [proposal.person, proposal] as const);
  return [...new Map(pairs).values()];
});
