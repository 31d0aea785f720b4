/**
 * Decides which of one person's statements the membership rules accept. It resolves conflicts between the person's
 * devices, discards the statements that a `forget` garbage-collects, and enforces the limit on the number of statements
 * of each kind. See docs/protocol/membership.md, section "A turn", steps 2 to 4. Sans-I/O.
 */
import { resolveConflicts } from '../conflict-resolution.ts';
import type { Claim } from '../conflict-resolution.ts';
import type { Forget, Removal, SignedStatement } from '../statement-types.ts';
import { groupBy } from './grant-tree.ts';
import type { GrantTree } from './grant-tree.ts';

type Kind = SignedStatement['statement']['type'] | 'claim' | 'goodbye';

/**
 * The most statements of each kind that count under one grant. The absolute value is the limit. The sign says which
 * statements count if a device has signed more: the oldest if it is positive, and the newest if it is negative.
 */
export const QUOTAS: Readonly<Record<Kind, number>> = {
  add: 512,
  claim: 128,
  goodbye: 2,
  remove: 1_024,
  restrict: 256,
  release: 256,
  // A succession is the statement that names the group's next owner. If a device signs more of them than this quota,
  // the oldest ones stay valid, since a device that was offline learns the current owner by accepting the successions
  // in order. Those that led to the current owner are exempt from the quota, since the succession that named this owner
  // lists them in its `keeps`.
  succession: 16,
  agree: -1,
  forget: -1,
  profile: -2,
  secret: -2,
  charter: -2,
  unknown: -16,
};

export function isRemoval(signed: SignedStatement): signed is SignedStatement<Removal> {
  return signed.statement.type === 'remove';
}

/**
 * {@link QUOTAS} limits how many statements of each kind a device may sign under one grant. This returns a statement's
 * kind for that purpose. It is the statement's type, with two exceptions that have limits of their own: an `add` that
 * admits the author's own device is a `claim`, and a `remove` by which the author removes itself is a `goodbye`.
 */
export function kindOf(tree: GrantTree, signed: SignedStatement): Kind {
  const { statement } = signed;
  if (statement.type === 'add') return statement.isOwn ? 'claim' : 'add';
  const isGoodbye = statement.type === 'remove' && tree.targetsOf(statement).includes(tree.authorGrantOf(signed));
  return isGoodbye ? 'goodbye' : statement.type;
}

/**
 * Resolves the conflicts between the statements of one person's devices, as when two of them remove each other.
 * @param candidates the statements to decide on, keyed by the id of the grant that admitted their signer. The grant
 *   that first admitted the person comes first, and each list is sorted by Lamport timestamp
 * @returns the ids of the statements that survive the conflicts
 */
export function standingOf(
  tree: GrantTree,
  candidates: ReadonlyMap<string, readonly SignedStatement[]>,
): ReadonlySet<string> {
  const all = [...candidates.values()].flatMap((said) => [
    ...said.filter(isRemoval).reverse(),
    ...said.filter((one) => !isRemoval(one)),
  ]);
  const ids = new Set(all.map(({ id }) => id));
  const goodbyes = all.filter((one) => tree.authorGrantOf(one).isKey && kindOf(tree, one) === 'goodbye');
  // A link key is for a single use: after it has admitted a newcomer, it removes itself with a goodbye. Two goodbyes
  // show that two people have used the key. Then only the goodbyes count, and neither person gets in.
  if (goodbyes.length > 1) return new Set(goodbyes.map(({ id }) => id));
  const attackedBy = (removal: SignedStatement): readonly string[] => {
    if (!isRemoval(removal)) return [];
    const cut = tree.targetsOf(removal.statement).flatMap(({ id }) => candidates.get(id) ?? []);
    const spared = new Set(cut.length === 0 ? [] : [removal.id, ...removal.statement.keeps]);
    return cut.filter(({ id }) => !spared.has(id)).map(({ id }) => id);
  };
  const claims = all.map((one): Claim => {
    const { place: grantId } = one.statement;
    return { id: one.id, ...(ids.has(grantId) && { needs: grantId }), excludes: new Set(attackedBy(one)) };
  });
  return claims.every(({ excludes }) => excludes.size === 0) ? ids : resolveConflicts(claims, firstOfCircle);
}

/**
 * Picks the statement that wins when statements invalidate each other in a cycle, as when two devices remove each
 * other. `undecided` holds the statements whose validity is still open. They form a graph, with an edge from each to
 * those that it invalidates or that depend on it. The winner is the first statement, in the order of `undecided`, of a
 * strongly connected component that has no incoming edge. So a statement that merely depends on a cycle's outcome is
 * never picked, which would let an uninvolved device decide the conflict.
 */
function firstOfCircle(undecided: readonly Claim[]): Claim {
  const needing = groupBy(undecided, ({ needs }) => needs);
  const unreached = new Map(undecided.map((claim) => [claim.id, claim]));
  let root = undecided[0]!;
  // Treat the undecided statements as a directed graph, with an edge from each statement to those that it invalidates
  // or that depend on it. The goal is a statement in a strongly connected component that has no incoming edges. Run a
  // breadth-first search from each statement that no earlier search has visited. The statement S at which the last
  // search starts is in such a component: a statement with a path to S cannot have been visited by an earlier search,
  // or S would have been, too. So it was visited from S, and lies on a cycle with S.
  for (root of unreached.values()) {
    const reached = [root];
    const reach = (id: string): void => {
      if (unreached.has(id)) reached.push(unreached.get(id)!);
      unreached.delete(id);
    };
    unreached.delete(root.id);
    for (const { id, excludes } of reached) {
      excludes.forEach(reach);
      for (const one of needing.get(id) ?? []) reach(one.id);
    }
  }
  return root;
}

/**
 * Whether garbage collection can drop this statement. If so, its author's next `forget` statement discards it, unless
 * that lists it among the statements to retain.
 */
export function isForgettable(tree: GrantTree, { statement }: SignedStatement): boolean {
  if (statement.type === 'remove') return tree.targetsOf(statement).length === 0;
  return statement.type === 'add' ? !statement.isOwn : statement.type === 'restrict' || statement.type === 'release';
}

/**
 * Filters the statements signed under one grant. It drops those that the newest `forget` statement among them has
 * garbage-collected, and then those that exceed the limit on the number of statements of each kind (`QUOTAS`).
 * @param standing the grant's statements, the oldest first, without those that were invalidated when conflicts between
 *   one person's devices, such as mutual removals, were resolved
 * @returns the statements that remain
 */
export function retainedOf(tree: GrantTree, standing: readonly SignedStatement[]): ReadonlySet<SignedStatement> {
  const forget = standing.findLast((one): one is SignedStatement<Forget> => one.statement.type === 'forget')?.statement;
  const kept = new Set(forget?.keeps);
  const remembered = standing.filter(
    (one) =>
      forget === undefined || one.statement.count >= forget.count || kept.has(one.id) || !isForgettable(tree, one),
  );
  return new Set(
    [...groupBy(remembered, (one) => kindOf(tree, one))].flatMap(([kind, said]) =>
      QUOTAS[kind] < 0 ? said.slice(QUOTAS[kind]) : said.slice(0, QUOTAS[kind]),
    ),
  );
}
