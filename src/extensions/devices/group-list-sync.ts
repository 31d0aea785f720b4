/**
 * Reconciles this device's groups with the device map, which the user's devices replicate. It joins the groups that
 * another device has listed there, hides those that another device has left, admits the user's devices to each group,
 * and shares read marks, receipts and mutes.
 */
import { filter, firstValueFrom, map, merge, ReplaySubject, takeUntil } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { HearsayError } from '../../base/errors.ts';
import { after } from '../groups/api/after.ts';
import {
  credentialsOf,
  idOfGroup,
  isBelow,
  isAboveV2,
  isSpoken,
  pastV1,
  versionOf,
} from '../groups/keys/group-credentials.ts';
import type { SavedGroup } from '../groups/invites/group-registry-agent.ts';
import type { GroupRegistry } from '../groups/invites/group-registry.ts';
import { lostKey } from './friend-device-revocation.ts';
import { DEVICES } from './device-linking-agent.ts';
import type { SignedDeviceList } from './signed-device-lists.ts';
import { textOf } from '../groups/sync/shared-map.ts';
import { INVITED } from '../groups/sync/shared-map-wiring.ts';
import type { GroupShell } from '../groups/core/group-shell.ts';
import type { MembershipLog } from '../groups/membership/membership-log.ts';
import type { DeviceGroup } from '../groups/api/group-internals.ts';
import type { RunningGroups } from '../groups/lifecycle/running-groups.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { groupKey, groupEntries, withoutGroup, type GroupEntry } from './group-entries.ts';
import { leftKey, originsKey, REVOKED, STATE, stateKey, type DeviceMap } from './device-map.ts';
import { differencesIn, restoredFrom, withDependentDevices } from './device-differences.ts';

/** How often the removal of a lost device waits for the grants of its restored backup (our choice). */
const ORIGINS_RETRIES = 2;

export interface GroupListSyncPort {
  readonly our: PeerId;
  readonly name: string;
  readonly clock: Clock;
  readonly registry: GroupRegistry;
  readonly running: RunningGroups;
}

/**
 * The view that {@link GroupListSync} needs of the device group, which is the hidden group of the user's own devices.
 */
export interface DeviceGroupView {
  readonly members: MembershipLog;
  /** The user's current devices, without backup keys. */
  readonly inside: readonly PeerId[];
  deviceList(): SignedDeviceList;
  /** Requests another reconciliation of this device's groups with those of the user's other devices. */
  changed(): void;
}

/** A saved group, with its handle unless it could not be opened. */
export interface OpenedGroup {
  readonly name: string;
  readonly id: string;
  readonly handle: DeviceGroup | undefined;
}

/** How long to wait for the members of a group before merging a private one into it, in ms: as long as a newcomer. */
const VISIT_MS = 5_000;

/**
 * The map key that is set beside {@link leftKey} if the device gave the group up only because it took it for private.
 */
export const mergedKey = (group: string, device: PeerId): string => `merged/${group}/${device}`;

/** The most failures that one reconciliation can report for a group. */
const MAX_REPORTS = 4;

const FAILURES = {
  'lost-device': 'a device that you removed is still in this group',
  'not-linked': 'a device of yours could not be let into this group',
} as const;

export class GroupListSync {
  readonly #port: GroupListSyncPort;
  readonly #map: DeviceMap;
  readonly #devices: DeviceGroupView;
  /** Ids of groups that were open since the user's devices last changed. If the app closes one, it stays closed. */
  readonly #wereOpen = new Set<string>();
  readonly #followed = new WeakSet<DeviceGroup>();
  /** The groups in which the removal of a lost device is under way. */
  readonly #removing = new WeakSet<DeviceGroup>();
  /** The reasons of each group's latest warnings, which `reconcile` would otherwise repeat. */
  readonly #lastReports = new WeakMap<DeviceGroup, Set<string>>();
  /** Ids of the groups that this device had at the last reconciliation. */
  #had: ReadonlySet<string> | undefined;
  readonly #closed$ = new ReplaySubject<void>(1);

  constructor(port: GroupListSyncPort, map: DeviceMap, ownDevices: DeviceGroupView) {
    [this.#port, this.#map, this.#devices] = [port, map, ownDevices];
    const { running } = port;
    running.opened$.pipe(takeUntil(this.#closed$)).subscribe(() => this.#hasSiblings && ownDevices.changed());
    running.accepted$.pipe(takeUntil(this.#closed$)).subscribe((handle) => void this.#readmit(handle));
  }

  get #hasSiblings(): boolean {
    return this.#devices.inside.length + this.#out.length > 1;
  }

  /** Devices and backup keys that are no longer the user's. */
  get #out(): readonly PeerId[] {
    const { members, uncounted } = this.#devices.members;
    return [...[...members.values()].flatMap(({ device, isIn }) => (isIn ? [] : device)), ...uncounted];
  }

  /** Ids of the groups that any of the user's devices is in, as far as this one knows. */
  get ids(): readonly string[] {
    const noted = [...groupEntries(this.#map).keys()].filter((id) => !this.#haveAllLeft(id));
    return [...new Set([...noted, ...this.#here.keys()])];
  }

  /** The groups in the map that this device is not in, and that `device` may be in. */
  elsewhere(device: PeerId): readonly GroupEntry[] {
    const here = this.#here;
    const all = [...groupEntries(this.#map)];
    return all.flatMap(([id, noted]) => (here.has(id) || this.#hasLeft(id, device) ? [] : noted));
  }

  /** Adds groups to the map, unless it has them, or this device has left them. */
  async list(groups: readonly GroupEntry[]): Promise<void> {
    const listed = this.ids;
    const news = groups
      .map((group) => [idOfGroup(group), group] as const)
      .filter(([id]) => !listed.includes(id) && !this.#hasLeft(id, this.#port.our));
    // The backup may say that the user had left the group.
    await this.#forgetLeft(news.map(([id]) => id));
    await this.#map.write(Object.fromEntries(news.map(([id, group]) => [groupKey(id, group), group])));
  }

  /** Call it when the user's devices have changed. Every group is then checked, also one that the app has closed. */
  devicesChanged(): void {
    this.#wereOpen.clear();
  }

  /**
   * Opens every saved group, whether the app has it open or not.
   * @param ids if given, only the groups with these ids
   */
  async openAll(ids?: readonly string[]): Promise<readonly OpenedGroup[]> {
    const all: OpenedGroup[] = [];
    for (const [id, [name]] of this.#here) {
      if (ids?.includes(id) === false) continue;
      const handle = await this.#open(id, name).catch(() => undefined);
      // The group may have been left meanwhile.
      if (this.#port.registry.groups.has(name)) all.push({ name, id, handle });
    }
    return all;
  }

  /** Admits devices to a group at the user's request, so also devices that were removed before. */
  async admitTo(group: DeviceGroup, devices: readonly PeerId[]): Promise<void> {
    const { name } = this.#port;
    // If a device is still missing, the next `reconcile` admits it, or reports why it cannot.
    await Promise.allSettled(
      devices.map((device) => group.command((core) => core.membership.admit(device, true, name))),
    );
  }

  /** Removes lost devices from a group, together with the devices that only they vouch for. */
  async removeFrom(group: DeviceGroup, id: string, lost: readonly PeerId[], isRevoked = false): Promise<void> {
    const unseen = this.#map.backupGrantsOf(lost, id);
    const isFinal = isRevoked || lost.some((device) => this.#map.get(REVOKED + device) === true);
    const listed = this.#publishDeviceList(group);
    const removed = group.command((core) => {
      const devices = withDependentDevices(core.members, this.#devices.members, lost, unseen);
      const removable = devices.filter((device) => core.members.mayRemove(device));
      // If no device is removable, try all, so that the refusal says why.
      if (devices.length > 0) core.membership.remove(removable.length > 0 ? removable : devices, unseen, isFinal);
    });
    await Promise.all([listed, removed]);
  }

  /**
   * Keeps the signed device list in the map of a group that has had a lost device. Friends learn of the loss from it
   * while this device is offline.
   */
  async #publishDeviceList(group: DeviceGroup): Promise<void> {
    const [{ our }, { shell }] = [this.#port, group];
    if (!shell.members.isIn(our)) return;
    const list = this.#out.some((device) => shell.members.members.has(device)) ? this.#devices.deviceList() : null;
    const written = shell.mapEntriesOf(DEVICES).flatMap(({ by, value }) => (by === our ? textOf(value) : []));
    if (list === null ? written.length === 0 : written.includes(textOf(list))) return;
    await group.command((core) => core.map.noteAll({ [DEVICES]: list }, true));
  }

  /**
   * Applies the device map to this device's groups, and lists new ones there.
   * @param retries how often this device has waited for another one to act
   * @returns `false` if something has failed, or waits for another device
   */
  async reconcile(retries: number): Promise<boolean> {
    const hasAll = await this.#reconcileList(retries);
    // A single device has nobody to admit, so it opens only the groups that the app opens.
    if (!this.#hasSiblings) return hasAll;
    const open = new Set(this.#port.running.handles.filter(({ isClosed }) => !isClosed).map(({ name }) => name));
    const due = [...this.#here].filter(([id, [name]]) => open.has(name) || !this.#wereOpen.has(id));
    const results = await Promise.allSettled(
      due.map(async ([id, [name]]) => this.#reconcileGroup(await this.#open(id, name), id, retries)),
    );
    return hasAll && results.every((result) => result.status === 'fulfilled' && result.value);
  }

  close(): void {
    this.#closed$.next();
  }

  get #here(): ReadonlyMap<string, readonly [name: string, group: SavedGroup]> {
    return new Map([...this.#port.registry.groups].map(([name, group]) => [idOfGroup(group), [name, group]]));
  }

  #hasLeft(id: string, device: PeerId): boolean {
    return this.#map.get(leftKey(id, device)) === true;
  }

  #hasMerged(id: string, device: PeerId): boolean {
    return this.#map.get(mergedKey(id, device)) === true;
  }

  #haveAllLeft(id: string): boolean {
    return this.#devices.inside.every((device) => this.#hasLeft(id, device));
  }

  /**
   * Reconciles the list of groups.
   * @returns whether this device is in all groups
   */
  async #reconcileList(retries: number): Promise<boolean> {
    const { our, registry, running } = this.#port;
    const entries = groupEntries(this.#map);
    const outdated = [...this.#here].filter(([id, [, group]]) => isBelow(group, versionOf(entries.get(id) ?? group)));
    const upgraded = await Promise.allSettled(
      outdated.map(([id, [name]]) => running.upgrade(name, versionOf(entries.get(id)!))),
    );
    const others = this.#devices.inside.filter((device) => device !== our);
    const busy = new Set([...this.#here.keys(), ...registry.pendingLeaves.map(({ group }) => idOfGroup(group))]);
    // Do not join a group that all of the user's other devices have left: none of them would admit this device.
    const isLeftByAll = (id: string): boolean => others.length > 0 && others.every((one) => this.#hasLeft(id, one));
    const missing = [...entries].filter(
      ([id, noted]) => isSpoken(noted) && !busy.has(id) && !this.#hasLeft(id, our) && !isLeftByAll(id),
    );
    const taken = new Set(registry.groups.keys());
    const joined = await Promise.allSettled(missing.map(([, noted]) => this.#join(noted, taken, retries)));
    // The user did not ask for these groups, so a `left/` entry that came meanwhile stands.
    if (this.#had !== undefined) this.#had = new Set([...this.#had, ...missing.map(([id]) => id)]);
    await this.#reconcileLeft(others);
    const here = this.#here;
    const news = [...here].filter(([id, [, group]]) => !entries.has(id) || isBelow(entries.get(id)!, versionOf(group)));
    // Admit the other devices before they learn of the group, so that they get everything at once.
    if (others.length > 0)
      await Promise.allSettled(
        news.map(async ([id, [name]]) => this.#reconcileMembers(await this.#open(id, name), id)),
      );
    const noted = news.map(([id, [name, group]]) => {
      const { person = our, replaces, guestOf, invitedBy = guestOf } = group;
      const inviter = invitedBy && { guestOf: invitedBy };
      return [
        groupKey(id, group),
        { name, ...credentialsOf(group), person, replaces, ...inviter } satisfies GroupEntry,
      ] as const;
    });
    // An entry holds the group secret, which must not outlive the user's last device in that group.
    const over = [...entries.keys()].filter((id) => !here.has(id) && this.#haveAllLeft(id));
    const gone = [...this.#map.all(STATE).keys()]
      .map((key) => key.split('/'))
      .flatMap(([id = '', device]) => (device === our && !here.has(id) ? stateKey(id, our) : []));
    const deleted = [...over.flatMap((id) => Object.keys(withoutGroup(id))), ...gone].map(
      (key) => [key, null] as const,
    );
    await this.#map.write(Object.fromEntries([...noted, ...deleted]));
    const hasAll = joined.every((result) => result.status === 'fulfilled' && result.value);
    return hasAll && upgraded.every(({ status }) => status === 'fulfilled');
  }

  /** Hides the groups that the user left on another device, and clears the `left/` entries of those joined again. */
  async #reconcileLeft(others: readonly PeerId[]): Promise<void> {
    const { our, registry } = this.#port;
    const here = this.#here;
    // A group that is about to be left is here, too, but is not new.
    const again = [...here.keys()].filter((id) => this.#had?.has(id) === false && this.#hasLeft(id, our));
    await this.#forgetLeft(again);
    this.#had = new Set(here.keys());
    for (const [id, [name, group]] of here) {
      const isLeft = others.some((device) => this.#hasLeft(id, device));
      if (isLeft !== (group.isHidden !== undefined) && group.isOnlyCopy !== true)
        await registry.change(name, { isHidden: isLeft ? true : undefined });
    }
  }

  #forgetLeft(ids: readonly string[], devices: readonly PeerId[] = this.#devices.inside): Promise<void> {
    const keys = ids.flatMap((id) => devices.flatMap((device) => [leftKey(id, device), mergedKey(id, device)]));
    return this.#map.write(Object.fromEntries(keys.map((key) => [key, null])));
  }

  /**
   * After the user has accepted a new invite to a group, admits those of the user's other devices that went out of that
   * group with the user. A device stays out if the user removed it, or a friend marked it as lost: this device's list
   * may be from before the loss, as after a restore. The periodic reconciliation never readmits a removed device.
   */
  async #readmit(group: DeviceGroup): Promise<void> {
    const saved = this.#port.registry.groups.get(group.name);
    // A device that the user has removed is on its own, so its invite is not one for the remaining devices.
    if (saved === undefined || !this.#devices.inside.includes(this.#port.our)) return;
    const id = idOfGroup(saved);
    // If this fails, the group stays hidden on the other devices, and `reconcile` tries again.
    if (this.#hasLeft(id, this.#port.our)) await this.#forgetLeft([id]).catch(() => undefined);
    const [{ members }, map] = [group.shell, group.shell.core.map.values];
    const mayBeLost = (device: PeerId): boolean => members.isSingledOut(device) || map.has(lostKey(device));
    const out = this.#devices.inside.filter(
      (one) => members.members.get(one)?.isIn === false && !this.#hasLeft(id, one) && !mayBeLost(one),
    );
    await this.admitTo(group, out);
  }

  /** Joins a group that another device is in. @returns `false` if it has to wait */
  async #join(
    { name, person, replaces, ...credentials }: GroupEntry,
    taken: Set<string>,
    retries: number,
  ): Promise<boolean> {
    const { our, registry, running } = this.#port;
    const group: SavedGroup = { ...pastV1(credentials), ...(person !== our && { person }) };
    const id = idOfGroup(group);
    const same = registry.groups.get(name);
    const verdict = same && (await this.#mayReplace(name, same, group, replaces));
    return running.enter(id, async () => {
      // The user may have accepted a link to the group meanwhile.
      if (this.#here.has(id)) return true;
      if (verdict === 'yes') {
        (await running.replace(name, group)).release();
        await this.#map.write(withoutGroup(idOfGroup(same!)));
        return true;
      }
      if (verdict === 'later' && retries === 0) return false;
      let free = name;
      for (let i = 2; taken.has(free); i += 1) free = `${name}-${i}`;
      taken.add(free);
      await registry.save(free, group);
      await this.#open(id, free);
      return true;
    });
  }

  /**
   * Whether the local group of that name may be merged into `other`. The same line of code may have made a group on two
   * devices. Both must be private, unless the user chose to copy this very group, or it has nothing to copy.
   */
  async #mayReplace(
    name: string,
    same: SavedGroup,
    other: SavedGroup,
    replaces?: string,
  ): Promise<'yes' | 'no' | 'later'> {
    const { running, clock, our, registry } = this.#port;
    const [ours, local] = [idOfGroup(same), await running.openForFriends(name)];
    if (replaces === ours && this.#isOnlyOurs(local.shell)) return 'yes';
    if (this.#isPrivate(local.shell) && local.isOnlyOf([our]) && !local.isWritten) return 'yes';
    if (!this.#isPrivate(local.shell) || !this.#devices.members.members.has(other.creator)) return 'no';
    // Tie-break: v3 survives an older version, and otherwise the lower id. The other device then does the merge.
    const isFirst = this.#map.isPublished(groupKey(ours, same)) && idOfGroup(other) > ours;
    if (isAboveV2(same) === isAboveV2(other) ? isFirst : isAboveV2(same)) return 'later';
    if (this.#here.has(idOfGroup(other))) return 'no';
    return running.visit(other, async (shell) => {
      const known$ = shell.updates$.pipe(
        filter(
          (news) =>
            shell.members.isIn(our) &&
            (shell.core.neighbours.state.isCaughtUp ||
              (news.type === 'keepers' && news.keepers.some(({ hasAll }) => hasAll))),
        ),
        map(() => true),
      );
      const late$ = merge(after(clock, VISIT_MS), this.#closed$).pipe(map(() => false));
      if (!(await firstValueFrom(merge(known$, late$)))) return 'later';
      const isSame = registry.nameOf((group) => idOfGroup(group) === ours) === name;
      return isSame && this.#isPrivate(shell) && this.#isPrivate(local.shell) ? 'yes' : 'no';
    });
  }

  #isOnlyOurs({ members }: GroupShell): boolean {
    return [...members.members.keys()].every((one) => this.#devices.members.members.has(one) || members.isSpare(one));
  }

  /**
   * Whether nobody else was ever in a group, or invited to it. Removing an inviter can void both its admissions and its
   * `INVITED` flag, so admissions that do not count are checked, too.
   */
  #isPrivate(shell: GroupShell): boolean {
    const ours = [...this.#devices.members.members.keys(), ...this.#out];
    const hadOthers = shell.members.uncounted.some((device) => !ours.includes(device));
    return this.#isOnlyOurs(shell) && !hadOthers && !shell.core.map.values.has(INVITED);
  }

  async #open(id: string, name: string): Promise<DeviceGroup> {
    const handle = await this.#port.running.openForFriends(name);
    this.#wereOpen.add(id);
    if (this.#followed.has(handle)) return handle;
    this.#followed.add(handle);
    let grants: unknown;
    // `people$` also emits for each change of presence.
    const hasOtherMembers = (): boolean => grants !== (grants = handle.shell.members.members);
    merge(handle.people$.pipe(filter(hasOtherMembers)), handle.personal.changes$)
      .pipe(takeUntil(this.#closed$))
      .subscribe(() => this.#hasSiblings && this.#devices.changed());
    return handle;
  }

  /**
   * Reconciles the members and the personal state of one group.
   * @returns `false` if something waits for another device
   */
  async #reconcileGroup(group: DeviceGroup, id: string, retries: number): Promise<boolean> {
    const { our } = this.#port;
    // Another group has taken the name meanwhile, and the entries for this id say nothing about that one.
    if (!this.#here.has(id)) return false;
    // The user left with all devices, on another one.
    if (this.#hasLeft(id, our) && group.shell.members.members.get(our)?.isIn === false) {
      // Only the user deletes an only copy. Until then the group stays in `me.hidden`.
      const { documents, files } = group.shell.core.unconfirmedData.onlyCopies;
      if (documents.length + files.length === 0) await group.leave();
      return true;
    }
    await this.#recallMerged(group.shell, id);
    for (const [device, state] of this.#map.all(stateKey(id, '')))
      if (device !== our) await group.personal.merge(state);
    const isDone = await this.#reconcileMembers(group, id, retries);
    await this.#publishDeviceList(group);
    if (this.#devices.inside.length > 1) await this.#map.write({ [stateKey(id, our)]: group.personal.state });
    return isDone;
  }

  /** Brings back the devices that gave a group up as private, if the user has invited somebody to it meanwhile. */
  async #recallMerged(shell: GroupShell, id: string): Promise<void> {
    const merged = this.#devices.inside.filter((device) => device !== this.#port.our && this.#hasMerged(id, device));
    if (merged.length === 0 || this.#isPrivate(shell)) return;
    const isBroughtAlong = [...groupEntries(this.#map).values()].some(({ replaces }) => replaces === id);
    if (!isBroughtAlong || !this.#isOnlyOurs(shell)) await this.#forgetLeft([id], merged);
  }

  /** Makes the user's devices in a group match the device group. One device is enough for that, so they take turns. */
  async #reconcileMembers(group: DeviceGroup, id: string, retries: number = Infinity): Promise<boolean> {
    const { our, name } = this.#port;
    const { members } = group.shell;
    const wanted = this.#devices.inside.filter((device) => !this.#hasLeft(id, device));
    const { missing, apart, lost } = differencesIn(members, our, wanted, this.#out, group.protocol);
    if (missing.length + apart.length + lost.length === 0) return true;
    if (retries < ORIGINS_RETRIES && this.#awaitsOrigins(group, lost)) return false;
    // A lost device is removed without waiting for this device's turn.
    const isRemoved = lost.length === 0 || (await this.#removeLost(group, id, lost));
    const person = members.members.get(our)?.person;
    const present = this.#devices.inside.filter((device) => members.isIn(device));
    const turn = present.filter((device) => members.members.get(device)?.person === person).indexOf(our);
    // Perhaps only this device can sign a claim in `apart`, so that waits for no turn.
    if (turn > retries && apart.length === 0) return false;
    const claimed = group.command((core) => {
      // The log may have grown while this waited for the disk.
      const now = differencesIn(core.members, our, wanted, [], group.protocol);
      for (const device of now.missing) if (core.members.mayAdd(true)) core.membership.claim(device, name);
      for (const { device, under } of now.apart)
        if (core.members.mayAdd(true)) core.membership.claim(device, name, under);
    });
    await this.#reported(group, 'not-linked', claimed);
    const isLeftOut = missing.some((device) => !group.shell.members.isIn(device));
    if (isLeftOut) this.#report(group, 'not-linked', 'the group is full, or you have let in as many as you may');
    return isRemoved;
  }

  /** @returns `false` as soon as the removal waits for keepers, so that the reconciliation goes on, and looks again */
  async #removeLost(group: DeviceGroup, id: string, lost: readonly PeerId[]): Promise<boolean> {
    const sign = (): Promise<void> => this.#reported(group, 'lost-device', this.removeFrom(group, id, lost));
    if (lost.some((device) => this.#map.get(REVOKED + device) === true)) return sign().then(() => true);
    if (this.#removing.has(group)) return false;
    this.#removing.add(group);
    return new Promise((resolve, reject) => {
      group.barrier
        .removeAutomatically(lost, sign, () => resolve(false))
        .catch((error: unknown) => {
          // The app may have closed the group during the wait.
          this.#wereOpen.delete(id);
          throw error;
        })
        .finally(() => this.#removing.delete(group))
        .then(() => resolve(true), reject);
    });
  }

  /** Whether a removal would put out a device that was restored from a lost one's backup, for want of its entry. */
  #awaitsOrigins({ shell }: DeviceGroup, lost: readonly PeerId[]): boolean {
    const isUnknown = (maker: PeerId, device: PeerId): boolean =>
      device !== this.#port.our &&
      !shell.members.members.has(device) &&
      this.#map.get(originsKey(maker, device)) === undefined;
    return lost.some((maker) =>
      restoredFrom(this.#devices.members, maker).some(({ device }) => isUnknown(maker, device)),
    );
  }

  /** Reports a failed change as an event of the group, since no caller waits for `reconcile`. */
  async #reported(group: DeviceGroup, name: keyof typeof FAILURES, change: Promise<void>): Promise<void> {
    try {
      await change;
    } catch (error) {
      if (!group.isClosed) this.#report(group, name, (error as Error).message);
      if ((error as HearsayError).code !== 'HEARSAY_REFUSED') throw error;
    }
  }

  #report(group: DeviceGroup, name: keyof typeof FAILURES, why: string): void {
    const reason = `${FAILURES[name]}: ${why}`;
    const reported = this.#lastReports.get(group) ?? new Set<string>();
    if (!reported.has(reason)) group.warn({ name, reason });
    keepNewest(reported.add(reason), MAX_REPORTS);
    this.#lastReports.set(group, reported);
  }
}
