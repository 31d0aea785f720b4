/**
 * The base class that the membership logs of group protocol v2 and v3 share. It answers queries from this device's
 * point of view, using a roster: the evaluated statements.
 */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { Grant } from './grants.ts';
import type { Cut, Expulsion, Member, OwnProfile } from './membership-log.ts';
import type { BaseRoster } from './base-roster.ts';
import type { ProfileStatement, Statement } from './statement-types.ts';
import { V1Roster } from './v1/v1-roster.ts';

/** The most ids of dropped statements that a log remembers: as many as a v3 group can have grants. */
const MAX_UNUSED = 4_096;

/** A roster (the evaluated statements of a membership log) that also answers which statements a member may sign. */
interface RosterWithRights extends BaseRoster {
  removalsLeft(by: PeerId): number;
  mayAdd(by: PeerId, isOwn?: boolean): boolean;
  mayRemove(by: PeerId, device: PeerId): boolean;
  profile(by: PeerId, name: string, key: Uint8Array): Statement;
}

export abstract class BaseMembershipLog<All extends RosterWithRights> {
  protected readonly our: PeerId;
  protected readonly roster: All;
  /** The statements of protocol v1. Empty unless the group began under it. */
  protected v1: V1Roster;
  /** Ids of dropped statements, which anti-entropy must not refetch. Cleared by each change: they may count then. */
  protected readonly unused: Set<string> = new Set<string>();

  constructor(our: PeerId, all: All) {
    this.our = our;
    this.roster = all;
    this.v1 = new V1Roster(all.creator);
  }

  abstract idOf(signed: Uint8Array): string;
  abstract has(id: string): boolean;

  get members(): ReadonlyMap<PeerId, Member> {
    return this.roster.members;
  }

  get secrets(): readonly string[] {
    return this.roster.secrets;
  }

  isIn(device: PeerId): boolean {
    return this.roster.isIn(device);
  }

  get grants(): readonly Grant[] {
    return this.roster.grants;
  }

  get liftedCuts(): readonly Cut[] {
    return this.roster.liftedCuts;
  }

  get uncounted(): readonly PeerId[] {
    return this.roster.uncounted;
  }

  get cutOff(): ReadonlyMap<PeerId, string> {
    return this.roster.cutOffBy(this.our);
  }

  mayRead(device: PeerId): boolean {
    return this.isIn(device) && this.roster.access.mayRead(device);
  }

  get isKeyStale(): boolean {
    return this.roster.access.isStale;
  }

  get suspended(): readonly PeerId[] {
    return this.roster.access.suspended;
  }

  isUndone(grant: string): boolean {
    return [...this.roster.access.undone.keys()].some(({ add }) => add === grant);
  }

  isRevoked(grant: string): boolean {
    return this.roster.isRevoked(grant);
  }

  hasSignedEndOf(device: PeerId, grants: readonly string[]): boolean {
    return this.roster.statements.some(
      ({ by, statement: one }) => by === device && one.type === 'remove' && one.ends.some((id) => grants.includes(id)),
    );
  }

  wasRevoked(device: PeerId): boolean {
    return this.#removalsOf(device).some(({ isFinal }) => isFinal);
  }

  wasRemoved(device: PeerId): boolean {
    return this.#removalsOf(device).some(({ by }) => by !== device);
  }

  #removalsOf(device: PeerId): readonly { readonly by: PeerId; readonly isFinal: boolean }[] {
    const ended = this.roster.grants.filter((grant) => grant.device === device && !grant.isOpen).map(({ id }) => id);
    return this.roster.statements.flatMap(({ by, statement: one }) =>
      one.type === 'remove' && one.ends.some((id) => ended.includes(id)) ? { by, isFinal: one.isFinal === true } : [],
    );
  }

  get removalsLeft(): number {
    return this.roster.removalsLeft(this.our);
  }

  isRemoved(device: PeerId): boolean {
    return this.roster.isRemoved(device);
  }

  isSingledOut(device: PeerId): boolean {
    return this.roster.isSingledOut(device);
  }

  get expulsions(): readonly Expulsion[] {
    return this.roster.expulsions;
  }

  sealedBoxKey(device: PeerId): Uint8Array | undefined {
    return this.roster.profileBy(device)?.key;
  }

  nameOf(person: PeerId): string {
    // The translation of v1 takes names from grants, and the creator's grant is no statement.
    return (this.roster.hasName(person) ? this.roster : this.v1).nameOf(person);
  }

  wasInV1(device: PeerId): boolean {
    return this.v1.statements.length > 0 && this.v1.members.has(device);
  }

  get hasLostDeviceSinceV1(): boolean {
    return [...this.members.values()].some(({ device, isIn }) => !isIn && this.v1.members.get(device)?.isIn !== false);
  }

  mayAdd(isOwn?: boolean): boolean {
    return this.roster.mayAdd(this.our, isOwn);
  }

  mayRemove(device: PeerId): boolean {
    return this.roster.mayRemove(this.our, device);
  }

  isOutside(peer: PeerId): boolean {
    return !this.isIn(peer) && this.isIn(this.our);
  }

  proofFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    const removals = this.roster.reasonsAgainst(peer);
    const reasons = this.roster.withDependencies(removals.length === 0 ? this.roster.addsOf(this.our) : removals);
    return new Map(reasons.map(({ signed }) => [this.idOf(signed), signed]));
  }

  get profileProof(): readonly Uint8Array[] {
    return this.roster.profileProofOf(this.our).map(({ signed }) => signed);
  }

  get keyProof(): readonly Uint8Array[] {
    return this.roster.withDependencies(this.roster.current).map(({ signed }) => signed);
  }

  get hasLeft(): boolean {
    return this.goodbyes.length > 0 && !this.isRemoved(this.our);
  }

  get goodbyes(): readonly Uint8Array[] {
    return this.roster.endsOf(this.our).flatMap(({ by, signed }) => (by === this.our ? [signed] : []));
  }

  get removalProofs(): readonly (readonly Uint8Array[])[] {
    return this.roster.removals.map((removal) => this.roster.withDependencies([removal]).map(({ signed }) => signed));
  }

  noteReceived(ids: readonly string[]): void {
    for (const id of ids) if (!this.has(id)) this.unused.add(id);
    keepNewest(this.unused, MAX_UNUSED);
  }

  knows(id: string): boolean {
    return this.has(id) || this.unused.has(id);
  }

  /**
   * This device's `agree` and profile.
   * @param isOutdated forces a new profile
   * @param extra further fields for it
   */
  protected *ownStatements(
    profile: OwnProfile,
    key: () => Uint8Array,
    isOutdated: boolean = false,
    extra?: Pick<ProfileStatement, 'aliases'>,
  ): Iterable<Statement> {
    const { our, roster } = this;
    const { person, isOwn } = profile;
    // A node without a name goes by the start of its id, which must not replace its person's name.
    const name = profile.name === our.slice(0, 8) ? this.nameOf(person) : profile.name;
    const grant = roster.toAgree(our, person, isOwn);
    if (grant !== undefined) yield roster.agreement(our, grant);
    const boxKey = key();
    const { name: signedName, key: known } = roster.profileBy(our) ?? {};
    const hasKey = known !== undefined && primitives().isSame(known, boxKey);
    const isRenamed = this.nameOf(person) !== name && signedName !== name;
    if (!hasKey || isRenamed || isOutdated) yield { ...roster.profile(our, name, boxKey), ...extra };
  }
}
