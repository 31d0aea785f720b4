/** The result of evaluating a membership log, in the form that group protocol v2 and v3 share. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { Removal, SignedStatement } from './statement-types.ts';

/** A grant that counts: the admission of a device by one `add`. A device that was admitted twice has two. */
export interface EvaluatedGrant {
  readonly add: string;
  readonly device: PeerId;
  readonly isKey: boolean;
  /** The `isHeld` of its `add`. */
  readonly isHeld?: boolean;
  /** The `add`'s Lamport timestamp, or 0 for a person's first grant. The lowest marks the most senior device. */
  readonly since: number;
  /** The parent: the grant under which this one was signed. */
  readonly under: EvaluatedGrant | undefined;
  /** The first grant of the same person. `undefined` if this is the first. */
  readonly home: EvaluatedGrant | undefined;
  /** The counting removals that end this grant. Empty while it is open. */
  readonly ends: SignedStatement<Removal>[];
}

/** The grants and statements that count in a membership log. */
export interface MembershipState {
  readonly grants: readonly EvaluatedGrant[];
  /** The statements that count. */
  readonly counted: ReadonlyMap<string, SignedStatement>;
  /** The statements that members store and forward. They include some that would count if a removal were corrected. */
  readonly stored: ReadonlyMap<string, SignedStatement>;
}

/** The person who holds a grant, represented by that person's first grant. */
export function personAt(grant: EvaluatedGrant): EvaluatedGrant {
  return grant.home ?? grant;
}

/** The sequence number of the device's last message that still counts after this removal. */
export function lastOf({ upTo, last }: Removal, device: PeerId): number {
  return last === undefined ? upTo : (last.get(device) ?? 0);
}
