/**
 * Evaluates the statements of a group under protocol v3 (docs/protocol/membership.md, "Evaluation" and "The result").
 *
 * It decides which statements count for one person at a time, in a step that the specification and this file call a
 * "turn". The owner comes first, then the admins, and then everybody else in order of admission depth: the group's
 * creator, the people whom the creator admitted, the people whom those admitted, and so on. Nobody has authority over a
 * person who comes earlier in this order, so a later step never changes an earlier decision. Sans-I/O.
 */
import type { MemberRole } from '../membership-log.ts';
import { lastOf, type MembershipState, type EvaluatedGrant } from '../log-evaluation-result.ts';
import {
  CREATION,
  type Charter,
  type Release,
  type Removal,
  type Restriction,
  type SignedStatement,
  type Succession,
} from '../statement-types.ts';
import { SigningPermissions } from './signing-permissions.ts';
import { byId, type GrantNode, type GrantTree } from './grant-tree.ts';
import { isRemoval, kindOf, retainedOf, standingOf } from './standing.ts';

/** The most `add` statements that count, including ended grants. Honest nodes stop inviting at half of it. */
export const MAX_GRANTS = 4_096;
/** The most devices that one person can claim. Honest nodes stop at half of it. */
export const MAX_CLAIMS = 256;
/** The most stored statements that do not count, and their total bytes. */
const MAX_IDLE = 1_024;
const MAX_IDLE_BYTES: number = 2 ** 20;

/** A succession and its `keeps`, which count regardless of roles, removals and quotas. `undefined` if it is invalid. */
export function pinsOf(tree: GrantTree, signed: SignedStatement | undefined): readonly SignedStatement[] | undefined {
  if (signed?.statement.type !== 'succession') return undefined;
  const pinned = tree.pinnedBy([...signed.statement.keeps, signed.id]);
  const owner = tree.grants.get(signed.statement.owner);
  const isPinned = owner !== undefined && (owner.add === undefined || pinned.includes(owner.add));
  return isPinned && isPerson(owner) && pinned.includes(signed) ? pinned : undefined;
}

function isPerson(grant: GrantNode): boolean {
  return grant.claimant === grant && !grant.isKey;
}

export class V3State implements MembershipState {
  readonly tree: GrantTree;
  readonly grants: readonly EvaluatedGrant[];
  readonly counted: Map<string, SignedStatement> = new Map<string, SignedStatement>();
  readonly stored: ReadonlyMap<string, SignedStatement>;
  /** The ids of the statements that count because a succession or a charter keeps them. */
  readonly pinned: Set<string> = new Set<string>();
  readonly voids: Set<string> = new Set<string>();
  /** The valid successions that a member has signed or follows, and that this node does not follow. */
  readonly proposals: readonly SignedStatement<Succession>[];
  permissions: SigningPermissions;
  readonly #discarded = new Set<string>();
  /** The removals that count, by the id of each grant that they end. */
  readonly #removals = new Map<string, SignedStatement<Removal>[]>();
  readonly #restrictions = new Map<string, SignedStatement<Restriction>[]>();
  readonly #releases = new Map<string, SignedStatement<Release>[]>();
  #adds = 0;
  /** False if no statement that counts can make a message void: no restriction, and no `add` with `after`. */
  hasRestrictions = false;

  /** @param reign the id of the succession that this node follows */
  constructor(tree: GrantTree, reign: string) {
    this.tree = tree;
    const pins = pinsOf(tree, tree.statements.get(reign));
    const succession = pins && (tree.statements.get(reign)!.statement as Succession);
    const owner = tree.grants.get(succession?.owner ?? CREATION)!;
    const terms = { reign: pins ? reign : CREATION, owner, admins: new Set<GrantNode>(), inviters: 'members' as const };
    this.permissions = new SigningPermissions(tree, terms, (person) => this.openRestrictionsOf(person));
    this.#pin(pins ?? [], succession?.voids ?? []);
    this.#takeTurn(owner);
    this.#adopt(succession);
    const admins = [...this.permissions.terms.admins].sort(byId);
    for (const admin of admins) this.#takeTurn(admin);
    for (const person of tree.people.keys())
      if (!this.permissions.isOfficer(person) && this.exists(person)) this.#takeTurn(person);
    this.grants = this.#listGrants();
    this.proposals = this.#listProposals();
    this.stored = this.#listStored();
  }

  exists({ add }: GrantNode): boolean {
    return add === undefined || this.counted.has(add.id);
  }

  isOpen(grant: GrantNode): boolean {
    return this.exists(grant) && !this.#removals.has(grant.id);
  }

  roleOf({ person, claimant }: GrantNode): MemberRole {
    if (this.permissions.isOfficer(person)) return person === this.permissions.terms.owner ? 'owner' : 'admin';
    return this.openRestrictionsOf(claimant).length > 0 ? 'reader' : 'member';
  }

  openRestrictionsOf(person: GrantNode): readonly SignedStatement<Restriction>[] {
    return (this.#restrictions.get(person.id) ?? []).filter(({ id }) => !this.#releases.has(id));
  }

  /** The ranges of message numbers that are void under this grant: one for each restriction, and one for `after`. */
  coveredOf({ add, claimant, device }: GrantNode): readonly (readonly [after: number, upTo: number])[] {
    const restricted = (this.#restrictions.get(claimant.id) ?? []).map(({ id, statement }) => {
      const ends = this.#releases.get(id)?.map((release) => release.statement.last.get(device) ?? 0);
      return [statement.last.get(device) ?? 0, Math.max(...(ends ?? [Infinity]))] as const;
    });
    return add?.statement.after === undefined ? restricted : [[0, add.statement.after], ...restricted];
  }

  /**
   * Whether the message counts under this grant: the grant counts and is no key's, and the number is in no void range
   * and not above any removal's last valid one.
   */
  admits(grant: GrantNode, number: number): boolean {
    if (!this.exists(grant) || grant.isKey) return false;
    const isBeyond = ({ statement }: SignedStatement<Removal>): boolean => number > lastOf(statement, grant.device);
    if (this.#removals.get(grant.id)?.some(isBeyond) === true) return false;
    return !this.coveredOf(grant).some(([after, upTo]) => number > after && number <= upTo);
  }

  /** The stored removals of a grant, whether they count or not. */
  removalsOf(grant: string): readonly SignedStatement<Removal>[] {
    return [...this.stored.values()]
      .filter(isRemoval)
      .filter(({ statement }) => this.tree.targetsOf(statement).some(({ id }) => id === grant));
  }

  /** Takes the admins and the invite policy from the live charters, or else from the succession. */
  #adopt(succession: Succession | undefined): void {
    const { tree, permissions } = this;
    const charters = [...this.counted.values()].filter(
      (one): one is SignedStatement<Charter> =>
        one.statement.type === 'charter' &&
        one.statement.reign === permissions.terms.reign &&
        tree.authorGrantOf(one).person === permissions.terms.owner,
    );
    const isReplaced = ({ id }: SignedStatement): boolean =>
      charters.some(({ statement }) => statement.replaces.includes(id));
    const live = charters.filter((one) => !isReplaced(one)).map(({ statement }) => statement);
    const kept = live
      .flatMap(({ keeps }) => keeps.flatMap((id) => tree.statements.get(id) ?? []))
      .flatMap((one) => (tree.authorGrantOf(one).person === permissions.terms.owner ? [] : one.id));
    const pins = kept.length === 0 ? [] : tree.pinnedBy([...this.counted.keys(), ...kept]);
    const voids = live.flatMap((charter) => charter.voids);
    this.#pin(pins, voids);
    // The owner's devices may have signed charters concurrently. The stricter terms apply.
    const all = live.length > 0 ? live : succession === undefined ? [] : [succession];
    const admins = (all[0]?.admins ?? [])
      .filter((id) => all.every((one) => one.admins.includes(id)))
      .flatMap((id) => tree.grants.get(id) ?? [])
      .filter((grant) => this.exists(grant) && isPerson(grant) && grant !== permissions.terms.owner);
    const inviters = all.some((one) => one.inviters === 'admins') ? 'admins' : 'members';
    this.permissions = permissions.under({ ...permissions.terms, admins: new Set(admins), inviters });
  }

  #pin(pins: readonly SignedStatement[], voids: readonly string[]): void {
    for (const id of voids) this.voids.add(id);
    for (const one of pins.filter(({ id }) => !this.counted.has(id))) {
      this.pinned.add(one.id);
      this.#count(one);
    }
  }

  #takeTurn(person: GrantNode): void {
    const { tree } = this;
    const candidates = this.#candidatesOf(person);
    const stands = standingOf(tree, candidates);
    let claims = 0;
    for (const [grantId, said] of candidates) {
      const standing = said.filter(({ id }) => stands.has(id));
      const retained = retainedOf(tree, standing);
      for (const one of this.exists(tree.grants.get(grantId)!) ? standing : []) {
        const isClaim = kindOf(tree, one) === 'claim';
        if (!retained.has(one) || (isClaim && claims >= MAX_CLAIMS)) this.#discarded.add(one.id);
        else if (one.statement.type !== 'add' || this.#adds < MAX_GRANTS) {
          claims += Number(isClaim);
          this.#count(one);
        }
      }
    }
  }

  #candidatesOf(person: GrantNode): ReadonlyMap<string, readonly SignedStatement[]> {
    const { permissions, counted } = this;
    const candidates = new Map<string, readonly SignedStatement[]>();
    for (const grant of this.tree.people.get(person)!) {
      if (!this.exists(grant) && candidates.get(grant.parent!.id)?.includes(grant.add!) !== true) continue;
      const cuts = (this.#removals.get(grant.id) ?? []).map(({ statement }) => new Set(statement.keeps));
      const isVoid = ({ id }: SignedStatement): boolean => person !== permissions.terms.owner && this.voids.has(id);
      const isCandidate = (one: SignedStatement): boolean =>
        !counted.has(one.id) && !isVoid(one) && cuts.every((keeps) => keeps.has(one.id)) && permissions.allows(one);
      candidates.set(grant.id, grant.statements.filter(isCandidate));
    }
    return candidates;
  }

  #count(signed: SignedStatement): void {
    const { statement } = signed;
    this.counted.set(signed.id, signed);
    if (statement.type === 'add') this.#adds += 1;
    this.hasRestrictions ||= statement.type === 'restrict' || 'after' in statement;
    if (statement.type === 'restrict') append(this.#restrictions, statement.grant, signed);
    if (statement.type === 'release') for (const id of statement.ends) append(this.#releases, id, signed);
    if (statement.type === 'remove')
      for (const { id } of this.tree.targetsOf(statement)) append(this.#removals, id, signed);
  }

  /** Unanswered grants come last, since a device shows under its first open grant and anybody can claim it. */
  #listGrants(): readonly EvaluatedGrant[] {
    const all = [...this.tree.people.values()].flat().filter((grant) => this.exists(grant));
    const isLast = ({ isUnanswered, statements }: GrantNode): boolean =>
      isUnanswered && !statements.some(({ id }) => this.pinned.has(id));
    const grants = new Map<GrantNode | undefined, EvaluatedGrant>();
    for (const grant of [...all.filter((one) => !isLast(one)), ...all.filter(isLast)]) {
      const { id: add, device, isKey, parent, person } = grant;
      const home = grants.get(person);
      const [since, ends] = [home === undefined ? 0 : grant.add!.statement.count, this.#removals.get(add) ?? []];
      const isHeld = grant.add?.statement.isHeld === true;
      grants.set(grant, { add, device, isKey, isHeld, since, under: grants.get(parent), home, ends });
    }
    return [...grants.values()];
  }

  #listProposals(): readonly SignedStatement<Succession>[] {
    const { tree, counted, pinned, voids } = this;
    // A handover stops counting if its author's device is removed concurrently. Members may have followed it by then.
    const backed = [...counted.values()].flatMap((one) => {
      const { id, statement } = one;
      const named = statement.type === 'succession' ? id : statement.type === 'profile' ? statement.reign : undefined;
      return named === undefined || named === CREATION || !this.isOpen(tree.authorGrantOf(one)) ? [] : named;
    });
    return [...new Set(backed)]
      .filter((id) => !pinned.has(id) && !voids.has(id))
      .flatMap((id) => tree.statements.get(id) ?? [])
      .filter((one): one is SignedStatement<Succession> => pinsOf(tree, one) !== undefined);
  }

  #listStored(): ReadonlyMap<string, SignedStatement> {
    // A proposal is valid only together with the statements that it pins, so a `forget` must not discard them.
    for (const { id, statement } of this.proposals)
      for (const kept of [id, ...statement.keeps]) this.#discarded.delete(kept);
    const stored = new Map<string, SignedStatement>();
    let [idle, bytes] = [0, 0];
    // In this order, a receiver gets each statement after the `add` of the grant that it was signed under.
    for (const { add, statements } of this.tree.grants.values())
      for (const one of add === undefined || stored.has(add.id) ? statements : []) {
        if (!this.counted.has(one.id)) {
          if (this.#discarded.has(one.id) || idle >= MAX_IDLE || bytes + one.signed.length > MAX_IDLE_BYTES) continue;
          [idle, bytes] = [idle + 1, bytes + one.signed.length];
        }
        stored.set(one.id, one);
      }
    return stored;
  }
}

function append<Item extends SignedStatement>(lists: Map<string, Item[]>, key: string, item: SignedStatement): void {
  if (lists.get(key)?.push(item as Item) === undefined) lists.set(key, [item as Item]);
}
