/**
 * Serves the calls by which an app changes roles: checks the arguments, fetches the latest data from online members,
 * and signs the membership statements that make the change.
 */
import { flagsOf } from '../../base/argument-checks.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { peerId } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Group, GroupEvent } from '../group-types.ts';
import type { RoleEnforcement } from './role-enforcement.ts';
import { RoleChangeSigner } from './role-change-signer.ts';

/** The methods and fields of the app's `Group` object that changes of roles need. */
export interface RoleCallsHost extends Pick<Group, 'name' | 'people'> {
  departures(): Promise<{
    unheard(devices: () => readonly PeerId[], isUrgent: boolean): Promise<readonly string[]>;
    catchUpOnRoles(isUrgent: boolean, isTakeover?: boolean): Promise<readonly string[]>;
    warnUnheardRoles(people: readonly string[]): void;
  }>;
  command(run: (core: { readonly roles: RoleEnforcement | undefined }) => void): Promise<void>;
  warn(event: GroupEvent): void;
}

const ROLES: readonly unknown[] = ['admin', 'member', 'reader'];
const INVITERS: readonly unknown[] = ['members', 'admins'];

export class RoleCalls {
  readonly #group: RoleCallsHost;

  constructor(group: RoleCallsHost) {
    this.#group = group;
  }

  async setRole(...[given, role, options]: Parameters<Group['setRole']>): Promise<void> {
    const id = peerId(given);
    expect(ROLES.includes(role), 'role', 'to be admin, member or reader. To name an owner, call handOver()', role);
    const { now } = flagsOf(options, { now: true });
    await this.#prepare(options);
    await this.#command((roles) => roles.expectToSet(id, role));
    if (role === 'reader') await this.#catchUpOn(id, now);
    else if (role === 'member') await this.#catchUp(id);
    await this.#command((roles) => roles.setRole(id, role));
  }

  async setInviters(...[inviters, options]: Parameters<Group['setInviters']>): Promise<void> {
    expect(INVITERS.includes(inviters), 'inviters', 'to be members or admins', inviters);
    await this.#prepare(options);
    await this.#command((roles) => roles.setInviters(inviters));
  }

  async handOver(...[given, options]: Parameters<Group['handOver']>): Promise<void> {
    const id = peerId(given);
    await this.#changeOwner(options, false, (roles) => roles.setRole(id, 'owner'));
  }

  async takeOver(...[options]: Parameters<Group['takeOver']>): Promise<void> {
    await this.#changeOwner(options, true, (roles) => roles.takeOver());
  }

  async follow(given: PeerId): Promise<void> {
    const id = peerId(given);
    await this.#command((roles) => roles.follow(id));
  }

  /**
   * Changes the group's owner: fetches the latest statements from online members, and then signs a succession. A
   * succession lists all admins and the invite policy, so it undoes changes of roles that this device has not received.
   * If offline members may know of such changes, the call fails or, with `options.now`, goes ahead and warns the app.
   */
  async #changeOwner(
    options: { readonly now?: boolean } | undefined,
    isTakeover: boolean,
    sign: (roles: RoleChangeSigner) => void,
  ): Promise<void> {
    const { now } = flagsOf(options, { now: true });
    const departures = await this.#group.departures();
    const unheard = await departures.catchUpOnRoles(now, isTakeover);
    await this.#command(sign);
    departures.warnUnheardRoles(unheard);
  }

  async #prepare(options: { readonly now?: boolean } | undefined): Promise<void> {
    const { now } = flagsOf(options, { now: true });
    await (await this.#group.departures()).catchUpOnRoles(now);
  }

  /**
   * Fetches the latest statements from online members before the role of the person `id` is changed. If that person
   * loses the right to invite or to remove members, their earlier invites and removals stay valid only if this device
   * has received them when it signs the change.
   */
  async #catchUp(id: PeerId): Promise<void> {
    await (await this.#group.departures()).unheard(() => this.#devicesOf(id), true);
  }

  #devicesOf(id: PeerId): readonly PeerId[] {
    return this.#group.people.find((one) => one.id === id)?.devices ?? [];
  }

  /**
   * Fetches a person's latest messages from the online members, before this device makes that person a reader. That
   * change of role invalidates every message of the person that this device has not received.
   * @param isUrgent decides what happens if offline members may have more of the person's messages. If true, the app
   *   gets a warning and the change of role goes ahead. If false, this method throws
   */
  async #catchUpOn(id: PeerId, isUrgent: boolean): Promise<void> {
    const group = this.#group;
    const person = group.people.find((one) => one.id === id);
    if (person === undefined || person.role === 'reader') return;
    const unheard = await (await group.departures()).unheard(() => this.#devicesOf(id), isUrgent);
    if (unheard.length === 0) return;
    const names = unheard.join(', ');
    const reason = `making this person a reader voids the messages and invites that only these members have seen: ${names}`;
    if (isUrgent) return group.warn({ name: 'unheard', person: id, reason });
    throw new HearsayError('HEARSAY_UNREACHABLE', {
      field: 'id',
      message: `Not everybody in "${group.name}" is online: ${names}. Messages and invites of the new reader that only they have seen would stop counting. Try again later, or go ahead all the same with { now: true }.`,
      value: unheard,
    });
  }

  #command(run: (roles: RoleChangeSigner) => unknown): Promise<void> {
    return this.#group.command((core) => void run(new RoleChangeSigner(core.roles!)));
  }
}
