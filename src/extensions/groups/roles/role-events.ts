/** Derives the events about roles from the differences between two states of a membership log. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { GroupEvent } from '../group-types.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { openProposalsOf, type OpenProposal } from './owner-proposals.ts';

/** A snapshot of the fields of a membership log from which the app's events about roles are derived. */
export interface RoleState extends Pick<MembershipLog, 'members' | 'grants' | 'suspended'> {
  readonly proposals: readonly OpenProposal[];
}

export function stateOf(log: MembershipLog): RoleState {
  const { members, grants, suspended } = log;
  return { members, grants, suspended, proposals: openProposalsOf(log) };
}

export function eventsBetween(before: RoleState, now: RoleState): readonly GroupEvent[] {
  const known = new Set(before.proposals.map(({ statement }) => statement));
  const proposals = now.proposals.filter(({ statement }) => !known.has(statement));
  const reason = 'this person is back, because their remover had lost the role for that. Remove them again';
  return [
    ...proposals.flatMap(eventsOf),
    ...returned(before, now).map((person): GroupEvent => ({ name: 'removal-undone', person, reason })),
  ];
}

function eventsOf({ person, by, isRival }: OpenProposal): readonly GroupEvent[] {
  const proposal: GroupEvent = {
    name: 'proposal',
    person,
    reason: 'this person is proposed as the owner. To accept that, call group.follow()',
  };
  const reason = 'handed the group over twice, to different people. Members may follow different owners';
  return isRival ? [{ name: 'two-faced', person: by, reason }, proposal] : [proposal];
}

/** People with a device whose removal stopped counting. Suspended devices are left out: the writer reports those. */
function returned(before: RoleState, now: RoleState): readonly PeerId[] {
  const ended = new Set(before.grants.flatMap(({ id, isOpen }) => (isOpen ? [] : id)));
  const back = now.grants
    .filter(({ id, device, isOpen }) => isOpen && ended.has(id) && before.members.get(device)?.isIn === false)
    .flatMap(({ device }) => (now.suspended.includes(device) ? [] : (now.members.get(device)?.person ?? [])));
  return [...new Set(back)];
}
