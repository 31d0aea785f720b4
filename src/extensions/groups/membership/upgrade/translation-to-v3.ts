/**
 * Translates the membership statements of group protocol v1 and v2 into those of v3. The membership rules of v3 then
 * decide which of them are valid. As long as the group's creator is still its owner and has signed no list of admins,
 * those rules give the same members as the rules of v2 did. docs/protocol/appendix-upgrades.md specifies the
 * translation.
 *
 * A translated statement keeps its 16-byte id. Ids in v3 have 32 bytes, so on the wire it is padded with 16 zero bytes.
 * Sans-I/O.
 */
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { groupBy } from '../../../../base/util/group-by.ts';
import { translateV1, removalsIn } from '../v1/translation-to-v2.ts';
import type { V1Roster } from '../v1/v1-roster.ts';
import { bodyOf } from '../../keys/keyring.ts';
import { CREATION, type Add, type Removal, type SignedStatement } from '../statement-types.ts';

/**
 * Translates a whole log. The result does not depend on the order of the statements.
 * @param roster has the statements of v1
 * @param statements the statements of v2
 */
export function translated(roster: V1Roster, statements: Iterable<SignedStatement>): readonly SignedStatement[] {
  const all = [
    ...translateV1(roster).statements.filter((one) => !isRemoval(one)),
    // Each v1 removal is translated separately, since a removal of v3 may keep one and cut another.
    ...roster.statements.flatMap((one) => removalsIn(roster.evaluatedGrants, [one])),
    ...statements,
  ];
  const byId = new Map(all.map((one) => [one.id, one]));
  const byGrant = groupBy(all, ({ statement }) => statement.place);
  /** In v3 a removal also ends the keys that its target has signed, so it has to keep what those have signed. */
  const withDependents = (id: string): readonly string[] => {
    const one = byId.get(id);
    if (one === undefined) return [id];
    const isKey = isAdd(one) && one.statement.isKey === true;
    return [one, ...((isKey && byGrant.get(id)) || [])].flatMap(idsOf);
  };
  return all.flatMap((one): readonly SignedStatement[] => {
    if (isRemoval(one)) return partsOf(one, one.statement.keeps.flatMap(withDependents));
    return isAdd(one) ? [grantOf(one), ...impliedAgreement(one, byGrant.get(one.id) ?? [])] : [one];
  });
}

/**
 * v2 lets a claimed device invite before it has agreed, and v3 does not. So that its guests stay, using the grant
 * counts as agreeing. @param under the statements that name the grant as their place
 */
function impliedAgreement(
  { id, statement: { isOwn, device, count } }: SignedStatement<Add>,
  under: readonly SignedStatement[],
): SignedStatement[] {
  const statements = under.filter(({ by, statement }) => isOwn && by === device && statement.count > count);
  const add = statements.some(({ statement }) => statement.type === 'agree') ? undefined : statements.find(isAdd);
  return add === undefined ? [] : [{ ...add, id: id + id, statement: { type: 'agree', place: id, count: count + 1 } }];
}

/** Translates an `add`. The decoder of v2 drops the `link` of a link key, which v3 needs, so this reads it again. */
function grantOf(add: SignedStatement<Add>): SignedStatement {
  const { link } = add.statement.isKey === true ? (bodyOf(add.signed) as { readonly link?: unknown }) : {};
  return { ...add, statement: { ...add.statement, reign: CREATION, ...(isBytes(link) && { link }) } };
}

/** Splits a removal into one for each grant: a v3 removal ends one grant, and needs the authority for that one. */
function partsOf(removal: SignedStatement<Removal>, kept: readonly string[]): readonly SignedStatement<Removal>[] {
  const { place: grantId, count, device, upTo } = removal.statement;
  const [ends, ids] = [endsOf(removal), idsOf(removal)];
  const shared = {
    type: 'remove',
    place: grantId,
    count,
    keeps: [...kept, ...ids],
    upTo,
    knew: ends.length - 1,
  } as const;
  return ends.map((grant, i) => ({
    ...removal,
    id: ids[i]!,
    statement: { ...shared, ends: [grant], isRevocation: device === grant.repeat(2) },
  }));
}

/** The ids of a statement's translations. Each further part of a removal appends the id of the grant that it ends. */
function idsOf(one: SignedStatement): readonly string[] {
  const others = isRemoval(one) ? endsOf(one).slice(1) : [];
  return [one.id, ...others.map((grant) => one.id + (grant === CREATION ? 'f'.repeat(one.id.length) : grant))];
}

/** The well-formed grant ids that a removal ends. A removal of v1 may name any text. */
function endsOf({ statement }: SignedStatement<Removal>): readonly string[] {
  return [...new Set(statement.ends)].filter((grant) => grant === CREATION || /^[0-9a-f]{32}$/.test(grant));
}

function isAdd(one: SignedStatement): one is SignedStatement<Add> {
  return one.statement.type === 'add';
}

function isRemoval(one: SignedStatement): one is SignedStatement<Removal> {
  return one.statement.type === 'remove';
}
