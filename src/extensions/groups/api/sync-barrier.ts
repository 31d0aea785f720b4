/**
 * Catches up with the online members before this device changes the membership, since a statement voids or overlooks
 * what its signer has not seen. Each wait has a deadline, and ends when the group closes.
 */
import { nextTurn } from '#platform';
import { filter, firstValueFrom, merge, type Observable } from 'rxjs';
import { HearsayError } from '../../../base/errors.ts';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import { refusalOf } from '../core/refusals.ts';
import type { Person } from '../group-types.ts';
import { devicesWith } from '../membership/grants.ts';
import { isLink } from '../membership/personal-links.ts';
import type { GroupContext } from './group-context.ts';
import { readKeepers } from './read-keepers.ts';
import { withEmbargo } from './embargo.ts';

/** The deadline for members to come online, and then for anti-entropy with them, in ms (our choice). */
const CATCH_UP_MS = 2_000;
/** The deadline before a member honours another's link, in ms (our choice). */
const LINK_CATCH_UP_MS = 1_000;
/** The least time between two such waits, in ms: newcomers are served one at a time, so a wait holds up all. */
const LINK_CATCH_UP_EVERY_MS = 10_000;
/** The interval at which the core is asked whether this device is in step, in ms (our choice). */
const POLL_INTERVAL_MS = 50;

/** The ways of cutting off a device's log. A `revocation` is a removal with `revoke`. */
export type Cut = 'removal' | 'revocation' | 'demotion';

/** Returns a list of devices. It is a function because statements that arrive during a wait can change the list. */
type Devices = () => readonly PeerId[];

/** Those who may have messages that a removal would revoke. */
export interface Unheard {
  readonly members: readonly Person[];
  /** The keepers that could not be read. */
  readonly keepers: readonly string[];
}

export class SyncBarrier {
  readonly #group: GroupContext;
  /** The wait for links to the user's other devices. It happens once, since some of them may be off for good. */
  #linking: Promise<unknown> | undefined;
  /** When {@link beforeLink} last began to wait. */
  #linkWaitAtMs = -Infinity;
  /** The device of the last `unheard`. `me.remove` also starts an automatic removal, which must not repeat it. */
  #warnedOf: PeerId | undefined;

  constructor(group: GroupContext) {
    this.#group = group;
  }

  /** Whether the members have upgraded the group, and this device has yet to follow. */
  get isUpgradeDue(): boolean {
    return this.#group.shell.members.isUpgraded === true;
  }

  /** Whether the group has just been opened, so that members may have yet to link to this device. */
  get isOpening(): boolean {
    return this.#openingMs > 0;
  }

  get #openingMs(): number {
    const sinceMs = this.#group.port.clock.now() - this.#group.openedMs;
    return sinceMs < 0 ? 0 : Math.max(0, CATCH_UP_MS - sinceMs);
  }

  /** The given devices without this one, spare keys of backups and personal links: those that can be online. */
  peersAmong(devices: readonly PeerId[]): readonly PeerId[] {
    const { port, shell } = this.#group;
    return devices.filter((one) => one !== port.our && !shell.members.isSpare(one) && !isLink(shell.members, one));
  }

  get #peers(): readonly PeerId[] {
    return this.peersAmong(this.#group.people.flatMap(({ devices }) => devices));
  }

  /** Resolves once `isDone` holds at an emission of `changes$`, or at the deadline. */
  #until<T>(changes$: Observable<T>, isDone: (value: T) => boolean, withinMs: number): Promise<unknown> {
    return firstValueFrom(merge(changes$.pipe(filter(isDone)), this.#group.after(withinMs)));
  }

  /** Resolves once anti-entropy has fetched all that the neighbours have, or at the deadline. */
  async caughtUp(withinMs: number = CATCH_UP_MS): Promise<void> {
    const { people, sync$ } = this.#group.reported;
    if (people.flatMap(({ inside }) => inside).length === 1) return;
    await this.#until(sync$, ({ isCaughtUp }) => isCaughtUp, withinMs);
  }

  /**
   * Waits for removals that may be on their way to this device, before it makes an invite link: a link readmits only
   * devices whose removal its maker knew of. It requests nothing, and waits only if the group has just been opened, or
   * a neighbour has announced data that have yet to arrive.
   */
  async beforeInvite(): Promise<void> {
    const group = this.#group;
    // Missing a removal takes at least two other devices: the remover and the removed one.
    if (this.#peers.length < 2) return;
    // Let the node read its links first. The announcement may be there already, as from a node in the same process.
    await new Promise<void>((resolve) => nextTurn(resolve));
    const withinMs = group.shell.topic.neighbours.length > 0 ? CATCH_UP_MS : this.#openingMs;
    if (withinMs > 0) await this.caughtUp(withinMs);
  }

  /** Waits to hear of removals and demotions before an admission, if the group has just been opened. */
  async beforeAdmission(): Promise<void> {
    const openMs = Math.abs(this.#group.port.clock.now() - this.#group.openedMs);
    if (openMs < CATCH_UP_MS) await this.caughtUp(CATCH_UP_MS - openMs);
  }

  /** Waits for members who may know that a link has ended, before this device honours it. */
  async beforeLink(): Promise<void> {
    const nowMs = this.#group.port.clock.now();
    if (Math.abs(nowMs - this.#linkWaitAtMs) < LINK_CATCH_UP_EVERY_MS) return;
    this.#linkWaitAtMs = nowMs;
    await this.caughtUp(LINK_CATCH_UP_MS);
  }

  /**
   * Catches up before signing a statement that voids what its signer has not seen. It follows an upgrade, since the
   * previous topic gets nothing new.
   * @param devices the affected devices. Catching up may reveal more
   * @param isUrgent waits for offline members only just after the group was opened
   * @returns the people who may have more from these devices
   */
  async unheard(devices: Devices, isUrgent: boolean): Promise<readonly Person[]> {
    const isInStep = await this.#catchUpAcrossUpgrades(devices, isUrgent);
    return this.#witnessesOf(devices(), isInStep);
  }

  /**
   * Reads what keepers hold of devices whose logs are about to be cut off. Pass the result to {@link decide}.
   * @param members the unheard members, with whom this device catches up meanwhile
   * @param devices `undefined` if the cut is to revoke all that this device lacks, so that keepers do not matter
   */
  async beforeCut(
    members: Promise<readonly Person[]> | [],
    devices: Devices | undefined,
    onWait?: () => void,
  ): Promise<Unheard> {
    const [people, keepers] = await Promise.all([members, devices ? readKeepers(this.#group, devices, onWait) : []]);
    return { members: people, keepers };
  }

  /**
   * Decides on every cut of another device's log, and raises `unheard` if it may lose something. An unread keeper never
   * stops a cut, since one that is gone would stop it for good.
   * @throws HearsayError `HEARSAY_UNREACHABLE` if an absent member would lose accepted entries, unless `isForced`
   */
  decide(device: PeerId, { members, keepers }: Unheard, cut: Cut, isForced: boolean): void {
    const group = this.#group;
    const person = group.people.find(({ devices }) => devices.includes(device));
    // The keepers have been read, so a person with only a personal link has never opened it.
    const hasJoined = (one: Person): boolean => one.me || this.peersAmong(one.devices).length > 0;
    const mayHaveWritten = person === undefined || (person.role !== 'reader' && hasJoined(person));
    const losers = members.filter(
      (one) => mayHaveWritten && hasJoined(one) && !(cut === 'removal' && this.#mayHold(one)),
    );
    const act = cut === 'demotion' ? 'making this person a reader' : 'the removal';
    if (losers.length > 0 && !isForced && cut !== 'revocation')
      throw unheardError(group.name, losers, `Messages that only they have seen would be lost by ${act}`, 'force');
    const names = [...namesOf(losers), ...keepers.map((id) => `keeper ${isPeerId(id) ? id.slice(0, 8) : id}`)];
    if (names.length === 0) return;
    const reason = `${act} can delete messages, changes and invites that only these have seen: ${names.join(', ')}`;
    if (cut !== 'demotion') this.#warnedOf = device;
    group.warn({ name: 'unheard', person: person?.id ?? device, reason, ...(keepers.length > 0 && { keepers }) });
  }

  /** A held grant is an admission, so it takes the right to invite. Group protocol v2 has none. */
  #mayHold({ role }: Person): boolean {
    const { roles } = this.#group.shell.members;
    if (roles === undefined || role === 'reader') return false;
    return roles.inviters === 'members' || role === 'owner' || role === 'admin';
  }

  /**
   * Runs a removal that the node makes by itself. Members keep what they have accepted, so only keepers matter.
   * @param devices those whose entries at keepers must survive
   * @param onWait called if the keepers take time, so that the caller can go on with other work
   */
  removeAutomatically(devices: readonly PeerId[], sign: () => Promise<void>, onWait?: () => void): Promise<void> {
    const inside = (): readonly PeerId[] =>
      this.peersAmong(devices).filter((one) => this.#group.shell.members.isIn(one));
    if (inside().length === 0) return sign();
    return withEmbargo([this.#group], inside, async (withhold) => {
      const unheard = await this.beforeCut([], inside, () => {
        withhold();
        onWait?.();
      });
      const device = inside().find((one) => one !== this.#warnedOf);
      if (device !== undefined) this.decide(device, unheard, 'removal', true);
      await sign();
    });
  }

  /** Runs `#catchUp`, with the same parameters and result, and repeats it on the new topic after an upgrade. */
  async #catchUpAcrossUpgrades(devices: Devices, isUrgent: boolean, demoted?: Devices): Promise<boolean> {
    const group = this.#group;
    const { shell } = group;
    const isInStep = await this.#catchUp(devices, isUrgent, demoted);
    // Follow an upgrade, unless this device is leaving: the upgrade waits for `leave`, which would deadlock. In the
    // previous topic, any member may have more.
    if (group.shell === shell && this.isUpgradeDue && !group.isEnding)
      await group.port.upgrades().catch(() => undefined);
    if (group.shell !== shell) return this.#catchUpAcrossUpgrades(devices, isUrgent, demoted);
    return isInStep && !this.isUpgradeDue;
  }

  /** Returns the people in the group, except the local user and the owners of the given devices. */
  #othersThan(devices: readonly PeerId[]): readonly Person[] {
    return this.#group.people.filter((one) => !one.me && !one.devices.some((device) => devices.includes(device)));
  }

  /** The people who may have more from `devices`. Unless `isInStep`, online members count, too. */
  #witnessesOf(devices: readonly PeerId[], isInStep: boolean): readonly Person[] {
    // Without neighbours this device hears nobody, although the failure detector lists the others for a while.
    const hasHeard = isInStep && (devices.length === 0 || this.#online.has(this.#group.port.our));
    if (hasHeard && this.#areOnline(devices)) return [];
    return this.#othersThan(devices).filter(({ online }) => !(hasHeard && online));
  }

  /**
   * Catches up with the online members, in the current topic only.
   * @param demoted only before a change of roles, which polls every neighbour: the devices that lose the right to write
   * @returns false if this device is online, but anti-entropy did not complete in time
   */
  async #catchUp(devices: Devices, isUrgent: boolean, demoted?: Devices): Promise<boolean> {
    const group = this.#group;
    const absent = (): readonly Person[] => [devices(), demoted?.() ?? []].flatMap((of) => this.#witnessesOf(of, true));
    const { isOpening } = this;
    if (isOpening) await this.awaitLinks();
    // A keeper may have more than this device, but it need not have all that an absent member has.
    const isReading = (): boolean => group.keepers.length > 0 && !group.keepers.some(({ hasAll }) => hasAll);
    const isAllHeard = (): boolean => absent().length === 0 && !isReading();
    if (!isUrgent) await this.#until(merge(group.online$, group.keepers$), isAllHeard, CATCH_UP_MS);
    if (!this.#online.has(group.port.our)) return true;
    await this.caughtUp();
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
  async awaitLinks(): Promise<void> {
    const group = this.#group;
    const isLinked = (): boolean => {
      const peers = this.#peers;
      return peers.length === 0 || this.#areOnline([group.port.our, ...peers]);
    };
    if (!isLinked()) await this.#until(group.online$, isLinked, this.#openingMs);
  }

  /**
   * Catches up before a change of roles. A charter or a succession restates all admins and who may invite, so it would
   * undo a change by another of the user's devices that has not arrived.
   * @param isTakeover also fetches the lost owner's changes, but never reports that owner as offline
   * @param demoted the devices of a future reader, fetched in the same round so that a silent one delays only once
   * @returns the members who may have more changes of roles (`onRoles`), or messages (`onDemoted`)
   * @throws HearsayError `HEARSAY_UNREACHABLE` if `onRoles` would name somebody, unless `isUrgent`, and
   * `HEARSAY_NOT_SUPPORTED` if the group has no roles
   */
  async catchUpOnRoles(
    isUrgent: boolean,
    isTakeover: boolean = false,
    demoted: Devices = () => [],
  ): Promise<Record<'onRoles' | 'onDemoted', readonly Person[]>> {
    const group = this.#group;
    const { our } = group.port;
    if (!this.#hasRoles) await this.catchUpOnUpgrade();
    const siblings = (): readonly PeerId[] => this.peersAmong(devicesWith([our], group.shell.members.grants));
    const owners = (): readonly PeerId[] =>
      group.people.flatMap(({ role, devices }) => (isTakeover && role === 'owner' ? devices : []));
    const signers = (): readonly PeerId[] =>
      this.peersAmong(devicesWith([our, ...owners()], group.shell.members.grants));
    const isLinked = (): boolean => this.#areOnline([our, ...siblings()]);
    if (siblings().length > 0) await (this.#linking ??= this.#until(group.online$, isLinked, CATCH_UP_MS));
    // Ask every neighbour: a change of roles can void any member's unseen statement, such as an admission.
    const skipsAbsent = isUrgent || signers().length + demoted().length === 0;
    const isInStep = await this.#catchUpAcrossUpgrades(signers, skipsAbsent, demoted);
    const witnesses = (of: Devices): readonly Person[] => (of().length > 0 ? this.#witnessesOf(of(), isInStep) : []);
    const onRoles = witnesses(signers);
    if (onRoles.length === 0 || isUrgent) return { onRoles, onDemoted: witnesses(demoted) };
    const unseen = `Changes of roles by ${isTakeover ? 'the owner' : 'your other devices'}`;
    throw unheardError(group.name, onRoles, `${unseen} that only they have seen could be undone`, 'now');
  }

  /** Raises `unheard` for a change of owner, if {@link catchUpOnRoles} has returned anybody. */
  warnUnheardRoles(people: readonly Person[]): void {
    const reason = `the change of owner undoes changes of roles that only these members have seen: ${namesOf(people).join(', ')}`;
    if (people.length > 0) this.#group.warn({ name: 'unheard', reason });
  }

  get #hasRoles(): boolean {
    return this.#group.protocol.roles !== undefined;
  }

  /**
   * Follows a missed upgrade before a change of roles. It waits only just after opening, or for a known upgrade.
   * @param onUpgradeDue called if this device could not follow
   * @throws HearsayError `HEARSAY_NOT_SUPPORTED` if the group still has no roles
   */
  async catchUpOnUpgrade(onUpgradeDue?: () => void): Promise<void> {
    if (this.isOpening || this.isUpgradeDue) await this.#catchUpAcrossUpgrades(() => [], true);
    if (this.isUpgradeDue) onUpgradeDue?.();
    if (!this.#hasRoles) throw refusalOf('no-roles', this.#group.name);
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
    await this.caughtUp();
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
}

function namesOf(people: readonly Person[]): readonly string[] {
  return people.map(({ name }) => name);
}

/** @param option the one that overrides the refusal */
function unheardError(group: string, absent: readonly Person[], loss: string, option: 'force' | 'now'): HearsayError {
  const names = namesOf(absent);
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'id',
    message: `Not everybody in "${group}" is online: ${names.join(', ')}. ${loss}. Try again later, or go ahead all the same with { ${option}: true }.`,
    value: names,
  });
}
