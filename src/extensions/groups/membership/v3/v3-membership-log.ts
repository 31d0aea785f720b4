/** The membership log of group protocol v3, as this device sees it and adds to it. */
import { primitives } from '../../../../base/crypto/index.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { peopleWith, type Grant } from '../grants.ts';
import type { HeldDevice, MembershipLog, OwnProfile, Roles } from '../membership-log.ts';
import { BaseMembershipLog } from '../base-membership-log.ts';
import { CREATION, type Statement } from '../statement-types.ts';
import { heldGrant } from './held-grant.ts';
import { V3Roster } from './v3-roster.ts';
import { V3RoleView } from './v3-role-view.ts';
import { bodyFor, decodeV3Statement } from './statement-codec.ts';

/** The largest statement that fits a sealed box beside a secret, in bytes. */
const MAX_BOXED_STATEMENT_BYTES = 3_900;

export class V3MembershipLog extends BaseMembershipLog<V3Roster> implements MembershipLog {
  readonly roles: Roles;
  #links: { readonly of: readonly Grant[]; readonly grants: readonly Grant[] } | undefined;

  constructor(our: PeerId, creator: PeerId) {
    super(our, new V3Roster(our, creator));
    this.roles = new V3RoleView(our, this.roster);
  }

  idOf(signed: Uint8Array): string {
    return primitives().sha256Hex(signed);
  }

  has(id: string): boolean {
    return this.roster.has(id);
  }

  hasProfile(device: PeerId): boolean {
    return this.roster.profileBy(device) !== undefined;
  }

  aliasesOf(device: PeerId): readonly string[] {
    return this.roster.profileBy(device)?.aliases ?? [];
  }

  namedBy(): ReadonlyMap<PeerId, readonly string[]> {
    const named = new Map<PeerId, readonly string[]>();
    for (const { by, statement } of this.roster.statements) {
      const aliases = (statement.type === 'profile' && statement.aliases) || [];
      // A device that was invited again is a new person, of whom its earlier profiles say nothing.
      const isCurrent =
        aliases.length > 0 && peopleWith(this.grants, (one) => one === by).some((one) => aliases.includes(one));
      if (isCurrent) named.set(by, [...(named.get(by) ?? []), ...aliases]);
    }
    return named;
  }

  isSpare(device: PeerId): boolean {
    return this.roster.isSpare(device);
  }

  get personalLinks(): readonly Grant[] {
    const { grants, result } = this.roster;
    const isLink = ({ id }: Grant): boolean => {
      const { link, isKey } = result.tree.grants.get(id)?.add?.statement ?? {};
      return link !== undefined && isKey !== true;
    };
    if (this.#links?.of !== grants) this.#links = { of: grants, grants: grants.filter(isLink) };
    return this.#links.grants;
  }

  cameByLink(device: PeerId): boolean {
    const links = new Set(this.personalLinks.map(({ id }) => id));
    const isBelow = ({ id, isOwn, under }: Grant): boolean =>
      links.has(id) || (isOwn && under !== undefined && isBelow(under));
    return links.size > 0 && this.grants.some((grant) => grant.device === device && isBelow(grant));
  }

  signed(isOfV1: boolean): ReadonlyMap<string, Uint8Array> {
    return new Map(isOfV1 ? [] : this.roster.statements.map(({ id, signed }) => [id, signed]));
  }

  /**
   * Adds the statements that name the owner and the admins, without which the peer cannot judge a grant or a removal.
   * If the succession that this device follows does not count at the peer, a follower's profile makes it a proposal
   * there. Otherwise the peer would never learn why it gets no data.
   */
  override proofFor(peer: PeerId): ReadonlyMap<string, Uint8Array> {
    const { termsProof, forgetProof, reign = CREATION } = this.roster;
    const witness = reign === CREATION || peer === this.our ? undefined : this.#witnessFor(peer);
    const profile = witness === undefined ? [] : this.roster.profileProofOf(witness);
    const ahead = [...termsProof, ...profile, ...(this.members.has(peer) ? [] : forgetProof)];
    return new Map([...ahead.map(({ id, signed }) => [id, signed] as const), ...super.proofFor(peer)]);
  }

  /** A removed peer must not learn a newcomer's name. The proof names the owner and the remover in any case. */
  #witnessFor(peer: PeerId): PeerId | undefined {
    const { our, roster } = this;
    const removers = roster.endsOf(peer).map(({ by }) => by);
    if (removers.length === 0) return our;
    const { tree, permissions } = roster.result;
    const owners = tree.claimedBy(permissions.terms.owner).map(({ device }) => device);
    return [...owners, ...removers].find((one) => this.isIn(one) && roster.profileBy(one)?.reign === roster.reign);
  }

  /** Leaves out a charter that fits no sealed box. The receiver gets that from a keeper's store, or from a member. */
  override get keyProof(): readonly Uint8Array[] {
    const terms = this.roster.termsProof.map(({ signed }) => signed);
    // The receiver may begin the new store, and has to know whether a personal link needs the whole history there.
    const link = this.roster.result.tree.grants.get(this.personalLinks.findLast(({ isOpen }) => isOpen)?.id ?? '')?.add;
    const hint = link === undefined ? [] : this.roster.withDependencies([link]).map(({ signed }) => signed);
    return [...[...terms, ...hint].filter(({ length }) => length <= MAX_BOXED_STATEMENT_BYTES), ...super.keyProof];
  }

  merge(signed: readonly Uint8Array[]): boolean {
    const isChanged = this.roster.merge(signed.flatMap((one) => decodeV3Statement(one) ?? []));
    if (isChanged) this.unused.clear();
    return isChanged;
  }

  *admit(
    device: PeerId,
    isOwn: boolean,
    name: string,
    isAutomatic: boolean = false,
    after: number = 0,
    under?: string,
  ): Iterable<object> {
    const knew = this.grants.filter((grant) => grant.device === device && !grant.isOpen).length;
    const add = this.roster.add(this.our, device, isOwn, name, under);
    yield bodyFor({ ...add, ...(isAutomatic && { knew }), ...(after > 0 && { after }) });
  }

  hold(held: HeldDevice, sign: (body: object) => Uint8Array): void {
    const { our, roster } = this;
    const { last } = held;
    if (!this.mayRead(our) || !this.mayAdd() || !this.roles.mayInvite || this.removalsLeft <= 1) return;
    const add = heldGrant(roster, our, held);
    if (add === undefined) return;
    const grant = sign(bodyFor(add));
    const end: Statement = { type: 'remove', ...roster.origin(our), ends: [this.idOf(grant)], keeps: [], upTo: last };
    this.merge([sign(bodyFor(end)), grant]);
  }

  *remove(
    devices: ReadonlyMap<PeerId, number>,
    newSecret: () => string,
    unseen: readonly string[],
    isFinal: boolean = false,
  ): Iterable<object> {
    yield* this.#each(() => {
      const removal = this.roster.nextRemoval(this.our, devices, unseen);
      return removal && isFinal ? { ...removal, isFinal } : removal;
    });
    if (this.isIn(this.our)) yield* this.rotateKey(newSecret);
  }

  *revoke(grant: string): Iterable<object> {
    if (!this.isRevoked(grant)) yield bodyFor(this.roster.revocation(this.our, grant));
  }

  *rotateKey(newSecret: () => string): Iterable<object> {
    yield bodyFor(this.roster.newSecret(this.our, newSecret()));
  }

  *introduce(
    profile: OwnProfile,
    boxKey: () => Uint8Array,
    hasAppEntries?: (device: PeerId) => boolean,
  ): Iterable<object> {
    const { our, roster } = this;
    if (!this.isIn(our) || this.suspended.includes(our)) return;
    // A device that joins by an invite is its own person until a sibling claims it. So the profile names all of the
    // user's people, and a removal of one finds the others.
    const people = peopleWith(this.grants, (device) => device === our || profile.isOwn?.(device) === true);
    const extra = people.length > 1 ? { aliases: people } : undefined;
    // 0.12 holds no entries of a person's later device while any profile lacks `knowsHeld`.
    const isOutdated =
      roster.profileBy(our)?.knowsHeld !== true ||
      !roster.isReignRecorded ||
      this.aliasesOf(our).join() !== (extra?.aliases ?? []).join();
    for (const statement of this.ownStatements(profile, boxKey, isOutdated, extra)) yield bodyFor(statement);
    yield* this.#each(() => roster.nextConfirmation(our));
    const orphans = roster.orphans(our).filter((device) => this.mayRemove(device));
    const last = new Map(orphans.map((device) => [device, 0]));
    yield* this.#each(() =>
      this.removalsLeft > 1 ? (roster.nextRemoval(our, last, []) ?? roster.nextRepetition(our)) : undefined,
    );
    const forget = roster.forget(our, hasAppEntries);
    if (forget !== undefined) yield bodyFor(forget);
  }

  /** Yields statements until there is no next one, or until one does not count: that one would repeat for ever. */
  *#each(next: () => Statement | undefined): Iterable<object> {
    for (let statement = next(); statement !== undefined; statement = next()) {
      yield bodyFor(statement);
      const { place: grantId, count } = statement;
      const { tree, counted } = this.roster.result;
      if (
        tree.grants.get(grantId)?.statements.some((one) => one.statement.count === count && counted.has(one.id)) !==
        true
      )
        return;
    }
  }
}
