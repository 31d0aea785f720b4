/** Waits until the relay has a change of the members. Before that, the change holds only on this device. */
import type { GroupCore } from '../core/group-core.ts';
import type { Group } from '../group-types.ts';
import { usesNamedKeepers } from '../keepers/client/named-keeper-state.ts';
import { isFull } from '../keepers/client/remote-store-state.ts';
import { shownGroupOf } from './group-internals.ts';
import { syncUntil } from './sync-until.ts';

/** Exchanges the membership log with the relay. @returns `false` if that has stalled */
export async function syncMembers(group: Group): Promise<boolean> {
  const { shell } = shownGroupOf(group);
  await shell.command(({ keepers, nowMs }) => keepers.run((sync) => sync.hurry(nowMs, 'roll')));
  return (await syncUntil(shell, (core) => !usesNamedKeepers(shell) || hasMembers(core) || undefined)) === true;
}

/** A full relay refuses the upload. The sealed boxes carry the removal, too, if its reserve had room for them. */
function hasMembers({ keepers }: GroupCore): boolean {
  const stores = keepers.connected.filter(({ keeper }) => keepers.named.includes(keeper));
  return stores.some((store) => keepers.isReadable(store.keeper) || (isFull(store) && keepers.hasBoxes(store.keeper)));
}
