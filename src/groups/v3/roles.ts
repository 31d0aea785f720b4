/** The roles of a group under protocol v3 as one device sees them, and its statements that change them. */
import type { PeerId } from '../../ids.ts';
import type { Proposal, Role, Roles } from '../membership.ts';
import { lastOf as lastMessageIn } from '../places.ts';
import type { Inviters, Positions, Said, Statement, Succession } from '../statements.ts';
import type { Terms } from './authority.ts';
import type { RankedCensus } from './census.ts';
import type { GrantNode } from './grant-tree.ts';
import type { RankedMembers } from './ranked-members.ts';
import { bodyFor } from './statement-wire.ts';
import { withTerms } from './terms.ts';
import { kindOf, QUOTAS } from './turn.ts';

type LastOf = (device: PeerId) => number;

export class RankedRoles implements Roles {
  readonly #our: PeerId;
  readonly #all: RankedMembers;

  constructor(our: PeerId, all: RankedMembers) {
    this.#our = our;
    this.#all = all;
  }

  get #census(): RankedCensus {
    return this.#all.result;
  }

  get #terms(): Terms {
    return this.#census.authority.terms;
  }

  roleOf(device: PeerId): Role {
    const [grant] = this.#all.grantsOf(device);
    return grant === undefined ? 'member' : this.#census.roleOf(grant);
  }

  get inviters(): Inviters {
    return this.#terms.inviters;
  }

  get mayInvite(): boolean {
    const [grant] = this.#all.grantsOf(this.#our);
    return grant !== undefined && this.#census.authority.mayInvite(grant.person);
  }

  get proposals(): readonly Proposal[] {
    const { tree, counted } = this.#census;
    const followed = counted.get(this.#terms.reign) as Said<Succession> | undefined;
    return this.#census.proposals.flatMap((one) => {
      const { id, by, statement } = one;
      const owner = tree.claimedBy(tree.grants.get(statement.owner)!).find((grant) => this.#census.isOpen(grant));
      const isRival =
        followed?.statement.reign === statement.reign && tree.placeOf(followed).person === tree.placeOf(one).person;
      return owner === undefined ? [] : { id, by, owner: owner.device, isRival };
    });
  }

  isVoid(device: PeerId, number: number): boolean {
    const census = this.#census;
    if (!census.hasRestrictions) return false;
    return !census.tree.grantsOf(device).some((grant) => census.admits(grant, number));
  }

  voidRanges(): ReturnType<Roles['voidRanges']> {
    const census = this.#census;
    const grants = census.hasRestrictions ? [...census.tree.grants.values()] : [];
    const devices = new Set(grants.flatMap((grant) => (census.coveredOf(grant).length > 0 ? grant.device : [])));
    const rangesOf = (device: PeerId): readonly (readonly [number, number])[] => {
      const covered = census.tree.grantsOf(device).flatMap((grant) => census.coveredOf(grant).flat());
      const ends = census.places.flatMap((place) => (place.device === device ? place.ends : []));
      const lasts = ends.map(({ statement }) => lastMessageIn(statement, device));
      const edges = [...new Set([0, ...covered, ...lasts, Infinity])].sort((a, b) => a - b);
      return edges.slice(1).flatMap((upTo, i) => (this.isVoid(device, edges[i]! + 1) ? [[edges[i]!, upTo]] : []));
    };
    return new Map([...devices].map((device) => [device, rangesOf(device)]));
  }

  /** The people whose devices these are. A bare claim of a device counts only if it has no other grant. */
  #peopleOf(devices: readonly PeerId[]): readonly GrantNode[] {
    const grants = devices.flatMap((device) => {
      const all = this.#all.grantsOf(device);
      return all[0]?.isUnanswered === true ? all : all.filter(({ isUnanswered }) => !isUnanswered);
    });
    return [...new Set(grants.map(({ claimant }) => claimant))];
  }

  refusalToSet(devices: readonly PeerId[], role: Role): string | undefined {
    const [{ tree, counted, authority }, ours] = [this.#census, this.roleOf(this.#our)];
    const [grant] = this.#all.grantsOf(this.#our);
    const people = this.#peopleOf(devices);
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

  *setRole(devices: readonly PeerId[], role: Role, lastOf: LastOf): Iterable<object> {
    for (const statement of this.#setRole(devices, role, lastOf)) yield bodyFor(statement);
  }

  /** Each statement gives a new census, so this holds ids and not grants. */
  *#setRole(devices: readonly PeerId[], role: Role, lastOf: LastOf): Iterable<Statement> {
    const people = this.#peopleOf(devices).map(({ id }) => id);
    // A reader who has taken over is the owner, and still restricted.
    if (role !== 'reader') yield* this.#release(people, lastOf);
    if (people.includes(this.#terms.owner.id)) return;
    const isAdmin = this.#admins.some((id) => people.includes(id));
    const others = this.#admins.filter((id) => !people.includes(id));
    if (role === 'owner') yield this.#succession(people[0]!, [...others, this.#terms.owner.id]);
    else if (isAdmin !== (role === 'admin')) yield this.#charter(isAdmin ? others : [...others, people[0]!]);
    for (const id of role === 'reader' ? people : []) yield* this.#restrict(id, lastOf);
  }

  *setInviters(inviters: Inviters): Iterable<object> {
    if (inviters !== this.inviters) yield bodyFor(this.#charter(this.#admins, inviters));
  }

  *propose(): Iterable<object> {
    const { id } = this.#all.grantsOf(this.#our)[0]!.person;
    const before = this.proposals;
    const admins = this.#admins.filter((one) => one !== id);
    yield bodyFor(this.#succession(id, admins));
    const made = this.proposals.find((one) => one.by === this.#our && !before.some((old) => old.id === one.id));
    if (made !== undefined) this.follow(made.id);
  }

  follow(id: string): void {
    this.#all.reign = id;
  }

  /** The admins who are still in the group. */
  get #admins(): readonly string[] {
    const census = this.#census;
    const isIn = (admin: GrantNode): boolean => census.tree.claimedBy(admin).some((one) => census.isOpen(one));
    return [...this.#terms.admins].filter(isIn).map(({ id }) => id);
  }

  #positionsOf(people: readonly string[], lastOf: LastOf): Positions {
    const { tree } = this.#census;
    const grants = people.flatMap((id) => tree.claimedBy(tree.grants.get(id)!));
    return new Map(grants.map(({ device }) => [device, lastOf(device)]));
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
    yield { type: 'restrict', ...this.#all.origin(this.#our), grant: id, keeps, last: this.#positionsOf([id], lastOf) };
  }

  *#release(people: readonly string[], lastOf: LastOf): Iterable<Statement> {
    const census = this.#census;
    const ends = people.flatMap((id) => census.openRestrictionsOf(census.tree.grants.get(id)!)).map(({ id }) => id);
    if (ends.length > 0)
      yield { type: 'release', ...this.#all.origin(this.#our), ends, last: this.#positionsOf(people, lastOf) };
  }

  #grants(ids: readonly string[]): ReadonlySet<GrantNode> {
    return new Set(ids.map((id) => this.#census.tree.grants.get(id)!));
  }

  #charter(admins: readonly string[], inviters: Inviters = this.inviters): Statement {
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
