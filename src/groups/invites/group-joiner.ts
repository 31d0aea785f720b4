/** The newcomer's side of `node.accept`: joins a group by an invite, and picks its local name. */
import { firstValueFrom } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import { isName } from '../../marks/name-validation.ts';
import { credentialsOf, idOfGroup, versionOf } from '../keys/group-credentials.ts';
import type { GroupWelcome } from './group-registry-agent.ts';
import type { GroupRegistry } from './group-registry.ts';
import type { Retention } from '../messages/message-store.ts';
import type { JoinRoute } from './invite-redemption-client.ts';
import type { AnyHandle } from '../lifecycle/group-handle-registry.ts';
import type { RunningGroups, RunningPort } from '../lifecycle/group-startup-and-upgrade.ts';

/** The longest that `node.accept` waits for the group's history, in ms. */
const HISTORY_MS = 5_000;
/**
 * If a newcomer's grant fails to arrive, the newcomer asks the inviter again, to learn whether the inviter is still a
 * member. This is how long it waits for that answer, in ms (our choice).
 */
const RECHECK_MS = 2_000;
/**
 * A device that rejoins a group must first finish delivering the goodbye (its removal of itself) by which it left that
 * group. This is the longest that it waits for the delivery, in ms (our choice).
 */
const GOODBYE_WAIT_MS = 20_000;

export class GroupJoiner {
  readonly #port: RunningPort;
  readonly #directory: GroupRegistry;
  readonly #running: RunningGroups;
  /** Serialises joins, so that no two groups get the same local name. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(port: RunningPort, directory: GroupRegistry, running: RunningGroups) {
    this.#port = port;
    this.#directory = directory;
    this.#running = running;
  }

  /**
   * Joins the group to which this node was invited, and waits for the group's earlier messages to arrive.
   * @param as the local name for the group. It defaults to the name that the inviter uses for the group
   * @param keep the app's retention, or `undefined` if the page or the command joins the group
   * @param wasHere whether a local group had the name `as` when the app chose it
   */
  async join(
    inviter: JoinRoute,
    as: string | undefined,
    keep: Retention | undefined,
    wasHere: boolean = as !== undefined && this.#directory.groups.has(as),
  ): Promise<AnyHandle> {
    try {
      return await this.#join(inviter, as, keep, wasHere);
    } catch (error) {
      // The group may already be saved with the hash of this invite. Delete the hash, or a retry with the same link
      // would skip asking the inviter, open the group that the failed join left on disk, and appear to succeed. If that
      // write fails too, the caller still gets the reason why the join failed.
      const name = this.#directory.nameOf(({ invite }) => invite === inviter.hash);
      if (name !== undefined) await this.#directory.change(name, { invite: undefined }).catch(() => undefined);
      throw error;
    }
  }

  async #join(
    inviter: JoinRoute,
    as: string | undefined,
    keep: Retention | undefined,
    wasHere: boolean,
  ): Promise<AnyHandle> {
    await this.#expectFreeNameFor(inviter, as);
    await inviter.redeem();
    const welcome = await this.#welcome(inviter);
    const entered = this.#queue.then(() =>
      this.#running.enter(idOfGroup(welcome), () => this.#enter(welcome, inviter, as, keep, wasHere)),
    );
    this.#queue = entered.catch(() => undefined);
    const isFirstTime = this.#directory.nameOf((group) => idOfGroup(group) === idOfGroup(welcome)) === undefined;
    const handle = await entered;
    const isRead = (): boolean => isFirstTime && !this.#hasSiblingIn(handle);
    await handle.joined(HISTORY_MS, isRead);
    if (handle.shell!.members.hasLeft) await this.#return(handle, inviter, isRead);
    if (!handle.shell!.members.members.has(this.#port.our)) await this.#expectInviterIsMember(handle, inviter);
    if (!isFirstTime && handle.people.some(({ me }) => me) && handle.shell!.isCaughtUp)
      await this.#directory.change(handle.name, { isAwaited: undefined });
    this.#running.accepted$.next(handle);
    return handle;
  }

  /**
   * Asks the inviter to admit this device, and returns the inviter's reply, which has the group's credentials. If this
   * device has left the group before, it must first finish delivering its goodbye to the group: an inviter who still
   * takes the device for a member signs no new grant for it.
   */
  async #welcome(inviter: JoinRoute): Promise<GroupWelcome> {
    const { groupId } = inviter;
    // If this device has left the group before and is still delivering its goodbye, wait until that is done. During the
    // delivery, the device signs a goodbye for every grant that it gets. That would end the new grant at once, and
    // waste the single-use link key that made it.
    if (groupId !== undefined && !(await this.#running.pendingLeaveEnded(groupId, GOODBYE_WAIT_MS)))
      throw goodbyePendingError();
    const isLeaving = this.#directory.pendingLeaves.map(({ group }) => idOfGroup(group));
    const welcome = await inviter.welcome();
    if (!isLeaving.includes(idOfGroup(welcome))) return welcome;
    if (await this.#running.pendingLeaveEnded(idOfGroup(welcome), GOODBYE_WAIT_MS)) return inviter.welcome();
    throw goodbyePendingError();
  }

  /**
   * Retries joining a group that this device had left earlier. The first join request had no effect: the inviter had
   * not yet received this device's goodbye (its removal of itself), so it took the device for a member and signed no
   * new grant. This method waits until the goodbye is delivered, and then asks the inviter again.
   */
  async #return(handle: AnyHandle, inviter: JoinRoute, isRead: () => boolean): Promise<void> {
    await handle.departures.isGoodbyeDelivered(GOODBYE_WAIT_MS);
    await inviter.welcome();
    await handle.joined(HISTORY_MS, isRead);
    if (handle.shell!.members.hasLeft) throw goodbyePendingError();
  }

  /**
   * Checks that the inviter is still a member, after this device's grant has failed to arrive. If the inviter was
   * removed by somebody who had not seen that grant, the grant does not count and will never arrive.
   * @throws HearsayError `HEARSAY_NOT_A_MEMBER` if the inviter answers that it is no member. After any other outcome
   *   the grant may still arrive
   */
  async #expectInviterIsMember(handle: AnyHandle, inviter: JoinRoute): Promise<void> {
    if (handle.shell!.topic.neighbours.length === 0) return;
    try {
      await Promise.race([inviter.welcome(), firstValueFrom(handle.after(RECHECK_MS))]);
    } catch (error) {
      if ((error as HearsayError).code === 'HEARSAY_NOT_A_MEMBER') throw error;
    }
  }

  /**
   * Whether another of the user's devices is already a member of the group, and has published its profile there. If so,
   * joining does not mark the whole history as read, since that device has recorded which messages the user has read.
   */
  #hasSiblingIn({ shell }: AnyHandle): boolean {
    const siblings = (this.#running.own?.inside ?? []).filter((device) => device !== this.#port.our);
    return siblings.some((device) => shell!.members.isIn(device) && shell!.members.hasProfile(device));
  }

  /**
   * Saves and opens the group whose credentials the inviter has sent.
   * @param as the local name that the app chose for the group, if any
   * @param wasHere whether a local group already had that name when the app chose it
   */
  async #enter(
    welcome: GroupWelcome,
    { hash: invite, asHost }: JoinRoute,
    as: string | undefined,
    keep: Retention | undefined,
    wasHere: boolean,
  ): Promise<AnyHandle> {
    const { person } = welcome;
    const known = this.#directory.nameOf((group) => idOfGroup(group) === idOfGroup(welcome));
    if (known !== undefined) {
      await this.#directory.change(known, { invite, ...asHost, isAwaited: true });
      // A device that rejoins has missed any protocol upgrade since it left, and its new grant exists only in the
      // upgraded topic.
      await this.#running.upgrade(known, versionOf(welcome));
      return this.#running.open(known, keep);
    }
    // If the app chose a local name (`as`), and the user has a private group of that name, its content is copied into
    // the joined group, where others can read it. The user agreed to that only for a group that had the name when the
    // app called `node.accept`, or that this device created. A group that has arrived from another of the user's
    // devices since that call must not be copied.
    if (as !== undefined)
      await this.#expectFreeName(as, wasHere || this.#directory.groups.get(as)?.creator === this.#port.our);
    const name = as ?? (await this.#freeName(welcome.name));
    const replaced = this.#directory.groups.get(name);
    const group = {
      ...credentialsOf(welcome),
      invite,
      ...asHost,
      ...(person !== this.#port.our && { person }),
      ...(replaced !== undefined && as !== undefined && { replaces: idOfGroup(replaced) }),
    };
    return this.#running.replace(name, group, keep);
  }

  /**
   * Checks that no other group on this device blocks the local name that the joined group would get, so that a name
   * clash fails before the invite link is used up. That name is `as` or, without it, the one that the inviter reports.
   * The inviter is asked which group the link is for only if a clash is possible.
   */
  async #expectFreeNameFor(inviter: JoinRoute, as: string | undefined): Promise<void> {
    if (as === undefined ? this.#directory.groups.size === 0 : (await this.#whyTaken(as)) !== 'shared') return;
    const invitedTo = await inviter.group().catch((error: unknown) => {
      if (as === undefined) throw error;
    });
    // Check whether this device already has the group that the invite link is for. The group's id normally comes from
    // asking the inviter. An any-member invite link also contains the id, so the check works even if no member answered
    // that question, or all of them refused to.
    const known = this.#directory.nameOf((group) => idOfGroup(group) === (invitedTo?.id ?? inviter.groupId));
    if (known === undefined) await this.#expectFreeName(as ?? invitedTo?.name, as !== undefined);
  }

  /**
   * Checks that a joined group can take this local name. A private group, in which the user wrote alone, is copied into
   * the joined one only if the app itself chose the name. Otherwise an inviter could choose a name, and read what the
   * user wrote alone under it.
   * @throws HearsayError `HEARSAY_GROUP_EXISTS` if an existing group has to keep the name
   */
  async #expectFreeName(name: string | undefined, isChosen: boolean): Promise<void> {
    const why = name === undefined ? undefined : await this.#whyTaken(name);
    if (why === undefined || (why === 'written' && isChosen)) return;
    const other = `give this one another name: node.accept(link, { as: '${name}-2' })`;
    const message =
      why === 'shared'
        ? `You have a group called "${name}" already. G${other.slice(1)}`
        : `You have a group called "${name}" already, and wrote in it alone. To take that along, so that your friends can read it, call node.accept(link, { as: '${name}' }). To keep it to yourself, ${other}`;
    throw new HearsayError('HEARSAY_GROUP_EXISTS', { field: 'as', message, value: name });
  }

  async #whyTaken(name: string): Promise<'shared' | 'written' | undefined> {
    if (!this.#directory.groups.has(name)) return undefined;
    const handle = await this.#running.openForFriends(name);
    const nowMs = this.#port.clock.now();
    const isInviting = this.#port.invites.all.some(({ group, expiresMs }) => group === name && expiresMs > nowMs);
    const { our } = this.#port;
    if (!handle.isOnlyOf([our, ...(this.#running.own?.all ?? [])])) return 'shared';
    // The user already has a group with the requested local name, and no other person is in it. The result `written`
    // means that this group may have content, and must not be replaced without the user's consent. Return it in three
    // cases: the group has an unexpired invite; the user has written in it; or another of the user's devices is a
    // member, and so may have written in it while this device was offline.
    return isInviting || handle.isWritten || !handle.isOnlyOf([our]) ? 'written' : undefined;
  }

  /**
   * Finds a free local name for a joined group, by appending a number if the name is taken. Failing instead would waste
   * the invite: inviters of earlier releases reveal the group's name only once the invite link is used up.
   */
  async #freeName(name: string): Promise<string> {
    let [free, number] = [name, 1];
    while ((await this.#whyTaken(free)) !== undefined) {
      number += 1;
      let start = [...name];
      while (!isName(`${start.join('')}-${number}`)) start = start.slice(0, -1);
      free = `${start.join('')}-${number}`;
    }
    return free;
  }
}

function goodbyePendingError(): HearsayError {
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'link',
    message: 'You left this group, and its members have not heard of that yet. Try again. The link is still good.',
  });
}
