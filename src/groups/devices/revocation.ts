/** Revokes a lost device or a backup, in the device group and in every other group, and reports where it could not. */
import { HearsayError } from '../../base/errors.ts';
import type { DeviceGroup } from '../api/group-internals.ts';
import type { PeerId } from '../../base/ids.ts';
import type { BackupGrants } from './backup/backup.ts';
import type { SavedBackup, StillThere } from './me-types.ts';
import type { GroupListSync, OpenedGroup } from './group-list-sync.ts';
import { BACKUP, BACKUPS, ENDED, GROUP, NEWER_GROUP, PAL, VIA } from './device-map.ts';
import type { DeviceMap } from './device-map.ts';
import { withDependentDevices } from './own-devices-to-add-or-remove.ts';

export interface RevocationPort {
  readonly our: PeerId;
  /** The handle of the hidden group of the user's devices. `id` is that group's id. */
  readonly handle: DeviceGroup;
  readonly id: string;
  readonly map: DeviceMap;
  readonly groups: GroupListSync;
  nameOf(device: PeerId): string | undefined;
  /**
   * Schedules another attempt to revoke backups in the groups where their revocation is unfinished. The attempt, a call
   * of {@link Revocation.retry}, is repeated with backoff until it succeeds.
   */
  retrySoon(): void;
}

/**
 * The record of one backup in the key-value map that a user's devices share. A backup contains a signing key that lets
 * a restored device join the user's other devices. The record's name in the map contains the id of the membership
 * statement that authorised that signing key.
 */
interface BackupEntry {
  readonly by: PeerId;
  readonly atMs?: number;
  /**
   * For each group, by group id, the id of the grant that lets the backup's spare key admit a restored device to that
   * group.
   */
  readonly grants?: BackupGrants;
}

/**
 * A backup contains spare keys, which let a restored device into the user's groups. These identifiers serve to find
 * such a key's grant in a group's membership log.
 */
interface KnownGrants {
  readonly grants: BackupGrants | undefined;
  /** The backup's spare key, which is known once the backup has been restored. */
  readonly key: PeerId | undefined;
}

/**
 * A record that a backup still has to be revoked in some groups. It is saved before those groups are changed, so that
 * the revocation can be resumed after a crash or a failure. It stays on this device, and is not replicated to the
 * user's other devices.
 */
interface Unfinished {
  /** The device that made the backup. */
  readonly by: PeerId;
  /**
   * The ids of the groups in which the backup has yet to be revoked, so that it can no longer admit a restored device
   * to them.
   */
  readonly groups: readonly string[];
}

/**
 * The key prefix, in the device group's saved values, for the records of backups that have yet to be revoked in some
 * groups. The backup's id follows it.
 */
const REVOKING = 'revoking/';

/**
 * To revoke a backup that was never restored, a device needs the ids of that backup's grants. The device map lists
 * those ids for at most this many backups of each device (our choice). The limit saves space in that map, where each
 * listed backup takes 70 bytes for every group.
 */
const MAX_DETAILED = 32;

export class Revocation {
  readonly #port: RevocationPort;
  /**
   * The ids of the backups for which a call of `node.me.revoke` is in progress. The background task that completes
   * failed or interrupted revocations skips these backups.
   */
  readonly #inCall = new Set<string>();

  constructor(port: RevocationPort) {
    this.#port = port;
  }

  /**
   * Lists a new backup of this device in the device map, with the ids of its spare key's grants. The user's other
   * devices need those ids to revoke the backup, since the grants themselves are published only when it is restored.
   */
  async recordBackup(grants: BackupGrants, atMs: number): Promise<void> {
    const { our, map, id } = this.#port;
    const ours = [...this.#entries].filter(([, { by, grants: known }]) => by === our && known !== undefined);
    const older = ours.sort(([, a], [, b]) => (b.atMs ?? 0) - (a.atMs ?? 0));
    const kept = older.map(([key, { grants: known, ...rest }], i) => [
      BACKUPS + key,
      i < MAX_DETAILED - 1 ? { ...rest, grants: known } : rest,
    ]);
    const made: BackupEntry = { by: our, atMs, grants };
    await map.write({ ...Object.fromEntries(kept), [BACKUP + our]: grants, [BACKUPS + grants[id]]: made });
  }

  /**
   * The unrevoked backups that any of the user's devices has made, each with the device that made it, for
   * `node.me.backups`.
   */
  get backups(): readonly (SavedBackup & { readonly by: PeerId })[] {
    const { handle, map, id: deviceGroupId, nameOf } = this.#port;
    const { members } = handle.shell!;
    const all = new Map(this.#entries);
    for (const { id, device, under } of members.grants)
      if (members.isSpare(device) && !all.has(id)) all.set(id, { by: under!.device });
    const works = (id: string, { by }: BackupEntry): boolean =>
      members.grants.find((grant) => grant.id === id)?.isOpen ??
      (!members.isRevoked(id) && (members.isIn(by) || map.backupGrantsOf([by], deviceGroupId).includes(id)));
    return [...all]
      .filter((entry) => works(...entry))
      .map(([id, { by, atMs }]) => ({ id, by, device: nameOf(by), atMs }))
      .sort((a, b) => (b.atMs ?? 0) - (a.atMs ?? 0));
  }

  /**
   * The device map's entries for this device's unrevoked backups. Linking this device to the user's other devices
   * replaces its device map with the one that those devices share, so these entries are then copied into the new map.
   */
  get backupEntries(): Readonly<Record<string, unknown>> {
    const { our, map } = this.#port;
    const noted = this.#entries;
    const all = this.backups.map(({ id }) => [BACKUPS + id, { ...noted.get(id), by: our }] as const);
    return { ...Object.fromEntries(all), [BACKUP + our]: map.get(BACKUP + our) ?? null };
  }

  /**
   * Writes to the device map the entries for the backups that this device made before it was linked to the user's other
   * devices.
   */
  adopt(entries: Readonly<Record<string, unknown>>): Promise<void> {
    return this.#port.map.write(entries);
  }

  /**
   * All backups in the device map. Older releases (up to version 5 of the on-disk data format) listed only the last
   * backup of each device, without a time.
   */
  get #entries(): ReadonlyMap<string, BackupEntry> {
    const { map, id } = this.#port;
    const last = [...map.all<BackupGrants>(BACKUP)].flatMap(([by, grants]) =>
      grants[id] === undefined ? [] : [[grants[id], { by: by as PeerId, grants }] as const],
    );
    return new Map([...last, ...map.all<BackupEntry>(BACKUPS)]);
  }

  /**
   * Revokes a backup in all of the user's groups, for `node.me.revoke`. If that fails in some group, the method may be
   * called again with the same id.
   * @returns the groups in which the backup could not be revoked
   */
  async revoke(id: string): Promise<readonly StillThere[]> {
    const { handle, groups } = this.#port;
    const maker = this.#makerOf(id) ?? this.#unfinished.get(id)?.by;
    if (maker === undefined)
      throw new HearsayError('HEARSAY_BAD_BACKUP', {
        field: 'id',
        message: 'You have no backup with this id that still works. `me.backups` lists those that do.',
        value: id,
      });
    const all = await groups.openAll();
    await catchUpWithOnline([{ handle }, ...all]);
    // Look up the backup's grants only now, after syncing with the online members, because the sync may have revealed
    // that somebody has restored a device from the backup. Likewise, only now list the groups that this device is not
    // in, but that the device which made the backup may be in, since the sync may have revealed more of them.
    const [backup, elsewhere] = [this.#grantsOf(id), groups.elsewhere(maker)];
    const intent: Unfinished = { by: maker, groups: all.map((group) => group.id) };
    this.#inCall.add(id);
    try {
      await handle.command((core) => {
        const { key } = backup;
        if (this.#makerOf(id) !== undefined || !this.#unfinished.has(id)) {
          if (key === undefined) core.membership.revoke(id);
          else core.remove([key]);
        }
        // A backup is revoked first in the device group, which this command has just attempted, and then in each of the
        // user's other groups. Save the list of those other groups, so that the revocation can be resumed if it is
        // interrupted. Write the list atomically with the revocation in the device group, since a full disk or a crash
        // may prevent any later write. Save nothing if that revocation was refused, which leaves the backup valid in
        // the device group.
        if (this.#makerOf(id) === undefined) core.save({ [REVOKING + id]: intent });
      });
      const results = await this.#finish(id, intent, all, backup);
      return [...results.flat(), ...elsewhere.map(({ name }) => stillThere(name, 'not-in-group', []))];
    } finally {
      this.#inCall.delete(id);
      if (this.#unfinished.has(id)) this.#port.retrySoon();
    }
  }

  /**
   * Revokes backups in the groups where an earlier attempt failed, or was cut short by a crash.
   * @returns `false` if another retry is needed
   */
  async retry(): Promise<boolean> {
    const due = (): readonly [string, Unfinished][] => [...this.#unfinished].filter(([id]) => !this.#inCall.has(id));
    for (const [id, intent] of due()) {
      const opened = await this.#port.groups.openAll(intent.groups);
      await catchUpWithOnline(opened);
      const results = await this.#finish(id, intent, opened, this.#grantsOf(id));
      // Revocation is being retried in the background, so there is no caller to return a failure to. If a group still
      // accepts the backup, for a reason that another retry cannot fix, emit a warning to the app on that group's
      // handle.
      for (const [i, [still]] of results.entries())
        if (still !== undefined && still.reason !== 'failed')
          opened[i]!.handle?.warn({
            name: 'lost-device',
            reason: `a backup that you revoked still works in this group: ${still.reason}`,
          });
    }
    return due().length === 0;
  }

  /**
   * The backups that the user has revoked, but whose spare key this device has yet to remove from some of the user's
   * groups. Maps each backup's id to a record that lists those groups.
   */
  get #unfinished(): ReadonlyMap<string, Unfinished> {
    const saved = Object.entries(this.#port.handle.saved(REVOKING));
    return new Map(saved.map(([key, intent]) => [key.slice(REVOKING.length), intent as Unfinished]));
  }

  /** The device that made the backup with this id. `undefined` if the id is unknown, or the backup is revoked. */
  #makerOf(id: string): PeerId | undefined {
    return this.backups.find((backup) => backup.id === id)?.by;
  }

  #grantsOf(id: string): KnownGrants {
    const key = this.#port.handle.shell!.members.grants.find((grant) => grant.id === id)?.device;
    return { key, grants: this.#entries.get(id)?.grants };
  }

  /**
   * Revokes a backup in the given groups. The groups in which the backup has yet to be revoked are listed on disk for
   * later retries, and this method then reduces that list to the groups in which this attempt failed.
   * @param opened the groups in which to revoke the backup
   * @returns one array for each of those groups, in the same order. It is empty if the revocation succeeded, and
   *   otherwise says why the backup still has access
   */
  async #finish(
    id: string,
    intent: Unfinished,
    opened: readonly OpenedGroup[],
    backup: KnownGrants,
  ): Promise<readonly StillThere[][]> {
    const results = await Promise.all(opened.map((group) => this.#revokeIn(group, backup)));
    const groups = opened.flatMap((group, i) => (results[i]![0]?.reason === 'failed' ? group.id : []));
    const rest = groups.length === 0 ? undefined : { ...intent, groups };
    // Save which groups are left to retry. If this write fails, the revocation is retried in all of the groups, which
    // at worst rotates a group key once more.
    if (rest?.groups.length !== intent.groups.length)
      await this.#port.handle.command((core) => core.save({ [REVOKING + id]: rest })).catch(() => undefined);
    return results;
  }

  /**
   * Revokes a backup's access to one group, by ending the grant of the spare key that the backup contains.
   * @returns a report for the user if the backup may still have access to the group, and otherwise an empty list
   */
  async #revokeIn(opened: OpenedGroup, { grants, key }: KnownGrants): Promise<StillThere[]> {
    const { name, id, handle } = opened;
    if (handle === undefined) return [stillThere(name, 'failed', [])];
    const { members } = handle.shell!;
    const grant = grants?.[id];
    const device = members.grants.find((one) => one.id === grant || one.device === key)?.device;
    if (device !== undefined) return this.#removeFrom(opened, [device]);
    // Report that the backup cannot be revoked in this group, because this device cannot identify the grant of the
    // backup's spare key. There are two ways to identify it, and both have failed. The spare key itself becomes known
    // only when the backup is restored, which has not happened. And the device map lists the ids of grants only for
    // each device's most recent backups, and this backup is older.
    if (grants === undefined && key === undefined) return [stillThere(name, 'limit', [])];
    if (!handle.protocol.revokesGrants) return grant === undefined ? [] : [this.#report(handle, 'old-rules', [])];
    // A group that is newer than the backup has no grant for the backup's spare key, so there is nothing to revoke in
    // it. Rotate its group key all the same. Anybody who has the backup can decrypt the user's device map, which holds
    // this group's secret, and so may know the current group key.
    return handle
      .command(({ membership }) =>
        grant === undefined ? membership.isIn && membership.rotate() : membership.revoke(grant),
      )
      .then(
        () => [],
        (error: unknown) => [this.#report(handle, reasonOf(error, handle), [])],
      );
  }

  /**
   * Removes a lost device from the hidden group of the user's devices, and from all other groups, for `node.me.remove`.
   * @returns the groups in which it is still a member
   */
  async remove(lost: PeerId, isUrgent: boolean): Promise<readonly StillThere[]> {
    const { handle, map, groups, id } = this.#port;
    const all = await groups.openAll();
    await this.#catchUp([handle, ...all.flatMap((group) => group.handle ?? [])], lost, isUrgent);
    // Agree to the lost device's claims while it is still the user's: they give this device the right to remove it.
    await Promise.allSettled(all.flatMap((one) => one.handle?.command((core) => core.membership.introduce()) ?? []));
    const { members } = handle.shell!;
    // If the lost device was set up from a backup, whoever has the device now probably has that backup, too. So also
    // remove the backup's spare key from the groups, since it could admit another device.
    const origins = members.grants.flatMap(({ device, under }) => (device === lost && under ? under.device : []));
    const devices = [lost, ...origins.filter((device) => members.isSpare(device))];
    const elsewhere = groups.elsewhere(lost).map(({ name }) => stillThere(name, 'not-in-group', [lost]));
    await handle.command((core) => {
      // Removing the lost device invalidates the entries that it wrote to the device map. Read them first, so that this
      // device can write the needed ones again as its own.
      const written = Object.entries(core.map.replica.valuesBy(lost));
      core.remove(devices, map.backupGrantsOf([lost], id));
      // The removal has invalidated the entries that the lost device wrote to the device map, so write them again with
      // this device as their author. A thief may have written more entries than this device's byte quota in the map
      // allows, and that must not stop the removal. So the entries are written in one batch for each key prefix, and a
      // batch that exceeds the quota is dropped.
      for (const kind of [BACKUP, GROUP, NEWER_GROUP, BACKUPS, PAL, ENDED, VIA])
        core.map.noteAll(Object.fromEntries(written.filter(([key]) => key.startsWith(kind))));
    });
    return [...(await Promise.all(all.map((group) => this.#removeFrom(group, devices)))).flat(), ...elsewhere];
  }

  async #removeFrom({ name, id, handle }: OpenedGroup, lost: readonly PeerId[]): Promise<StillThere[]> {
    if (handle === undefined) return [stillThere(name, 'failed', lost)];
    const { groups, map } = this.#port;
    const ownDevices = this.#port.handle.shell!.members;
    const left = (): readonly PeerId[] =>
      withDependentDevices(handle.shell!.members, ownDevices, lost, map.backupGrantsOf(lost, id));
    try {
      // In group protocol v1, a person's first device cannot be removed by the later ones. Protocol v2 allows that, so
      // upgrade the group, but only if all members are the user's devices and nobody else is affected.
      const isProtected = left().some((device) => !handle.shell!.members.mayRemove(device));
      if (isProtected && handle.isOnlyOf([...ownDevices.members.keys()])) await handle.renew();
      await groups.removeFrom(handle, id, lost);
      return left().length === 0 ? [] : [this.#report(handle, reasonOf({ value: 'not-yours' }, handle), left())];
    } catch (error) {
      return [this.#report(handle, reasonOf(error, handle), left())];
    }
  }

  #report({ name, people }: DeviceGroup, reason: StillThere['reason'], devices: readonly PeerId[]): StillThere {
    const ownDevices = this.#port.handle.shell!.members.members;
    const friends = people.filter((person) => !person.me && person.devices.some((device) => !ownDevices.has(device)));
    return { ...stillThere(name, reason, devices), friends: friends.map((person) => person.name) };
  }

  /**
   * Before a lost device is removed, fetches its last messages and admissions from the members of each group, since the
   * removal undoes those that this device has not seen.
   * @throws HearsayError `HEARSAY_UNREACHABLE` if a member who may have more of them is offline, unless `isUrgent`
   */
  async #catchUp(groups: readonly DeviceGroup[], lost: PeerId, isUrgent: boolean): Promise<void> {
    const unheard = await Promise.all(
      groups.map(async (group) => {
        // The user is revoking one of their devices (`lost`). Sync every group, even one in which that device does not
        // appear to be a member, because the statement that admitted it may not have reached this device yet.
        const isIn = (): boolean => group.shell!.members.isIn(lost);
        const people = await group.departures.unheard(() => (isIn() ? [lost] : []), isUrgent || !isIn());
        return isIn() ? people : [];
      }),
    );
    const silent = groups.flatMap((group, i) => (unheard[i]!.length === 0 ? [] : { group, people: unheard[i]! }));
    if (isUrgent) for (const { group, people } of silent) group.departures.warnUnheard(lost, people);
    if (isUrgent || silent.length === 0) return;
    const names = silent.map(({ group, people }) => `${people.join(', ')} in "${group.name}"`).join('; ');
    throw new HearsayError('HEARSAY_UNREACHABLE', {
      field: 'id',
      message: `Not everybody is online: ${names}. Messages and invites of the lost device that only they have seen would be deleted. Try again later, or remove it all the same with { now: true }.`,
      value: silent.map(({ group }) => group.name),
    });
  }
}

/**
 * Syncs each open group with its online members before a backup is revoked. If somebody has restored the backup on a
 * new device, those members may have the statements that admitted that device.
 */
function catchUpWithOnline(groups: readonly Pick<OpenedGroup, 'handle'>[]): Promise<unknown> {
  const open = groups.flatMap(({ handle }) => handle ?? []);
  return Promise.all(open.map((group) => group.departures.unheard(() => [], true)));
}

function stillThere(group: string, reason: StillThere['reason'], devices: readonly PeerId[]): StillThere {
  return { group, friends: [], devices, reason };
}

function reasonOf(error: unknown, { protocol }: DeviceGroup): StillThere['reason'] {
  const { value } = error as HearsayError;
  if (value === 'no-removals-left') return 'limit';
  if (value === 'not-yours' && !protocol.removesSiblings) return 'old-rules';
  return value === 'not-yours' || value === 'not-a-member' ? 'not-in-group' : 'failed';
}
