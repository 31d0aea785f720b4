/**
 * Removing people and leaving: picks the devices that go, catches up with members before the removal is signed, and
 * waits for the delivery of this device's goodbye (its removal of itself).
 */
import { nextTurn } from '#platform';
import { filter, firstValueFrom, map, merge } from 'rxjs';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { claimantOf, isUnanswered, peopleWith, type Grant } from '../../membership/grants.ts';
import type { GroupCore } from '../../core/group-core.ts';
import type { GroupShell } from '../../core/group-shell.ts';
import type { Person } from '../../group-types.ts';
import { goodbyeDelivered$, stayOut } from './goodbye-delivery.ts';
import { Handoff } from './handoff.ts';
import type { PastMembership } from '../../membership/membership-log.ts';
import { refusalOf } from '../../core/refusals.ts';
import { RoleChangeSigner } from '../../roles/role-change-signer.ts';
import type { GroupContext } from '../group-context.ts';
import type { AttachmentLifecycle } from '../../attachments/attachment-lifecycle.ts';

/** How long a removal waits for members to come online, and then for anti-entropy with them, in ms (our choice). */
export const CATCH_UP_MS = 2_000;
/** The polling interval while a removal waits for this device to catch up, in ms (our choice). */
const POLL_INTERVAL_MS = 50;
/** How long `leave` waits for a member to get the goodbye, in ms (our choice). Then it goes on in the background. */
const GOODBYE_MS = 2_000;
/** How long `leave` waits for keepers to redact taken-back messages, in ms (our choice). */
const REDACTION_MS = 5_000;

/** Returns a list of devices. It is a function because statements that arrive during a wait can change the list. */
type Devices = () => readonly PeerId[];

export class RemoveAndLeaveOperations {
  readonly #group: GroupContext;
  readonly #files: AttachmentLifecycle;
  /** The wait for links to the user's other devices. It happens once, since some of them may be off for good. */
  #linking: Promise<unknown> | undefined;
  /** The shell that has reported an upgrade, which a v1 log cannot record. While it is current, the upgrade is due. */
  #superseded: GroupShell | undefined;

  constructor(group: GroupContext, files: AttachmentLifecycle) {
    [this.#group, this.#files] = [group, files];
    group.updates$.subscribe(({ type }) => type === 'moved' && (this.#superseded = group.shell));
  }

  /** Whether the members have upgraded the group, and this device has yet to follow. */
  get isUpgradeDue(): boolean {
    const shell = this.#group.shell;
    return shell.members.isUpgraded ?? shell === this.#superseded;
  }

  /** The time that members still have to link to this device after the group was opened, in ms. */
  get #openingMs(): number {
    const sinceMs = this.#group.port.clock.now() - this.#group.openedMs;
    return sinceMs < 0 ? 0 : Math.max(0, CATCH_UP_MS - sinceMs);
  }

  /** The given devices without this one and without the spare keys of backups: those that can be online. */
  #peersAmong(devices: readonly PeerId[]): readonly PeerId[] {
    return devices.filter((one) => one !== this.#group.port.our && !this.#group.shell.members.isSpare(one));
  }

  /** All devices and backup keys of the person who has these devices. */
  devicesWith(devices: readonly PeerId[]): readonly PeerId[] {
    const { grants } = this.#group.shell.members;
    return [...new Set(devices.flatMap((device) => devicesWith(device, grants)))];
  }

  /**
   * {@link devicesWith}, plus the people whose profiles name the same user. Anybody can say that, so those whom this
   * device may not remove are left out, or a member could make every removal fail.
   */
  #withAliases(shown: readonly PeerId[]): readonly PeerId[] {
    const { members } = this.#group.shell;
    const devices = this.devicesWith(shown);
    const people = peopleWith(members.grants, (device) => devices.includes(device));
    const others = [...members.members.keys()]
      .filter((device) => members.isIn(device) && members.aliasesOf?.(device).some((one) => people.includes(one)))
      .map((device) => this.devicesWith([device]))
      .filter((all) => all.every((device) => device !== this.#group.port.our && members.mayRemove(device)));
    return [...new Set([...devices, ...others.flat()])];
  }

  /**
   * Removes devices, after catching up with the members who are online.
   * @param isPerson whether the other devices and the backup keys of their person go, too
   * @param isUrgent whether to go ahead while members are offline
   */
  async remove(shown: readonly PeerId[], isPerson: boolean, isUrgent: boolean): Promise<void> {
    const group = this.#group;
    const devicesNow = (): readonly PeerId[] => (isPerson ? this.#withAliases(shown) : shown);
    await group.command((core) => core.membership.expectRemovable(devicesNow()));
    const unheard = await this.unheard(() => this.#peersAmong(devicesNow()), isUrgent);
    if (unheard.length > 0 && !isUrgent) throw unheardError(group.name, unheard);
    if (unheard.length > 0) this.warnUnheard(shown[0]!, unheard);
    let devices = shown;
    await group.command((core) => core.membership.remove((devices = devicesNow())));
    await group.port.invites.revoke(undefined, { group: group.name, by: devices });
  }

  /**
   * Catches up before signing a statement that voids what its signer has not seen. It follows an upgrade, since the
   * previous topic gets nothing new.
   * @param devices the affected devices. Catching up may reveal more
   * @param isUrgent waits for offline members only just after the group was opened
   * @returns the names of the people who may have more from these devices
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
    // Follow an upgrade, unless this device is leaving: the upgrade waits for `leave`, which would deadlock. In the
    // previous topic, any member may have more.
    if (group.shell === shell && this.isUpgradeDue && !group.isEnding)
      await group.port.moves(protocol.successor).catch(() => undefined);
    if (group.shell !== shell) return this.#catchUpAcrossUpgrades(devices, isUrgent, demoted);
    return isInStep && !this.isUpgradeDue;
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
    const withinMs = group.shell.topic.neighbours.length > 0 ? CATCH_UP_MS : this.#openingMs;
    if (withinMs > 0) await group.caughtUp(withinMs);
  }

  /** Returns the people in the group, except the local user and the owners of the given devices. */
  #othersThan(devices: readonly PeerId[]): readonly Person[] {
    return this.#group.people.filter((one) => !one.me && !one.devices.some((device) => devices.includes(device)));
  }

  /** The names of the people who may have more from `devices`. Unless `isInStep`, online members count, too. */
  #witnessesOf(devices: readonly PeerId[], isInStep: boolean): readonly string[] {
    if (isInStep && this.#areOnline(devices)) return [];
    return this.#othersThan(devices).flatMap(({ online, name }) => (isInStep && online ? [] : name));
  }

  /**
   * Catches up with the online members, in the current topic only.
   * @param demoted only before a change of roles, which polls every neighbour: the devices that lose the right to write
   * @returns false if this device is online, but anti-entropy did not complete in time
   */
  async #catchUp(devices: Devices, isUrgent: boolean, demoted?: Devices): Promise<boolean> {
    const group = this.#group;
    const absent = (): readonly string[] => [devices(), demoted?.() ?? []].flatMap((of) => this.#witnessesOf(of, true));
    const isOpening = this.#openingMs > 0;
    if (isOpening) await this.#awaitLinks();
    // A keeper may have more than this device, but it need not have all that an absent member has.
    const isReading = (): boolean => group.keepers.length > 0 && !group.keepers.some(({ hasAll }) => hasAll);
    const allHeard$ = merge(group.online$, group.keepers$).pipe(filter(() => absent().length === 0 && !isReading()));
    if (!isUrgent) await firstValueFrom(merge(allHeard$, group.after(CATCH_UP_MS)));
    if (!this.#online.has(group.port.our)) return true;
    await group.caughtUp(CATCH_UP_MS);
    const isInStep = (this.#othersThan(devices()).length === 0 && !isOpening) || (await this.#isInStep());
    // Just after opening, ask all neighbours: the only one synced so far may be equally out of date.
    await this.#poll(isOpening || demoted ? [...devices(), ...group.shell.topic.neighbours] : devices());
    return isInStep;
  }

  get #online(): ReadonlySet<PeerId> {
    return this.#group.peopleList.online$.value;
  }

  #areOnline(devices: readonly PeerId[]): boolean {
    return devices.every((one) => this.#online.has(one));
  }

  /**
   * Waits until all other devices of the group are online, or have had their time since it was opened. Until then, a
   * device that is running looks like one that is off. Keepers are read meanwhile.
   */
  async #awaitLinks(): Promise<void> {
    const group = this.#group;
    const isLinked = (): boolean => {
      const peers = this.#peersAmong(group.people.flatMap(({ devices }) => devices));
      return peers.length === 0 || this.#areOnline([group.port.our, ...peers]);
    };
    if (!isLinked()) await firstValueFrom(merge(group.online$.pipe(filter(isLinked)), group.after(this.#openingMs)));
  }

  /**
   * Catches up before a change of roles. A charter or a succession restates all admins and who may invite, so it would
   * undo a change by another of the user's devices that has not arrived.
   * @param isTakeover also fetches the lost owner's changes, but never reports that owner as offline
   * @param demoted the devices of a future reader, fetched in the same round so that a silent one delays only once
   * @returns the names of the members who may have more changes of roles (`onRoles`), or messages (`onDemoted`)
   * @throws HearsayError `HEARSAY_UNREACHABLE` if `onRoles` would name somebody, unless `isUrgent`, and
   * `HEARSAY_NOT_SUPPORTED` if the group has no roles
   */
  async catchUpOnRoles(
    isUrgent: boolean,
    isTakeover: boolean = false,
    demoted: Devices = () => [],
  ): Promise<Record<'onRoles' | 'onDemoted', readonly string[]>> {
    const group = this.#group;
    const { our } = group.port;
    if (!this.#hasRoles) await this.#catchUpOnUpgrade();
    const siblings = (): readonly PeerId[] => this.#peersAmong(this.devicesWith([our]));
    const owners = (): readonly PeerId[] =>
      group.people.flatMap(({ role, devices }) => (isTakeover && role === 'owner' ? devices : []));
    const signers = (): readonly PeerId[] => this.#peersAmong(this.devicesWith([our, ...owners()]));
    const linked$ = group.online$.pipe(filter(() => this.#areOnline([our, ...siblings()])));
    if (siblings().length > 0) await (this.#linking ??= firstValueFrom(merge(linked$, group.after(CATCH_UP_MS))));
    // Ask every neighbour: a change of roles can void any member's unseen statement, such as an admission.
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
   * Follows a missed upgrade before a change of roles. It waits only just after opening, or for a known upgrade.
   * @param onUpgradeDue called if this device could not follow
   * @throws HearsayError `HEARSAY_NOT_SUPPORTED` if the group still has no roles
   */
  async #catchUpOnUpgrade(onUpgradeDue?: () => void): Promise<void> {
    if (this.#openingMs > 0 || this.isUpgradeDue) await this.#catchUpAcrossUpgrades(() => [], true);
    if (this.isUpgradeDue) onUpgradeDue?.();
    if (!this.#hasRoles) throw refusalOf('no-roles', this.#group.name);
  }

  /** Raises `unheard` for a change of owner, if {@link catchUpOnRoles} has returned any names. */
  warnUnheardRoles(people: readonly string[]): void {
    const reason = `the change of owner undoes changes of roles that only these members have seen: ${people.join(', ')}`;
    if (people.length > 0) this.#group.warn({ name: 'unheard', reason });
  }

  /**
   * Makes a round trip to the devices that are about to be removed or to get another role, or to the user's own, to
   * fetch their messages and statements: no summary announces a broadcast that is still in flight. Their latest
   * statements are announced ahead of the answer. A device that does not answer only delays the caller.
   */
  async #poll(devices: readonly PeerId[]): Promise<void> {
    const group = this.#group;
    const { neighbours } = group.shell.topic;
    const isRelayed = devices.some((one) => this.#online.has(one) && !neighbours.includes(one));
    const asked = neighbours.filter((peer) => isRelayed || devices.includes(peer));
    if (asked.length === 0) return;
    // If the group accepts no command, the caller's own command reports the reason.
    await group.command((core) => core.poll(asked)).catch(() => undefined);
    await group.caughtUp(CATCH_UP_MS);
  }

  /**
   * Waits until this device is caught up. Members offer a restored device their messages only once they have its grant,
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
    const { our } = group.port;
    const isIn = (): boolean => group.people.some(({ me }) => me);
    const devicesNow = (): readonly PeerId[] => {
      const all = this.devicesWith([our]);
      const isLast = all.every((device) => device === our || group.shell.members.isSpare(device));
      return isEverywhere || isLast ? all : [our];
    };
    const removesOthers = (): boolean => isIn() && devicesNow().length > 1;
    const expectAllowed = ({ membership, roles }: GroupCore): void => {
      membership.expectRemovable(devicesNow());
      if (successor) new RoleChangeSigner(roles!).expectSuccessor(successor);
    };
    if (successor && !this.#hasRoles) await this.#catchUpOnUpgrade(onUpgradeDue);
    // Check the authority first: a refused `leave` must not be recorded in the device group, which hides the group.
    let isRedacting = false;
    if (isIn() || successor)
      await group.command((core) => {
        expectAllowed(core);
        isRedacting = core.keepers.unredacted.length > 0;
      });
    if (isIn()) await this.#handOff(devicesNow());
    if (isRedacting) await this.#awaitRedactions();
    const unheardOnRoles = successor ? (await this.catchUpOnRoles(isUrgent)).onRoles : [];
    // Even the goodbye of a single device undoes admissions that it has not seen: by its links, and from its backups.
    const mayBeBehind = removesOthers() || (isIn() && (this.#openingMs > 0 || this.#hasLinkKeys));
    const behind = mayBeBehind ? await this.unheard(() => this.#peersAmong(devicesNow()), !removesOthers()) : [];
    if (mayBeBehind && this.isUpgradeDue) onUpgradeDue();
    const unheard = removesOthers() ? behind : [];
    if (unheard.length > 0 && !isUrgent) throw unheardError(group.name, unheard);
    // Catching up may have changed the devices and the roles.
    if (successor || removesOthers()) await group.command(expectAllowed);
    if (unheard.length > 0) this.warnUnheard(our, unheard);
    this.warnUnheardRoles(unheardOnRoles);
    await group.port.leaves(group.name, devicesNow());
    await group.command((core) => {
      if (successor) new RoleChangeSigner(core.roles!).setRole(successor, 'owner');
      if (core.membership.isIn) core.membership.remove(devicesNow());
    });
    return this.#deliverGoodbye();
  }

  /** Waits until the user's files and the open documents have a copy elsewhere, if anybody stays to need them. */
  async #handOff(leaving: readonly PeerId[]): Promise<void> {
    const group = this.#group;
    if (group.people.every(({ devices }) => devices.every((device) => leaving.includes(device)))) return;
    await new Handoff(group, this.#files, leaving, this.#peersAmong(leaving).length > 0).run(() => this.#awaitLinks());
  }

  /**
   * Waits up to {@link REDACTION_MS} for the redactions that are due, and warns the app of each keeper that has not
   * confirmed them. Leaving deletes the index of this device's uploads, and no other device may redact them.
   */
  async #awaitRedactions(): Promise<void> {
    const group = this.#group;
    let unredacted: readonly PeerId[] = [];
    for (let waitedMs = 0; waitedMs < REDACTION_MS; waitedMs += POLL_INTERVAL_MS) {
      await group.command(({ keepers }) => {
        // Start the redactions now, and not at the next tick.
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
    return this.#group.port.invites.all.some(({ link, group }) => link !== undefined && group === this.#group.name);
  }

  /** @returns whether a member has received this device's goodbye, or none needs it */
  async #deliverGoodbye(): Promise<boolean> {
    const group = this.#group;
    const { our } = group.port;
    const { members } = group.shell;
    // Nobody can readmit this device to a group that never had another one.
    if (group.people.length === 0 && members.members.size === 1) return true;
    // A device that was removed has no goodbye to deliver, unless a new grant for it is on its way.
    if (!members.hasLeft && members.members.has(our) && !group.port.isAwaited(group.name)) {
      // Members may have seen message numbers that the removal deleted, so this device must not reuse them if it
      // returns. The creator is a member of an empty log, so it may write before members have told it any number.
      await this.#remember(members.grants[0]!.device === our ? 0 : members.members.get(our)!.upTo);
      return true;
    }
    const out = stayOut(group.shell, our);
    const taken = group.people.length === 0 ? Promise.resolve(true) : this.isGoodbyeDelivered(GOODBYE_MS);
    const isTaken = await taken.finally(() => out.unsubscribe());
    await this.#remember();
    return isTaken;
  }

  /**
   * Saves this device's goodbyes and last message number, in case it returns.
   * @param known the last message number that members can tell it. Nothing is saved unless its own is higher
   */
  async #remember(known: number = -1): Promise<void> {
    let past!: PastMembership;
    await this.#group.command((core) => void ({ past } = core.author));
    if (past.number > known) await this.#group.port.remembers(this.#group.name, past);
  }

  /** Waits until a member has this device's goodbye. @returns `false` if none has it within `withinMs` */
  async isGoodbyeDelivered(withinMs: number): Promise<boolean> {
    const shell = this.#group.shell;
    const taken$ = goodbyeDelivered$(shell, this.#group.port.clock).pipe(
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
 * of the same person, under any of that person's admissions. An unanswered claim counts only for a device without
 * another grant, or a member could have others removed along with it.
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
