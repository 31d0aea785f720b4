/** Joins the groups of friends, and finds names for them among our own. */
import { HearsayError } from '../../base/errors.ts';
import { isName } from '../../marks/names.ts';
import { credentialsOf, idOfGroup, versionOf } from '../keys/credentials.ts';
import type { GroupWelcome } from './directory-agent.ts';
import type { Directory } from './directory.ts';
import type { Retention } from '../messages/message-store.ts';
import type { JoinRoute } from './inviter-client.ts';
import type { AnyHandle } from '../lifecycle/open-groups.ts';
import type { RunningGroups, RunningPort } from '../lifecycle/running-groups.ts';

/** How long a newcomer waits for the history, in ms. */
const HISTORY_MS = 5_000;
/** How long somebody who returns to a group waits for the inviter to hear that they had left, in ms (our choice). */
const GOODBYE_WAIT_MS = 20_000;

export class GroupJoiner {
  readonly #port: RunningPort;
  readonly #directory: Directory;
  readonly #running: RunningGroups;
  /** Those that join groups get their names one after the other. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(port: RunningPort, directory: Directory, running: RunningGroups) {
    this.#port = port;
    this.#directory = directory;
    this.#running = running;
  }

  /** @param as our name for the group. By default, it is the inviter's */
  async join(inviter: JoinRoute, as: string | undefined, keep: Retention): Promise<AnyHandle> {
    const wasHere = as !== undefined && this.#directory.groups.has(as);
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
    if (!isFirstTime && handle.people.some(({ me }) => me) && handle.shell!.isCaughtUp)
      await this.#directory.change(handle.name, { isAwaited: undefined });
    this.#running.accepted$.next(handle);
    return handle;
  }

  /** An inviter who has not heard that this device left signs no new grant. So the goodbye has to arrive first. */
  async #welcome(inviter: JoinRoute): Promise<GroupWelcome> {
    const { groupId } = inviter;
    // A farewell would also end the new grant, and with it the only use of a key.
    if (groupId !== undefined && !(await this.#running.pendingLeaveEnded(groupId, GOODBYE_WAIT_MS)))
      throw goodbyePendingError();
    const isLeaving = this.#directory.pendingLeaves.map(({ group }) => idOfGroup(group));
    const welcome = await inviter.welcome();
    if (!isLeaving.includes(idOfGroup(welcome))) return welcome;
    if (await this.#running.pendingLeaveEnded(idOfGroup(welcome), GOODBYE_WAIT_MS)) return inviter.welcome();
    throw goodbyePendingError();
  }

  /** The inviter took this device for a member, and hears its goodbye only now. So we ask for a new grant. */
  async #return(handle: AnyHandle, inviter: JoinRoute, isRead: () => boolean): Promise<void> {
    await (await handle.departures()).isGoodbyeDelivered(GOODBYE_WAIT_MS);
    await inviter.welcome();
    await handle.joined(HISTORY_MS, isRead);
    if (!handle.shell!.members.hasLeft) return;
    // Otherwise the link would open the group from now on, without asking the inviter.
    await this.#directory.change(handle.name, { invite: undefined });
    throw goodbyePendingError();
  }

  /** Whether our user has been in the group on another device, whose read marks count then. */
  #hasSiblingIn({ shell }: AnyHandle): boolean {
    const siblings = (this.#running.own?.inside ?? []).filter((device) => device !== this.#port.our);
    return siblings.some((device) => shell!.members.isIn(device) && shell!.members.hasProfile(device));
  }

  /** @param wasHere whether a group had the name `as` when our user chose it */
  async #enter(
    welcome: GroupWelcome,
    { hash: invite, asHost }: JoinRoute,
    as: string | undefined,
    keep: Retention,
    wasHere: boolean,
  ): Promise<AnyHandle> {
    const { person } = welcome;
    const known = this.#directory.nameOf((group) => idOfGroup(group) === idOfGroup(welcome));
    if (known !== undefined) {
      await this.#directory.change(known, { invite, ...asHost, isAwaited: true });
      // Somebody who was out has not heard of an upgrade, and the new grant is in the newer topic alone.
      await this.#running.upgrade(known, versionOf(welcome));
      return this.#running.open(known, keep, false);
    }
    // A private group that another device of ours has brought since then is none that our user meant to share.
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

  /** Asks the inviter only if a group of ours may have the name. */
  async #expectFreeNameFor(inviter: JoinRoute, as: string | undefined): Promise<void> {
    if (as === undefined ? this.#directory.groups.size === 0 : (await this.#whyTaken(as)) !== 'shared') return;
    const invitedTo = await inviter.group().catch((error: unknown) => {
      if (as === undefined) throw error;
    });
    const known = this.#directory.nameOf((group) => idOfGroup(group) === invitedTo?.id);
    if (known === undefined) await this.#expectFreeName(as ?? invitedTo?.name, as !== undefined);
  }

  /**
   * Only what the app itself calls by this name may come along. Otherwise inviters could choose a name, and read what
   * somebody wrote alone under it.
   * @throws HearsayError `HEARSAY_GROUP_EXISTS` if a group of ours has to keep its name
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
    // Another device of ours may have written there while this one was off.
    return isInviting || handle.isWritten || !handle.isOnlyOf([our]) ? 'written' : undefined;
  }

  /** Older versions only say the name of their group when the link is used up. */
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
