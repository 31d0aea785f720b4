/**
 * Removing people and leaving: picks the devices that go, catches up with members before the removal is signed, and
 * waits for the delivery of this device's goodbye (its removal of itself).
 */
import { nextTurn } from '#platform';
import { filter, firstValueFrom, map, merge } from 'rxjs';
import type { Observable } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { claimantOf, isUnanswered } from './grants.ts';
import type { Grant } from './grants.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupEvent, Keeper, Person } from '../group-types.ts';
import type { HandlePort } from '../api/group-handle-ports.ts';
import { goodbyeDelivered$, stayOut } from '../lifecycle/goodbye-delivery.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import type { PastMembership } from './membership-log.ts';
import { refusalOf } from '../api/refusal-errors.ts';
import { RoleChangeSigner } from '../roles/role-change-signer.ts';

/** The methods and fields of the app's `Group` object that are needed to remove people and to leave. */
export interface DeparturesHost {
  readonly name: string;
  readonly shell: GroupShell | undefined;
  readonly protocol: GroupProtocol;
  /** When the group was opened or last upgraded on this device. */
  readonly openedMs: number;
  /** Whether the group is closed, or is being closed or left. */
  readonly isEnding: boolean;
  readonly updates$: Observable<GroupUpdate>;
  readonly people: readonly Person[];
  readonly keepers: readonly Keeper[];
  readonly keepers$: Observable<unknown>;
  /** Emits the devices that are online: now, and after each change. */
  readonly online$: Observable<ReadonlySet<PeerId>>;
  command(run: (core: GroupCore) => void): Promise<void>;
  caughtUp(withinMs: number): Promise<void>;
  warn(event: GroupEvent): void;
  /** Emits after `delayMs`, or when the group closes. */
  after(delayMs: number): Observable<void>;
}

/** How long a removal waits for members to come online, and then for anti-entropy with them, in ms (our choice). */
export const CATCH_UP_MS = 2_000;
/** The polling interval while a removal waits for this device to catch up, in ms (our choice). */
const POLL_INTERVAL_MS = 50;
/**
 * How long `leave` waits for a member to receive the goodbye, in ms (our choice). After that, the node goes on trying
 * to deliver the goodbye in the background.
 */
const GOODBYE_MS = 2_000;

export class RemoveAndLeaveOperations {
  readonly #group: DeparturesHost;
  readonly #port: HandlePort;
  #online: ReadonlySet<PeerId> = new Set();
  /**
   * Resolves when the user's other devices are online, or after a timeout. Only the first change of roles waits for
   * that, since some of those devices may be off for good.
   */
  #linking: Promise<unknown> | undefined;
  /**
   * The group's I/O adapter (its shell) at the time when it last reported that members have upgraded the group. If that
   * is still the current shell, this device has yet to follow. It is needed for group protocol v1, whose membership log
   * does not record upgrades.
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

  /** The given devices without this one and without the spare keys of backups: those that can be online. */
  #peersAmong(devices: readonly PeerId[]): readonly PeerId[] {
    return devices.filter((one) => one !== this.#port.our && !this.#group.shell!.members.isSpare(one));
  }

  /** All devices and spare keys (of backups) of the person who has these devices. */
  devicesWith(devices: readonly PeerId[]): readonly PeerId[] {
    const { grants } = this.#group.shell!.members;
    return [...new Set(devices.flatMap((device) => devicesWith(device, grants)))];
  }

  /**
   * Removes devices, after catching up with the members who are online.
   * @param isPerson whether the other devices and the backup keys of their person go, too
   * @param isUrgent whether to go ahead while members are offline
   */
  async remove(shown: readonly PeerId[], isPerson: boolean, isUrgent: boolean): Promise<void> {
    const group = this.#group;
    const devicesNow = (): readonly PeerId[] => (isPerson ? this.devicesWith(shown) : shown);
    await group.command((core) => core.membership.expectRemovable(devicesNow()));
    const unheard = await this.unheard(() => this.#peersAmong(devicesNow()), isUrgent);
    if (unheard.length > 0 && !isUrgent) throw unheardError(group.name, unheard);
    if (unheard.length > 0) this.warnUnheard(shown[0]!, unheard);
    let devices = shown;
    await group.command((core) => core.remove((devices = devicesNow())));
    await this.#port.invites.revoke(undefined, { group: group.name, by: devices });
  }

  /**
   * Catches up with the members who are online, before a statement that undoes whatever its author has not seen. If
   * they have upgraded the group, this device follows and catches up again, since the previous topic gets nothing new.
   * @param devices returns the devices that the statement affects. Catching up may reveal more of them
   * @param isUrgent if true, it waits for offline members only while the group has just been opened
   * @returns the names of the people who may hold messages or statements of these devices that this device lacks
   */
  async unheard(devices: () => readonly PeerId[], isUrgent: boolean): Promise<readonly string[]> {
    const group = this.#group;
    const { shell, protocol } = group;
    const unheard = await this.#catchUp(devices, isUrgent);
    // If the members have upgraded the group, upgrade here, too, unless this device is leaving: an upgrade waits for a
    // running `leave`, so that would deadlock. If the group stays on its old version, this device may lack messages
    // from anybody, so the result names all other people.
    if (group.shell === shell && this.isUpgradeDue && !group.isEnding)
      await this.#port.moves(protocol.successor).catch(() => undefined);
    if (group.shell !== shell) return this.unheard(devices, isUrgent);
    return this.isUpgradeDue ? this.#othersThan(devices()).map(({ name }) => name) : unheard;
  }

  /**
   * Waits for removals that may be on their way to this device, before it makes an invite link: a link readmits only
   * devices whose removal its maker knew of. It requests nothing, and waits only if the group has just been opened, or
   * a neighbour has announced data that have yet to arrive.
   */
  async awaitRemovals(): Promise<void> {
    const group = this.#group;
    // Missing a removal takes at least two other devices: the remover and the removed one.
    if (this.#peersAmong(group.people.flatMap(({ devices }) => devices)).length < 2) return;
    // Let the node read its links first. The announcement may be there already, as from a node in the same process.
    await new Promise<void>((resolve) => nextTurn(resolve));
    const withinMs = group.shell!.topic.neighbours.length > 0 ? CATCH_UP_MS : this.#openingMs;
    if (withinMs > 0) await group.caughtUp(withinMs);
  }

  /** The people who are neither the user nor have one of these devices. */
  #othersThan(devices: readonly PeerId[]): readonly Person[] {
    return this.#group.people.filter((one) => !one.me && !one.devices.some((device) => devices.includes(device)));
  }

  /**
   * Catches up with the online members in the group's current topic, without following an upgrade.
   * @returns the names of the people who may hold messages or statements of these devices that this device lacks
   */
  async #catchUp(devices: () => readonly PeerId[], isUrgent: boolean): Promise<readonly string[]> {
    const group = this.#group;
    const others = (): readonly Person[] => this.#othersThan(devices());
    const absent = (): readonly string[] =>
      this.#areOnline(devices()) ? [] : others().flatMap(({ online, name }) => (online ? [] : name));
    const isOpening = this.#openingMs > 0;
    if (isOpening) await this.#awaitLinks();
    // Also wait to be in sync with a keeper, which may have messages that this device lacks. That does not replace
    // waiting for absent members, who may have more than the keeper.
    const isReading = (): boolean => group.keepers.length > 0 && !group.keepers.some(({ hasAll }) => hasAll);
    const allHeard$ = merge(group.online$, group.keepers$).pipe(filter(() => absent().length === 0 && !isReading()));
    if (!isUrgent) await firstValueFrom(merge(allHeard$, group.after(CATCH_UP_MS)));
    if (!this.#online.has(this.#port.our)) return absent();
    await group.caughtUp(CATCH_UP_MS);
    const isInStep = (others().length === 0 && !isOpening) || (await this.#isInStep());
    // Fetch the latest messages of the affected devices. If the group has just opened, fetch them from all neighbours:
    // it may have synchronised with only one so far, which may lack as much as this device does.
    await this.#poll(isOpening ? [...devices(), ...group.shell!.topic.neighbours] : devices());
    return isInStep ? absent() : others().map(({ name }) => name);
  }

  #areOnline(devices: readonly PeerId[]): boolean {
    return devices.every((one) => this.#online.has(one));
  }

  /**
   * Waits until all other devices of the group are online, but at most until {@link CATCH_UP_MS} after the group was
   * opened. Before that, a running device may not have connected yet, and looks like one that is off. Reading from
   * keepers goes on during the wait.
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
   * Catches up with the members and with the user's other devices, before a change of roles. A charter or a succession
   * lists all admins and the invite policy, so it would undo a change by those devices that this one has not seen.
   * @param isTakeover whether the owner's devices count, too. The owner is never reported as offline, being presumed
   *   lost
   * @returns the names of the offline members who may have seen such a change
   * @throws HearsayError `HEARSAY_UNREACHABLE` if there are any, unless `isUrgent`
   */
  async catchUpOnRoles(isUrgent: boolean, isTakeover: boolean = false): Promise<readonly string[]> {
    const [group, { our }] = [this.#group, this.#port];
    const siblings = (): readonly PeerId[] => this.#peersAmong(this.devicesWith([our]));
    const owners = (): readonly PeerId[] =>
      group.people.flatMap(({ role, devices }) => (isTakeover && role === 'owner' ? devices : []));
    const signers = (): readonly PeerId[] => this.#peersAmong(this.devicesWith([our, ...owners()]));
    const linked$ = group.online$.pipe(filter(() => this.#areOnline([our, ...siblings()])));
    if (siblings().length > 0) await (this.#linking ??= firstValueFrom(merge(linked$, group.after(CATCH_UP_MS))));
    const unheard = await this.unheard(signers, isUrgent || signers().length === 0);
    if (signers().length === 0) return [];
    if (unheard.length === 0 || isUrgent) return unheard;
    const unseen = `Changes of roles by ${isTakeover ? 'the owner' : 'your other devices'}`;
    throw unheardError(group.name, unheard, unseen, 'could be undone');
  }

  /** Raises `unheard` for a change of owner, if {@link catchUpOnRoles} has returned any names. */
  warnUnheardRoles(people: readonly string[]): void {
    const reason = `the change of owner undoes changes of roles that only these members have seen: ${people.join(', ')}`;
    if (people.length > 0) this.#group.warn({ name: 'unheard', reason });
  }

  /**
   * Asks neighbours directly for the latest messages and statements of these devices. Being in sync by anti-entropy is
   * not enough, since a message that is still being flooded is in no neighbour's summary yet. A device that is asked
   * announces its latest statements before it answers. If one does not answer, the caller is only delayed.
   * @param devices those that are about to be removed or to get another role, or the user's own
   */
  async #poll(devices: readonly PeerId[]): Promise<void> {
    const group = this.#group;
    const { neighbours } = group.shell!.topic;
    const isRelayed = devices.some((one) => this.#online.has(one) && !neighbours.includes(one));
    const asked = neighbours.filter((peer) => isRelayed || devices.includes(peer));
    if (asked.length === 0) return;
    // A failure is ignored. If the group accepts no commands, the removal or change of roles that follows fails, too,
    // and reports the reason.
    await group.command((core) => core.poll(asked)).catch(() => undefined);
    await group.caughtUp(CATCH_UP_MS);
  }

  /**
   * Waits up to {@link CATCH_UP_MS} until this device has caught up with a member, and returns whether it has. A device
   * that was restored from a backup needs this time: members offer it their messages only once they have its grant,
   * which takes a few round trips.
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
   * Signs this device's goodbye.
   * @param successor the next owner. The succession is signed in the same event, so that members get it and the goodbye
   *   together
   * @param onUpgradeDue called if catching up has revealed an upgrade. It may throw, and then nothing is signed
   * @returns whether a member has received the goodbye, or none needs it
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
    if (successor && group.shell!.members.roles === undefined) throw refusalOf('no-roles', group.name);
    // Check that this device may remove these devices and name the successor, before the leave is recorded in
    // `node.me`. Otherwise a call that is then refused would hide the group on the user's other devices.
    if (isIn() || successor) await group.command(expectAllowed);
    const unheardOnRoles = successor ? await this.catchUpOnRoles(isUrgent) : [];
    // Decide whether to catch up with members first. That can matter even if only this device leaves: its goodbye
    // invalidates any admission by its any-member links or its backups that it has not seen.
    const mayBeBehind = removesOthers() || (isIn() && (this.#openingMs > 0 || this.#hasLinkKeys));
    const behind = mayBeBehind ? await this.unheard(() => this.#peersAmong(devicesNow()), !removesOthers()) : [];
    if (mayBeBehind && this.isUpgradeDue) onUpgradeDue();
    const unheard = removesOthers() ? behind : [];
    if (unheard.length > 0 && !isUrgent) throw unheardError(group.name, unheard);
    // Catching up may have changed the devices and the roles.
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
    // A device that was removed has no goodbye to deliver, unless it has accepted a new invite since, and the grant
    // from that invite has yet to arrive.
    if (!members.hasLeft && members.members.has(our) && !this.#port.isAwaited(group.name)) {
      // Save this device's last sequence number, so that it reuses none if it is readmitted. That is needed if the
      // removal has invalidated its last messages, whose numbers members may have seen. It is always needed for the
      // group's creator, which counts as a member even with an empty membership log, and so could write on its return
      // before members have told it its last number.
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
   * Saves this device's goodbyes and last sequence number, in case it is readmitted.
   * @param known the last of this device's sequence numbers that members can tell it when it returns. If the device has
   *   used no higher number, nothing needs saving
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
 * The error for a removal while members are offline.
 * @param people names of the members who may have messages or grants that the removal would delete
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
 * All devices and backup keys that have to go so that the person who has this device has no access: those with a grant
 * of the same person, under any of that person's admissions. A claim that the device has not confirmed with `agree`
 * counts only if the device has no other grant. Otherwise a member could claim the devices of others, and have them
 * removed along with its own.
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
