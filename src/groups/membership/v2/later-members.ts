/** The members of a group with the rules of the second version, as this device sees them. */
import type { PeerId } from '../../../base/ids.ts';
import { earlierIn } from '../v1/earlier-members.ts';
import type { Membership, Profile } from '../membership.ts';
import { Members } from './members.ts';
import { Roll } from '../v1/roll.ts';
import type { SignedStatement } from '../v1/roll.ts';
import { RosterView } from '../roster-view.ts';
import { statementOf } from '../v1/roll-wire.ts';
import { shortHash } from '../../keys/seal.ts';
import { saidIn } from './statement-wire.ts';
import type { Said, Statement } from './statements.ts';

export class LaterMembers extends RosterView<Members> implements Membership {
  /** What members said with the first rules, if the group has moved. */
  #earlier: Roll;

  constructor(our: PeerId, creator: PeerId) {
    super(our, new Members(creator));
    this.#earlier = new Roll(creator);
  }

  idOf(signed: Uint8Array): string {
    return shortHash(signed);
  }

  get hasMoved(): boolean {
    return this.all.isUpgraded;
  }

  isBehind(device: PeerId): boolean {
    return this.letterKey(device) === undefined;
  }

  hasSpoken(device: PeerId): boolean {
    return this.#earlier.lastOf(device, 'profile') !== undefined || this.all.profileBy(device) !== undefined;
  }

  isSpare(device: PeerId): boolean {
    // A device that has yet to update has introduced itself in the old group.
    return this.#earlier.lastOf(device, 'profile') === undefined && this.all.isSpare(device);
  }

  signed(isLater: boolean): ReadonlyMap<string, Uint8Array> {
    return new Map((isLater ? this.#earlier.statements : this.all.own).map(({ id, signed }) => [id, signed]));
  }

  has(id: string): boolean {
    return this.all.has(id) || this.#earlier.has(id);
  }

  merge(signed: readonly Uint8Array[]): boolean {
    const said: Said[] = [];
    const earlier = signed.filter((one) => {
      const today = saidIn(one);
      if (today !== undefined) said.push(today);
      return today === undefined;
    });
    const isNews = this.all.merge(said);
    const isEarlierNews = this.#mergeEarlier(earlier.flatMap((one) => statementOf(one) ?? []));
    if (isEarlierNews) this.all.merge([], earlierIn(this.#earlier));
    const isChanged = isNews || isEarlierNews;
    if (isChanged) this.unused.clear();
    return isChanged;
  }

  /** Somebody who was removed since the group moved could still sign with the rules before. */
  #mergeEarlier(statements: readonly SignedStatement[]): boolean {
    const before = this.#earlier.statements;
    const lasting = before.filter((one) => !this.all.isTooLate(one));
    if (lasting.length < before.length) {
      this.#earlier = new Roll(this.all.creator);
      this.#earlier.learn(lasting);
    }
    const news = statements.filter((one) => !this.all.isTooLate(one));
    return (news.length > 0 && this.#earlier.learn(news)) || lasting.length < before.length;
  }

  #removal(device: PeerId, upTo: number, unseen: readonly string[] = []): Statement {
    const earlier = this.#earlier.statements.filter(({ by }) => by === device).map(({ id }) => id);
    return this.all.removal(this.our, device, upTo, [...unseen, ...earlier]);
  }

  *letIn(
    device: PeerId,
    isOwn: boolean,
    name: string,
    _nowMs?: number,
    isAutomatic: boolean = false,
  ): Iterable<Statement> {
    const knew = this.grants.filter((grant) => grant.device === device && !grant.isOpen).length;
    yield { ...this.all.add(this.our, device, isOwn, name), ...(isAutomatic && { knew }) };
  }

  *remove(
    devices: ReadonlyMap<PeerId, number>,
    newSecret: () => string,
    unseen: readonly string[],
  ): Iterable<Statement> {
    for (const [device, upTo] of devices) yield this.#removal(device, upTo, unseen);
    if (this.isIn(this.our)) yield* this.renew(newSecret);
  }

  *revoke(grant: string): Iterable<Statement> {
    if (!this.all.isRevoked(grant)) yield this.all.revocation(this.our, grant);
  }

  *renew(newSecret: () => string): Iterable<Statement> {
    const our = this.our;
    if (this.isIn(our) && !this.all.mayRotate(our) && this.mayAdd()) {
      // Another grant has a quota of its own.
      const { person } = this.members.get(our)!;
      yield this.all.add(our, our, true, this.nameOf(person));
      yield this.all.agreement(
        our,
        this.all.toAgree(our, person, (signer) => signer === our),
      );
    }
    yield this.all.newSecret(our, newSecret());
  }

  *upgrade(): Iterable<object> {
    yield this.all.upgrade(this.our);
  }

  *introduce(profile: Profile, _nowMs: number, letterKey: () => Uint8Array): Iterable<Statement> {
    const our = this.our;
    if (!this.isIn(our) || this.suspended.includes(our)) return;
    yield* this.ownStatements(profile, letterKey);
    for (const device of this.all.toConfirm(our)) yield this.#removal(device, this.members.get(device)?.upTo ?? 0);
    // The last removal is for leaving.
    for (const device of this.all.orphans(our)) if (this.removalsLeft > 1) yield this.#removal(device, 0);
    for (const removal of this.all.repeated(our)) if (this.removalsLeft > 1) yield removal;
  }
}
