/**
 * Drafts charters and successions so that new roles have no retroactive effect (docs/protocol/membership.md, "Rules for
 * signing"). Sans-I/O.
 */
import type { Charter, SignedStatement, Succession } from '../statement-types.ts';
import type { RoleTerms } from './signing-permissions.ts';
import { V3State } from './v3-state.ts';
import { GrantTree, type GrantNode } from './grant-tree.ts';

/** The statement types whose validity depends on roles. */
const ACTS: ReadonlySet<string> = new Set(['add', 'remove', 'restrict', 'release']);
/** The placeholder id of the charter or succession that is being drafted. It has no real id until it is signed. */
const DRAFT = 'draft';

type Draft =
  | Omit<Charter, 'admins' | 'inviters' | 'keeps' | 'voids'>
  | Omit<Succession, 'admins' | 'inviters' | 'keeps' | 'voids'>;

/** Completes a draft with these terms, and with the `keeps` and `voids` that leave the past as it is. */
export function withTerms(state: V3State, draft: Draft, terms: RoleTerms): Charter | Succession {
  const { tree, counted, permissions } = state;
  const next = permissions.under(terms);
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
    // A device that was offline follows one handover after the other, so the earlier ones must stay pinned.
    for (const one of counted.values()) if (one.statement.type === 'succession' && state.pinned.has(one.id)) keep(one);
  }
  const voids = new Set([
    ...[...state.voids].filter((id) => tree.statements.has(id)),
    ...state.proposals.map(({ id }) => id),
    ...acts.filter((one) => !counted.has(one.id) && !permissions.allows(one) && next.allows(one)).map(({ id }) => id),
  ]);
  const admins = [...terms.admins].map(({ id }) => id);
  // An earlier pin may also have protected a statement from a cut. A trial evaluation finds such statements, and each
  // round keeps more of them.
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
