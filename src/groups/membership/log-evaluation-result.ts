/** The result of evaluating a membership log, in the form that group protocol v2 and v3 share. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { Removal, SignedStatement } from './statement-types.ts';

/** A grant that counts: the admission of a device by one `add`. A device that was admitted twice has two. */
export interface EvaluatedGrant {
  readonly add: string;
  readonly device: PeerId;
  readonly isKey: boolean;
  /**
   * Ranks the devices of one person by when they were admitted, the earliest lowest: the Lamport timestamp of this
   * grant's `add`, or 0 for the person's first grant.
   */
  readonly since: number;
  /**
   * The grant of the device or key that signed this grant's `add` statement. It is this grant's parent in the tree of
   * who admitted whom.
   */
  readonly under: EvaluatedGrant | undefined;
  /**
   * The grant by which the person who owns this device was first admitted to the group. It represents that person.
   * `undefined` if this grant is itself that first grant.
   */
  readonly home: EvaluatedGrant | undefined;
  /**
   * The removal statements that end this grant and that the membership rules accept. Empty while the grant is in force.
   */
  readonly ends: SignedStatement<Removal>[];
}

/** The grants and statements that count in a membership log. */
export interface MembershipState {
  readonly grants: readonly EvaluatedGrant[];
  /** The statements that count. */
  readonly counted: ReadonlyMap<string, SignedStatement>;
  /**
   * The statements that members store and forward. They include some that do not count now, because a statement that
   * arrives later can make them count, for example by invalidating the removal of their author.
   */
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
