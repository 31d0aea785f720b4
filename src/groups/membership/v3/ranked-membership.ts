/** The membership log of group protocol v3, as this device sees it and adds to it. */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Membership, Profile, Roles } from '../membership.ts';
import { RosterView } from '../roster-view.ts';
import { CREATION } from '../v2/statements.ts';
import type { Statement } from '../v2/statements.ts';
import { RankedMembers } from './ranked-members.ts';
import { RankedRoles } from './roles.ts';
import { bodyFor, saidIn } from './statement-wire.ts';

/** The largest statement that a letter takes beside a secret. */
const MAX_LETTER_STATEMENT_BYTES = 3_900;

export class RankedMembership extends RosterView<RankedMembers> implements Membership {
  readonly roles: Roles;

  constructor(our: PeerId, creator: PeerId) {
    super(our, new RankedMembers(our, creator));
    this.roles = new RankedRoles(our, this.all);
  }

  idOf(signed: Uint8Array): string {
    return primitives().sha256Hex(signed);
  }

  has(id: string): boolean {
    return this.all.has(id);
  }

  hasSpoken(device: PeerId): boolean {
    return this.all.profileBy(device) !== undefined;
  }

  isSpare(device: PeerId): boolean {
    return this.all.isSpare(device);
  }

  signed(isLater: boolean): ReadonlyMap<string, Uint8Array> {
    return new Map(isLater ? [] : this.all.statements.map(({ id, signed }) => [id, signed]));
  }

  /**
   * The reader can judge a grant or a removal only if it knows the officers. If the succession that we follow does not
   * count there, our profile makes it a proposal. Otherwise the reader would never learn why we tell it nothing.
   */
  override papersFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    const { termsPapers, forgetPapers, reign = CREATION } = this.all;
    const profile = reign === CREATION || peer === this.our ? [] : this.all.papersOf(this.our);
    const ahead = [...termsPapers, ...profile, ...(this.members.has(peer) ? [] : forgetPapers)];
    return new Map([...ahead.map(({ id, signed }) => [id, signed] as const), ...super.papersFor(peer)]);
  }

  /** A charter that no letter takes comes from the keeper's shelf, or from a member. */
  override get keyPapers(): readonly Uint8Array[] {
    const terms = this.all.termsPapers.map(({ signed }) => signed);
    return [...terms.filter(({ length }) => length <= MAX_LETTER_STATEMENT_BYTES), ...super.keyPapers];
  }

  merge(signed: readonly Uint8Array[]): boolean {
    const isChanged = this.all.merge(signed.flatMap((one) => saidIn(one) ?? []));
    if (isChanged) this.unused.clear();
    return isChanged;
  }

  *letIn(
    device: PeerId,
    isOwn: boolean,
    name: string,
    _nowMs?: number,
    isAutomatic: boolean = false,
  ): Iterable<object> {
    const knew = this.grants.filter((grant) => grant.device === device && !grant.isOpen).length;
    yield bodyFor({ ...this.all.add(this.our, device, isOwn, name), ...(isAutomatic && { knew }) });
  }

  *remove(devices: ReadonlyMap<PeerId, number>, newSecret: () => string, unseen: readonly string[]): Iterable<object> {
    yield* this.#each(() => this.all.nextRemoval(this.our, devices, unseen));
    if (this.isIn(this.our)) yield* this.renew(newSecret);
  }

  *revoke(grant: string): Iterable<object> {
    if (!this.isRevoked(grant)) yield bodyFor(this.all.revocation(this.our, grant));
  }

  *renew(newSecret: () => string): Iterable<object> {
    yield bodyFor(this.all.newSecret(this.our, newSecret()));
  }

  *introduce(profile: Profile, _nowMs: number, letterKey: () => Uint8Array): Iterable<object> {
    const { our, all } = this;
    if (!this.isIn(our) || this.suspended.includes(our)) return;
    const isOutdated = all.profileBy(our)?.reign !== (all.reign ?? CREATION);
    for (const statement of this.ownStatements(profile, letterKey, isOutdated)) yield bodyFor(statement);
    yield* this.#each(() => all.nextConfirmation(our));
    const orphans = all.orphans(our).filter((device) => this.mayRemove(device));
    const last = new Map(orphans.map((device) => [device, 0]));
    yield* this.#each(() =>
      this.removalsLeft > 1 ? (all.nextRemoval(our, last, []) ?? all.nextRepetition(our)) : undefined,
    );
    const forget = all.forget(our);
    if (forget !== undefined) yield bodyFor(forget);
  }

  /** Yields statements until there is no next one, or until one does not count: it would come again for ever. */
  *#each(next: () => Statement | undefined): Iterable<object> {
    for (let statement = next(); statement !== undefined; statement = next()) {
      yield bodyFor(statement);
      const { place, count } = statement;
      const { tree, counted } = this.all.result;
      if (tree.grants.get(place)?.said.some((one) => one.statement.count === count && counted.has(one.id)) !== true)
        return;
    }
  }
}
