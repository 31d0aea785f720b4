/** Decides who may sign what, given the roles (docs/protocol/membership.md, "Authority"). Sans-I/O. */
import type { Add, InvitePolicy, Removal, Restriction, SignedStatement } from '../statement-types.ts';
import type { GrantNode, GrantTree } from './grant-tree.ts';

/** The roles that a succession and the charters give. */
export interface RoleTerms {
  /** The id of the succession, or `CREATION`. */
  readonly reign: string;
  readonly owner: GrantNode;
  readonly admins: ReadonlySet<GrantNode>;
  readonly inviters: InvitePolicy;
}

export class SigningPermissions {
  readonly terms: RoleTerms;
  readonly #tree: GrantTree;
  readonly #restrictionsOf: (person: GrantNode) => readonly SignedStatement<Restriction>[];

  /** @param restrictionsOf finds the open restrictions of a person */
  constructor(
    tree: GrantTree,
    terms: RoleTerms,
    restrictionsOf: (person: GrantNode) => readonly SignedStatement<Restriction>[],
  ) {
    [this.terms, this.#tree, this.#restrictionsOf] = [terms, tree, restrictionsOf];
  }

  /** The rights that the same grants would give with another owner, other admins or another invite policy. */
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
   * @param add the id of an `add` that exists already, which a restriction can keep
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
    // A backup's grant is unknown until somebody restores it. The removal is judged then.
    return named === undefined || this.mayEnd(person, named);
  }
}
