/**
 * Garbage collection of the membership log: finds the statements that a device can forget, so that a group has no limit
 * on its lifetime (docs/protocol/membership.md, "Rules for signing"). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { isSingledOut } from '../individually-removed-devices.ts';
import type { SignedStatement } from '../statement-types.ts';
import type { V3State } from './members-from-statements.ts';
import { groupBy } from './grant-tree.ts';
import type { GrantNode } from './grant-tree.ts';
import { isForgettable, isRemoval } from './per-person-statement-validity.ts';

/**
 * The most former members whose grants a device exempts from garbage collection, so that their messages still count. In
 * a group with {@link MANY_GRANTS} grants or more, {@link MIN_FORMER_AUTHORS} applies (our choice).
 */
export const MAX_FORMER_AUTHORS = 128;
const MIN_FORMER_AUTHORS = 16;
const MANY_GRANTS = 1_024;
/**
 * The fewest statements that one garbage collection drops (our choice). Its `forget` statement lists every statement
 * that stays, so dropping fewer would save no space.
 */
export const FORGET_BATCH = 32;

/**
 * Plans a garbage collection of the statements that were signed under this grant.
 * @param hasAppEntries whether the message log has app entries by a device. The grants of such a device always stay,
 *   since the state of an app depends on all of its entries
 * @returns the ids of those to retain, for the `forget` statement to list. `undefined` if there is too little to drop
 */
export function keepsToForget(
  state: V3State,
  grant: GrantNode,
  hasAppEntries?: (device: PeerId) => boolean,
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
  // An invite link has one link key for each device that it can admit. If a device that joined by the link is removed,
  // members stop accepting the link's unused keys. To know which devices joined by the link, members need the grants of
  // the keys that were used. So none of a link's grants is garbage-collected while the link still has an unused key.
  const openLinks = new Set(adds.filter(({ id }) => state.isOpen(tree.grants.get(id)!)).flatMap(linksOf));
  const gone = adds
    .filter((add) => !pinned.has(add.id) && !linksOf(add).some((link) => openLinks.has(link)))
    .filter((add) => below(add).every((one) => !state.isOpen(one) && !hasAppEntries?.(one.device)));
  // Garbage collection retains some ended grants, so that the messages written under them still count. It treats the
  // grant of a lost device (one removed by another device of the same person) in the same way. That person may leave
  // the group and rejoin with an outdated list of devices, and then only the record of that removal keeps the lost
  // device out.
  const isLost = ({ id }: GrantNode): boolean =>
    state.grants.some((one) => one.add === id && !one.isKey && isSingledOut(state, one));
  const isWorthKeeping = (one: GrantNode): boolean =>
    state.admits(one, 1) || (state.tree.claimedBy(one.claimant).length > 1 && isLost(one));
  const authors = gone.filter((add) => below(add).some(isWorthKeeping));
  const remembered = new Set(authors.slice(existing.length < MANY_GRANTS ? -MAX_FORMER_AUTHORS : -MIN_FORMER_AUTHORS));
  const dropped = new Set([...gone.filter((add) => !remembered.has(add)), ...own.filter((one) => isSpent(state, one))]);
  // A restriction, which makes a person a reader, lists those of that person's `add` statements that stay valid. Never
  // garbage-collect the removal of a device that such an `add` admitted. Otherwise a reader could readmit the device by
  // invalidating the `forget` statement that dropped both the `add` and the removal: the `add` would count again, since
  // the restriction lists it, but the removal would not.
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

/**
 * If this statement is the grant of a link key (a signing key in an invite link), returns an array whose only element
 * is the id of that invite link. Otherwise returns an empty array.
 */
function linksOf({ statement }: SignedStatement): readonly string[] {
  return 'link' in statement && isBytes(statement.link) ? [statement.link.join()] : [];
}

/**
 * Whether a statement has no effect any more, so that garbage collection can drop it. This applies to three types: the
 * removal of a device, a restriction (which makes a member a reader), and a `release` (which makes a reader a member
 * again).
 */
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
