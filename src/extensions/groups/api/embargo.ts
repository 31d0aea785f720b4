/**
 * Keeps new data on this device while a removal waits for keepers. Until the key rotates, every member and every keeper
 * would pass them on to the device that is being removed, so none of them gets any.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { GroupShell } from '../core/group-shell.ts';

/** @param remove reads the keepers and signs. The embargo lasts from its first call of `onWait` to its end */
export async function withEmbargo<T>(
  groups: readonly { readonly shell: GroupShell }[],
  devices: () => readonly PeerId[],
  remove: (onWait: () => void) => Promise<T>,
): Promise<T> {
  // An upgrade can replace a group's shell during the wait.
  const shells = new Set<GroupShell>();
  try {
    return await remove(() => {
      for (const { shell } of groups) {
        shells.add(shell);
        shell.embargoes.add(devices);
      }
    });
  } finally {
    for (const shell of shells) {
      shell.embargoes.delete(devices);
      // A core that has failed greets its neighbours anew, which also resumes anti-entropy.
      shell.command(({ sync }) => sync.resume()).catch(() => undefined);
    }
  }
}
