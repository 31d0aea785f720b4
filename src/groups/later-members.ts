/** The members of a group with the rules of the second version, as this device sees them. */
import { primitives } from '../crypto/index.ts';
import type { PeerId } from '../ids.ts';
import { keepNewest } from '../keep-newest.ts';
import { earlierIn } from './earlier-members.ts';
import type { Grant } from './grants.ts';
import type { Member, Membership, Profile } from './membership.ts';
import { Members } from './members.ts';
import { Roll } from './roll.ts';
import type { SignedStatement } from './roll.ts';
import { shortHash } from './seal.ts';
import { saidIn } from './statement-wire.ts';
import type { Said, Statement } from './statements.ts';
import { statementOf } from './wire.ts';

/** Statements that we remember to have dropped: as many as may count. */
const MAX_UNUSED = 4_096;

export class LaterMembers implements Membership {
  readonly #our: PeerId;
  readonly #all: Members;
  members: ReadonlyMap<PeerId, Member>;
  /** What members said with the first rules, if the group has moved. */
  #earlier: Roll;
  /** Statements that counted for nothing. They may do so after the next change, so then we take them again. */
  readonly #unused = new Set<string>();

  constructor(our: PeerId, creator: PeerId) {
    this.#our = our;
    this.#all = new Members(creator);
    this.members = this.#all.all;
    this.#earlier = new Roll(creator);
  }

  get secrets(): readonly string[] {
    return this.#all.secrets;
  }

  isIn(device: PeerId): boolean {
    return this.#all.isIn(device);
  }

  get grants(): readonly Grant[] {
    return this.#all.grants;
  }

  get uncounted(): readonly PeerId[] {
    return this.#all.uncounted;
  }

  mayRead(device: PeerId): boolean {
    return this.isIn(device) && this.#all.access.mayRead(device);
  }

  get isKeyStale(): boolean {
    return this.#all.access.isStale;
  }

  get suspended(): readonly PeerId[] {
    return this.#all.access.suspended;
  }

  isRevoked(grant: string): boolean {
    return this.#all.isRevoked(grant);
  }

  hasSpoken(device: PeerId): boolean {
    return this.#earlier.lastOf(device, 'profile') !== undefined || this.#all.profileBy(device) !== undefined;
  }

  get removalsLeft(): number {
    return this.#all.removalsLeft(this.#our);
  }

  isRemoved(device: PeerId): boolean {
    return this.#all.isRemoved(device);
  }

  isSpare(device: PeerId): boolean {
    // A device that has yet to update has introduced itself in the old group.
    return this.#earlier.lastOf(device, 'profile') === undefined && this.#all.isSpare(device);
  }

  letterKey(device: PeerId): Uint8Array | undefined {
    return this.#all.profileBy(device)?.key;
  }

  nameOf(person: PeerId): string {
    return this.#all.nameOf(person);
  }

  mayAdd(): boolean {
    return this.#all.mayAdd(this.#our);
  }

  mayRemove(device: PeerId): boolean {
    return this.#all.mayRemove(this.#our, device);
  }

  isOutside(peer: PeerId): boolean {
    return !this.isIn(peer) && this.isIn(this.#our);
  }

  papersFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    const removals = this.#all.reasonsAgainst(peer);
    const reasons = this.#all.withOrigins(removals.length === 0 ? this.#all.addsOf(this.#our) : removals);
    return new Map(reasons.map(({ signed }) => [shortHash(signed), signed]));
  }

  get ourPapers(): readonly Uint8Array[] {
    return this.#all.papersOf(this.#our).map(({ signed }) => signed);
  }

  get keyPapers(): readonly Uint8Array[] {
    return this.#all.withOrigins(this.#all.current).map(({ signed }) => signed);
  }

  get hasLeft(): boolean {
    return this.goodbyes.length > 0 && !this.isRemoved(this.#our);
  }

  get goodbyes(): readonly Uint8Array[] {
    return this.#all.endsOf(this.#our).flatMap(({ by, signed }) => (by === this.#our ? [signed] : []));
  }

  get removalPapers(): readonly (readonly Uint8Array[])[] {
    return this.#all.removals.map((removal) => this.#all.withOrigins([removal]).map(({ signed }) => signed));
  }

  signed(isLater: boolean): ReadonlyMap<string, Uint8Array> {
    return new Map((isLater ? this.#earlier.statements : this.#all.own).map(({ id, signed }) => [id, signed]));
  }

  has(id: string): boolean {
    return this.#all.has(id) || this.#earlier.has(id);
  }

  given(ids: readonly string[]): void {
    for (const id of ids) if (!this.has(id)) this.#unused.add(id);
    keepNewest(this.#unused, MAX_UNUSED);
  }

  knows(id: string): boolean {
    return this.has(id) || this.#unused.has(id);
  }

  newest(): readonly Uint8Array[] {
    return [];
  }

  merge(signed: readonly Uint8Array[]): boolean {
    const said: Said[] = [];
    const earlier = signed.filter((one) => {
      const today = saidIn(one);
      if (today !== undefined) said.push(today);
      return today === undefined;
    });
    const isNews = this.#all.merge(said);
    const isEarlierNews = this.#mergeEarlier(earlier.flatMap((one) => statementOf(one) ?? []));
    if (isEarlierNews) this.#all.merge([], earlierIn(this.#earlier));
    this.members = this.#all.all;
    const isChanged = isNews || isEarlierNews;
    if (isChanged) this.#unused.clear();
    return isChanged;
  }

  /** Somebody who was removed since the group moved could still sign with the rules before. */
  #mergeEarlier(statements: readonly SignedStatement[]): boolean {
    const before = this.#earlier.statements;
    const lasting = before.filter((one) => !this.#all.isTooLate(one));
    if (lasting.length < before.length) {
      this.#earlier = new Roll(this.#all.creator);
      this.#earlier.learn(lasting);
    }
    const news = statements.filter((one) => !this.#all.isTooLate(one));
    return (news.length > 0 && this.#earlier.learn(news)) || lasting.length < before.length;
  }

  #removal(device: PeerId, upTo: number, unseen: readonly string[] = []): Statement {
    const earlier = this.#earlier.statements.filter(({ by }) => by === device).map(({ id }) => id);
    return this.#all.removal(this.#our, device, upTo, [...unseen, ...earlier]);
  }

  *letIn(
    device: PeerId,
    isOwn: boolean,
    name: string,
    _nowMs?: number,
    isAutomatic: boolean = false,
  ): Iterable<Statement> {
    const knew = this.grants.filter((grant) => grant.device === device && !grant.isOpen).length;
    yield { ...this.#all.add(this.#our, device, isOwn, name), ...(isAutomatic && { knew }) };
  }

  *remove(
    devices: ReadonlyMap<PeerId, number>,
    newSecret: () => string,
    unseen: readonly string[],
  ): Iterable<Statement> {
    for (const [device, upTo] of devices) yield this.#removal(device, upTo, unseen);
    if (this.isIn(this.#our)) yield* this.renew(newSecret);
  }

  *revoke(grant: string): Iterable<Statement> {
    if (!this.#all.isRevoked(grant)) yield this.#all.revocation(this.#our, grant);
  }

  *renew(newSecret: () => string): Iterable<Statement> {
    const our = this.#our;
    if (this.isIn(our) && !this.#all.mayRotate(our) && this.mayAdd()) {
      // Another grant has a quota of its own.
      const { person } = this.members.get(our)!;
      yield this.#all.add(our, our, true, this.nameOf(person));
      yield this.#all.agreement(
        our,
        this.#all.toAgree(our, person, (signer) => signer === our),
      );
    }
    yield this.#all.newSecret(our, newSecret());
  }

  *introduce({ person, name, isOwn }: Profile, _nowMs: number, letterKey: () => Uint8Array): Iterable<Statement> {
    const our = this.#our;
    if (!this.isIn(our) || this.suspended.includes(our)) return;
    const grant = this.#all.toAgree(our, person, isOwn);
    if (grant !== undefined) yield this.#all.agreement(our, grant);
    const key = letterKey();
    const { name: said, key: known } = this.#all.profileBy(our) ?? {};
    const hasKey = known !== undefined && primitives().isSame(known, key);
    if (!hasKey || (this.nameOf(person) !== name && said !== name)) yield this.#all.profile(our, name, key);
    for (const device of this.#all.toConfirm(our)) yield this.#removal(device, this.members.get(device)?.upTo ?? 0);
    // The last removal is for leaving.
    for (const device of this.#all.orphans(our)) if (this.removalsLeft > 1) yield this.#removal(device, 0);
    for (const removal of this.#all.repeated(our)) if (this.removalsLeft > 1) yield removal;
  }
}
