/**
 * What follows from the changes of roles in groups of protocol v3, by the promises of docs/extensions/groups/README.md.
 * The last change of a person decides their role, unless something in its epoch may have overruled it.
 */
import type { Inviters } from '../../../src/extensions/groups/group-types.ts';
import type { MemberRole } from '../../../src/extensions/groups/membership/membership-log.ts';
import type { Device, Open } from './device.ts';
import type { Act, Model, GroupModel, Said } from './model.ts';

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
  contest(groupModel: GroupModel, by?: Device): void {
    const { epoch } = this.#model;
    const hasSeenAll =
      by !== undefined && !this.#model.isBehind(this.#model.act(by, groupModel)) && this.#doubted(groupModel) < 0;
    for (let each = hasSeenAll ? epoch : 0; each <= epoch; each += 1) groupModel.contestedEpochs.add(each);
  }

  /**
   * Whether followers of a handover may go unnoticed by the others: its device was removed meanwhile, and somebody
   * follows it under a second invite that counts only in the new reign.
   */
  maySplitSilently({ groupModel, device }: Open): boolean {
    const { epoch } = this.#model;
    const isDoubtful = ({ by, roles = {} }: Change): boolean =>
      Object.values(roles).includes('owner') && this.#model.wasCut(by, groupModel, epoch);
    const places = groupModel.admissionsOf(device.person).length + Number(groupModel.founder === device.person);
    return (
      places > 1 && this.#changes.some((one) => one.groupModel === groupModel && one.epoch === epoch && isDoubtful(one))
    );
  }

  /**
   * Whether `open` can see no proposal for the owner whom `other` follows: the device that handed over and the new
   * owner were both removed, and only a member can be proposed.
   */
  hasRemovedOwnerOf({ groupModel, listed }: Open, other: Open): boolean {
    const owners = other.group.people.filter(({ role }) => role === 'owner').flatMap(({ devices }) => devices);
    const owner = other.listed.find(({ id }) => owners.includes(id))?.person;
    if (owner === undefined || listed.some(({ person }) => person === owner)) return false;
    return this.#changes.some(
      (one) =>
        one.groupModel === groupModel &&
        one.roles?.[owner] === 'owner' &&
        this.#model.wasCut(one.by, groupModel, one.epoch) &&
        this.#wasCut(groupModel, owner, one.epoch),
    );
  }

  isContested(groupModel: GroupModel): boolean {
    return groupModel.contestedEpochs.has(this.#model.epoch);
  }

  /** Call it before an epoch ends. A contest goes on until all devices follow one owner, and see no proposal. */
  carryContestsOver(): void {
    const { epoch, world } = this.#model;
    for (const { groupModel, reign, group } of world.opens.filter((open) => this.isContested(open.groupModel))) {
      const isSplit =
        groupModel.splitEpoch === epoch ||
        world.opens.some((one) => one.groupModel === groupModel && one.reign !== reign);
      if (isSplit || group.proposals.length > 0) groupModel.contestedEpochs.add(epoch + 1);
    }
  }

  // What follows.

  /**
   * Whether a change by another device may overrule an act, since it concerns the act's author or one of these people.
   * @param isNewcomer the author is in by an invite of the same epoch, which any change may void
   */
  mayOverrule({ by, groupModel, epoch }: Act, isNewcomer: boolean, people: readonly string[] = []): boolean {
    return this.#changes.some(
      (one) =>
        one.groupModel === groupModel &&
        one.epoch === epoch &&
        one.by !== by &&
        (isNewcomer || [by.person, ...people].some((person) => one.roles?.[person]) || this.#model.isBehind(one)),
    );
  }

  /** The role that a person has once all devices have met, or `undefined` if the docs leave it open. */
  roleOf(groupModel: GroupModel, person: string): MemberRole | undefined {
    // Each invite makes another entry in `people`, with a role of its own.
    if (groupModel.admissionsOf(person).length + Number(groupModel.founder === person) !== 1) return undefined;
    const last = this.#lastOf(groupModel, person);
    if (last === undefined)
      return this.#doubted(groupModel) >= 0 ? undefined : groupModel.founder === person ? 'owner' : 'member';
    return this.#holds(last) && !this.#wasCut(groupModel, person, last.epoch) ? last.roles![person] : undefined;
  }

  /** The same for the setting `inviters`. */
  invitersOf(groupModel: GroupModel): Inviters | undefined {
    const last = this.#changes.findLast((one) => one.groupModel === groupModel && one.inviters !== undefined);
    if (last === undefined) return this.#doubted(groupModel) >= 0 ? undefined : 'members';
    return this.#holds(last) ? last.inviters : undefined;
  }

  /** The role that a person has had since an earlier epoch, which this device has to know. */
  settledRoleOf(open: Open, person: string): MemberRole | undefined {
    const [model, { groupModel, device }] = [this.#model, open];
    const { epoch } = model;
    const wasThere = open.hasRoles && open.isMember && model.memoryOf(open).memberSince < model.epochBegan;
    const isNew = [this.#lastOf(groupModel, person), ...groupModel.admissionsOf(person)].some(
      (one) => one?.epoch === epoch,
    );
    const isSure =
      wasThere && !isNew && !model.isBehind(model.act(device, groupModel)) && !this.#wasCut(groupModel, person, epoch);
    return isSure ? this.roleOf(groupModel, person) : undefined;
  }

  /** The same for `inviters`. */
  settledInvitersOf(groupModel: GroupModel): Inviters | undefined {
    const { epoch } = this.#model;
    const isNew = this.#changes.some(
      (one) => one.groupModel === groupModel && one.epoch === epoch && one.inviters !== undefined,
    );
    return isNew ? undefined : this.invitersOf(groupModel);
  }

  /** Whether a text was written after its author was made a reader, who has been one since. */
  isVoid({ by, groupModel, step }: Said): boolean {
    const last = this.#lastOf(groupModel, by.person);
    // An old copy gives a new message the number of an earlier one.
    if (last?.roles![by.person] !== 'reader' || step < last.step || this.#model.wasPutBack(by)) return false;
    return this.roleOf(groupModel, by.person) === 'reader';
  }

  #lastOf(groupModel: GroupModel, person: string): Change | undefined {
    return this.#changes.findLast((one) => one.groupModel === groupModel && one.roles?.[person] !== undefined);
  }

  #wasCut(groupModel: GroupModel, person: string, fromEpoch: number): boolean {
    const { devices } = this.#model.world;
    return devices.some((device) => device.person === person && this.#model.wasCut(device, groupModel, fromEpoch));
  }

  #holds(change: Change): boolean {
    const { by, groupModel, epoch, roles = {} } = change;
    const isRivalled = this.#changes.some(
      (one) => one.groupModel === groupModel && one.epoch === epoch && one.by !== by && one.by.person === by.person,
    );
    if (isRivalled || epoch <= this.#doubted(groupModel) || this.mayOverrule(change, false, Object.keys(roles)))
      return false;
    return this.#model.stands(change);
  }

  /**
   * The last epoch after which any role may be other than the model thinks, or -1: members followed different owners
   * or could not meet, or a device that lacked earlier epochs changed roles or removed somebody.
   */
  #doubted(groupModel: GroupModel): number {
    const acts = [
      ...this.#changes.filter((one) => one.groupModel === groupModel),
      ...this.#model.removalsIn(groupModel),
    ];
    const blind = acts.flatMap((act) => (this.#model.isBehind(act) ? act.epoch : []));
    return Math.max(groupModel.splitEpoch, ...groupModel.contestedEpochs, ...blind);
  }
}
