/** The newcomer's side of `node.accept`: joins a group by an invite, and picks its local name. */
import { firstValueFrom } from 'rxjs';
import { HearsayError } from '../../../base/errors.ts';
import { isName } from '../../../marks/name-validation.ts';
import { credentialsOf, idOfGroup, versionOf } from '../keys/group-credentials.ts';
import type { GroupWelcome } from './group-registry-agent.ts';
import type { GroupRegistry } from './group-registry.ts';
import type { Retention } from '../messages/retention.ts';
import type { JoinRoute } from './invite-redemption-client.ts';
import type { AnyHandle } from '../lifecycle/open-group-registry.ts';
import type { RunningGroups, RunningPort } from '../lifecycle/running-groups.ts';

/** The longest that `node.accept` waits for the group's history, in ms. */
const HISTORY_MS = 5_000;
/** How long a newcomer whose grant has not arrived waits for the inviter's second answer, in ms (our choice). */
const RECHECK_MS = 2_000;
/** How long a returning device waits for the delivery of its earlier goodbye, in ms (our choice). */
const GOODBYE_WAIT_MS = 20_000;

export interface JoinWishes {
  /** The local name for the group. It defaults to the name that the inviter uses. */
  readonly as: string | undefined;
  /** Whether the user's own content in the group `as` is to be copied into the joined one. */
  readonly bring: boolean;
  /** The app's retention, or `undefined` if the page or the command joins the group. */
  readonly keep: Retention | undefined;
  /** Whether a local group had the name `as` when the app chose it. By default, whether one has it now. */
  readonly wasHere: boolean | undefined;
  /** Whether the content of that group must be able to reach the members. */
  readonly mustSend: boolean;
}

export class GroupJoiner {
  readonly #port: RunningPort;
  readonly #registry: GroupRegistry;
  readonly #running: RunningGroups;
  /** Serialises joins, so that no two groups get the same local name. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(port: RunningPort, registry: GroupRegistry, running: RunningGroups) {
    this.#port = port;
    this.#registry = registry;
    this.#running = running;
  }

  /** Joins the group to which this node was invited, and waits for the group's earlier messages to arrive. */
  async join(inviter: JoinRoute, wishes: JoinWishes): Promise<AnyHandle> {
    const { as, wasHere = as !== undefined && this.#registry.groups.has(as) } = wishes;
    try {
      return await this.#join(inviter, { ...wishes, wasHere });
    } catch (error) {
      // Delete the invite's hash, or a retry would skip the inviter, open what is on disk and appear to succeed. If
      // this write fails too, the caller still gets the first error.
      const name = this.#registry.nameOf(({ invite }) => invite === inviter.hash);
      if (name !== undefined) await this.#registry.change(name, { invite: undefined }).catch(() => undefined);
      throw error;
    }
  }

  /**
   * Whether the link that this device used last for a group still holds.
   * @returns `false` if only the inviter knows: the device was out when it used the link, and has seen no new grant
   * @throws HearsayError `HEARSAY_INVITE_USED` if the device was removed since
   */
  async isStillJoined(handle: AnyHandle): Promise<boolean> {
    const { our } = this.#port;
    const isOut = (): boolean => {
      const { members } = handle.shell;
      if (this.#running.isEnding(handle) || members.isIn(our)) return false;
      return members.members.has(our) || members.uncounted.includes(our);
    };
    if (!isOut()) return true;
    if (this.#registry.groups.get(handle.name)?.isAwaited !== true) throw removedError(handle.name);
    await handle.joining.joined(HISTORY_MS);
    return !isOut();
  }

  async #join(inviter: JoinRoute, wishes: JoinWishes): Promise<AnyHandle> {
    await this.#expectFreeNameFor(inviter, wishes);
    await inviter.redeem();
    const welcome = await this.#welcome(inviter);
    const entered = this.#queue.then(() =>
      this.#running.enter(idOfGroup(welcome), () => this.#enter(welcome, inviter, wishes)),
    );
    this.#queue = entered.catch(() => undefined);
    const isFirstTime = this.#registry.nameOf((group) => idOfGroup(group) === idOfGroup(welcome)) === undefined;
    const handle = await entered;
    const isRead = (): boolean => isFirstTime && !this.#hasSiblingIn(handle);
    await handle.joining.joined(inviter.isSelfAdmitting ? 0 : HISTORY_MS, isRead);
    if (handle.shell.members.hasLeft) await this.#return(handle, inviter, isRead);
    if (!handle.shell.members.members.has(this.#port.our)) await this.#expectInviterIsMember(handle, inviter);
    const hasGrant = inviter.isSelfAdmitting === true || handle.shell.core.neighbours.state.isCaughtUp;
    if (!isFirstTime && handle.people.some(({ me }) => me) && hasGrant)
      await this.#registry.change(handle.name, { isAwaited: undefined });
    this.#running.accepted$.next(handle);
    return handle;
  }

  /** Asks for the welcome. An inviter who lacks this device's goodbye signs no new grant, so that goes first. */
  async #welcome(inviter: JoinRoute): Promise<GroupWelcome> {
    const { groupId } = inviter;
    // A pending leave would also end the new grant, and with it the only use of a link key.
    if (groupId !== undefined && !(await this.#running.pendingLeaveEnded(groupId, GOODBYE_WAIT_MS)))
      throw goodbyePendingError();
    const isLeaving = this.#registry.pendingLeaves.map(({ group }) => idOfGroup(group));
    const welcome = await inviter.welcome();
    if (!isLeaving.includes(idOfGroup(welcome))) return welcome;
    if (await this.#running.pendingLeaveEnded(idOfGroup(welcome), GOODBYE_WAIT_MS)) return inviter.welcome();
    throw goodbyePendingError();
  }

  /** Asks for a new grant, because the inviter took this device for a member and receives its goodbye only now. */
  async #return(handle: AnyHandle, inviter: JoinRoute, isRead: () => boolean): Promise<void> {
    await handle.departures.isGoodbyeDelivered(GOODBYE_WAIT_MS);
    await inviter.welcome();
    await handle.joining.joined(HISTORY_MS, isRead);
    if (handle.shell.members.hasLeft) throw goodbyePendingError();
  }

  /**
   * Asks the inviter again, after this device's grant has failed to arrive. An inviter who learns of its own removal
   * drops the grants that the remover had not seen, so this one would never come.
   * @throws HearsayError `HEARSAY_NOT_A_MEMBER` in that case. After any other outcome the grant may still arrive
   */
  async #expectInviterIsMember(handle: AnyHandle, inviter: JoinRoute): Promise<void> {
    if (handle.shell.topic.neighbours.length === 0) return;
    try {
      await Promise.race([inviter.welcome(), firstValueFrom(handle.after(RECHECK_MS))]);
    } catch (error) {
      if ((error as HearsayError).code === 'HEARSAY_NOT_A_MEMBER') throw error;
    }
  }

  /** Whether the user has been in the group on another device, whose read marks then apply here. */
  #hasSiblingIn({ shell }: AnyHandle): boolean {
    const siblings = (this.#running.own?.inside ?? []).filter((device) => device !== this.#port.our);
    return siblings.some((device) => shell.members.isIn(device) && shell.members.hasProfile(device));
  }

  /** Saves and opens the group of a welcome. */
  async #enter(
    welcome: GroupWelcome,
    { hash: invite, asHost, isReader }: JoinRoute,
    { as, bring, keep, wasHere = false, mustSend }: JoinWishes,
  ): Promise<AnyHandle> {
    const { person } = welcome;
    const known = this.#registry.nameOf((group) => idOfGroup(group) === idOfGroup(welcome));
    if (known !== undefined) {
      await this.#registry.change(known, { invite, ...asHost, isAwaited: true });
      // A device that was out has missed any upgrade, and its new grant is only in the upgraded topic.
      await this.#running.upgrade(known, versionOf(welcome));
      return this.#running.open(known, keep);
    }
    if (mustSend && bring && isReader === true && as !== undefined && (await this.#whyTaken(as)) === 'written')
      throw readerError(as);
    // A private group that another device of the user has brought here since then was not meant to be shared.
    if (as !== undefined)
      await this.#expectFreeName(as, bring && (wasHere || this.#registry.groups.get(as)?.creator === this.#port.our));
    const name = as ?? (await this.#freeName(welcome.name));
    const replaced = this.#registry.groups.get(name);
    const group = {
      ...credentialsOf(welcome),
      invite,
      ...asHost,
      ...(person !== this.#port.our && { person }),
      ...(replaced !== undefined && as !== undefined && { replaces: idOfGroup(replaced) }),
    };
    return this.#running.replace(name, group, keep);
  }

  /** Checks the local name before the link is used up. It asks the inviter only if a group here may have that name. */
  async #expectFreeNameFor(inviter: JoinRoute, { as, bring }: JoinWishes): Promise<void> {
    if (as === undefined ? this.#registry.groups.size === 0 : mayTake(await this.#whyTaken(as), bring)) return;
    const invitedTo = await inviter.group().catch((error: unknown) => {
      // Only the inviter can tell whether the link leads back into the group of that name.
      const isUntold = inviter.groupId === undefined && (error as HearsayError).code === 'HEARSAY_UNREACHABLE';
      if (as === undefined || isUntold) throw error;
    });
    // An any-member link names its group itself, so the id is known even if no member answers, or all refuse.
    const known = this.#registry.nameOf((group) => idOfGroup(group) === (invitedTo?.id ?? inviter.groupId));
    if (known === undefined) await this.#expectFreeName(as ?? invitedTo?.name, bring);
  }

  /**
   * @throws HearsayError `HEARSAY_GROUP_EXISTS` if an existing group has to keep the name
   */
  async #expectFreeName(name: string | undefined, bring: boolean): Promise<void> {
    const why = name === undefined ? undefined : await this.#whyTaken(name);
    if (mayTake(why, bring)) return;
    const other = `give this one another name: node.accept(link, { as: '${name}-2' })`;
    const message =
      why === 'shared'
        ? `You have a group called "${name}" already. G${other.slice(1)}`
        : `You have a group called "${name}" already, and wrote in it alone. To take that along, so that its members can read it, call node.accept(link, { as: '${name}', bring: true }). To keep it to yourself, ${other}`;
    throw new HearsayError('HEARSAY_GROUP_EXISTS', { field: 'as', message, value: name });
  }

  async #whyTaken(name: string): Promise<'shared' | 'written' | undefined> {
    if (!this.#registry.groups.has(name)) return undefined;
    const handle = await this.#running.openForFriends(name);
    const nowMs = this.#port.clock.now();
    const isInviting = this.#port.invites.all.some(({ group, expiresMs }) => group === name && expiresMs > nowMs);
    const { our } = this.#port;
    if (!handle.isOnlyOf([our, ...(this.#running.own?.all ?? [])])) return 'shared';
    // Another device of the user may have written there while this one was offline.
    return isInviting || handle.isWritten || !handle.isOnlyOf([our]) ? 'written' : undefined;
  }

  /** Appends a number to a taken name. The link is used up by now, so an error would cost the user the invite. */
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

function mayTake(whyTaken: 'shared' | 'written' | undefined, bring: boolean): boolean {
  return whyTaken === undefined || (whyTaken === 'written' && bring);
}

function removedError(name: string): HearsayError {
  return new HearsayError('HEARSAY_INVITE_USED', {
    field: 'link',
    message: `This device used this invite, and has been removed from "${name}" since. Ask for a new one.`,
    value: 'invite-used',
  });
}

function readerError(name: string): HearsayError {
  return new HearsayError('HEARSAY_GROUP_EXISTS', {
    field: 'as',
    message: `This link is for a reader, who cannot add what you wrote alone in "${name}". Give its group another name: node.accept(link, { as: '${name}-2' })`,
    value: name,
  });
}

function goodbyePendingError(): HearsayError {
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'link',
    message:
      'You left this group, and its members have not heard of that yet, or lack your last messages. Try again while one is online. The link is still good.',
  });
}
