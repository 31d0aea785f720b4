/** The result of a census, which the membership rules of group protocols v2 and v3 have in common. Pure. */
import type { PeerId } from '../../base/ids.ts';
import type { Removal, SignedStatement } from './statements.ts';

/** A place in the group, made by one `add`. A device that was let in twice has two. */
export interface EvaluatedGrant {
  readonly add: string;
  readonly device: PeerId;
  readonly isKey: boolean;
  /** The count of the `add`. Of a person's devices, the one with the lowest was there first. */
  readonly since: number;
  /** The place of the device that let it in. */
  readonly under: EvaluatedGrant | undefined;
  /** The first place of the same person. `undefined` if it is this one. */
  readonly home: EvaluatedGrant | undefined;
  /** The removals that ended it. */
  readonly ends: SignedStatement<Removal>[];
}

/** What the statements add up to. */
export interface MembershipState {
  readonly grants: readonly EvaluatedGrant[];
  /** The statements that count. */
  readonly counted: ReadonlyMap<string, SignedStatement>;
  /** What members store and pass on: also statements that would count if somebody corrects a removal. */
  readonly stored: ReadonlyMap<string, SignedStatement>;
}

/** The person who has that place, by the person's first one. */
export function personAt(grant: EvaluatedGrant): EvaluatedGrant {
  return grant.home ?? grant;
}

/** The last message of a device that a removal keeps. */
export function lastOf({ upTo, last }: Removal, device: PeerId): number {
  return last === undefined ? upTo : (last.get(device) ?? 0);
}
