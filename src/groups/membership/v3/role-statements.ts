/**
 * The statements by which this device changes the roles of a group under protocol v3. As in `Membership`, the caller
 * signs and merges each before it takes the next. A page loads this file with the first such change.
 */
import { assert } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Membership, Role } from '../membership.ts';
import type { Inviters, Statement } from '../v2/statements.ts';
import type { Terms } from './authority.ts';
import type { RankedCensus } from './census.ts';
import type { GrantNode } from './grant-tree.ts';
import type { RankedMembers } from './ranked-members.ts';
import { RankedRoles } from './roles.ts';
import type { LastOf } from './roles.ts';
import { bodyFor } from './statement-wire.ts';
import { withTerms } from './terms.ts';
import { kindOf, QUOTAS } from './turn.ts';

export class RoleStatements {
  readonly #roles: RankedRoles;
  readonly #our: PeerId;
  readonly #all: RankedMembers;

  constructor({ roles }: Membership) {
    assert(roles instanceof RankedRoles, 'only a group with roles changes them');
    [this.#roles, this.#our, this.#all] = [roles, roles.our, roles.all];
  }

  get #census(): RankedCensus {
    return this.#all.result;
  }

  get #terms(): Terms {
    return this.#census.authority.terms;
  }

  /** Why this device cannot give the person with these devices that role, if it cannot. */
  refusalToSet(devices: readonly PeerId[], role: Role): string | undefined {
    const [{ tree, counted, authority }, ours] = [this.#census, this.#roles.roleOf(this.#our)];
    const [grant] = this.#all.grantsOf(this.#our);
    const people = this.#roles.peopleOf(devices);
    if (grant === undefined || people.length === 0) return 'not-a-member';
    if (people.includes(this.#terms.owner)) return role === 'owner' ? undefined : 'owner-stays';
    if (ours === 'admin' && people.includes(grant.person) && (role === 'member' || role === 'reader'))
      return 'admin-stays';
    const isForOwner = role === 'owner' || role === 'admin' || people.some((one) => authority.isOfficer(one));
    if (ours !== 'owner' && (isForOwner || ours !== 'admin')) return isForOwner ? 'owner-only' : 'officers-only';
    const kind = role === 'reader' ? 'restrict' : 'release';
    const used = grant.said.filter((one) => counted.has(one.id) && kindOf(tree, one) === kind).length;
    return used + people.length > QUOTAS[kind] ? 'no-roles-left' : undefined;
  }

  /** @param lastOf the number of the last message that this node has of a device */
  *setRole(devices: readonly PeerId[], role: Role, lastOf: LastOf): Iterable<object> {
    const people = this.#roles.peopleOf(devices).map(({ id }) => id);
    // A reader who has taken over is the owner, and still restricted.
    if (role !== 'reader') yield* this.#roles.release(devices, lastOf);
    for (const statement of this.#setRole(people, role, lastOf)) yield bodyFor(statement);
  }

  /** Each statement gives a new census, so this holds ids and not grants. */
  *#setRole(people: readonly string[], role: Role, lastOf: LastOf): Iterable<Statement> {
    if (people.includes(this.#terms.owner.id)) return;
    const isAdmin = this.#admins.some((id) => people.includes(id));
    const others = this.#admins.filter((id) => !people.includes(id));
    if (role === 'owner') yield this.#succession(people[0]!, [...others, this.#terms.owner.id]);
    else if (isAdmin !== (role === 'admin')) yield this.#charter(isAdmin ? others : [...others, people[0]!]);
    for (const id of role === 'reader' ? people : []) yield* this.#restrict(id, lastOf);
  }

  *setInviters(inviters: Inviters): Iterable<object> {
    if (inviters !== this.#roles.inviters) yield bodyFor(this.#charter(this.#admins, inviters));
  }

  /** Proposes our user as the owner. This device follows its own proposal. */
  *propose(): Iterable<object> {
    const { id } = this.#all.grantsOf(this.#our)[0]!.person;
    const before = this.#roles.proposals;
    const admins = this.#admins.filter((one) => one !== id);
    yield bodyFor(this.#succession(id, admins));
    const made = this.#roles.proposals.find((one) => one.by === this.#our && !before.some((old) => old.id === one.id));
    if (made !== undefined) this.#roles.follow(made.id);
  }

  /** The admins who are still in the group. */
  get #admins(): readonly string[] {
    const census = this.#census;
    const isIn = (admin: GrantNode): boolean => census.tree.claimedBy(admin).some((one) => census.isOpen(one));
    return [...this.#terms.admins].filter(isIn).map(({ id }) => id);
  }

  *#restrict(id: string, lastOf: LastOf): Iterable<Statement> {
    const census = this.#census;
    const { tree, counted } = census;
    const person = tree.grants.get(id)!;
    if (census.openRestrictionsOf(person).length > 0) return;
    const inviterOf = ({ parent }: GrantNode): GrantNode | undefined =>
      (parent?.isKey ? parent.parent : parent)?.person;
    const invited = [...tree.grants.values()].filter((one) => counted.has(one.id) && inviterOf(one) === person);
    const keeps = invited.filter(({ claimant }) => claimant !== person).map((one) => one.id);
    const last = this.#roles.positionsOf([person], lastOf);
    yield { type: 'restrict', ...this.#all.origin(this.#our), grant: id, keeps, last };
  }

  #grants(ids: readonly string[]): ReadonlySet<GrantNode> {
    return new Set(ids.map((id) => this.#census.tree.grants.get(id)!));
  }

  #charter(admins: readonly string[], inviters: Inviters = this.#roles.inviters): Statement {
    const { reign } = this.#terms;
    const replaces = [...this.#census.counted.values()].flatMap(({ id, statement }) =>
      statement.type === 'charter' ? id : [],
    );
    const draft = { type: 'charter' as const, ...this.#all.origin(this.#our), reign, replaces };
    return withTerms(this.#census, draft, { ...this.#terms, admins: this.#grants(admins), inviters });
  }

  #succession(owner: string, admins: readonly string[]): Statement {
    const draft = { type: 'succession' as const, ...this.#all.origin(this.#our), reign: this.#terms.reign, owner };
    const terms = { ...this.#terms, owner: this.#census.tree.grants.get(owner)!, admins: this.#grants(admins) };
    return withTerms(this.#census, draft, terms);
  }
}
