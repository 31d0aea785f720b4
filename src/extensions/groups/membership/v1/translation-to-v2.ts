/**
 * Translates the statements of group protocol v1 into v2, for an upgraded group (docs/protocol/appendix-upgrades.md).
 * The rules of v1 decide who was a member, and those of v2 what follows from that. Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { V1Grant, V1Removal, V1Roster, SignedV1Statement } from './v1-roster.ts';
import type { SignedStatement } from '../statement-types.ts';

export interface TranslatedV1 {
  readonly statements: readonly SignedStatement[];
  /** The hashes of the epoch secrets that the group used under v1. */
  readonly secrets: readonly string[];
}

export function translateV1(roster: V1Roster): TranslatedV1 {
  const { evaluatedGrants: grants, statements } = roster;
  const byId = new Map(statements.map((one) => [one.id, one]));
  const entries = grants.flatMap((grant) => {
    const [up] = grant.above;
    const add = byId.get(grant.add);
    return up === undefined || add === undefined ? [] : [...entryOf(grant, up, add, roster)];
  });
  return { statements: [...entries, ...removalsIn(grants, statements)], secrets: roster.secrets };
}

/** Translates a grant into an `add` and, for a claimed device, an `agree`. Its depth is the `count`, which v1 lacks. */
function* entryOf(
  { add: id, device, person, above }: V1Grant,
  up: V1Grant,
  add: SignedV1Statement,
  roster: V1Roster,
): Iterable<SignedStatement> {
  const isOwn = person === up.person;
  const count = above.length;
  const name = roster.nameOf(person);
  yield { ...add, statement: { type: 'add', place: up.add, count, device, isOwn, name } };
  const agreement = roster.lastOf(device, 'profile');
  if (!isOwn || agreement === undefined) return;
  // A device with two grants has only one profile, so the id of the `agree` is derived from the grant's.
  const { signed } = agreement;
  yield {
    id: `${id.slice(16)}${id.slice(0, 16)}`,
    by: device,
    signed,
    statement: { type: 'agree', place: id, count: count + 1 },
  };
}

/** Translates v1 removals. All removals of one device by one author become a single one. */
export function removalsIn(
  grants: readonly V1Grant[],
  statements: readonly SignedV1Statement[],
): readonly SignedStatement[] {
  const found = new Map<
    string,
    { readonly by: PeerId; readonly last: SignedV1Statement<V1Removal>; readonly ends: string[] }
  >();
  for (const one of statements) {
    if (!isRemoval(one)) continue;
    const { device, adds, upTo } = one.statement;
    const before = found.get(`${one.by} ${device}`);
    const last = before === undefined || upTo > before.last.statement.upTo ? one : before.last;
    found.set(`${one.by} ${device}`, { by: one.by, last, ends: [...(before?.ends ?? []), ...adds] });
  }
  return [...found.values()].flatMap(({ by, last, ends }) => {
    const from = grants.find((grant) => grant.device === by);
    if (from === undefined) return [];
    const { device, keeps, upTo } = last.statement;
    const count = from.above.length + 1;
    return [{ ...last, statement: { type: 'remove', place: from.add, count, device, ends, keeps, upTo } }];
  });
}

function isRemoval(one: SignedV1Statement): one is SignedV1Statement<V1Removal> {
  return one.statement.type === 'remove';
}
