/**
 * The members of a group that began with the first rules, and has moved: what they said before, as statements of today.
 * The old rules decide who was in, and the new ones what follows from that. Pure.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { V1Grant, V1Removal, V1Roster, SignedV1Statement } from './v1-roster.ts';
import type { SignedStatement } from '../statements.ts';

export interface TranslatedV1 {
  readonly statements: readonly SignedStatement[];
  /** The hashes of the secrets that the group used. */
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

/** How somebody came in. The way from the creator stands for the count, which old statements lack. */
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
  // A device that was let in twice has agreed once.
  const { signed } = agreement;
  yield {
    id: `${id.slice(16)}${id.slice(0, 16)}`,
    by: device,
    signed,
    statement: { type: 'agree', place: id, count: count + 1 },
  };
}

/** One for each device that somebody removed, perhaps several times. */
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
