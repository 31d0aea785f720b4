/**
 * Removing people and leaving: picks the devices that go, signs their removal behind the {@link SyncBarrier}, and waits
 * for the delivery of this device's goodbye (its removal of itself).
 */
import { filter, firstValueFrom, map, merge } from 'rxjs';
import { HearsayError } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { devicesWith, peopleWith } from '../../membership/grants.ts';
import { isLink, linksMadeBy } from '../../membership/personal-links.ts';
import type { GroupCore } from '../../core/group-core.ts';
import { goodbyeDelivered$, stayOut } from './goodbye-delivery.ts';
import { Handoff } from './handoff.ts';
import { MissedDevices } from './missed-devices.ts';
import type { PastMembership } from '../../membership/membership-log.ts';
import { RoleChangeSigner } from '../../roles/role-change-signer.ts';
import type { GroupContext } from '../group-context.ts';
import type { AttachmentLifecycle } from '../../attachments/attachment-lifecycle.ts';
import type { SyncBarrier } from '../sync-barrier.ts';
import { withEmbargo } from '../embargo.ts';

/** The polling interval while `leave` waits for redactions, in ms (our choice). */
const POLL_INTERVAL_MS = 50;
/** How long `leave` waits for a member to get the goodbye, in ms (our choice). Then it goes on in the background. */
const GOODBYE_MS = 2_000;
/** How long `leave` waits for keepers to redact taken-back messages, in ms (our choice). */
const REDACTION_MS = 5_000;

export class RemoveAndLeaveOperations {
  readonly #group: GroupContext;
  readonly #barrier: SyncBarrier;
  readonly #files: AttachmentLifecycle;
  readonly #missed: MissedDevices;

  constructor(group: GroupContext, barrier: SyncBarrier, files: AttachmentLifecycle) {
    [this.#group, this.#barrier, this.#files] = [group, barrier, files];
    this.#missed = new MissedDevices(group, barrier);
  }

  /**
   * {@link devicesWith}, plus the people whose profiles name the same user. Anybody can say that, so those whom this
   * device may not remove are left out, or a member could make every removal fail.
   */
  #withAliases(shown: readonly PeerId[]): readonly PeerId[] {
    const { members } = this.#group.shell;
    const devices = devicesWith(shown, members.grants);
    const people = peopleWith(members.grants, (device) => devices.includes(device));
    const others = [...members.members.keys()]
      .filter((device) => members.isIn(device) && members.aliasesOf?.(device).some((one) => people.includes(one)))
      .map((device) => devicesWith([device], members.grants))
      .filter((all) => all.every((device) => device !== this.#group.port.our && members.mayRemove(device)));
    return [...devices, ...others.flat()];
  }

  /** The maker of a personal link knows it, and could return as its person. */
  #withTheirLinks(all: readonly PeerId[]): readonly PeerId[] {
    const { members } = this.#group.shell;
    const made = linksMadeBy(members, all).filter((link) => members.mayRemove(link));
    return [...new Set([...all, ...made])];
  }

  /** Only a keeper may know who has opened a personal link, so the link counts as a device that is offline. */
  #authors(all: readonly PeerId[]): readonly PeerId[] {
    return [...this.#barrier.peersAmong(all), ...all.filter((one) => isLink(this.#group.shell.members, one))];
  }

  /**
   * Removes devices, after catching up with the keepers, and with the members who are online.
   * @param isPerson whether the other devices and the backup keys of their person go, too
   * @param isForced whether to go ahead while members are offline who cannot hold what they have accepted
   * @param isFinal whether messages that this device has not seen are revoked, too
   */
  async remove(shown: readonly PeerId[], isPerson: boolean, isForced: boolean, isFinal: boolean): Promise<void> {
    const [group, barrier] = [this.#group, this.#barrier];
    const devicesNow = (): readonly PeerId[] => (isPerson ? this.#withTheirLinks(this.#withAliases(shown)) : shown);
    await group.command((core) => core.membership.expectRemovable(devicesNow()));
    let [devices, open] = [shown, [] as readonly PeerId[]];
    const sign = (core: GroupCore): void => {
      devices = devicesNow();
      // The links that they made belong to other people, who stay.
      const own = isPerson ? this.#withAliases(shown) : shown;
      const people = peopleWith(core.members.grants, (device) => own.includes(device));
      if (isPerson) open = linksMadeBy(core.members, own).filter((link) => !devices.includes(link));
      core.membership.remove(devices, [], isFinal);
      if (isPerson && !devices.some((device) => core.members.isIn(device))) this.#missed.note(core, people, isFinal);
    };
    const authors = (): readonly PeerId[] => this.#authors(devicesNow());
    await withEmbargo([group], devicesNow, async (onWait) => {
      const unheard = await barrier.beforeCut(barrier.unheard(authors, true), isFinal ? undefined : authors, onWait);
      barrier.decide(shown[0]!, unheard, isFinal ? 'revocation' : 'removal', isForced);
      await group.command(sign);
    });
    const reason = 'the removed person made a personal link of this member, and can return by it until it is revoked';
    for (const { id, devices: theirs } of group.people)
      if (theirs.some((device) => open.includes(device))) group.warn({ name: 'open-link', person: id, reason });
    await group.port.invites.revoke(undefined, { group: group.name, by: devices });
    await this.#missed.review();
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
    isForced: boolean,
    successor: PeerId | undefined,
    onUpgradeDue: () => void,
  ): Promise<boolean> {
    const [group, barrier] = [this.#group, this.#barrier];
    const { our } = group.port;
    const isIn = (): boolean => group.people.some(({ me }) => me);
    const devicesNow = (): readonly PeerId[] => {
      const all = devicesWith([our], group.shell.members.grants);
      const isLast = all.every((device) => device === our || group.shell.members.isSpare(device));
      return isEverywhere || isLast ? all : [our];
    };
    const removesOthers = (): boolean => isIn() && devicesNow().length > 1;
    const expectAllowed = ({ membership, roles }: GroupCore): void => {
      membership.expectRemovable(devicesNow());
      if (successor) new RoleChangeSigner(roles!).expectSuccessor(successor);
    };
    if (successor && group.protocol.roles === undefined) await barrier.catchUpOnUpgrade(onUpgradeDue);
    // Check the authority first: a refused `leave` must not be recorded in the device group, which hides the group.
    let isRedacting = false;
    if (isIn() || successor)
      await group.command((core) => {
        expectAllowed(core);
        isRedacting = core.keepers.unredacted.length > 0;
      });
    await group.logHeldEdits();
    if (isIn()) await this.#checkStoppedApps(isForced);
    if (isIn()) await this.#handOff(devicesNow(), isForced);
    if (isRedacting) await this.#awaitRedactions();
    const unheardOnRoles = successor ? (await barrier.catchUpOnRoles(true)).onRoles : [];
    // Even the goodbye of a single device undoes admissions that it has not seen: by its links, and from its backups.
    const mayBeBehind = removesOthers() || (isIn() && (barrier.isOpening || this.#hasLinkKeys));
    const unheard = await barrier.beforeCut(
      mayBeBehind ? barrier.unheard(() => barrier.peersAmong(devicesNow()), !removesOthers()) : [],
      removesOthers() ? () => this.#authors(devicesNow()) : undefined,
    );
    if (mayBeBehind && barrier.isUpgradeDue) onUpgradeDue();
    // Catching up may have changed the devices and the roles.
    if (successor || removesOthers()) await group.command(expectAllowed);
    if (removesOthers()) barrier.decide(our, unheard, 'removal', isForced);
    barrier.warnUnheardRoles(unheardOnRoles);
    await group.port.leaves(group.name, devicesNow());
    // The user may have typed on during the waits.
    await group.logHeldEdits();
    await group.command((core) => {
      if (successor) new RoleChangeSigner(core.roles!).setRole(successor, 'owner');
      if (core.membership.isIn) core.membership.remove(devicesNow());
    });
    return this.#deliverGoodbye();
  }

  /** @throws HearsayError `HEARSAY_UNREACHABLE` if leaving may lose an app's held edits, unless `isForced` */
  async #checkStoppedApps(isForced: boolean): Promise<void> {
    const group = this.#group;
    const apps = group.isReader ? [] : await group.stoppedAppsWithEdits();
    if (apps.length === 0) return;
    const loss = `the edits that ${apps.join(', ')} held at a crash`;
    if (isForced) return group.warn({ name: 'undelivered', reason: `this device is leaving, and may lose ${loss}` });
    const message = `Leaving "${group.name}" may lose ${loss}. Run each app first, or go ahead all the same with { force: true }.`;
    throw new HearsayError('HEARSAY_UNREACHABLE', { field: 'force', message, value: apps });
  }

  /** Waits until the user's files and the open documents have a copy elsewhere, if anybody stays to need them. */
  async #handOff(leaving: readonly PeerId[], isForced: boolean): Promise<void> {
    const [group, barrier] = [this.#group, this.#barrier];
    if (group.people.every(({ devices }) => devices.every((device) => leaving.includes(device)))) return;
    await new Handoff(group, barrier, this.#files, leaving).run(isForced);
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
