/** Decides who may sign what, given the roles (docs/protocol/membership.md, "Authority"). Sans-I/O. */
import type { Add, InvitePolicy, Removal, Restriction, SignedStatement } from '../statement-types.ts';
import type { GrantNode, GrantTree } from './grant-tree.ts';

/**
 * A group's owner, its admins, and the policy on who may invite. They are set by the statement that named the owner (a
 * succession), and by the statements in which that owner lists the admins (charters).
 */
export interface RoleTerms {
  /**
   * The id of the succession that named this owner, or the constant `CREATION` if no succession has replaced the
   * creator.
   */
  readonly reign: string;
  readonly owner: GrantNode;
  readonly admins: ReadonlySet<GrantNode>;
  readonly inviters: InvitePolicy;
}

export class SigningPermissions {
  readonly terms: RoleTerms;
  readonly #tree: GrantTree;
  readonly #restrictionsOf: (person: GrantNode) => readonly SignedStatement<Restriction>[];

  /**
   * @param restrictionsOf returns the statements that gave a person the read-only role `reader`, except those that have
   *   since been lifted
   */
  constructor(
    tree: GrantTree,
    terms: RoleTerms,
    restrictionsOf: (person: GrantNode) => readonly SignedStatement<Restriction>[],
  ) {
    [this.terms, this.#tree, this.#restrictionsOf] = [terms, tree, restrictionsOf];
  }

  /**
   * Returns the permissions to sign statements that the same members would have if the group had the owner, the admins
   * and the rule on who may invite that are given in `terms`.
   */
  under(terms: RoleTerms): SigningPermissions {
    return new SigningPermissions(this.#tree, terms, this.#restrictionsOf);
  }

  isOfficer(grant: GrantNode | undefined): boolean {
    return grant !== undefined && (grant === this.terms.owner || this.terms.admins.has(grant));
  }

  allows(signed: SignedStatement): boolean {
    const { statement } = signed;
    const grant = this.#tree.authorGrantOf(signed);
    const { person } = grant;
    if (statement.type === 'add') return this.#allowsAdd(signed as SignedStatement<Add>, grant);
    if (statement.type === 'remove') return this.#allowsRemoval(statement, person);
    if (grant.isKey) return false;
    switch (statement.type) {
      case 'restrict':
        return this.isOfficer(person) && !this.isOfficer(this.#tree.grants.get(statement.grant));
      case 'release':
        return this.isOfficer(person);
      case 'charter':
        return person === this.terms.owner && statement.reign === this.terms.reign;
      case 'succession':
        return !grant.isUnanswered;
      default:
        return true;
    }
  }

  /**
   * Whether the person may invite.
   * @param add the id of an `add` that exists already. A reader's `add` stays allowed if each restriction of the reader
   *   lists it as still valid
   */
  mayInvite(person: GrantNode, add: string = ''): boolean {
    if (this.isOfficer(person)) return true;
    const isKept = ({ statement }: SignedStatement<Restriction>): boolean => statement.keeps.includes(add);
    return this.terms.inviters === 'members' && this.#restrictionsOf(person).every(isKept);
  }

  mayEnd(person: GrantNode, grant: GrantNode): boolean {
    if (person === this.terms.owner || person === grant.person || person === grant.claimant) return true;
    if (this.isOfficer(grant.claimant)) return false;
    return this.isOfficer(person) || grant.line.some((above) => above.person === person);
  }

  #allowsAdd({ id, statement: { isOwn, isKey = false } }: SignedStatement<Add>, grant: GrantNode): boolean {
    if (grant.isUnanswered || (isOwn && isKey)) return false;
    if (grant.isKey) return !isOwn && !isKey && this.mayInvite(grant.parent!.person, id);
    return isOwn || this.mayInvite(grant.person, id);
  }

  #allowsRemoval({ ends }: Removal, person: GrantNode): boolean {
    const named = this.#tree.grants.get(ends[0]!);
    // Allow a removal that names a grant which is not in the membership log. It may revoke a backup, whose grant enters
    // the log only when somebody restores that backup. Once the grant is in the log, the removal is evaluated again,
    // which checks that its author may end that grant.
    return named === undefined || this.mayEnd(person, named);
  }
}
