/** A change of the members as data, which the bar saves before it waits, and a later page can carry out. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { GivenRole, Standing } from './page-people.ts';

/** `id` is the person whom it concerns. */
export type MemberChange = (
  | { readonly type: 'setRole' | 'inviteAgain'; readonly id: PeerId; readonly role: GivenRole }
  | { readonly type: 'remove' | 'endLink' | 'handOver' | 'follow'; readonly id: PeerId }
  | { readonly type: 'endOwnLinks' | 'endOtherDevices' | 'takeOver' | 'leave'; readonly id: PeerId | undefined }
) & {
  /** Whether the user has agreed that absent members may lose changes. */
  readonly force?: boolean;
};

export type SavedChange = MemberChange & {
  /** Random. */
  readonly key: string;
  /** What the user saw when they decided. */
  readonly basis: readonly string[];
};

/** The facts whose change would make the user decide anew: the person's invitations, their role, or the owner. */
export function basisOf({ type, id }: MemberChange, { people }: Pick<Standing, 'people'>): readonly string[] {
  const person = people.find((one) => one.id === id);
  const invitations = person?.invitations ?? [];
  if (type === 'setRole') return [...invitations, `role ${person?.role}`];
  if (type !== 'handOver' && type !== 'takeOver' && type !== 'follow') return invitations;
  return [...invitations, `owner ${people.find(({ role }) => role === 'owner')?.id}`];
}

/** Whether only the page that began it can make it: the user must see the new link, or agree to what leaving loses. */
export function needsUser({ type }: MemberChange): boolean {
  return type === 'inviteAgain' || type === 'leave';
}

/** What a later page does with a change: nothing if it is `done`, and tell the user if it is `outdated`. */
export function fateOf(change: SavedChange, standing: Pick<Standing, 'people'>): 'due' | 'done' | 'outdated' {
  const { type, id, basis } = change;
  const person = standing.people.find((one) => one.id === id);
  if (needsUser(change)) return 'outdated';
  if (person === undefined && (type === 'remove' || type === 'endLink' || type === 'setRole')) return 'done';
  if (type === 'setRole' && person?.role === change.role) return 'done';
  if ((type === 'handOver' || type === 'takeOver' || type === 'follow') && person?.role === 'owner') return 'done';
  return basisOf(change, standing).every((fact) => basis.includes(fact)) ? 'due' : 'outdated';
}
