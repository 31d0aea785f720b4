/**
 * Reconciles this device's groups with the device map, which the user's devices replicate. It joins the groups that
 * another device has listed there, hides those that another device has left, admits the user's devices to each group,
 * and shares read marks, receipts and mutes.
 */
import { filter, firstValueFrom, map, merge, ReplaySubject, takeUntil } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { HearsayError } from '../../base/errors.ts';
import { after } from '../api/node-clock-rxjs-timer.ts';
import { credentialsOf, idOfGroup, isBelow, isAboveV2, isSpoken, versionOf } from '../keys/group-credentials.ts';
import type { SavedGroup } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import { lostKey } from './friend-device-revocation.ts';
import { INVITED } from '../sync/shared-map-wiring.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { DeviceGroup } from '../api/group-internals.ts';
import type { RunningGroups } from '../lifecycle/group-startup-and-upgrade.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { groupKey, isTooOld, groupEntries, speaks, withoutGroup } from './device-map-group-entries.ts';
import type { GroupEntry } from './device-map-group-entries.ts';
import { DEVICE, leftKey, STATE, stateKey } from './device-map.ts';
import type { DeviceMap } from './device-map.ts';
import { differencesIn, withDependentDevices } from './own-devices-to-add-or-remove.ts';

export interface GroupListSyncPort {
  readonly our: PeerId;
  readonly name: string;
  readonly clock: Clock;
  readonly directory: GroupRegistry;
  readonly running: RunningGroups;
}

/**
 * The view that {@link GroupListSync} needs of the device group, which is the hidden group of the user's own devices.
 */
export interface DeviceGroupView {
  readonly members: MembershipLog;
  /**
   * The user's devices that are currently members of the device group. The spare keys in the user's backups have grants
   * in that group too, but are not listed.
   */
  readonly inside: readonly PeerId[];
  /** Requests another reconciliation of this device's groups with those of the user's other devices. */
  changed(): void;
}

/** A saved group, with its handle unless it could not be opened. */
export interface OpenedGroup {
  readonly name: string;
  readonly id: string;
  readonly handle: DeviceGroup | undefined;
}

/**
 * How long this device waits to learn the members of a group that another device of the user has created under the same
 * name as one of this device's groups, in ms. It needs the members because the two groups are merged only if the user
 * is alone in both. The timeout is the same as that of a newcomer who waits for a group's history.
 */
const VISIT_MS = 5_000;

/**
 * The key of a flag in the device map: the device left the group only to merge it into another, believing that nobody
 * but the user was in it. The flag is set together with the record that the device left ({@link leftKey}).
 */
export const mergedKey = (group: string, device: PeerId): string => `merged/${group}/${device}`;

/**
 * A group's latest warnings, such as that a lost device is still a member, are remembered so that they are not
 * repeated. This is the limit for each group: as many as one reconciliation with the device map can report.
 */
const MAX_REPORTS = 4;

const FAILURES = {
  'lost-device': 'a device that you removed is still in this group',
  'not-linked': 'a device of yours could not be let into this group',
} as const;

export class GroupListSync {
  readonly #port: GroupListSyncPort;
  readonly #map: DeviceMap;
  readonly #devices: DeviceGroupView;
  /**
   * Ids of the groups that have been open at some time since the user's devices last changed. Reconciling with the
   * device map does not open these again, so a group that the app closes stays closed.
   */
  readonly #wereOpen = new Set<string>();
  readonly #followed = new WeakSet<DeviceGroup>();
  /**
   * For each of the user's groups, the texts of the latest warnings that the app was given, such as that one of the
   * user's devices could not be admitted. They are remembered so that a retry that fails in the same way does not
   * repeat the warning.
   */
  readonly #lastReports = new WeakMap<DeviceGroup, Set<string>>();
  /**
   * The ids of the groups that this device was in when it last reconciled its groups with the device map. A group that
   * has appeared since then is taken to be one that the user joined by hand.
   */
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

  /**
   * The ids of the devices, and of the spare keys in backups, that were once added to the user's device group but are
   * not members now: they were removed, or the membership rules reject their admission.
   */
  get #out(): readonly PeerId[] {
    const { members, uncounted } = this.#devices.members;
    return [...[...members.values()].flatMap(({ device, isIn }) => (isIn ? [] : device)), ...uncounted];
  }

  /** Ids of the groups that any of the user's devices is in, as far as this one knows. */
  get ids(): readonly string[] {
    const noted = [...groupEntries(this.#map)].flatMap(([id, group]) => (this.#haveAllLeft(id, group) ? [] : id));
    return [...new Set([...noted, ...this.#here.keys()])];
  }

  /**
   * The user's groups, according to the device map, that this device is not in, but of which the given other device may
   * be a member.
   */
  elsewhere(device: PeerId): readonly GroupEntry[] {
    const here = this.#here;
    const all = [...groupEntries(this.#map)];
    return all.flatMap(([id, noted]) => (here.has(id) || this.#staysOut(id, noted, device) ? [] : noted));
  }

  /**
   * Call it when the user's devices have changed. The next reconciliation then checks that each group has exactly those
   * devices of the user, and for that also opens the groups that the app has closed.
   */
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
      if (this.#port.directory.groups.has(name)) all.push({ name, id, handle });
    }
    return all;
  }

  /**
   * Admits devices to a group at the user's explicit request. Unlike the automatic admission, this includes devices
   * that were removed from the group before.
   */
  async admitTo(group: DeviceGroup, devices: readonly PeerId[]): Promise<void> {
    const { name } = this.#port;
    // Failures are ignored: if a device is still not in the group, the next reconciliation with the device map admits
    // it, or reports why it cannot.
    await Promise.allSettled(devices.map((device) => group.command((core) => core.letIn(device, true, name))));
  }

  /**
   * Removes lost devices from a group, together with any device that they added there as the user's own, and that the
   * user's other devices do not know.
   */
  async removeFrom(group: DeviceGroup, id: string, lost: readonly PeerId[]): Promise<void> {
    const unseen = this.#map.backupGrantsOf(lost, id);
    await group.command((core) => {
      const devices = withDependentDevices(core.members, this.#devices.members, lost, unseen);
      const removable = devices.filter((device) => core.members.mayRemove(device));
      // The user has reported devices as lost. If this device is not allowed to remove any of them from the group, it
      // tries anyway, so that the command fails with an error that gives the reason.
      if (devices.length > 0) core.remove(removable.length > 0 ? removable : devices, unseen);
    });
  }

  /**
   * Reconciles this device's groups with the list of the user's groups in the device map: joins or upgrades the groups
   * that are listed there, and adds this device's new groups to the list. Also admits the user's other devices to those
   * groups.
   * @param retries how many calls in a row have left work unfinished. Some steps, such as merging two groups of the
   *   same name, are first left to another of the user's devices. This count decides when this device stops waiting and
   *   performs them itself
   * @returns `false` if work is unfinished, because a step has failed or is still left to another device
   */
  async reconcile(retries: number): Promise<boolean> {
    const hasAll = await this.#reconcileList(retries);
    // The rest of this method opens groups to admit the user's other devices. A user with one device has none to admit,
    // so groups then open only when the app opens them.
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
    return new Map([...this.#port.directory.groups].map(([name, group]) => [idOfGroup(group), [name, group]]));
  }

  #hasLeft(id: string, device: PeerId): boolean {
    return this.#map.get(leftKey(id, device)) === true;
  }

  #hasMerged(id: string, device: PeerId): boolean {
    return this.#map.get(mergedKey(id, device)) === true;
  }

  #staysOut(id: string, group: GroupEntry, device: PeerId): boolean {
    return this.#hasLeft(id, device) || isTooOld(this.#map, device, versionOf(group));
  }

  #haveAllLeft(id: string, group: GroupEntry): boolean {
    return this.#devices.inside.every((device) => this.#staysOut(id, group, device));
  }

  /**
   * Reconciles this device's list of groups with the one in the device map: joins the groups that it lacks, and lists
   * those that the map lacks.
   * @returns whether this device is now in all of the user's groups
   */
  async #reconcileList(retries: number): Promise<boolean> {
    const { our, directory, running } = this.#port;
    const entries = groupEntries(this.#map);
    const outdated = [...this.#here].filter(([id, [, group]]) => isBelow(group, versionOf(entries.get(id) ?? group)));
    const upgraded = await Promise.allSettled(
      outdated.map(([id, [name]]) => running.upgrade(name, versionOf(entries.get(id)!))),
    );
    const others = this.#devices.inside.filter((device) => device !== our);
    const busy = new Set([...this.#here.keys(), ...directory.pendingLeaves.map(({ group }) => idOfGroup(group))]);
    // Do not join a group that all of the user's other devices have left: none of them would admit this device.
    const isLeftByAll = (id: string): boolean => others.length > 0 && others.every((one) => this.#hasLeft(id, one));
    const missing = [...entries].filter(
      ([id, noted]) => isSpoken(noted) && !busy.has(id) && !this.#hasLeft(id, our) && !isLeftByAll(id),
    );
    const taken = new Set(directory.groups.keys());
    const joined = await Promise.allSettled(missing.map(([, noted]) => this.#join(noted, taken, retries)));
    // `#had` holds the groups that this device was in at its last reconciliation with the device map. If a group is
    // outside that set, and the map says that this device left it, `#reconcileLeft` concludes that the user has
    // rejoined it by hand, and deletes the map's records of leaving it. Add to the set the groups that this method has
    // just tried to join automatically, so that those records survive if the user has left one of these groups in the
    // meantime.
    if (this.#had !== undefined) this.#had = new Set([...this.#had, ...missing.map(([id]) => id)]);
    await this.#reconcileLeft(others);
    const here = this.#here;
    const news = [...here].filter(([id, [, group]]) => !entries.has(id) || isBelow(entries.get(id)!, versionOf(group)));
    // Admit the user's other devices to each new group before listing it in the device map, where they learn of it. The
    // group's members then already accept those devices when they first ask for data.
    if (others.length > 0)
      await Promise.allSettled(
        news.map(async ([id, [name]]) => this.#reconcileMembers(await this.#open(id, name), id)),
      );
    const noted = news.map(([id, [name, group]]) => {
      const { person = our, replaces } = group;
      return [groupKey(id, group), { name, ...credentialsOf(group), person, replaces } satisfies GroupEntry] as const;
    });
    // Delete the device map's entries for groups that all of the user's devices have left: an entry holds the group's
    // secret, which must not outlive the user's last device in that group.
    const over = [...entries].flatMap(([id, group]) => (!here.has(id) && this.#haveAllLeft(id, group) ? id : []));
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

  /**
   * Hides the groups that the user left on another device: their data stay, but `node.groups` no longer lists them. The
   * device map records which device left which group. If the user had left a group on this device and has now rejoined
   * it here, this method first deletes those records for that group, so that no device goes on hiding it.
   */
  async #reconcileLeft(others: readonly PeerId[]): Promise<void> {
    const { our, directory } = this.#port;
    const here = this.#here;
    // Find the groups that the user has rejoined: the device map says that this device left them, and yet they have
    // appeared here since the last reconciliation. A group that was here all along does not qualify: this device is
    // still about to leave it, so the map's record must stay.
    const again = [...here.keys()].filter((id) => this.#had?.has(id) === false && this.#hasLeft(id, our));
    await this.#forgetLeft(again);
    this.#had = new Set(here.keys());
    for (const [id, [name, group]] of here) {
      const isLeft = others.some((device) => this.#hasLeft(id, device));
      if (isLeft !== (group.isHidden !== undefined))
        await directory.change(name, { isHidden: isLeft ? true : undefined });
    }
  }

  #forgetLeft(ids: readonly string[], devices: readonly PeerId[] = this.#devices.inside): Promise<void> {
    const keys = ids.flatMap((id) => devices.flatMap((device) => [leftKey(id, device), mergedKey(id, device)]));
    return this.#map.write(Object.fromEntries(keys.map((key) => [key, null])));
  }

  /**
   * After a user who was removed from a group has accepted a new invite to it, readmits the user's other devices that
   * were removed at the same time. It skips a device that the user removed individually, or that a friend has marked as
   * lost in the group's shared map. That check is needed because this device's list of the user's devices may be
   * outdated and still include a lost one, as after a restore from a backup. The periodic reconciliation with the
   * device map never readmits a removed device.
   */
  async #readmit(group: DeviceGroup): Promise<void> {
    const saved = this.#port.directory.groups.get(group.name);
    // Readmit the user's other devices only if this device is still a member of the user's device group. If it was
    // removed from there, an invite that it accepts is for this device alone.
    if (saved === undefined || !this.#devices.inside.includes(this.#port.our)) return;
    const id = idOfGroup(saved);
    // Clear the record that this device left the group. If that fails, the user's other devices go on hiding the group
    // until the next reconciliation tries again.
    if (this.#hasLeft(id, this.#port.our)) await this.#forgetLeft([id]).catch(() => undefined);
    const { members, map } = group.shell!;
    const mayBeLost = (device: PeerId): boolean => members.isSingledOut(device) || map.has(lostKey(device));
    const out = this.#devices.inside.filter(
      (one) => members.members.get(one)?.isIn === false && !this.#hasLeft(id, one) && !mayBeLost(one),
    );
    await this.admitTo(group, out);
  }

  /**
   * Joins a group that another device of the user is in.
   * @returns `false` if joining is postponed: this device has its own group of that name, and first gives the other
   *   device a chance to merge the two by joining this device's group
   */
  async #join(
    { name, person, replaces, ...credentials }: GroupEntry,
    taken: Set<string>,
    retries: number,
  ): Promise<boolean> {
    const { our, directory, running } = this.#port;
    const group: SavedGroup = { ...credentials, ...(person !== our && { person }) };
    const id = idOfGroup(group);
    const same = directory.groups.get(name);
    const verdict = same && (await this.#mayReplace(name, same, group, replaces));
    return running.enter(id, async () => {
      // Do not join the group if this device is already in it. The user may have joined it by an invite link in the
      // meantime, for example while this method was checking whether the group should replace a local group of the same
      // name.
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
      await directory.save(free, group);
      await this.#open(id, free);
      return true;
    });
  }

  /**
   * Whether this device's group `same` may be merged into `other`, a group from another device of the user that has the
   * same name. An app that calls `node.group(name)` on two devices before they sync creates two such groups. A merge
   * requires that both are private (only the user was ever in them), unless the user explicitly chose to copy this
   * device's group into the other.
   */
  async #mayReplace(
    name: string,
    same: SavedGroup,
    other: SavedGroup,
    replaces?: string,
  ): Promise<'yes' | 'no' | 'later'> {
    const { running, clock, our, directory } = this.#port;
    const [ours, local] = [idOfGroup(same), await running.openForFriends(name)];
    if (replaces === ours && this.#isOnlyOurs(local.shell!)) return 'yes';
    if (!this.#isPrivate(local.shell!) || !this.#devices.members.members.has(other.creator)) return 'no';
    // Two of the user's devices each have a private group of this name, and exactly one of the groups must be merged
    // into the other. A group of protocol v3 survives rather than one of an older version. Otherwise the group with the
    // lower id survives. If that is this device's group, wait for the other device to do the merge.
    const isFirst = this.#map.isPublished(groupKey(ours, same)) && idOfGroup(other) > ours;
    if (isAboveV2(same) === isAboveV2(other) ? isFirst : isAboveV2(same)) return 'later';
    if (this.#here.has(idOfGroup(other))) return 'no';
    return running.visit(other, async (shell) => {
      const known$ = shell.updates$.pipe(
        filter(
          (news) =>
            shell.members.isIn(our) &&
            (shell.isCaughtUp || (news.type === 'keepers' && news.keepers.some(({ hasAll }) => hasAll))),
        ),
        map(() => true),
      );
      const late$ = merge(after(clock, VISIT_MS), this.#closed$).pipe(map(() => false));
      if (!(await firstValueFrom(merge(known$, late$)))) return 'later';
      const isSame = directory.nameOf((group) => idOfGroup(group) === ours) === name;
      return isSame && this.#isPrivate(shell) && this.#isPrivate(local.shell!) ? 'yes' : 'no';
    });
  }

  #isOnlyOurs({ members }: GroupShell): boolean {
    return [...members.members.keys()].every((one) => this.#devices.members.members.has(one) || members.isSpare(one));
  }

  /**
   * Whether nobody but the user was ever in a group, or invited to it. The roster and the shared map's `invited` flag,
   * which is set when an invite link is made, are not enough to tell: removing a device can invalidate both the `add`
   * statements that it signed and the flag that it set. So this also looks for other people's devices in `add`
   * statements that no longer count.
   */
  #isPrivate(shell: GroupShell): boolean {
    const ours = [...this.#devices.members.members.keys(), ...this.#out];
    const hadOthers = shell.members.uncounted.some((device) => !ours.includes(device));
    return this.#isOnlyOurs(shell) && !hadOthers && !shell.map.has(INVITED);
  }

  async #open(id: string, name: string): Promise<DeviceGroup> {
    const handle = await this.#port.running.openForFriends(name);
    this.#wereOpen.add(id);
    if (this.#followed.has(handle)) return handle;
    this.#followed.add(handle);
    let grants: unknown;
    // `people$` lists the group's members, and also emits when one of them goes online or offline. Ignore those
    // emissions, and react only when the membership has changed.
    const hasOtherMembers = (): boolean => grants !== (grants = handle.shell!.members.members);
    merge(handle.people$.pipe(filter(hasOtherMembers)), handle.personal.changes$)
      .pipe(takeUntil(this.#closed$))
      .subscribe(() => this.#hasSiblings && this.#devices.changed());
    return handle;
  }

  /**
   * Admits and removes devices so that one group has the user's current devices. It also synchronises the user's read
   * marks, receipts and mutes for that group with the user's other devices, through the device map.
   * @returns `false` if the caller must retry later. For example, the user's devices try in a fixed order to admit a
   *   new device to the group, and this device may still be waiting for an earlier one to do so
   */
  async #reconcileGroup(group: DeviceGroup, id: string, retries: number): Promise<boolean> {
    const { our } = this.#port;
    // This device no longer has the group with this id: another group has taken its local name meanwhile. The device
    // map's entries for the id must not be applied to that other group.
    if (!this.#here.has(id)) return false;
    // On another device, the user has chosen to leave this group with all devices. That has already ended this device's
    // membership, so leave here, too, which deletes the local copy.
    if (this.#hasLeft(id, our) && group.shell!.members.members.get(our)?.isIn === false) {
      await group.leave();
      return true;
    }
    await this.#recallMerged(group.shell!, id);
    for (const [device, state] of this.#map.all(stateKey(id, '')))
      if (device !== our) await group.personal.merge(state);
    const isDone = await this.#reconcileMembers(group, id, retries);
    if (this.#devices.inside.length > 1) await this.#map.write({ [stateKey(id, our)]: group.personal.state });
    return isDone;
  }

  /**
   * Undoes a mistaken merge of the group `id`. Other devices of the user may have left that group to merge it into
   * another of the same name, believing that the user was its only member. If the user has meanwhile invited somebody
   * to the group, this method makes those devices rejoin it.
   */
  async #recallMerged(shell: GroupShell, id: string): Promise<void> {
    const merged = this.#devices.inside.filter((device) => device !== this.#port.our && this.#hasMerged(id, device));
    if (merged.length === 0 || this.#isPrivate(shell)) return;
    const isBroughtAlong = [...groupEntries(this.#map).values()].some(({ replaces }) => replaces === id);
    if (!isBroughtAlong || !this.#isOnlyOurs(shell)) await this.#forgetLeft([id], merged);
  }

  /**
   * Makes a group's members match the user's current devices: admits those that are missing, and removes those that
   * were lost. Removals happen at once. An admission needs only one signer, so the user's devices in the group take
   * turns in a fixed order: the first signs on its first attempt, the second only once `retries` is 1, the third once
   * it is 2, and so on.
   */
  async #reconcileMembers(group: DeviceGroup, id: string, retries: number = Infinity): Promise<boolean> {
    const { our, name } = this.#port;
    const { members } = group.shell!;
    const { version } = group.protocol;
    const staying = this.#devices.inside.filter((device) => !this.#hasLeft(id, device));
    // Do not admit a device whose release lacks the group's protocol version: it would be a member that never takes
    // part.
    const wanted = staying.filter((device) => members.members.has(device) || speaks(this.#map, device, version));
    const tooOld = staying.filter((device) => !wanted.includes(device) && isTooOld(this.#map, device, version));
    if (tooOld.length > 0) {
      const names = tooOld.map((device) => `"${String(this.#map.get(DEVICE + device))}"`).join(', ');
      this.#report(group, 'not-linked', `hearsay on ${names} is too old for group protocol v${version}. Update it`);
    }
    const { missing, apart, lost } = differencesIn(members, our, wanted, this.#out, group.protocol);
    if (missing.length + apart.length + lost.length === 0) return true;
    // Remove from the group the devices and spare keys that no longer belong to the user, as after a device was lost.
    // Do so at once. When a device has to be added to the group, the user's devices take turns to sign its admission,
    // which avoids duplicate statements, but a removal must not wait for this device's turn.
    if (lost.length > 0) await this.#reported(group, 'lost-device', this.removeFrom(group, id, lost));
    const person = members.members.get(our)?.person;
    const present = this.#devices.inside.filter((device) => members.isIn(device));
    const turn = present.filter((device) => members.members.get(device)?.person === person).indexOf(our);
    // Perhaps only this device can sign a claim in `apart`, so that waits for no turn.
    if (turn > retries && apart.length === 0) return false;
    const claimed = group.command((core) => {
      // Work out again which of the user's devices still have to be added to the group as the user's own. This callback
      // may have been delayed by a write to disk, and the membership log may have grown meanwhile.
      const now = differencesIn(core.members, our, wanted, [], group.protocol);
      for (const device of now.missing) if (core.members.mayAdd(true)) core.membership.claim(device, name);
      for (const { device, under } of now.apart)
        if (core.members.mayAdd(true)) core.membership.claim(device, name, under);
    });
    await this.#reported(group, 'not-linked', claimed);
    const isLeftOut = missing.some((device) => !group.shell!.members.isIn(device));
    if (isLeftOut) this.#report(group, 'not-linked', 'the group is full, or you have let in as many as you may');
    return true;
  }

  /**
   * Awaits the admission or removal of one of the user's devices, and reports a failure as an event of the group. Such
   * changes run in the background, so no call of the app could reject with the error.
   */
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
