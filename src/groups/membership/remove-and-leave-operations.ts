/**
 * Removing people and leaving: picks the devices that go, catches up with members before the removal is signed, and
 * waits for the delivery of this device's goodbye (its removal of itself).
 */
import { nextTurn } from '#platform';
import { filter, firstValueFrom, map, merge } from 'rxjs';
import type { Observable } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { claimantOf, isUnanswered, peopleWith } from './grants.ts';
import type { Grant } from './grants.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Person } from '../group-types.ts';
import type { HandlePort } from '../api/group-handle-ports.ts';
import { goodbyeDelivered$, stayOut } from '../lifecycle/goodbye-delivery.ts';
import { Handoff } from '../lifecycle/handoff-before-leaving.ts';
import type { HandoffHost } from '../lifecycle/handoff-before-leaving.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import type { PastMembership } from './membership-log.ts';
import { refusalOf } from '../api/rejected-command-errors.ts';
import { RoleChangeSigner } from '../roles/role-change-signer.ts';

/** The methods and fields of the app's `Group` object that are needed to remove people and to leave. */
export interface DeparturesHost extends HandoffHost {
  readonly name: string;
  readonly protocol: GroupProtocol;
  /** When the group was opened or last upgraded on this device. */
  readonly openedMs: number;
  /** Whether the group is closed, or is being closed or left. */
  readonly isEnding: boolean;
  readonly updates$: Observable<GroupUpdate>;
  readonly people: readonly Person[];
  readonly keepers$: Observable<unknown>;
  /** Emits the devices that are online: now, and after each change. */
  readonly online$: Observable<ReadonlySet<PeerId>>;
  caughtUp(withinMs: number): Promise<void>;
}

/**
 * Before this device removes a member or changes a role, it tries to fetch the messages and statements that it lacks.
 * This is the timeout for each step of that, such as waiting for other members to come online, or for anti-entropy with
 * them to finish, in ms (our choice).
 */
export const CATCH_UP_MS = 2_000;
/**
 * How often to check whether a neighbour recognises this device as a member, and anti-entropy with that neighbour is
 * complete, in ms (our choice). The device waits for this before it removes a member.
 */
const POLL_INTERVAL_MS = 50;
/**
 * How long `leave` waits for a member to receive the goodbye, in ms (our choice). After that, the node goes on trying
 * to deliver the goodbye in the background.
 */
const GOODBYE_MS = 2_000;
/**
 * How long a device that is leaving a group waits for the taken-back messages that it had uploaded to keepers to be
 * erased there, in ms (our choice).
 */
const REDACTION_MS = 5_000;

/** Returns a list of devices. It is a function because statements that arrive during a wait can change the list. */
type Devices = () => readonly PeerId[];

export class RemoveAndLeaveOperations {
  readonly #group: DeparturesHost;
  readonly #port: HandlePort;
  #online: ReadonlySet<PeerId> = new Set();
  /**
   * Resolves when the user's other devices are online, or after a timeout. This device awaits it before it changes a
   * member's role, so that it can first fetch any role changes that those devices made. The promise is created once and
   * reused, so later role changes do not wait again for a device that may be off for good.
   */
  #linking: Promise<unknown> | undefined;
  /**
   * Records that other members have upgraded the group to a newer protocol version, which the membership log of group
   * protocol v1 cannot record. It is set to the group's current I/O adapter whenever an upgrade is reported. The group
   * gets a new adapter when this device upgrades, too. So as long as the group still uses this adapter, this device has
   * yet to upgrade.
   */
  #superseded: GroupShell | undefined;

  constructor(group: DeparturesHost, port: HandlePort) {
    [this.#group, this.#port] = [group, port];
    group.online$.subscribe((online) => (this.#online = online));
    group.updates$.subscribe(({ type }) => type === 'moved' && (this.#superseded = group.shell));
  }

  /** Whether the members have upgraded the group, and this device has yet to follow. */
  get isUpgradeDue(): boolean {
    const shell = this.#group.shell!;
    return shell.members.isUpgraded ?? shell === this.#superseded;
  }

  /**
   * After the group is opened, members who are online get {@link CATCH_UP_MS} to connect to this device. This is the
   * rest of that period, in ms, or 0 once it is over.
   */
  get #openingMs(): number {
    const sinceMs = this.#port.clock.now() - this.#group.openedMs;
    return sinceMs < 0 ? 0 : Math.max(0, CATCH_UP_MS - sinceMs);
  }

  /**
   * Returns those of the given ids that belong to other devices which could be online. It leaves out this device's own
   * id, and the ids of spare keys: a spare key is listed in the group like a device, but is only a signing key in a
   * backup.
   */
  #peersAmong(devices: readonly PeerId[]): readonly PeerId[] {
    return devices.filter((one) => one !== this.#port.our && !this.#group.shell!.members.isSpare(one));
  }

  /**
   * Finds the people to whom the given devices belong, and returns the ids of all their devices in the group, including
   * the spare keys in their backups.
   */
  devicesWith(devices: readonly PeerId[]): readonly PeerId[] {
    const { grants } = this.#group.shell!.members;
    return [...new Set(devices.flatMap((device) => devicesWith(device, grants)))];
  }

  /**
   * Returns the result of {@link devicesWith}, and the devices of each other person whose profile says that it has the
   * same user. Any member can say that of anybody. So a person whom this device may not remove is left out, or a member
   * could make every removal fail.
   */
  #withAliases(shown: readonly PeerId[]): readonly PeerId[] {
    const { members } = this.#group.shell!;
    const devices = this.devicesWith(shown);
    const people = peopleWith(members.grants, (device) => devices.includes(device));
    const others = [...members.members.keys()]
      .filter((device) => members.isIn(device) && members.aliasesOf?.(device).some((one) => people.includes(one)))
      .map((device) => this.devicesWith([device]))
      .filter((all) => all.every((device) => device !== this.#port.our && members.mayRemove(device)));
    return [...new Set([...devices, ...others.flat()])];
  }

  /**
   * Removes devices from the group. It first fetches missing messages and statements from the members who are online,
   * since a removal invalidates those of a removed device that this device has not seen.
   * @param isPerson whether to also remove the other devices of the same people, and the spare keys in their backups
   * @param isUrgent whether to go ahead even if members who may have such messages or statements are offline
   */
  async remove(shown: readonly PeerId[], isPerson: boolean, isUrgent: boolean): Promise<void> {
    const group = this.#group;
    const devicesNow = (): readonly PeerId[] => (isPerson ? this.#withAliases(shown) : shown);
    await group.command((core) => core.membership.expectRemovable(devicesNow()));
    const unheard = await this.unheard(() => this.#peersAmong(devicesNow()), isUrgent);
    if (unheard.length > 0 && !isUrgent) throw unheardError(group.name, unheard);
    if (unheard.length > 0) this.warnUnheard(shown[0]!, unheard);
    let devices = shown;
    await group.command((core) => core.remove((devices = devicesNow())));
    await this.#port.invites.revoke(undefined, { group: group.name, by: devices });
  }

  /**
   * Fetches the latest messages and statements from the members who are online. Call it before signing a statement such
   * as a removal, which invalidates any messages and statements of the affected devices that the signer has not seen.
   * If the members have upgraded the group, this device upgrades too and fetches again, since the previous topic gets
   * nothing new.
   * @param devices returns the devices that the statement will affect. The fetched statements may reveal more of them
   * @param isUrgent if true, this method waits for offline members only in the first moments after the group was
   *   opened, when they may simply not have connected yet
   * @returns the names of the people who may hold messages or statements of these devices that this device lacks
   */
  async unheard(devices: Devices, isUrgent: boolean): Promise<readonly string[]> {
    const isInStep = await this.#catchUpAcrossUpgrades(devices, isUrgent);
    return this.#witnessesOf(devices(), isInStep);
  }

  /** Runs `#catchUp`, with the same parameters and result, and repeats it on the new topic after an upgrade. */
  async #catchUpAcrossUpgrades(devices: Devices, isUrgent: boolean, demoted?: Devices): Promise<boolean> {
    const group = this.#group;
    const { shell, protocol } = group;
    const isInStep = await this.#catchUp(devices, isUrgent, demoted);
    // If the other members have upgraded the group to a newer protocol version, upgrade it on this device, too. Skip
    // that while this device is leaving the group: an upgrade waits for a running `leave` call, which may be waiting
    // for this method, so the two would deadlock. If the group stays on its old version here, any member may hold
    // messages that this device lacks, so this method returns false.
    if (group.shell === shell && this.isUpgradeDue && !group.isEnding)
      await this.#port.moves(protocol.successor).catch(() => undefined);
    if (group.shell !== shell) return this.#catchUpAcrossUpgrades(devices, isUrgent, demoted);
    return isInStep && !this.isUpgradeDue;
  }

  /**
   * Waits for removal statements that may be on their way to this device. Call it before creating an invite link,
   * because an invite can readmit a removed device only if the inviter knew of the removal when creating the invite.
   * This method sends no request of its own. It waits only if the group has just been opened, so that members may still
   * be connecting, or if a neighbour has reported data that this device has yet to receive.
   */
  async awaitRemovals(): Promise<void> {
    const group = this.#group;
    // This device can be unaware of a removal only if two other devices are involved: one that signed it, and one that
    // was removed. With fewer other devices in the group, there is no removal to wait for.
    if (this.#peersAmong(group.people.flatMap(({ devices }) => devices)).length < 2) return;
    // Yield to the event loop, so that the node first processes the messages that it has already received. One of them
    // may say that a neighbour has statements that this device lacks, as can happen when that neighbour runs in the
    // same process.
    await new Promise<void>((resolve) => nextTurn(resolve));
    const withinMs = group.shell!.topic.neighbours.length > 0 ? CATCH_UP_MS : this.#openingMs;
    if (withinMs > 0) await group.caughtUp(withinMs);
  }

  /** Returns the people in the group, except the local user and the owners of the given devices. */
  #othersThan(devices: readonly PeerId[]): readonly Person[] {
    return this.#group.people.filter((one) => !one.me && !one.devices.some((device) => devices.includes(device)));
  }

  /**
   * Returns the names of the people who may hold messages or statements that one of `devices` signed, and that this
   * device has not received.
   * @param isInStep false if this device failed to catch up with the online members, who then count, too
   */
  #witnessesOf(devices: readonly PeerId[], isInStep: boolean): readonly string[] {
    if (isInStep && this.#areOnline(devices)) return [];
    return this.#othersThan(devices).flatMap(({ online, name }) => (isInStep && online ? [] : name));
  }

  /**
   * Fetches missing messages and statements from the online members, for example before `devices` are removed. It uses
   * only the group's current topic, even if other members have moved to a newer protocol version and its topic.
   * @param demoted given only before a change of roles, for which every neighbour is asked for its latest data. It
   *   returns the devices, if any, that lose the right to write. Their messages are awaited like those of `devices`
   * @returns false if this device is online, but anti-entropy with the members did not complete in time
   */
  async #catchUp(devices: Devices, isUrgent: boolean, demoted?: Devices): Promise<boolean> {
    const group = this.#group;
    const absent = (): readonly string[] => [devices(), demoted?.() ?? []].flatMap((of) => this.#witnessesOf(of, true));
    const isOpening = this.#openingMs > 0;
    if (isOpening) await this.#awaitLinks();
    // Also wait to be in sync with a keeper, which may have messages that this device lacks. That does not replace
    // waiting for absent members, who may have more than the keeper.
    const isReading = (): boolean => group.keepers.length > 0 && !group.keepers.some(({ hasAll }) => hasAll);
    const allHeard$ = merge(group.online$, group.keepers$).pipe(filter(() => absent().length === 0 && !isReading()));
    if (!isUrgent) await firstValueFrom(merge(allHeard$, group.after(CATCH_UP_MS)));
    if (!this.#online.has(this.#port.our)) return true;
    await group.caughtUp(CATCH_UP_MS);
    const isInStep = (this.#othersThan(devices()).length === 0 && !isOpening) || (await this.#isInStep());
    // Ask for the latest messages of the devices that are about to be removed or to change role. If this device has
    // only just opened the group, ask all its neighbours: so far it may have synchronised with only one of them, and
    // that one may be equally out of date.
    await this.#poll(isOpening || demoted ? [...devices(), ...group.shell!.topic.neighbours] : devices());
    return isInStep;
  }

  #areOnline(devices: readonly PeerId[]): boolean {
    return devices.every((one) => this.#online.has(one));
  }

  /**
   * Waits until all other devices of the group are online, but at most until {@link CATCH_UP_MS} after the group was
   * opened. So soon after opening, a device may seem offline only because it has not connected to this one yet. During
   * the wait, the group continues to download the messages that it has missed from its keepers.
   */
  async #awaitLinks(): Promise<void> {
    const group = this.#group;
    const isLinked = (): boolean => {
      const peers = this.#peersAmong(group.people.flatMap(({ devices }) => devices));
      return peers.length === 0 || this.#areOnline([this.#port.our, ...peers]);
    };
    if (!isLinked()) await firstValueFrom(merge(group.online$.pipe(filter(isLinked)), group.after(this.#openingMs)));
  }

  /**
   * Fetches the latest statements from the members and from the user's other devices, before a change of roles. A
   * charter or a succession restates the whole list of admins and the setting of who may invite. So it would undo any
   * change to them that another of the user's devices has made, and that this device has not received.
   * @param isTakeover true if the user is taking the group over from a lost owner. Changes made by the owner's devices
   *   are then fetched, too, but the owner is never reported as offline
   * @param demoted returns the devices of a person who is about to become a reader. Their latest messages are fetched
   *   in the same round, so that a device that does not answer delays the change only once
   * @returns the names of the members who may have received a change of roles (`onRoles`), or a message of `demoted`
   *   (`onDemoted`), that this device lacks
   * @throws HearsayError `HEARSAY_UNREACHABLE` if `onRoles` would name somebody, unless `isUrgent`, and
   *   `HEARSAY_NOT_SUPPORTED` if the group has no roles
   */
  async catchUpOnRoles(
    isUrgent: boolean,
    isTakeover: boolean = false,
    demoted: Devices = () => [],
  ): Promise<Record<'onRoles' | 'onDemoted', readonly string[]>> {
    const [group, { our }] = [this.#group, this.#port];
    if (!this.#hasRoles) await this.#catchUpOnUpgrade();
    const siblings = (): readonly PeerId[] => this.#peersAmong(this.devicesWith([our]));
    const owners = (): readonly PeerId[] =>
      group.people.flatMap(({ role, devices }) => (isTakeover && role === 'owner' ? devices : []));
    const signers = (): readonly PeerId[] => this.#peersAmong(this.devicesWith([our, ...owners()]));
    const linked$ = group.online$.pipe(filter(() => this.#areOnline([our, ...siblings()])));
    if (siblings().length > 0) await (this.#linking ??= firstValueFrom(merge(linked$, group.after(CATCH_UP_MS))));
    // Fetch the latest statements from every neighbour, because a change of roles can invalidate statements by any
    // member. For example, if the user allows only admins to invite, and an ordinary member has already admitted a
    // newcomer, that admission stays valid only if this device has received it first.
    const skipsAbsent = isUrgent || signers().length + demoted().length === 0;
    const isInStep = await this.#catchUpAcrossUpgrades(signers, skipsAbsent, demoted);
    const witnesses = (of: Devices): readonly string[] => (of().length > 0 ? this.#witnessesOf(of(), isInStep) : []);
    const onRoles = witnesses(signers);
    if (onRoles.length === 0 || isUrgent) return { onRoles, onDemoted: witnesses(demoted) };
    const unseen = `Changes of roles by ${isTakeover ? 'the owner' : 'your other devices'}`;
    throw unheardError(group.name, onRoles, unseen, 'could be undone');
  }

  get #hasRoles(): boolean {
    return this.#group.protocol.roles !== undefined;
  }

  /**
   * Follows an upgrade that this device has missed, before a change of roles in a group that has none here. It waits
   * only if the group has just been opened, or if the upgrade is known already.
   * @param onUpgradeDue called if the members have upgraded the group, and this device could not follow
   * @throws HearsayError `HEARSAY_NOT_SUPPORTED` if the group still has no roles
   */
  async #catchUpOnUpgrade(onUpgradeDue?: () => void): Promise<void> {
    if (this.#openingMs > 0 || this.isUpgradeDue) await this.#catchUpAcrossUpgrades(() => [], true);
    if (this.isUpgradeDue) onUpgradeDue?.();
    if (!this.#hasRoles) throw refusalOf('no-roles', this.#group.name);
  }

  /**
   * Warns the app, with the group event `unheard`, that a change of owner undoes any role changes that only offline
   * members have seen.
   * @param people the names of those members, from {@link catchUpOnRoles}. If there are none, no warning is emitted
   */
  warnUnheardRoles(people: readonly string[]): void {
    const reason = `the change of owner undoes changes of roles that only these members have seen: ${people.join(', ')}`;
    if (people.length > 0) this.#group.warn({ name: 'unheard', reason });
  }

  /**
   * Asks neighbours directly for the latest messages and statements written by `devices`. It is not enough that
   * anti-entropy reports this device as in sync, since a message that is still being flooded is not yet in the version
   * vectors that the neighbours have sent. A neighbour that is asked announces its latest statements before it answers.
   * If a neighbour does not answer, this method still resolves, after a timeout.
   * @param devices the devices that are about to be removed or to get another role, or the user's own devices
   */
  async #poll(devices: readonly PeerId[]): Promise<void> {
    const group = this.#group;
    const { neighbours } = group.shell!.topic;
    const isRelayed = devices.some((one) => this.#online.has(one) && !neighbours.includes(one));
    const asked = neighbours.filter((peer) => isRelayed || devices.includes(peer));
    if (asked.length === 0) return;
    // Errors are ignored here, because this request only prepares for a removal or a change of roles. If the group's
    // core cannot run the request, that operation will fail in the same way, and report the reason.
    await group.command((core) => core.poll(asked)).catch(() => undefined);
    await group.caughtUp(CATCH_UP_MS);
  }

  /**
   * Waits up to {@link CATCH_UP_MS} until a neighbour recognises this device as a member and anti-entropy with it is
   * complete. Returns whether that happened. A device that was restored from a backup needs the wait: members offer it
   * the group's messages only after they have received the statement that admits it, which takes a few round trips.
   */
  async #isInStep(): Promise<boolean> {
    for (let waitedMs = 0; ; waitedMs += POLL_INTERVAL_MS) {
      let isInStep = false;
      // If the group's core cannot be asked, as when it has closed, assume that this device has not caught up.
      await this.#group.command((core) => void ({ isInStep } = core.membership)).catch(() => undefined);
      if (isInStep || waitedMs >= CATCH_UP_MS) return isInStep;
      await firstValueFrom(this.#group.after(POLL_INTERVAL_MS));
    }
  }

  warnUnheard(device: PeerId, people: readonly string[]): void {
    const reason = `the removal deletes messages and invites that only these members have seen: ${people.join(', ')}`;
    const person = this.#group.people.find(({ devices }) => devices.includes(device))?.id ?? device;
    this.#group.warn({ name: 'unheard', person, reason });
  }

  /**
   * Signs this device's goodbye, the statement by which it leaves the group.
   * @param successor the next owner. The statement that names this owner is signed atomically with the goodbye, so that
   *   members receive both together
   * @param onUpgradeDue called if this device, while it syncs with members before leaving, learns that the group has
   *   moved to a newer protocol version. If the callback throws, nothing is signed
   * @returns whether a member has received the goodbye, or no member needs to receive it
   */
  async signGoodbye(
    isEverywhere: boolean,
    isUrgent: boolean,
    successor: PeerId | undefined,
    onUpgradeDue: () => void,
  ): Promise<boolean> {
    const group = this.#group;
    const { our } = this.#port;
    const isIn = (): boolean => group.people.some(({ me }) => me);
    const devicesNow = (): readonly PeerId[] => {
      const all = this.devicesWith([our]);
      const isLast = all.every((device) => device === our || group.shell!.members.isSpare(device));
      return isEverywhere || isLast ? all : [our];
    };
    const removesOthers = (): boolean => isIn() && devicesNow().length > 1;
    const expectAllowed = ({ membership, roles }: GroupCore): void => {
      membership.expectRemovable(devicesNow());
      if (successor) new RoleChangeSigner(roles!).expectSuccessor(successor);
    };
    if (successor && !this.#hasRoles) await this.#catchUpOnUpgrade(onUpgradeDue);
    // Check now that this device has the authority to remove the user's devices that are leaving, and to name the next
    // owner if one was given. Further down, the departure is recorded in the device group (`node.me`), which hides this
    // group on the user's other devices. That must not happen for a `leave` call that is then refused.
    let isRedacting = false;
    if (isIn() || successor)
      await group.command((core) => {
        expectAllowed(core);
        isRedacting = core.keepers.unredacted.length > 0;
      });
    if (isIn()) await this.#handOff(devicesNow());
    if (isRedacting) await this.#awaitRedactions();
    const unheardOnRoles = successor ? (await this.catchUpOnRoles(isUrgent)).onRoles : [];
    // Decide whether to fetch the members' latest statements before signing the goodbye. That matters even if no other
    // device leaves with this one. Another device may have joined through an any-member link or a backup that this
    // device made, and the goodbye would invalidate that admission unless this device has received it first.
    const mayBeBehind = removesOthers() || (isIn() && (this.#openingMs > 0 || this.#hasLinkKeys));
    const behind = mayBeBehind ? await this.unheard(() => this.#peersAmong(devicesNow()), !removesOthers()) : [];
    if (mayBeBehind && this.isUpgradeDue) onUpgradeDue();
    const unheard = removesOthers() ? behind : [];
    if (unheard.length > 0 && !isUrgent) throw unheardError(group.name, unheard);
    // Check again that this device may remove those of the user's devices that are leaving the group, and may name the
    // group's next owner if the user chose one. Since the first check, this method may have synced with other members,
    // and received statements that change which devices the user has, or who has which role.
    if (successor || removesOthers()) await group.command(expectAllowed);
    if (unheard.length > 0) this.warnUnheard(our, unheard);
    this.warnUnheardRoles(unheardOnRoles);
    await this.#port.leaves(group.name, devicesNow());
    await group.command((core) => {
      if (successor) new RoleChangeSigner(core.roles!).setRole(successor, 'owner');
      if (core.membership.isIn) core.remove(devicesNow());
    });
    return this.#deliverGoodbye();
  }

  /** Waits until the user's files and the open documents have a copy elsewhere, if anybody stays to need them. */
  async #handOff(leaving: readonly PeerId[]): Promise<void> {
    const group = this.#group;
    if (group.people.every(({ devices }) => devices.every((device) => leaving.includes(device)))) return;
    await new Handoff(group, {
      files: this.#port.files,
      leaving,
      isEverywhere: this.#peersAmong(leaving).length > 0,
      online: () => this.#online,
      awaitLinks: () => this.#awaitLinks(),
    }).run();
  }

  /**
   * Before this device leaves the group, waits up to {@link REDACTION_MS} until the taken-back messages that it had
   * uploaded to keepers have been erased there. It warns the app about each keeper that has not confirmed the erasure
   * by then. There is no later chance: leaving deletes this device's record of where its uploads are stored, and a
   * keeper lets only the device that uploaded an item replace it.
   */
  async #awaitRedactions(): Promise<void> {
    const group = this.#group;
    let unredacted: readonly PeerId[] = [];
    for (let waitedMs = 0; waitedMs < REDACTION_MS; waitedMs += POLL_INTERVAL_MS) {
      await group.command(({ keepers }) => {
        // Start erasing taken-back messages at the keepers now, instead of at the group's next tick. `keepers.run`
        // calls the given function and then starts any pending erasures, so an empty function will do.
        keepers.run(() => undefined);
        ({ unredacted } = keepers);
      });
      if (unredacted.length === 0) return;
      await firstValueFrom(group.after(POLL_INTERVAL_MS));
    }
    const reason = 'a keeper has not erased a message that was taken back. It may hold it until its store expires';
    for (const person of unredacted) group.warn({ name: 'keeper', person, reason });
  }

  /** Whether this device has made a link to the group that any member can honour. */
  get #hasLinkKeys(): boolean {
    return this.#port.invites.all.some(({ link, group }) => link !== undefined && group === this.#group.name);
  }

  /** @returns whether a member has received this device's goodbye, or none needs it */
  async #deliverGoodbye(): Promise<boolean> {
    const [group, { our }] = [this.#group, this.#port];
    const { members } = group.shell!;
    // If this was the only device that the group ever had, nobody needs its goodbye, and nobody can readmit it, so
    // there is nothing to deliver or to save.
    if (group.people.length === 0 && members.members.size === 1) return true;
    // If another member has removed this device, it need not send a goodbye, the statement by which it removes itself.
    // The exception is when the user has since accepted a new invite to the group: the device may then have been
    // admitted again by a statement that it has not received yet.
    if (!members.hasLeft && members.members.has(our) && !this.#port.isAwaited(group.name)) {
      // This device was removed. Save the sequence number of its last message, so that it reuses no number if it is
      // readmitted. Normally the other members tell a returning device its last number, so saving is needed in only two
      // cases. First, the removal has invalidated the device's last messages, although some members may have seen them.
      // Second, this device created the group: a creator is a member even with an empty membership log, so on its
      // return it could write a message before it has heard from any member.
      await this.#remember(members.grants[0]!.device === our ? 0 : members.members.get(our)!.upTo);
      return true;
    }
    const out = stayOut(group.shell!, our);
    const taken = group.people.length === 0 ? Promise.resolve(true) : this.isGoodbyeDelivered(GOODBYE_MS);
    const isTaken = await taken.finally(() => out.unsubscribe());
    await this.#remember();
    return isTaken;
  }

  /**
   * Saves the sequence number of this device's last message, and any statements by which it left the group. If the
   * device is readmitted later, it continues from that number, and so reuses none.
   * @param known the highest of this device's sequence numbers that it could learn from other members after a
   *   readmission. If it has used no higher number, nothing is saved
   */
  async #remember(known: number = -1): Promise<void> {
    let past!: PastMembership;
    await this.#group.command((core) => void ({ past } = core));
    if (past.number > known) await this.#port.remembers(this.#group.name, past);
  }

  /** Waits until a member has this device's goodbye. @returns `false` if none has it within `withinMs` */
  async isGoodbyeDelivered(withinMs: number): Promise<boolean> {
    const shell = this.#group.shell!;
    const taken$ = goodbyeDelivered$(shell, this.#port.clock).pipe(
      filter((taker) => taker === 'member'),
      map(() => true),
    );
    return firstValueFrom(merge(taken$, this.#group.after(withinMs).pipe(map(() => false))));
  }
}

/**
 * Creates the error that refuses a removal or a change of owner because some members are offline. They may have data
 * that this device has not received, and that the operation would invalidate: messages and grants by the removed
 * devices, or changes of roles.
 * @param people the names of the offline members
 */
function unheardError(
  name: string,
  people: readonly string[],
  unseen: string = 'Messages and invites of the removed devices',
  fate: string = 'would be deleted',
): HearsayError {
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'id',
    message: `Not everybody in "${name}" is online: ${people.join(', ')}. ${unseen} that only they have seen ${fate}. Try again later, or go ahead all the same with { now: true }.`,
    value: people,
  });
}

/**
 * The devices and spare keys (the keys in backups) that must all be removed to take access away from the person who
 * owns `device`. If that person was admitted to the group more than once, the devices of every admission are included.
 *
 * A member can claim any device as their own. So a claim that the device has not confirmed with an `agree` statement is
 * ignored, unless the device is in the group only through such claims. Otherwise a member could claim other people's
 * devices, and removing that member would remove those, too.
 */
function devicesWith(device: PeerId, grants: readonly Grant[]): readonly PeerId[] {
  const open = grants.filter(({ isOpen }) => isOpen);
  const answered = new Set(open.filter((grant) => !isUnanswered(grant)).map((grant) => grant.device));
  const binding = open.filter((grant) => !isUnanswered(grant) || !answered.has(grant.device));
  const devices = new Set([device]);
  for (const one of devices) {
    const people = binding.filter((grant) => grant.device === one).map(claimantOf);
    for (const grant of binding) if (people.includes(claimantOf(grant))) devices.add(grant.device);
  }
  return [...devices];
}
