/**
 * The calls by which an app changes the members of a group, or its protocol version: `invite`, `uninvite`, `remove`
 * and `upgrade`. `remove-and-leave-operations.ts` carries out a removal.
 */
import { flagsOf, optionsOf } from '../../../base/argument-checks.ts';
import { expect, HearsayError } from '../../../base/errors.ts';
import { refuseRemovedOptions } from '../../../base/removed-options.ts';
import { isPersonName } from '../../../marks/name-validation.ts';
import { isLink } from '../membership/personal-links.ts';
import { parseInvite } from '../../../pals/invite-link.ts';
import { isPeerId, type PeerId } from '../../../base/ids.ts';
import type { RemoveAndLeaveOperations } from './leave/remove-and-leave-operations.ts';
import { INVITED } from '../sync/shared-map-wiring.ts';
import type { Group, Person } from '../group-types.ts';
import { snapshotForInvite } from '../membership/refusal-to-admit.ts';
import { closedError, refusalOf } from '../core/refusals.ts';
import type { GroupContext } from './group-context.ts';
import type { Closing } from './leave/closing.ts';
import type { SyncBarrier } from './sync-barrier.ts';

type InviteOptions = NonNullable<Parameters<Group['invite']>[0]>;

export class MembershipCalls {
  readonly #group: GroupContext;
  readonly #barrier: SyncBarrier;
  readonly #departures: RemoveAndLeaveOperations;
  readonly #closing: Closing;

  constructor(group: GroupContext, barrier: SyncBarrier, departures: RemoveAndLeaveOperations, closing: Closing) {
    [this.#group, this.#barrier, this.#departures, this.#closing] = [group, barrier, departures, closing];
  }

  /** @param makesFriends for the command and its page, whose user offers a friendship, too */
  async invite(options?: Parameters<Group['invite']>[0], makesFriends = false): Promise<string> {
    const group = this.#group;
    expect(typeof options !== 'number', 'options', 'to be an object such as `{ people: 5 }`', options);
    refuseRemovedOptions('invite', options);
    const { for: whom, ...others } = optionsOf(options, ['people', 'device', 'anyMember', 'for']);
    if (whom !== undefined) return this.#invitePersonally(whom, others);
    const { people, device, anyMember = false } = others;
    expect(!device || (device as unknown) === true, 'device', 'to be true or false', device);
    await this.#expectMayInvite(device === true);
    expect(typeof anyMember === 'boolean', 'anyMember', 'to be true or false', anyMember);
    const purpose = makesFriends ? group.protocol.invitePurpose : 'guest';
    const link = await (anyMember
      ? group.port.linkForAnyMember!({ people, device, makesFriends })
      : group.port.invites.make({
          group: group.name,
          isOwn: device,
          people,
          for: purpose,
          ...snapshotForInvite(group.port.our, group.shell.members),
        }));
    await group.command((core) => core.map.note(INVITED, true));
    return link;
  }

  async #invitePersonally(whom: string | Person, { people, device, anyMember }: InviteOptions): Promise<string> {
    const isOwn = typeof whom === 'object' && this.#personOf(whom)?.me === true;
    expect(isOwn || isPersonName(whom), 'for', 'to be a name of 1 to 64 bytes, or your own entry of `people`', whom);
    for (const [name, value] of Object.entries({ people, device, anyMember }))
      expect(value === undefined || value === false, name, 'to be left out with `for`', value);
    await this.#expectMayInvite(isOwn);
    return this.#group.port.personalLink!(isOwn ? undefined : (whom as string));
  }

  async #expectMayInvite(isOwn: boolean): Promise<void> {
    const group = this.#group;
    await group.admitted();
    await this.#barrier.beforeInvite();
    if (!group.reported.isIn) throw refusalOf('not-a-member', group.name);
    if (!isOwn && group.shell.members.roles?.mayInvite === false) throw group.refusal('may-not-invite');
  }

  #personOf(given: unknown): Person | undefined {
    return this.#group.people.find(({ id }) => id === (given as Partial<Person> | null | undefined)?.id);
  }

  /** The keys of the personal links that `uninvite` is to end, or `undefined` if it is about other links. */
  #personalLinksOf(which: Parameters<Group['uninvite']>[0]): readonly PeerId[] | undefined {
    const { shell, name } = this.#group;
    if (typeof which === 'object' && (which as unknown) !== null && 'for' in which) {
      const id = (which.for as Partial<Person> | null | undefined)?.id;
      expect(isPeerId(id), 'for', 'to be an entry of `people`', which.for);
      const person = this.#personOf(which.for);
      if (person === undefined) throw nobodyError(id, name);
      return person.devices.filter((device) => isLink(shell.members, device));
    }
    const { isPersonal, inviter } = which === undefined ? {} : parseInvite(which as string, 0);
    if (isPersonal !== true) return undefined;
    if (isLink(shell.members, inviter!)) return shell.members.isIn(inviter!) ? [inviter!] : [];
    const message = `This device knows no such link to "${name}".`;
    throw new HearsayError('HEARSAY_BAD_INVITE', { field: 'link', message });
  }

  async uninvite(which?: Parameters<Group['uninvite']>[0]): Promise<void> {
    const group = this.#group;
    const keys = this.#personalLinksOf(which);
    if (keys !== undefined) return keys.length > 0 ? this.#departures.remove(keys, false, true, false) : undefined;
    const link = which as string | undefined;
    // Catch up first, to learn of the links of the user's other devices, also of an unknown, restored one.
    if (link === undefined) await this.#barrier.unheard(() => [], true);
    await group.port.invites.revoke(link, { group: group.name });
  }

  /** `id` is that of a person, or of one of this user's devices. */
  async remove(id: PeerId, options?: Parameters<Group['remove']>[1]): Promise<void> {
    const group = this.#group;
    const { our } = group.port;
    refuseRemovedOptions('remove', options);
    const { force, revoke } = flagsOf(options, { force: false, revoke: false });
    const isOurs = group.people.some(({ me, devices }) => me && devices.includes(id));
    // When two people turn out to be devices of one user, `people` keeps only one of their ids. Both name that user.
    const wasPerson = group.shell.members.grants.some(({ device, isOwn }) => device === id && !isOwn);
    const person =
      group.people.find((one) => one.id === id) ??
      group.people.find(({ devices }) => wasPerson && devices.includes(id));
    if (id === our) return this.#closing.removeSelf();
    if (!isOurs && person?.me === true) return this.#closing.removeSelf({ everywhere: true, force });
    if (!isOurs && person === undefined) throw nobodyError(id, group.name);
    const devices = isOurs ? [id] : person!.devices;
    // A lost device goes at once.
    await this.#departures.remove(devices, !isOurs, force || isOurs, revoke);
    await group.port.reportOpenLinks?.();
  }

  async upgrade(): Promise<void> {
    const group = this.#group;
    if (!group.protocol.isUpgradable) return;
    await group.admitted();
    await group.command((core) => core.announceUpgrade());
    await group.port.upgrades();
    if (group.protocol.isUpgradable) throw closedError(group.name);
  }
}

function nobodyError(id: string, name: string): HearsayError {
  return new HearsayError('HEARSAY_NOT_A_MEMBER', {
    field: 'id',
    message: `Nobody in "${name}" has this id.`,
    value: id,
  });
}
