/**
 * Drafts the statements by which this device changes people's roles in a group under protocol v3. The methods yield
 * their drafts one at a time, and the caller must sign each draft and merge it into the membership log before it asks
 * for the next.
 */
import { assert } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import type { MembershipLog, MemberRole } from '../membership-log.ts';
import type { InvitePolicy, Statement } from '../statement-types.ts';
import type { RoleTerms } from './signing-permissions.ts';
import type { V3State } from './v3-state.ts';
import type { GrantNode } from './grant-tree.ts';
import type { V3Roster } from './v3-roster.ts';
import { V3RoleView, type LastOf } from './v3-role-view.ts';
import { bodyFor } from './statement-codec.ts';
import { withTerms } from './with-terms.ts';
import { kindOf, QUOTAS } from './standing.ts';

export class RoleStatements {
  readonly #roles: V3RoleView;
  readonly #our: PeerId;
  readonly #roster: V3Roster;

  constructor({ roles }: MembershipLog) {
    assert(roles instanceof V3RoleView, 'only a group with roles changes them');
    [this.#roles, this.#our, this.#roster] = [roles, roles.our, roles.roster];
  }

  get #state(): V3State {
    return this.#roster.result;
  }

  get #terms(): RoleTerms {
    return this.#state.permissions.terms;
  }

  /** The reason why this device cannot give that role to the person with these devices, if there is one. */
  refusalToSet(devices: readonly PeerId[], role: MemberRole): string | undefined {
    const [{ tree, counted, permissions }, ours] = [this.#state, this.#roles.roleOf(this.#our)];
    const [grant] = this.#roster.grantsOf(this.#our);
    const people = this.#roles.peopleOf(devices);
    if (grant === undefined || people.length === 0) return 'not-a-member';
    const isOffice = role === 'owner' || role === 'admin';
    // A device that has not confirmed a person's claim has none of that person's rights, so only the person would gain.
    const isUnconfirmed = devices.every((device) => this.#roster.grantsOf(device)[0]?.isUnanswered);
    if (isUnconfirmed && ours === 'owner' && isOffice) return 'unconfirmed';
    if (people.includes(this.#terms.owner)) return role === 'owner' ? undefined : 'owner-stays';
    if (ours === 'admin' && people.includes(grant.person) && (role === 'member' || role === 'reader'))
      return 'admin-stays';
    const isForOwner = isOffice || people.some((one) => permissions.isOfficer(one));
    if (ours !== 'owner' && (isForOwner || ours !== 'admin')) return isForOwner ? 'owner-only' : 'officers-only';
    const kind = role === 'reader' ? 'restrict' : 'release';
    const used = grant.statements.filter((one) => counted.has(one.id) && kindOf(tree, one) === kind).length;
    return used + people.length > QUOTAS[kind] ? 'no-roles-left' : undefined;
  }

  /**
   * The statements that give a person a role.
   * @param lastOf the number of the last message that this node has of a device
   */
  *setRole(devices: readonly PeerId[], role: MemberRole, lastOf: LastOf): Iterable<object> {
    const people = this.#roles.peopleOf(devices).map(({ id }) => id);
    // A reader who has taken over is the owner, and still restricted.
    if (role !== 'reader') yield* this.#roles.release(devices, lastOf);
    for (const statement of this.#setRole(people, role, lastOf)) yield bodyFor(statement);
  }

  /** Takes ids, not grants, since each merged statement replaces the evaluated state between two yields. */
  *#setRole(people: readonly string[], role: MemberRole, lastOf: LastOf): Iterable<Statement> {
    if (people.includes(this.#terms.owner.id)) return;
    const isAdmin = this.#admins.some((id) => people.includes(id));
    const others = this.#admins.filter((id) => !people.includes(id));
    if (role === 'owner') yield this.#succession(people[0]!, [...others, this.#terms.owner.id]);
    else if (isAdmin !== (role === 'admin')) yield this.#charter(isAdmin ? others : [...others, people[0]!]);
    for (const id of role === 'reader' ? people : []) yield* this.#restrict(id, lastOf);
  }

  *setInviters(inviters: InvitePolicy): Iterable<object> {
    if (inviters !== this.#roles.inviters) yield bodyFor(this.#charter(this.#admins, inviters));
  }

  /** Proposes the local user as the owner. This device follows its own proposal. */
  *propose(): Iterable<object> {
    const { id } = this.#roster.grantsOf(this.#our)[0]!.person;
    const before = this.#roles.proposals;
    const admins = this.#admins.filter((one) => one !== id);
    yield bodyFor(this.#succession(id, admins));
    const made = this.#roles.proposals.find((one) => one.by === this.#our && !before.some((old) => old.id === one.id));
    if (made !== undefined) this.#roles.follow(made.id);
  }

  /** The admins who are still in the group. */
  get #admins(): readonly string[] {
    const state = this.#state;
    const isIn = (admin: GrantNode): boolean => state.tree.claimedBy(admin).some((one) => state.isOpen(one));
    return [...this.#terms.admins].filter(isIn).map(({ id }) => id);
  }

  *#restrict(id: string, lastOf: LastOf): Iterable<Statement> {
    const state = this.#state;
    const { tree, counted } = state;
    const person = tree.grants.get(id)!;
    if (state.openRestrictionsOf(person).length > 0) return;
    const inviterOf = ({ parent }: GrantNode): GrantNode | undefined =>
      (parent?.isKey ? parent.parent : parent)?.person;
    const invited = [...tree.grants.values()].filter((one) => counted.has(one.id) && inviterOf(one) === person);
    const keeps = invited.filter(({ claimant }) => claimant !== person).map((one) => one.id);
    const last = this.#roles.positionsOf([person], lastOf);
    yield { type: 'restrict', ...this.#roster.origin(this.#our), grant: id, keeps, last };
  }

  #grants(ids: readonly string[]): ReadonlySet<GrantNode> {
    return new Set(ids.map((id) => this.#state.tree.grants.get(id)!));
  }

  #charter(admins: readonly string[], inviters: InvitePolicy = this.#roles.inviters): Statement {
    const { reign } = this.#terms;
    const replaces = [...this.#state.counted.values()].flatMap(({ id, statement }) =>
      statement.type === 'charter' ? id : [],
    );
    const draft = { type: 'charter' as const, ...this.#roster.origin(this.#our), reign, replaces };
    return withTerms(this.#state, draft, { ...this.#terms, admins: this.#grants(admins), inviters });
  }

  #succession(owner: string, admins: readonly string[]): Statement {
    const draft = { type: 'succession' as const, ...this.#roster.origin(this.#our), reign: this.#terms.reign, owner };
    const terms = { ...this.#terms, owner: this.#state.tree.grants.get(owner)!, admins: this.#grants(admins) };
    return withTerms(this.#state, draft, terms);
  }
}
