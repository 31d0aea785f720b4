/**
 * Decides which succession a device follows, and so whom it accepts as the owner (docs/protocol/membership.md,
 * "Following a succession"). Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { byAge, CREATION, type Removal, type SignedStatement, type Succession } from '../statement-types.ts';
import { pinsOf, V3State } from './v3-state.ts';
import { isRemoval } from './standing.ts';
import type { GrantNode, GrantTree } from './grant-tree.ts';

/**
 * The succession that a device follows: by its newest profile, or else its oldest `add`. `undefined` without a grant.
 * @param admitters the reign of the member who honoured an any-member link. It replaces the link's older one
 */
export function recordedReign(tree: GrantTree, device: PeerId, admitters?: string): string | undefined {
  // A device that has left and is admitted again follows the reign of its new inviter.
  const all = tree.grantsOf(device);
  const staying = all.length > 1 ? all.filter((grant) => !hasLeft(tree, grant)) : all;
  return reignAt(tree, staying.length > 0 ? staying : all, admitters);
}

/**
 * Whether the device has left, alone or with a sibling. The sibling's goodbye must count, or a stolen device that was
 * removed could change whom the others follow.
 */
function hasLeft(tree: GrantTree, grant: GrantNode): boolean {
  return tree.people.get(grant.person)!.some((signer) =>
    signer.statements.filter(isRemoval).some(({ id, statement }) => {
      const targets = tree.targetsOf(statement);
      if (!targets.includes(signer) || !targets.includes(grant)) return false;
      return signer === grant || new V3State(tree, reignAt(tree, [grant])!).counted.has(id);
    }),
  );
}

/** The reign that the statements of these grants of one device record, as {@link recordedReign} describes. */
function reignAt(tree: GrantTree, grants: readonly GrantNode[], admitters?: string): string | undefined {
  const profile = grants.flatMap(({ statements }) =>
    statements.filter(({ statement }) => statement.type === 'profile'),
  );
  const adds = grants.flatMap(({ add }) => add ?? []);
  const { statement } = profile.sort(byAge).at(-1) ?? adds.sort(byAge)[0] ?? {};
  if (admitters !== undefined && statement?.type === 'add' && tree.grants.get(statement.place)?.isKey) return admitters;
  if (statement !== undefined && 'reign' in statement) return statement.reign;
  return grants.length === 0 ? undefined : CREATION;
}

/**
 * Evaluates the membership log in the given reign, and then in each reign to which the device moves without asking its
 * user: after the owner has named a successor, or after another device of the user accepted a proposal.
 * @param device without it, only handovers are followed
 */
export function evaluateFrom(tree: GrantTree, reign: string, device?: PeerId): V3State {
  for (let state = new V3State(tree, reign), seen = new Set([reign]); ;) {
    const next = handoverIn(state) ?? (device && siblingsChoiceIn(state, device));
    if (next === undefined || seen.has(next.id)) return state;
    seen.add(next.id);
    state = new V3State(tree, next.id);
  }
}

/** A removal that counts under the owner whom a takeover replaced, and whose author has lost the role for it since. */
export interface DroppedRemoval {
  readonly removal: SignedStatement<Removal>;
  readonly takeover: SignedStatement<Succession>;
  /** The membership log as those evaluate it who have not followed the takeover. */
  readonly before: V3State;
}

/**
 * Finds the removals that the takeovers leading to this state's reign have dropped, because their proposers had not
 * seen them. It omits a removal that keeps the takeover itself: its author removed the proposer knowingly, and users
 * settle that dispute by whom they follow.
 */
export function droppedRemovals(state: V3State): readonly DroppedRemoval[] {
  const { tree, counted, permissions } = state;
  const successionOf = (reign: string): SignedStatement<Succession> | undefined => {
    const one = counted.get(reign);
    return one?.statement.type === 'succession' ? (one as SignedStatement<Succession>) : undefined;
  };
  const dropped: DroppedRemoval[] = [];
  for (let next = successionOf(permissions.terms.reign); next !== undefined;) {
    const takeover = next;
    const { reign, owner, admins } = takeover.statement;
    next = successionOf(reign);
    const isHandover = tree.authorGrantOf(takeover).person.id === (next?.statement.owner ?? CREATION);
    if (isHandover) continue;
    const after = permissions.under({
      ...permissions.terms,
      owner: tree.grants.get(owner)!,
      admins: new Set(admins.flatMap((id) => tree.grants.get(id) ?? [])),
    });
    let before: V3State | undefined;
    for (const removal of [...state.stored.values()].filter(isRemoval)) {
      const { id, statement } = removal;
      if (after.allows(removal) || statement.keeps.includes(takeover.id)) continue;
      if (!tree.targetsOf(statement).some((grant) => state.isOpen(grant))) continue;
      before ??= evaluateFrom(tree, reign);
      if (before.counted.has(id)) dropped.push({ removal, takeover, before });
    }
  }
  return dropped;
}

/**
 * The state to which a device returns if its user proposed a takeover, unaware of having been removed. The remover must
 * be a member in `state`, or a stolen device could undo any takeover at any later time.
 */
export function stateBeforeOwnTakeover(state: V3State, device: PeerId): V3State | undefined {
  const { tree } = state;
  return droppedRemovals(state).find(({ removal, takeover }) => {
    const targets = tree.targetsOf(removal.statement);
    const isOurs = targets.includes(tree.authorGrantOf(takeover)) && targets.some((one) => one.device === device);
    return isOurs && state.isOpen(tree.authorGrantOf(removal));
  })?.before;
}

function handoverIn({ counted, tree, voids, permissions: { terms } }: V3State): SignedStatement | undefined {
  const handovers = [...counted.values()].filter(
    (one) =>
      one.statement.type === 'succession' &&
      !voids.has(one.id) &&
      one.statement.reign === terms.reign &&
      tree.authorGrantOf(one).person === terms.owner &&
      pinsOf(tree, one) !== undefined,
  );
  return handovers.sort(byAge)[0];
}

function siblingsChoiceIn(state: V3State, device: PeerId): SignedStatement<Succession> | undefined {
  const { tree, counted, permissions } = state;
  const { reign } = permissions.terms;
  const onward = state.proposals.filter(({ statement }) => reign === CREATION || statement.keeps.includes(reign));
  if (onward.length === 0) return undefined;
  const ours = tree.grantsOf(device).filter((grant) => state.isOpen(grant));
  const chosen = ours
    .flatMap(({ person }) => tree.people.get(person)!)
    .flatMap(({ statements }) => statements.filter(({ id }) => counted.has(id)))
    .flatMap(({ statement }) => (statement.type === 'profile' ? [statement.reign] : []));
  return onward.sort(byAge).find(({ id }) => chosen.includes(id));
}
