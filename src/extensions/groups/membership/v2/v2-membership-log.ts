/** The membership log of group protocol v2, as this device sees it and adds to it (docs/protocol/appendix-v2.md). */
import type { PeerId } from '../../../../base/ids.ts';
import { translateV1 } from '../v1/translation-to-v2.ts';
import type { MembershipLog, OwnProfile } from '../membership-log.ts';
import { V2Roster } from './v2-roster.ts';
import { V1Roster, type SignedV1Statement } from '../v1/v1-roster.ts';
import { BaseMembershipLog } from '../base-membership-log.ts';
import { decodeV1Statement } from '../v1/statement-decoder.ts';
import { shortHash } from '../../keys/keyring.ts';
import { decodeV2Statement } from './statement-wire.ts';
import type { SignedStatement, Statement } from '../statement-types.ts';

export class V2MembershipLog extends BaseMembershipLog<V2Roster> implements MembershipLog {
  constructor(our: PeerId, creator: PeerId) {
    super(our, new V2Roster(creator));
  }

  idOf(signed: Uint8Array): string {
    return shortHash(signed);
  }

  get isUpgraded(): boolean {
    return this.roster.isUpgraded;
  }

  isBehind(device: PeerId): boolean {
    return this.sealedBoxKey(device) === undefined;
  }

  hasProfile(device: PeerId): boolean {
    return this.v1.lastOf(device, 'profile') !== undefined || this.roster.profileBy(device) !== undefined;
  }

  isSpare(device: PeerId): boolean {
    // A device that has yet to move from v1 has only a v1 profile.
    return this.v1.lastOf(device, 'profile') === undefined && this.roster.isSpare(device);
  }

  signed(isOfV1: boolean): ReadonlyMap<string, Uint8Array> {
    return new Map((isOfV1 ? this.v1.statements : this.roster.own).map(({ id, signed }) => [id, signed]));
  }

  has(id: string): boolean {
    return this.roster.has(id) || this.v1.has(id);
  }

  merge(signed: readonly Uint8Array[]): boolean {
    const statements: SignedStatement[] = [];
    const earlier = signed.filter((one) => {
      const decoded = decodeV2Statement(one);
      if (decoded !== undefined) statements.push(decoded);
      return decoded === undefined;
    });
    let isChanged = this.roster.merge(statements);
    // The v1 statements may bring the grants under which the others were signed, and those may cut v1 statements.
    for (let v1 = earlier.flatMap((one) => decodeV1Statement(one) ?? []); this.#mergeV1(v1); v1 = []) {
      this.roster.merge(statements, translateV1(this.v1));
      isChanged = true;
    }
    if (isChanged) this.unused.clear();
    return isChanged;
  }

  /** Merges v1 statements, except those that a v2 removal does not keep: a removed device can still sign under v1. */
  #mergeV1(statements: readonly SignedV1Statement[]): boolean {
    const before = this.v1.statements;
    const lasting = before.filter((one) => !this.roster.isTooLate(one));
    if (lasting.length < before.length) {
      this.v1 = new V1Roster(this.roster.creator);
      this.v1.learn(lasting);
    }
    const news = statements.filter((one) => !this.roster.isTooLate(one));
    return (news.length > 0 && this.v1.learn(news)) || lasting.length < before.length;
  }

  #removal(device: PeerId, upTo: number, unseen: readonly string[] = []): Statement {
    const earlier = this.v1.statements.filter(({ by }) => by === device).map(({ id }) => id);
    return this.roster.removal(this.our, device, upTo, [...unseen, ...earlier]);
  }

  *admit(device: PeerId, isOwn: boolean, name: string, isAutomatic: boolean = false): Iterable<Statement> {
    const knew = this.grants.filter((grant) => grant.device === device && !grant.isOpen).length;
    yield { ...this.roster.add(this.our, device, isOwn, name), ...(isAutomatic && { knew }) };
  }

  *remove(
    devices: ReadonlyMap<PeerId, number>,
    newSecret: () => string,
    unseen: readonly string[],
  ): Iterable<Statement> {
    for (const [device, upTo] of devices) yield this.#removal(device, upTo, unseen);
    if (this.isIn(this.our)) yield* this.rotateKey(newSecret);
  }

  *revoke(grant: string): Iterable<Statement> {
    if (!this.roster.isRevoked(grant)) yield this.roster.revocation(this.our, grant);
  }

  *rotateKey(newSecret: () => string): Iterable<Statement> {
    const our = this.our;
    if (this.isIn(our) && !this.roster.mayRotate(our) && this.mayAdd()) {
      // This grant has no quota left for secrets, so the device claims itself: a new grant has a quota of its own.
      const { person } = this.members.get(our)!;
      yield this.roster.add(our, our, true, this.nameOf(person));
      yield this.roster.agreement(
        our,
        this.roster.toAgree(our, person, (signer) => signer === our),
      );
    }
    yield this.roster.newSecret(our, newSecret());
  }

  *upgrade(): Iterable<object> {
    yield this.roster.upgrade(this.our);
  }

  *introduce(profile: OwnProfile, boxKey: () => Uint8Array): Iterable<Statement> {
    const our = this.our;
    if (!this.isIn(our) || this.suspended.includes(our)) return;
    yield* this.ownStatements(profile, boxKey);
    for (const device of this.roster.toConfirm(our)) yield this.#removal(device, this.members.get(device)?.upTo ?? 0);
    // The last removal of the quota is reserved for leaving.
    for (const device of this.roster.orphans(our)) if (this.removalsLeft > 1) yield this.#removal(device, 0);
    for (const removal of this.roster.repeated(our)) if (this.removalsLeft > 1) yield removal;
  }
}
