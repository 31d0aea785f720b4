/**
 * Drafts charters and successions so that new roles have no retroactive effect (docs/protocol/membership.md, "Rules for
 * signing"). Sans-I/O.
 */
import type { Charter, SignedStatement, Succession } from '../statement-types.ts';
import type { RoleTerms } from './signing-permissions.ts';
import { V3State } from './members-from-statements.ts';
import { GrantTree } from './grant-tree.ts';
import type { GrantNode } from './grant-tree.ts';

/**
 * The types of membership statement whose validity depends on the signer's role in the group, such as owner or admin.
 */
const ACTS: ReadonlySet<string> = new Set(['add', 'remove', 'restrict', 'release']);
/** The placeholder id of the charter or succession that is being drafted. It has no real id until it is signed. */
const DRAFT = 'draft';

type Draft =
  | Omit<Charter, 'admins' | 'inviters' | 'keeps' | 'voids'>
  | Omit<Succession, 'admins' | 'inviters' | 'keeps' | 'voids'>;

/**
 * Completes a draft charter or succession with the given admins and invite policy. A change of roles must not apply
 * retroactively. So the result's `keeps` field lists the earlier statements that are valid now and that the new roles
 * would invalidate. Its `voids` field lists those that are invalid now and must stay so, even if the new roles would
 * permit them.
 */
export function withTerms(state: V3State, draft: Draft, terms: RoleTerms): Charter | Succession {
  const { tree, counted, authority } = state;
  const next = authority.under(terms);
  const acts = [...state.stored.values()].filter(({ statement }) => ACTS.has(statement.type));
  const author = tree.grants.get(draft.place)!;
  const keeps = new Set<string>();
  const keepLine = (grant: GrantNode): void => {
    for (const { add, statements } of grant.line)
      for (const one of [add, statements.findLast(({ statement }) => statement.type === 'agree')])
        if (one) keeps.add(one.id);
  };
  const keep = (signed: SignedStatement): void => {
    keepLine(tree.authorGrantOf(signed));
    keeps.add(signed.id);
  };
  for (const officer of [terms.owner, ...terms.admins]) keepLine(officer);
  for (const one of acts) if (counted.has(one.id) && !next.allows(one)) keep(one);
  if (draft.type === 'succession') {
    keepLine(author);
    // A device that was offline during several changes of owner learns the current owner by accepting each succession
    // in order. So the earlier successions must stay valid, and the new one lists them in its `keeps`.
    for (const one of counted.values()) if (one.statement.type === 'succession' && state.pinned.has(one.id)) keep(one);
  }
  const voids = new Set([
    ...[...state.voids].filter((id) => tree.statements.has(id)),
    ...state.proposals.map(({ id }) => id),
    ...acts.filter((one) => !counted.has(one.id) && !authority.allows(one) && next.allows(one)).map(({ id }) => id),
  ]);
  const admins = [...terms.admins].map(({ id }) => id);
  // A statement may count only because an earlier charter or succession lists it as valid (`keeps`), although its
  // author was removed. The charter or succession that is being drafted must list it, too. So each round evaluates the
  // membership log with the draft added, and extends the draft's list by the statements that would stop counting.
  for (;;) {
    const statement = { ...draft, admins, inviters: terms.inviters, keeps: [...keeps], voids: [...voids] };
    const unsigned = { id: DRAFT, by: author.device, statement, signed: new Uint8Array(0) };
    const trialTree = new GrantTree(author.line.at(-1)!.device, [...state.stored.values(), unsigned]);
    const trial = new V3State(trialTree, draft.type === 'succession' ? DRAFT : terms.reign);
    const lost = acts.filter(({ id }) => state.pinned.has(id) && !trial.counted.has(id) && !keeps.has(id));
    if (lost.length === 0) return statement;
    lost.forEach(keep);
  }
}
