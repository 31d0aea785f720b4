/** Evaluates the log as the followers of other owners do. It informs the user, and decides nothing. Sans-I/O. */
import type { PeerId } from '../../../../base/ids.ts';
import type { MembershipLog } from '../membership-log.ts';
import { CREATION } from '../statement-types.ts';
import type { GrantTree } from './grant-tree.ts';
import { evaluateFrom, recordedReign } from './owner-succession.ts';
import { V3RoleView } from './v3-role-view.ts';
import type { V3State } from './v3-state.ts';

/** A proposal whose followers count this device as removed. */
export interface Ousting {
  readonly owner: PeerId;
  readonly remover: PeerId;
}

/** Each change of the log makes a new tree. */
const evaluations = /* @__PURE__ */ new WeakMap<GrantTree, Map<string, V3State>>();

function stateFrom(tree: GrantTree, reign: string): V3State {
  const states = evaluations.get(tree) ?? new Map<string, V3State>();
  const state = states.get(reign) ?? evaluateFrom(tree, reign);
  evaluations.set(tree, states.set(reign, state));
  return state;
}

export function oustingsIn({ roles }: MembershipLog): readonly Ousting[] {
  if (!(roles instanceof V3RoleView)) return [];
  const { our, roster } = roles;
  if (roster.grantsOf(our).every(({ id }) => roster.result.removalsOf(id).length === 0)) return [];
  return roles.proposals.flatMap(({ id, owner }) => {
    const grants = stateFrom(roster.result.tree, id).grants.filter(({ device }) => device === our);
    const remover = grants.at(-1)?.ends[0]?.by;
    return remover !== undefined && grants.every(({ ends }) => ends.length > 0) ? { owner, remover } : [];
  });
}

/** Whether the owner has changed, and none of these devices has agreed. A handover needs no consent. */
export function owesConsent({ roles }: MembershipLog, devices: readonly PeerId[]): boolean {
  if (!(roles instanceof V3RoleView)) return false;
  const { tree, permissions } = roles.roster.result;
  const { reign } = permissions.terms;
  const leadsHere = (from: string = CREATION): boolean =>
    from === reign || stateFrom(tree, from).permissions.terms.reign === reign;
  return reign !== CREATION && !devices.some((device) => leadsHere(recordedReign(tree, device)));
}
