/** The roles of a group under protocol v3 as one device sees them. `role-statements.ts` changes them. */
import type { PeerId } from '../../../base/ids.ts';
import type { Proposal, Role, Roles } from '../membership.ts';
import { lastOf as lastMessageIn } from '../places.ts';
import type { Inviters, Positions, Said, Succession } from '../v2/statements.ts';
import type { Terms } from './authority.ts';
import type { RankedCensus } from './census.ts';
import type { GrantNode } from './grant-tree.ts';
import type { RankedMembers } from './ranked-members.ts';
import { bodyFor } from './statement-wire.ts';

export type LastOf = (device: PeerId) => number;

export class RankedRoles implements Roles {
  readonly our: PeerId;
  readonly all: RankedMembers;

  constructor(our: PeerId, all: RankedMembers) {
    this.our = our;
    this.all = all;
  }

  get #census(): RankedCensus {
    return this.all.result;
  }

  get #terms(): Terms {
    return this.#census.authority.terms;
  }

  roleOf(device: PeerId): Role {
    const [grant] = this.all.grantsOf(device);
    return grant === undefined ? 'member' : this.#census.roleOf(grant);
  }

  get inviters(): Inviters {
    return this.#terms.inviters;
  }

  get mayInvite(): boolean {
    const [grant] = this.all.grantsOf(this.our);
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
  peopleOf(devices: readonly PeerId[]): readonly GrantNode[] {
    const grants = devices.flatMap((device) => {
      const all = this.all.grantsOf(device);
      return all[0]?.isUnanswered === true ? all : all.filter(({ isUnanswered }) => !isUnanswered);
    });
    return [...new Set(grants.map(({ claimant }) => claimant))];
  }

  *release(devices: readonly PeerId[], lastOf: LastOf): Iterable<object> {
    const [census, people] = [this.#census, this.peopleOf(devices)];
    const ends = people.flatMap((person) => census.openRestrictionsOf(person)).map(({ id }) => id);
    if (ends.length > 0)
      yield bodyFor({ type: 'release', ...this.all.origin(this.our), ends, last: this.positionsOf(people, lastOf) });
  }

  follow(id: string): void {
    this.all.reign = id;
  }

  /** The last message of each device of these people. */
  positionsOf(people: readonly GrantNode[], lastOf: LastOf): Positions {
    const { tree } = this.#census;
    const grants = people.flatMap((person) => tree.claimedBy(person));
    return new Map(grants.map(({ device }) => [device, lastOf(device)]));
  }
}
