/** Tells the outbox for which backups to keep records, and takes the records of friends and trust among those. */
import type { BackupsPort } from '../../../base/backup-records.ts';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import type { RunningAgent } from '../../groups/invites/running-agent-interface.ts';
import { FRIEND, HAS_DEVICE_LISTS, ORIGIN, type BackupOrigin, type MeCommand } from '../device-linking-agent.ts';
import type { DeviceLinking } from '../device-linking.ts';
import type { KnownDevices } from '../signed-device-lists.ts';
import type { LaterTrust } from './later-trust.ts';

/** `linking` and `laterTrust` are loaded on each device that has made a backup, or has come from one */
export function laterRecords(
  app: RunningAgent,
  our: PeerId,
  linking: () => DeviceLinking | undefined,
  laterTrust: () => LaterTrust | undefined,
): BackupsPort {
  const recovery = (app.peek(ORIGIN) as BackupOrigin | undefined)?.recovery;
  const command = (one: MeCommand): Promise<void> => app.poke('command', one);
  let hasFriends = app.peek(HAS_DEVICE_LISTS) === our;
  return {
    readers: () => linking()?.backupReaders,
    restore: () => (recovery === null ? 'without-key' : recovery && 'with-key'),
    recoveryKey: () => recovery ?? undefined,
    hasFriends: () => hasFriends,
    deviceLists: () =>
      new Map([...(app.peek('/') as ReadonlyMap<string, unknown>)].filter(([key]) => key.startsWith(FRIEND))),
    trust: () => laterTrust()?.record,
    savingTrust: () => linking()?.trust.pending,
    async takeFriends(lists, trust) {
      if (hasFriends) return true;
      try {
        // Each is verified as if its friend had sent it, so a stolen device cannot make one up.
        for (const data of lists) {
          const peer: unknown = (Object(data) as Partial<KnownDevices>).inside?.[0];
          if (isPeerId(peer)) await command({ type: 'list', peer, data });
        }
        await laterTrust()?.take(trust);
        await command({ type: 'save', key: HAS_DEVICE_LISTS, value: our });
        hasFriends = true;
      } catch {
        // The node reports a failed disk, and the outbox tries again.
      }
      return hasFriends;
    },
  };
}
