/**
 * Decides which succession a device follows, and so whom it accepts as the owner (docs/protocol/membership.md,
 * "Following a succession"). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { byAge, CREATION } from '../statement-types.ts';
import type { Removal, SignedStatement, Succession } from '../statement-types.ts';
import { pinsOf, V3State } from './members-from-statements.ts';
import { isRemoval } from './per-person-statement-validity.ts';
import type { GrantNode, GrantTree } from './grant-tree.ts';

/**
 * The id of the succession whose owner a device recognises. It is the `reign` field of the device's newest profile, or
 * else of the oldest `add` that admitted the device. `undefined` if no grant names the device.
 * @param admitters the reign of the member who admitted the device by an any-member link. It replaces the reign in that
 *   link's `add`, which dates from when the link was made
 */
export function recordedReign(tree: GrantTree, device: PeerId, admitters?: string): string | undefined {
  // Ignore the grants that the device gave up by leaving, unless it has no others. So a device that has left and is
  // admitted again recognises the same group owner as its new inviter.
  const all = tree.grantsOf(device);
  const staying = all.length > 1 ? all.filter((grant) => !hasLeft(tree, grant)) : all;
  return reignAt(tree, staying.length > 0 ? staying : all, admitters);
}

/**
 * Whether the device of `grant` has left, or another device of its user has left with all of them. The latter's goodbye
 * must count, or a stolen device that has been removed could change whom the others accept as the owner.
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
 * Computes the group's membership under the owner of the given reign, and then follows each change of owner that
 * `device` accepts without asking its user. There are two such cases: the current owner has named the next one, or
 * another device of the same user has accepted a proposal for a new owner. Returns the membership under the last owner
 * reached.
 * @param device the device whose view is computed. If omitted, a change of owner is followed only if the current owner
 *   signed it
 */
export function evaluateFrom(tree: GrantTree, reign: string, device?: PeerId): V3State {
  for (let state = new V3State(tree, reign), seen = new Set([reign]); ;) {
    const next = handoverIn(state) ?? (device && siblingsChoiceIn(state, device));
    if (next === undefined || seen.has(next.id)) return state;
    seen.add(next.id);
    state = new V3State(tree, next.id);
  }
}

/**
 * A removal that stopped counting because of a takeover, which is a change of the group's owner that the previous owner
 * did not sign. The removal counts under the previous owner, but the roles that the takeover assigns do not allow the
 * removal's author to make it.
 */
export interface DroppedRemoval {
  readonly removal: SignedStatement<Removal>;
  readonly takeover: SignedStatement<Succession>;
  /**
   * The members and roles as computed by devices that have not accepted the change of owner in `takeover`. In this
   * state, `removal` still counts.
   */
  readonly before: V3State;
}

/**
 * Finds the removals that stopped counting because of a takeover, which is a change of the group's owner that the
 * previous owner did not sign. Such a removal counted under the previous owner, but the member who proposed the
 * takeover had not seen it, and the new roles do not allow it. Every takeover on the way to the owner in `state` is
 * checked.
 *
 * A removal is omitted if its `keeps` field lists the takeover. Its author then knew of the takeover when removing the
 * member who proposed it, and each user settles that dispute by choosing which owner to accept.
 */
export function droppedRemovals(state: V3State): readonly DroppedRemoval[] {
  const { tree, counted, authority } = state;
  const successionOf = (reign: string): SignedStatement<Succession> | undefined => {
    const one = counted.get(reign);
    return one?.statement.type === 'succession' ? (one as SignedStatement<Succession>) : undefined;
  };
  const dropped: DroppedRemoval[] = [];
  for (let next = successionOf(authority.terms.reign); next !== undefined;) {
    const takeover = next;
    const { reign, owner, admins } = takeover.statement;
    next = successionOf(reign);
    const isHandover = tree.authorGrantOf(takeover).person.id === (next?.statement.owner ?? CREATION);
    if (isHandover) continue;
    const after = authority.under({
      ...authority.terms,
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
 * Handles the case that the user of `device` proposed a takeover of the group's ownership, unaware of having been
 * removed from the group. Returns the membership state without that takeover, in which the removal counts and to which
 * the device must revert, or `undefined` if the case does not apply.
 *
 * The removal is considered only if its author is still a member in `state`. Otherwise a stolen device that has been
 * removed could undo any takeover at any later time, by signing a removal of the member who proposed it.
 */
export function stateBeforeOwnTakeover(state: V3State, device: PeerId): V3State | undefined {
  const { tree } = state;
  return droppedRemovals(state).find(({ removal, takeover }) => {
    const targets = tree.targetsOf(removal.statement);
    const isOurs = targets.includes(tree.authorGrantOf(takeover)) && targets.some((one) => one.device === device);
    return isOurs && state.isOpen(tree.authorGrantOf(removal));
  })?.before;
}

function handoverIn({ counted, tree, voids, authority: { terms } }: V3State): SignedStatement | undefined {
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
  const { tree, counted, authority } = state;
  const { reign } = authority.terms;
  const onward = state.proposals.filter(({ statement }) => reign === CREATION || statement.keeps.includes(reign));
  if (onward.length === 0) return undefined;
  const ours = tree.grantsOf(device).filter((grant) => state.isOpen(grant));
  const chosen = ours
    .flatMap(({ person }) => tree.people.get(person)!)
    .flatMap(({ statements }) => statements.filter(({ id }) => counted.has(id)))
    .flatMap(({ statement }) => (statement.type === 'profile' ? [statement.reign] : []));
  return onward.sort(byAge).find(({ id }) => chosen.includes(id));
}
