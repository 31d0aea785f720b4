/**
 * Decides which succession a device follows, and so whom it accepts as the owner (docs/protocol/membership.md,
 * "Following a succession"). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { byAge, CREATION } from '../statement-types.ts';
import type { SignedStatement, Succession } from '../statement-types.ts';
import { pinsOf, V3State } from './members-from-statements.ts';
import { isRemoval } from './per-person-evaluation.ts';
import type { GrantNode, GrantTree } from './grant-tree.ts';

/**
 * The id of the succession whose owner a device recognises. It is the `reign` field of the device's newest profile, or
 * else of the oldest `add` that admitted the device. `undefined` if no grant names the device.
 */
export function recordedReign(tree: GrantTree, device: PeerId): string | undefined {
  const hasLeft = (grant: GrantNode): boolean =>
    grant.statements.filter(isRemoval).some(({ statement }) => tree.targetsOf(statement).includes(grant));
  // Ignore the grants that the device gave up by leaving, unless it has no others. So a device that has left and is
  // admitted again recognises the same group owner as its new inviter.
  const all = tree.grantsOf(device);
  const grants = all.every(hasLeft) ? all : all.filter((grant) => !hasLeft(grant));
  const profile = grants.flatMap(({ statements }) =>
    statements.filter(({ statement }) => statement.type === 'profile'),
  );
  const adds = grants.flatMap(({ add }) => add ?? []);
  const { statement } = profile.sort(byAge).at(-1) ?? adds.sort(byAge)[0] ?? {};
  if (statement !== undefined && 'reign' in statement) return statement.reign;
  return grants.length === 0 ? undefined : CREATION;
}

/**
 * Evaluates the membership log in the given reign, and then in each reign to which the device moves without asking its
 * user: after the owner has named a successor, or after another device of the user accepted a proposal.
 */
export function evaluateFrom(tree: GrantTree, reign: string, device: PeerId): V3State {
  for (let state = new V3State(tree, reign), seen = new Set([reign]); ;) {
    const next = handoverIn(state) ?? siblingsChoiceIn(state, device);
    if (next === undefined || seen.has(next.id)) return state;
    seen.add(next.id);
    state = new V3State(tree, next.id);
  }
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
