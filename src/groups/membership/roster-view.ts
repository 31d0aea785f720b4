/** The part of `Membership` that group protocol v2 and v3 share: a roster, as one device sees it. */
import { primitives } from '../../base/crypto/index.ts';
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { Grant } from './grants.ts';
import type { Member, Profile } from './membership.ts';
import type { Roster } from './roster.ts';
import type { Statement } from './v2/statements.ts';

/** Statements that we remember to have dropped: as many as may count. */
const MAX_UNUSED = 4_096;

/** A roster that knows what its members may do. */
interface Rules extends Roster {
  removalsLeft(by: PeerId): number;
  mayAdd(by: PeerId, isOwn?: boolean): boolean;
  mayRemove(by: PeerId, device: PeerId): boolean;
  profile(by: PeerId, name: string, key: Uint8Array): Statement;
}

export abstract class RosterView<All extends Rules> {
  protected readonly our: PeerId;
  protected readonly all: All;
  /** Statements that counted for nothing. They may do so after the next change, so then we take them again. */
  protected readonly unused: Set<string> = new Set<string>();

  constructor(our: PeerId, all: All) {
    this.our = our;
    this.all = all;
  }

  abstract idOf(signed: Uint8Array): string;
  abstract has(id: string): boolean;

  get members(): ReadonlyMap<PeerId, Member> {
    return this.all.all;
  }

  get secrets(): readonly string[] {
    return this.all.secrets;
  }

  isIn(device: PeerId): boolean {
    return this.all.isIn(device);
  }

  get grants(): readonly Grant[] {
    return this.all.grants;
  }

  get uncounted(): readonly PeerId[] {
    return this.all.uncounted;
  }

  mayRead(device: PeerId): boolean {
    return this.isIn(device) && this.all.access.mayRead(device);
  }

  get isKeyStale(): boolean {
    return this.all.access.isStale;
  }

  get suspended(): readonly PeerId[] {
    return this.all.access.suspended;
  }

  isRevoked(grant: string): boolean {
    return this.all.isRevoked(grant);
  }

  get removalsLeft(): number {
    return this.all.removalsLeft(this.our);
  }

  isRemoved(device: PeerId): boolean {
    return this.all.isRemoved(device);
  }

  letterKey(device: PeerId): Uint8Array | undefined {
    return this.all.profileBy(device)?.key;
  }

  nameOf(person: PeerId): string {
    return this.all.nameOf(person);
  }

  mayAdd(isOwn?: boolean): boolean {
    return this.all.mayAdd(this.our, isOwn);
  }

  mayRemove(device: PeerId): boolean {
    return this.all.mayRemove(this.our, device);
  }

  isOutside(peer: PeerId): boolean {
    return !this.isIn(peer) && this.isIn(this.our);
  }

  papersFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    const removals = this.all.reasonsAgainst(peer);
    const reasons = this.all.withOrigins(removals.length === 0 ? this.all.addsOf(this.our) : removals);
    return new Map(reasons.map(({ signed }) => [this.idOf(signed), signed]));
  }

  get ourPapers(): readonly Uint8Array[] {
    return this.all.papersOf(this.our).map(({ signed }) => signed);
  }

  get keyPapers(): readonly Uint8Array[] {
    return this.all.withOrigins(this.all.current).map(({ signed }) => signed);
  }

  get hasLeft(): boolean {
    return this.goodbyes.length > 0 && !this.isRemoved(this.our);
  }

  get goodbyes(): readonly Uint8Array[] {
    return this.all.endsOf(this.our).flatMap(({ by, signed }) => (by === this.our ? [signed] : []));
  }

  get removalPapers(): readonly (readonly Uint8Array[])[] {
    return this.all.removals.map((removal) => this.all.withOrigins([removal]).map(({ signed }) => signed));
  }

  given(ids: readonly string[]): void {
    for (const id of ids) if (!this.has(id)) this.unused.add(id);
    keepNewest(this.unused, MAX_UNUSED);
  }

  knows(id: string): boolean {
    return this.has(id) || this.unused.has(id);
  }

  newest(): readonly Uint8Array[] {
    return [];
  }

  /**
   * The statements by which this device joins its person, and names that person and its key for letters.
   * @param isOutdated whether its last profile is wrong in another field
   */
  protected *ownStatements(profile: Profile, key: () => Uint8Array, isOutdated: boolean = false): Iterable<Statement> {
    const { our, all } = this;
    const { person, name, isOwn } = profile;
    const grant = all.toAgree(our, person, isOwn);
    if (grant !== undefined) yield all.agreement(our, grant);
    const letterKey = key();
    const { name: said, key: known } = all.profileBy(our) ?? {};
    const hasKey = known !== undefined && primitives().isSame(known, letterKey);
    const isRenamed = this.nameOf(person) !== name && said !== name;
    if (!hasKey || isRenamed || isOutdated) yield all.profile(our, name, letterKey);
  }
}
