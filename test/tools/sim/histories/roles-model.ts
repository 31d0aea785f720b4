/**
 * What follows from the changes of roles in groups of protocol v3, by the promises of docs/guides/roles.md. The last
 * change of a person decides their role, unless something in its epoch may have overruled it.
 */
import type { Inviters } from '../../../../src/groups/group.ts';
import type { MemberRole } from '../../../../src/groups/membership/membership-log.ts';
import type { Device, Open } from './device.ts';
import type { Act, Model, Room, Said } from './model.ts';

export interface Terms {
  /** The new role of each person whom a change concerns. */
  readonly roles?: Readonly<Record<string, MemberRole>>;
  readonly inviters?: Inviters;
}

type Change = Act & Terms;

export class RolesModel {
  readonly #model: Model;
  readonly #changes: Change[] = [];

  constructor(model: Model) {
    this.#model = model;
  }

  // What happens.

  change(act: Act, terms: Terms): void {
    if (act.outcome !== 'refused') this.#changes.push({ ...act, ...terms });
  }

  /**
   * Devices may follow different owners from now on. A new reign keeps what its author had seen.
   * @param by the author, if the model knows it
   */
  contest(room: Room, by?: Device): void {
    const { epoch } = this.#model;
    const hasSeenAll = by !== undefined && !this.#model.isBehind(this.#model.act(by, room)) && this.#doubted(room) < 0;
    for (let each = hasSeenAll ? epoch : 0; each <= epoch; each += 1) room.contestedEpochs.add(each);
  }

  /**
   * Whether followers of a handover may go unnoticed by the others: its device was removed meanwhile, and somebody
   * follows it under a second invite that counts only in the new reign.
   */
  maySplitSilently({ room, device }: Open): boolean {
    const { epoch } = this.#model;
    const isDoubtful = ({ by, roles = {} }: Change): boolean =>
      Object.values(roles).includes('owner') && this.#model.wasCut(by, room, epoch);
    const places = room.admissionsOf(device.person).length + Number(room.founder === device.person);
    return places > 1 && this.#changes.some((one) => one.room === room && one.epoch === epoch && isDoubtful(one));
  }

  isContested(room: Room): boolean {
    return room.contestedEpochs.has(this.#model.epoch);
  }

  /** Call it before an epoch ends. A contest goes on until all devices follow one owner, and see no proposal. */
  carryContestsOver(): void {
    const { epoch, world } = this.#model;
    for (const { room, reign, group } of world.opens.filter((open) => this.isContested(open.room))) {
      const isSplit = room.splitEpoch === epoch || world.opens.some((one) => one.room === room && one.reign !== reign);
      if (isSplit || group.proposals.length > 0) room.contestedEpochs.add(epoch + 1);
    }
  }

  // What follows.

  /**
   * Whether a change by another device may overrule an act, since it concerns the act's author or one of these people.
   * @param isNewcomer the author is in by an invite of the same epoch, which any change may void
   */
  mayOverrule({ by, room, epoch }: Act, isNewcomer: boolean, people: readonly string[] = []): boolean {
    return this.#changes.some(
      (one) =>
        one.room === room &&
        one.epoch === epoch &&
        one.by !== by &&
        (isNewcomer || [by.person, ...people].some((person) => one.roles?.[person]) || this.#model.isBehind(one)),
    );
  }

  /** The role that a person has once all devices have met, or `undefined` if the docs leave it open. */
  roleOf(room: Room, person: string): MemberRole | undefined {
    // Each invite makes another entry in `people`, with a role of its own.
    if (room.admissionsOf(person).length + Number(room.founder === person) !== 1) return undefined;
    const last = this.#lastOf(room, person);
    if (last === undefined) return this.#doubted(room) >= 0 ? undefined : room.founder === person ? 'owner' : 'member';
    return this.#holds(last) && !this.#wasCut(room, person, last.epoch) ? last.roles![person] : undefined;
  }

  /** The same for the setting `inviters`. */
  invitersOf(room: Room): Inviters | undefined {
    const last = this.#changes.findLast((one) => one.room === room && one.inviters !== undefined);
    if (last === undefined) return this.#doubted(room) >= 0 ? undefined : 'members';
    return this.#holds(last) ? last.inviters : undefined;
  }

  /** The role that a person has had since an earlier epoch, which this device has to know. */
  settledRoleOf(open: Open, person: string): MemberRole | undefined {
    const [model, { room, device }] = [this.#model, open];
    const { epoch } = model;
    const wasThere = open.hasRoles && open.isMember && model.memoryOf(open).memberSince < model.epochBegan;
    const isNew = [this.#lastOf(room, person), ...room.admissionsOf(person)].some((one) => one?.epoch === epoch);
    const isSure = wasThere && !isNew && !model.isBehind(model.act(device, room)) && !this.#wasCut(room, person, epoch);
    return isSure ? this.roleOf(room, person) : undefined;
  }

  /** The same for `inviters`. */
  settledInvitersOf(room: Room): Inviters | undefined {
    const { epoch } = this.#model;
    const isNew = this.#changes.some((one) => one.room === room && one.epoch === epoch && one.inviters !== undefined);
    return isNew ? undefined : this.invitersOf(room);
  }

  /** Whether a text was written after its author was made a reader, who has been one since. */
  isVoid({ by, room, step }: Said): boolean {
    const last = this.#lastOf(room, by.person);
    // An old copy gives a new message the number of an earlier one.
    if (last?.roles![by.person] !== 'reader' || step < last.step || this.#model.wasPutBack(by)) return false;
    return this.roleOf(room, by.person) === 'reader';
  }

  #lastOf(room: Room, person: string): Change | undefined {
    return this.#changes.findLast((one) => one.room === room && one.roles?.[person] !== undefined);
  }

  #wasCut(room: Room, person: string, fromEpoch: number): boolean {
    const { devices } = this.#model.world;
    return devices.some((device) => device.person === person && this.#model.wasCut(device, room, fromEpoch));
  }

  #holds(change: Change): boolean {
    const { by, room, epoch, roles = {} } = change;
    const isRivalled = this.#changes.some(
      (one) => one.room === room && one.epoch === epoch && one.by !== by && one.by.person === by.person,
    );
    if (isRivalled || epoch <= this.#doubted(room) || this.mayOverrule(change, false, Object.keys(roles))) return false;
    return this.#model.stands(change);
  }

  /**
   * The last epoch after which any role may be other than the model thinks, or -1: members followed different owners
   * or could not meet, or a device that lacked earlier epochs changed roles or removed somebody.
   */
  #doubted(room: Room): number {
    const acts = [...this.#changes.filter((one) => one.room === room), ...this.#model.removalsIn(room)];
    const blind = acts.flatMap((act) => (this.#model.isBehind(act) ? act.epoch : []));
    return Math.max(room.splitEpoch, ...room.contestedEpochs, ...blind);
  }
}
