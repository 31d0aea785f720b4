/**
 * Serves the calls by which an app changes roles: checks the arguments, fetches the latest data from online members,
 * and signs the membership statements that make the change.
 */
import { flagsOf } from '../../../base/argument-checks.ts';
import { expect } from '../../../base/errors.ts';
import { peerId, type PeerId } from '../../../base/ids.ts';
import { refuseRemovedOptions } from '../../../base/removed-options.ts';
import type { Group } from '../group-types.ts';
import { RoleChangeSigner } from '../roles/role-change-signer.ts';
import type { GroupContext } from './group-context.ts';
import type { SyncBarrier } from './sync-barrier.ts';

const ROLES: readonly unknown[] = ['admin', 'member', 'reader'];
const INVITERS: readonly unknown[] = ['members', 'admins'];

export class RoleCalls {
  readonly #group: GroupContext;
  readonly #barrier: SyncBarrier;

  constructor(group: GroupContext, barrier: SyncBarrier) {
    [this.#group, this.#barrier] = [group, barrier];
  }

  async setRole(...[given, role, options]: Parameters<Group['setRole']>): Promise<void> {
    const id = peerId(given);
    expect(ROLES.includes(role), 'role', 'to be admin, member or reader. To name an owner, call handOver()', role);
    refuseRemovedOptions('setRole', options);
    const { force } = flagsOf(options, { force: false });
    const demoted = (): readonly PeerId[] => (role === 'reader' ? this.#writingDevicesOf(id) : []);
    const members = this.#barrier.catchUpOnRoles(true, false, demoted).then(({ onDemoted }) => onDemoted);
    const unheard = await this.#barrier.beforeCut(members, role === 'reader' ? demoted : undefined);
    // The user may be giving up their own right to write.
    await this.#group.logHeldEdits();
    await this.#command((roles) => roles.expectToSet(id, role));
    this.#barrier.decide(id, unheard, 'demotion', force);
    await this.#command((roles) => roles.setRole(id, role));
  }

  async setInviters(...[inviters, options]: Parameters<Group['setInviters']>): Promise<void> {
    expect(INVITERS.includes(inviters), 'inviters', 'to be members or admins', inviters);
    const { now } = flagsOf(options, { now: true });
    await this.#barrier.catchUpOnRoles(now);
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
    if (this.#group.protocol.roles === undefined) throw this.#group.refusal('no-roles');
    await this.#command((roles) => roles.follow(id));
  }

  /** Catches up, signs a succession, and warns if offline members may have seen changes that it undoes. */
  async #changeOwner(
    options: { readonly now?: boolean } | undefined,
    isTakeover: boolean,
    sign: (roles: RoleChangeSigner) => void,
  ): Promise<void> {
    const { now } = flagsOf(options, { now: true });
    const { onRoles } = await this.#barrier.catchUpOnRoles(now, isTakeover);
    await this.#command(sign);
    this.#barrier.warnUnheardRoles(onRoles);
  }

  /** Returns the devices of the person `id`, or none if that person is a reader already. */
  #writingDevicesOf(id: PeerId): readonly PeerId[] {
    return this.#group.people.find((one) => one.id === id && one.role !== 'reader')?.devices ?? [];
  }

  #command(run: (roles: RoleChangeSigner) => unknown): Promise<void> {
    return this.#group.command((core) => void run(new RoleChangeSigner(core.roles!)));
  }
}
