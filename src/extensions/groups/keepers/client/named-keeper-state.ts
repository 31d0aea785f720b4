/** The state of a group at the keepers that the app has named. */
import type { GroupShell } from '../../core/group-shell.ts';

type Shell = Pick<GroupShell, 'core' | 'port'>;

/** A group that never had another device asks no keeper, and neither does a device that was removed. */
export function usesNamedKeepers({ core, port }: Shell): boolean {
  if (port.keepers.named.size > 0) return core.keepers.isAsking;
  return port.keepers.unmet.length > 0 && core.membership.isIn && core.members.members.size > 1;
}

export function isKeeperAway(shell: Shell): boolean {
  const { outside, named } = shell.core.keepers;
  return usesNamedKeepers(shell) && !outside.some(({ keeper, states }) => states && named.includes(keeper));
}
