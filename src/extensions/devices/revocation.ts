/** Revokes a lost device or a backup, in the device group and in every other group, and reports where it could not. */
import { HearsayError } from '../../base/errors.ts';
import type { DeviceGroup } from '../groups/api/group-internals.ts';
import type { PeerId } from '../../base/ids.ts';
import type { BackupGrants } from './backup/backup.ts';
import type { DeviceRemoval, SavedBackup, StillThere } from './me-types.ts';
import type { GroupListSync, OpenedGroup } from './group-list-sync.ts';
import {
  BACKUP,
  BACKUPS,
  ENDED,
  GESTURE_OF,
  GROUP,
  HAS_GESTURES,
  NEWER_GROUP,
  originsKey,
  PAL,
  REVOKED,
  PERSON,
  VIA,
  type DeviceMap,
} from './device-map.ts';
import { restoredFrom, withDependentDevices } from './device-differences.ts';
import { withEmbargo } from '../groups/api/embargo.ts';

export interface RevocationPort {
  readonly our: PeerId;
  /** The handle of the hidden group of the user's devices. `id` is that group's id. */
  readonly handle: DeviceGroup;
  readonly id: string;
  readonly map: DeviceMap;
  readonly groups: GroupListSync;
  /** The membership logs of the groups that run. */
  readonly logs: () => readonly DeviceGroup['shell']['members'][];
  nameOf(device: PeerId): string | undefined;
  /** Requests calls of {@link Revocation.retry}, with backoff, until one succeeds. */
  retrySoon(): void;
}

export interface RemovalResult extends Pick<DeviceRemoval, 'unread' | 'backups'> {
  readonly stillThere: readonly StillThere[];
}

/** A backup's entry in the device map. Its key has the id of the backup's grant in the device group. */
interface BackupEntry {
  readonly by: PeerId;
  readonly atMs?: number;
  /** A hash of the user's friends, blocks, policies, groups and devices at that time. Absent up to release 0.4. */
  readonly digest?: string;
  /** The ids of the backup's grants, by group id. */
  readonly grants?: BackupGrants;
}

/** The identifiers by which a backup is found in a group's membership log. */
interface KnownGrants {
  readonly grants: BackupGrants | undefined;
  /** The backup's spare key, which is known once the backup has been restored. */
  readonly key: PeerId | undefined;
}

/** The write-ahead intent of a backup's revocation. It is saved on this device, and not replicated. */
interface Unfinished {
  /** The device that made the backup. */
  readonly by: PeerId;
  /** The ids of the groups in which the backup has yet to be revoked. */
  readonly groups: readonly string[];
}

/** The key prefix of each {@link Unfinished} in the device group's saved values. The backup's id follows it. */
const REVOKING = 'revoking/';

/** The most backups of one device whose grants stay in the map (our choice: each takes 70 bytes for each group). */
const MAX_DETAILED = 32;

export class Revocation {
  readonly #port: RevocationPort;
  /** The ids of the backups for which a call of `revoke` is running. `retry` skips them. */
  readonly #inCall = new Set<string>();

  constructor(port: RevocationPort) {
    this.#port = port;
  }

  /**
   * Lists a new backup of this device in the map. No other device can see its grants before it is restored.
   * @returns its id
   */
  async recordBackup(grants: BackupGrants, atMs: number, digest: string): Promise<string> {
    const { our, map, id } = this.#port;
    const ours = [...this.#entries].filter(([, { by, grants: known }]) => by === our && known !== undefined);
    const older = ours.sort(([, a], [, b]) => (b.atMs ?? 0) - (a.atMs ?? 0));
    const kept = older.map(([key, { grants: known, ...rest }], i) => [
      BACKUPS + key,
      i < MAX_DETAILED - 1 ? { ...rest, grants: known } : rest,
    ]);
    const made: BackupEntry = { by: our, atMs, digest, grants };
    await map.write({ ...Object.fromEntries(kept), [BACKUP + our]: grants, [BACKUPS + grants[id]]: made });
    return String(grants[id]);
  }

  /** The unrevoked backups of all the user's devices, each with its maker. */
  get backups(): readonly (SavedBackup & { readonly by: PeerId; readonly digest: string | undefined })[] {
    const { handle, map, id: deviceGroupId, nameOf } = this.#port;
    const { members } = handle.shell;
    const all = new Map(this.#entries);
    for (const { id, device, under } of members.grants)
      if (members.isSpare(device) && !all.has(id)) all.set(id, { by: under!.device });
    const works = (id: string, { by }: BackupEntry): boolean =>
      members.grants.find((grant) => grant.id === id)?.isOpen ??
      (!members.isRevoked(id) && (members.isIn(by) || map.backupGrantsOf([by], deviceGroupId).includes(id)));
    return [...all]
      .filter((entry) => works(...entry))
      .map(([id, { by, atMs, digest }]) => ({ id, by, device: nameOf(by), atMs, digest }))
      .sort((a, b) => (b.atMs ?? 0) - (a.atMs ?? 0));
  }

  /** The map entries of this device's backups that still work, for the device group that it is about to join. */
  get backupEntries(): Readonly<Record<string, unknown>> {
    const { our, map } = this.#port;
    const noted = this.#entries;
    const all = this.backups.map(({ id }) => [BACKUPS + id, { ...noted.get(id), by: our }] as const);
    return { ...Object.fromEntries(all), [BACKUP + our]: map.get(BACKUP + our) ?? null };
  }

  /** Writes the {@link backupEntries} from before this device was linked. */
  adopt(entries: Readonly<Record<string, unknown>>): Promise<void> {
    return this.#port.map.write(entries);
  }

  /** All backups in the map. Releases up to data format 5 listed only each device's last backup, without a time. */
  get #entries(): ReadonlyMap<string, BackupEntry> {
    const { map, id } = this.#port;
    const last = [...map.all<BackupGrants>(BACKUP)].flatMap(([by, grants]) =>
      grants[id] === undefined ? [] : [[grants[id], { by: by as PeerId, grants }] as const],
    );
    return new Map([...last, ...map.all<BackupEntry>(BACKUPS)]);
  }

  /** Revokes a backup everywhere, and returns the groups in which that failed. It may be called again. */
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
    // Catching up may have revealed that the backup was restored, or that its maker is in further groups.
    const [backup, elsewhere] = [this.#grantsOf(id), groups.elsewhere(maker)];
    const intent: Unfinished = { by: maker, groups: all.map((group) => group.id) };
    this.#inCall.add(id);
    try {
      await handle.command((core) => {
        const { key } = backup;
        if (this.#makerOf(id) !== undefined || !this.#unfinished.has(id)) {
          if (key === undefined) core.membership.revoke(id);
          else core.membership.remove([key]);
        }
        // Save the intent in the same commit: a full disk or a crash may prevent any later write. If the backup still
        // works, the device group has refused.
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
    for (const { id, by } of this.backups) if (!this.#inCall.has(id) && this.#isUndone(id, by)) await this.revoke(id);
    const due = (): readonly [string, Unfinished][] => [...this.#unfinished].filter(([id]) => !this.#inCall.has(id));
    for (const [id, intent] of due()) {
      const opened = await this.#port.groups.openAll(intent.groups);
      await catchUpWithOnline(opened);
      const results = await this.#finish(id, intent, opened, this.#grantsOf(id));
      // No caller waits for a retry, so a group that refuses for good reports that as an event.
      for (const [i, [still]] of results.entries())
        if (still !== undefined && still.reason !== 'failed')
          opened[i]!.handle?.warn({
            name: 'lost-device',
            reason: `a backup that you revoked still works in this group: ${still.reason}`,
          });
    }
    return due().length === 0;
  }

  /** Whether a backup's maker had revoked it, and the maker's own removal has cut that statement off. */
  #isUndone(id: string, maker: PeerId): boolean {
    const { handle, logs } = this.#port;
    if (handle.shell.members.isIn(maker)) return false;
    const grants = Object.values(this.#entries.get(id)?.grants ?? {});
    return [handle.shell.members, ...logs()].some((log) => log.hasSignedEndOf(maker, grants));
  }

  /** The revocations that this device has yet to apply to some groups, by the backup's id. */
  get #unfinished(): ReadonlyMap<string, Unfinished> {
    const saved = Object.entries(this.#port.handle.shell.saved(REVOKING));
    return new Map(saved.map(([key, intent]) => [key.slice(REVOKING.length), intent as Unfinished]));
  }

  /** The device that made the backup with this id. `undefined` if the id is unknown, or the backup is revoked. */
  #makerOf(id: string): PeerId | undefined {
    return this.backups.find((backup) => backup.id === id)?.by;
  }

  #grantsOf(id: string): KnownGrants {
    const key = this.#port.handle.shell.members.grants.find((grant) => grant.id === id)?.device;
    return { key, grants: this.#entries.get(id)?.grants };
  }

  /**
   * Revokes a backup in these groups, and narrows the saved intent to those that failed.
   * @returns the result for each group, in their order
   */
  async #finish(
    id: string,
    intent: Unfinished,
    opened: readonly OpenedGroup[],
    backup: KnownGrants,
  ): Promise<readonly StillThere[][]> {
    const results = await Promise.all(opened.map((group) => this.#revokeIn(group, id, backup)));
    const groups = opened.flatMap((group, i) => (results[i]![0]?.reason === 'failed' ? group.id : []));
    const rest = groups.length === 0 ? undefined : { ...intent, groups };
    // If this write fails, the whole intent stays. Its retry at worst rotates a key once more.
    if (rest?.groups.length !== intent.groups.length)
      await this.#port.handle.command((core) => core.save({ [REVOKING + id]: rest })).catch(() => undefined);
    return results;
  }

  /** Revokes a backup in one group. Returns a report if it may still have access. */
  async #revokeIn(opened: OpenedGroup, backup: string, { grants, key }: KnownGrants): Promise<StillThere[]> {
    const { name, id, handle } = opened;
    if (handle === undefined) return [stillThere(name, 'failed', [])];
    const { members } = handle.shell;
    const grant = grants?.[id];
    const device = members.grants.find((one) => one.id === grant || one.device === key)?.device;
    if (device !== undefined) return this.#removeFrom(opened, [device]);
    // The grant is unknown: the backup was never restored, and the map lists grants only for recent backups.
    if (grants === undefined && key === undefined) return [stillThere(name, 'limit', [])];
    // Without a grant, rotate: a group that is newer than the backup has its group secret in the map, which the
    // backup's key can decrypt. Under v3, revoke the backup's own id there, so that no friend admits its device.
    return handle
      .command(({ membership }) => {
        if (grant !== undefined) membership.revoke(grant);
        else if (membership.isIn && handle.protocol.roles !== undefined) membership.revoke(backup);
        else if (membership.isIn) membership.rotate();
      })
      .then(
        () => [],
        (error: unknown) => [this.#report(handle, reasonOf(error), [])],
      );
  }

  /** Removes a lost device from the device group and all others. Returns those in which it is still a member. */
  async remove(lost: PeerId, isFinal: boolean): Promise<RemovalResult> {
    const all = await this.#port.groups.openAll();
    const open = all.flatMap((group) => group.handle ?? []);
    const device = this.#port.nameOf(lost);
    return withEmbargo(
      [this.#port.handle, ...open],
      () => [lost],
      async (withhold) => {
        const unread = await this.#catchUp(open, lost, isFinal, withhold);
        const failed = await this.#removeEverywhere(all, lost, isFinal);
        // Its last backup may be the user's only one, so only the user ends it.
        const backups = this.backups.filter(({ by }) => by === lost).map(({ id, atMs }) => ({ id, device, atMs }));
        const readable = isFinal ? backups.flatMap(({ id }) => this.#readableBy(id, open)) : [];
        return { stillThere: [...failed, ...readable], unread, backups };
      },
    );
  }

  /** A backup makes a device of the user, which gets all groups. Without any, it still gets the user's friends. */
  #readableBy(backup: string, groups: readonly DeviceGroup[]): readonly StillThere[] {
    const reports = groups.map((group) => this.#report(group, 'backup', []));
    return (reports.length > 0 ? reports : [stillThere('', 'backup', [])]).map((one) => ({ ...one, backup }));
  }

  async #removeEverywhere(all: readonly OpenedGroup[], lost: PeerId, isFinal: boolean): Promise<readonly StillThere[]> {
    const { handle, map, groups, id } = this.#port;
    // Agree to the lost device's claims while it is still the user's: they give this device the right to remove it.
    await Promise.allSettled(all.flatMap((one) => one.handle?.command((core) => core.membership.introduce()) ?? []));
    const { members } = handle.shell;
    // The holder of a restored device probably also has the backup that it was restored from, so that ends, too.
    const origins = members.grants.flatMap(({ device, under }) => (device === lost && under ? under.device : []));
    const devices = [lost, ...origins.filter((device) => members.isSpare(device))];
    const elsewhere = groups.elsewhere(lost).map(({ name }) => stillThere(name, 'not-in-group', [lost]));
    // Ahead of the removal, which starts a reconciliation. A full map must not stop it.
    await map.write({ [REVOKED + lost]: isFinal || null, ...this.#originsIn(all, lost) }).catch(() => undefined);
    await handle.command((core) => {
      // The lost device's map entries stop counting, so this device writes the needed ones again as its own.
      const written = Object.entries(core.map.replica.valuesBy(lost));
      core.membership.remove(devices, map.backupGrantsOf([lost], id));
      // A thief may have filled the map, and that must not stop the removal.
      for (const kind of [BACKUP, GROUP, NEWER_GROUP, BACKUPS, PAL, ENDED, VIA, PERSON, GESTURE_OF, HAS_GESTURES])
        core.map.noteAll(Object.fromEntries(written.filter(([key]) => key.startsWith(kind))));
    });
    const results = await Promise.all(all.map((group) => this.#removeFrom(group, devices, isFinal)));
    return [...results.flat(), ...elsewhere];
  }

  /** If the lost device made this one's backup: the entry by which the user's other devices keep this one in groups. */
  #originsIn(groups: readonly OpenedGroup[], lost: PeerId): Record<string, BackupGrants> {
    const { our, handle } = this.#port;
    const originIn = ({ shell }: DeviceGroup): string | undefined =>
      restoredFrom(shell.members, lost).find(({ device }) => device === our)?.under!.id;
    if (originIn(handle) === undefined) return {};
    const origins = groups.map(({ id, handle: group }) => [id, group && originIn(group)] as const);
    return {
      [originsKey(lost, our)]: Object.fromEntries(origins.filter(([, id]) => id !== undefined)) as BackupGrants,
    };
  }

  async #removeFrom(
    { name, id, handle }: OpenedGroup,
    lost: readonly PeerId[],
    isFinal?: boolean,
  ): Promise<StillThere[]> {
    if (handle === undefined) return [stillThere(name, 'failed', lost)];
    const { groups, map } = this.#port;
    const ownDevices = this.#port.handle.shell.members;
    const left = (): readonly PeerId[] =>
      withDependentDevices(handle.shell.members, ownDevices, lost, map.backupGrantsOf(lost, id));
    try {
      await groups.removeFrom(handle, id, lost, isFinal);
      return left().length === 0 ? [] : [this.#report(handle, 'not-in-group', left())];
    } catch (error) {
      return [this.#report(handle, reasonOf(error), left())];
    }
  }

  #report({ name, people }: DeviceGroup, reason: StillThere['reason'], devices: readonly PeerId[]): StillThere {
    const ownDevices = this.#port.handle.shell.members.members;
    const friends = people.filter((person) => !person.me && person.devices.some((device) => !ownDevices.has(device)));
    return { ...stillThere(name, reason, devices), friends: friends.map((person) => person.name) };
  }

  /**
   * Catches up on the last messages and invites of a lost device.
   * @returns the names of the groups with a keeper that could not be read
   */
  async #catchUp(open: readonly DeviceGroup[], lost: PeerId, isFinal: boolean, onWait: () => void): Promise<string[]> {
    const { handle } = this.#port;
    const results = await Promise.all(
      [handle, ...open].map(async (group) => {
        // The lost device may be in a group without this device having heard of it yet.
        const isIn = (): boolean => group.shell.members.isIn(lost);
        const devices = (): readonly PeerId[] => (isIn() ? [lost] : []);
        const members = group.barrier.unheard(devices, true);
        const unheard = await group.barrier.beforeCut(members, isFinal ? undefined : devices, onWait);
        // The device group has no other people, and nobody's work.
        return isIn() && group !== handle ? { group, ...unheard } : [];
      }),
    );
    const cuts = results.flat();
    for (const { group, ...unheard } of cuts)
      group.barrier.decide(lost, unheard, isFinal ? 'revocation' : 'removal', true);
    return cuts.flatMap(({ group, keepers }) => (keepers.length > 0 ? group.name : []));
  }
}

/** Catches up with the online members of each open group, who may know that a backup was restored. */
function catchUpWithOnline(groups: readonly Pick<OpenedGroup, 'handle'>[]): Promise<unknown> {
  const open = groups.flatMap(({ handle }) => handle ?? []);
  return Promise.all(open.map((group) => group.barrier.unheard(() => [], true)));
}

function stillThere(group: string, reason: StillThere['reason'], devices: readonly PeerId[]): StillThere {
  return { group, friends: [], devices, reason };
}

function reasonOf(error: unknown): StillThere['reason'] {
  const { value } = error as HearsayError;
  if (value === 'no-removals-left') return 'limit';
  return value === 'not-yours' || value === 'not-a-member' ? 'not-in-group' : 'failed';
}
