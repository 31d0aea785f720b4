/**
 * Garbage collection of the membership log: finds the statements that a device can forget, so that a group has no limit
 * on its lifetime (docs/protocol/membership.md, "Rules for signing"). Sans-I/O.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { groupBy } from '../../../../base/util/group-by.ts';
import { isSingledOut } from '../individually-removed-devices.ts';
import type { SignedStatement } from '../statement-types.ts';
import type { V3State } from './v3-state.ts';
import { type GrantNode } from './grant-tree.ts';
import { isForgettable, isRemoval } from './standing.ts';

/**
 * The most former members whose grants, and so messages, survive garbage collection. From {@link MANY_GRANTS} grants
 * on, {@link MIN_FORMER_AUTHORS} applies (our choice).
 */
export const MAX_FORMER_AUTHORS = 128;
const MIN_FORMER_AUTHORS = 16;
const MANY_GRANTS = 1_024;
/** A `forget` lists all that stays, so a device waits until it can drop this many statements (our choice). */
export const FORGET_BATCH = 32;

/**
 * The ids for a `forget` under this grant to keep. `undefined` if there is too little to drop.
 * @param hasAppEntries the grants of such a device always stay, since an app's state depends on all its entries
 * @param maxAuthors lets a test reach the limit with few members
 */
export function keepsToForget(
  state: V3State,
  grant: GrantNode,
  hasAppEntries?: (device: PeerId) => boolean,
  maxAuthors: number = MAX_FORMER_AUTHORS,
): readonly string[] | undefined {
  const { tree, counted, pinned } = state;
  const own = grant.statements.filter((one) => counted.has(one.id) && isForgettable(tree, one));
  if (own.length < FORGET_BATCH) return undefined;
  const existing = [...tree.grants.values()].filter((one) => state.exists(one));
  const children = groupBy(existing, ({ parent }) => parent);
  const below = ({ id }: SignedStatement): readonly GrantNode[] => {
    const found = [tree.grants.get(id)!];
    for (const one of found) found.push(...(children.get(one) ?? []));
    return found;
  };
  const adds = own.filter(({ statement }) => statement.type === 'add');
  // Members refuse the open keys of a link once a user of it is removed, so they have to remember its users.
  const openLinks = new Set(adds.filter(({ id }) => state.isOpen(tree.grants.get(id)!)).flatMap(linksOf));
  const gone = adds
    .filter((add) => !pinned.has(add.id) && !linksOf(add).some((link) => openLinks.has(link)))
    .filter((add) => below(add).every((one) => !state.isOpen(one) && !hasAppEntries?.(one.device)));
  // The removal of a lost device is retained like an author's grant. It is all that keeps the device out if its person
  // returns with an outdated list of devices.
  const isLost = ({ id }: GrantNode): boolean =>
    state.grants.some((one) => one.add === id && !one.isKey && isSingledOut(state, one));
  const isWorthKeeping = (one: GrantNode): boolean =>
    state.admits(one, 1) || (state.tree.claimedBy(one.claimant).length > 1 && isLost(one));
  const authors = gone.filter((add) => below(add).some(isWorthKeeping));
  const remembered = new Set(authors.slice(existing.length < MANY_GRANTS ? -maxAuthors : -MIN_FORMER_AUTHORS));
  const dropped = new Set([...gone.filter((add) => !remembered.has(add)), ...own.filter((one) => isSpent(state, one))]);
  // A reader could take back a `forget`, and so readmit a guest whom the restriction keeps.
  const revivable = new Set(
    [...counted.values()].flatMap(({ statement }) => (statement.type === 'restrict' ? statement.keeps : [])),
  );
  const lasting = grant.statements.filter(
    (one) => counted.has(one.id) && isRemoval(one) && revivable.has(one.statement.ends[0]!),
  );
  for (const one of lasting) dropped.delete(one);
  const keeps = new Set([...own.filter((one) => !dropped.has(one)), ...lasting].map(({ id }) => id));
  return dropped.size < FORGET_BATCH ? undefined : [...keeps];
}

/** The invite link whose key this grant is for, if any. */
function linksOf({ statement }: SignedStatement): readonly string[] {
  return 'link' in statement && isBytes(statement.link) ? [statement.link.join()] : [];
}

/** Whether a statement about another grant has no effect any more. */
function isSpent(state: V3State, { id, statement }: SignedStatement): boolean {
  const { tree } = state;
  if (statement.type === 'remove') return statement.isRevocation !== true;
  if (statement.type === 'release') return statement.ends.every((one) => !tree.statements.has(one));
  if (statement.type !== 'restrict') return false;
  const reader = tree.grants.get(statement.grant);
  if (reader === undefined) return true;
  const isEmpty = (grant: GrantNode): boolean => state.coveredOf(grant).every(([after, upTo]) => upTo <= after);
  return !state.pinned.has(id) && tree.claimedBy(reader).every(isEmpty);
}
