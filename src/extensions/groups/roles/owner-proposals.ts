/** Lists the proposals of a new owner that this device's user could still accept, by proposed person. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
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
    // Include removed devices: others may have followed the proposal before its signer was removed. If the admission is
    // void, too, the device's own id stands in.
    const [owner, by] = [personOf(device), people.find(({ devices }) => devices.includes(signer))];
    return owner ? { statement, person: owner.id, name: owner.name, by: by?.id ?? signer, isRival } : [];
  });
});

/** One proposal for each proposed owner: the last, which is the one that `follow` accepts. */
export const proposalsOf: (members: MembershipLog) => readonly Proposal[] = memoizedPerState((members) => {
  const pairs = openProposalsOf(members).map(({ statement: _id, ...proposal }) => [proposal.person, proposal] as const);
  return [...new Map(pairs).values()];
});
