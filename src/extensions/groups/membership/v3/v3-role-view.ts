/** The roles of a group under protocol v3 as one device sees them. `role-statements.ts` changes them. */
import { assert } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import type { SuccessionProposal, MemberRole, Roles } from '../membership-log.ts';
import { lastOf as lastMessageIn } from '../log-evaluation-result.ts';
import {
  CREATION,
  type InvitePolicy,
  type Positions,
  type SignedStatement,
  type Succession,
} from '../statement-types.ts';
import { recordedReign } from './owner-succession.ts';
import type { RoleTerms } from './signing-permissions.ts';
import type { V3State } from './v3-state.ts';
import type { GrantNode } from './grant-tree.ts';
import type { V3Roster } from './v3-roster.ts';
import { bodyFor } from './statement-codec.ts';

export type LastOf = (device: PeerId) => number;

export class V3RoleView implements Roles {
  readonly our: PeerId;
  readonly roster: V3Roster;

  constructor(our: PeerId, all: V3Roster) {
    this.our = our;
    this.roster = all;
  }

  get #state(): V3State {
    return this.roster.result;
  }

  get #terms(): RoleTerms {
    return this.#state.permissions.terms;
  }

  roleOf(device: PeerId): MemberRole {
    const [grant] = this.roster.grantsOf(device);
    return grant === undefined ? 'member' : this.#state.roleOf(grant);
  }

  get inviters(): InvitePolicy {
    return this.#terms.inviters;
  }

  get mayInvite(): boolean {
    const [grant] = this.roster.grantsOf(this.our);
    return grant !== undefined && this.#state.permissions.mayInvite(grant.person);
  }

  get proposals(): readonly SuccessionProposal[] {
    const { tree, counted } = this.#state;
    const followed = counted.get(this.#terms.reign) as SignedStatement<Succession> | undefined;
    return this.#state.proposals.flatMap((one) => {
      const { id, by, statement } = one;
      const owner = tree.claimedBy(tree.grants.get(statement.owner)!).find((grant) => this.#state.isOpen(grant));
      const isRival =
        followed?.statement.reign === statement.reign &&
        tree.authorGrantOf(followed).person === tree.authorGrantOf(one).person;
      return owner === undefined ? [] : { id, by, owner: owner.device, isRival };
    });
  }

  isVoid(device: PeerId, number: number): boolean {
    const state = this.#state;
    if (!state.hasRestrictions) return false;
    return !state.tree.grantsOf(device).some((grant) => state.admits(grant, number));
  }

  voidRanges(): ReturnType<Roles['voidRanges']> {
    const state = this.#state;
    const grants = state.hasRestrictions ? [...state.tree.grants.values()] : [];
    const devices = new Set(grants.flatMap((grant) => (state.coveredOf(grant).length > 0 ? grant.device : [])));
    const rangesOf = (device: PeerId): readonly (readonly [number, number])[] => {
      const covered = state.tree.grantsOf(device).flatMap((grant) => state.coveredOf(grant).flat());
      const ends = state.grants.flatMap((grant) => (grant.device === device ? grant.ends : []));
      const lasts = ends.map(({ statement }) => lastMessageIn(statement, device));
      const edges = [...new Set([0, ...covered, ...lasts, Infinity])].sort((a, b) => a - b);
      return edges.slice(1).flatMap((upTo, i) => (this.isVoid(device, edges[i]! + 1) ? [[edges[i]!, upTo]] : []));
    };
    return new Map([...devices].map((device) => [device, rangesOf(device)]));
  }

  /** The people who have these devices. An unanswered claim of a device counts only if it has no other grant. */
  peopleOf(devices: readonly PeerId[]): readonly GrantNode[] {
    const grants = devices.flatMap((device) => {
      const all = this.roster.grantsOf(device);
      return all[0]?.isUnanswered === true ? all : all.filter(({ isUnanswered }) => !isUnanswered);
    });
    return [...new Set(grants.map(({ claimant }) => claimant))];
  }

  *release(devices: readonly PeerId[], lastOf: LastOf): Iterable<object> {
    const [state, people] = [this.#state, this.peopleOf(devices)];
    const ends = people.flatMap((person) => state.openRestrictionsOf(person)).map(({ id }) => id);
    if (ends.length > 0)
      yield bodyFor({ type: 'release', ...this.roster.origin(this.our), ends, last: this.positionsOf(people, lastOf) });
  }

  follow(id: string): void {
    this.roster.reign = id;
  }

  reignFor(newcomer: PeerId): string | undefined {
    const { tree } = this.#state;
    const { reign = CREATION } = this.roster;
    const recorded = recordedReign(tree, newcomer) ?? CREATION;
    const theirs = tree.statements.get(recorded)?.statement;
    const isAhead = theirs?.type === 'succession' && theirs.keeps.includes(reign);
    return reign === CREATION || reign === recorded || isAhead ? undefined : reign;
  }

  followAdmitter(reign: string | undefined): void {
    assert(this.roster.statements.length === 0, 'the succession is chosen before the first merge');
    this.roster.admittersReign = reign;
  }

  followLink(key: PeerId | undefined): void {
    this.roster.openedLink = key;
  }

  /** Maps each device that belongs to one of `people` to the sequence number of that device's last message. */
  positionsOf(people: readonly GrantNode[], lastOf: LastOf): Positions {
    const { tree } = this.#state;
    const grants = people.flatMap((person) => tree.claimedBy(person));
    return new Map(grants.map(({ device }) => [device, lastOf(device)]));
  }
}
