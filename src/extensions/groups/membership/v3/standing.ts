/**
 * Decides which of one person's statements the membership rules accept. It resolves conflicts between the person's
 * devices, discards the statements that a `forget` garbage-collects, and enforces the limit on the number of statements
 * of each kind. See docs/protocol/membership.md, section "A turn", steps 2 to 4. Sans-I/O.
 */
import { groupBy } from '../../../../base/util/group-by.ts';
import { resolveConflicts, type Claim } from '../conflict-resolution.ts';
import type { Forget, Removal, SignedStatement } from '../statement-types.ts';
import { type GrantTree } from './grant-tree.ts';

type Kind = SignedStatement['statement']['type'] | 'claim' | 'goodbye';

/** Statements of each kind that count at one grant. A negative quota keeps the newest, a positive one the oldest. */
export const QUOTAS: Readonly<Record<Kind, number>> = {
  add: 512,
  claim: 128,
  goodbye: 2,
  remove: 1_024,
  restrict: 256,
  release: 256,
  // An offline device needs the oldest handover first. Those that it has followed are pinned, and use no quota.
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

/** The row of {@link QUOTAS} for a statement. */
export function kindOf(tree: GrantTree, signed: SignedStatement): Kind {
  const { statement } = signed;
  if (statement.type === 'add') return statement.isOwn ? 'claim' : 'add';
  const isGoodbye = statement.type === 'remove' && tree.targetsOf(statement).includes(tree.authorGrantOf(signed));
  return isGoodbye ? 'goodbye' : statement.type;
}

/**
 * Resolves the conflicts between a person's devices.
 * @param candidates by grant, with the person's first grant first. Those of one grant are sorted by age
 * @returns the ids of the candidates that stand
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
  // Two people have used one link key, so neither gets in. A key claims no devices, so these share one grant.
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
 * The first claim of a cycle that depends on no claim outside it: a source of the graph's condensation. A claim that
 * only waits for a cycle must not decide it, since its device may have removed nobody.
 */
function firstOfCircle(undecided: readonly Claim[]): Claim {
  const needing = groupBy(undecided, ({ needs }) => needs);
  const unreached = new Map(undecided.map((claim) => [claim.id, claim]));
  let root = undecided[0]!;
  // Search from each unvisited statement. No earlier search reaches the root of the last one, so all that this root
  // depends on also depends on it.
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

/** Whether a `forget` that does not keep this statement discards it. */
export function isForgettable(tree: GrantTree, { statement }: SignedStatement): boolean {
  if (statement.type === 'remove') return tree.targetsOf(statement).length === 0;
  return statement.type === 'add' ? !statement.isOwn : statement.type === 'restrict' || statement.type === 'release';
}

/**
 * Applies the newest `forget` and the quotas.
 * @param standing the standing statements of one grant, the oldest first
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
