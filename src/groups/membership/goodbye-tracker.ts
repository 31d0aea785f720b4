/** Tracks whether another member has the statement by which this device left a group. */
import type { PeerId } from '../../base/ids.ts';
import type { Keeper } from '../group.ts';
import type { MembershipLog } from './membership-log.ts';
import { asRecord, isRecord } from '../sync/summaries.ts';

export class GoodbyeTracker {
  readonly #our: PeerId;
  readonly #members: MembershipLog;
  /** Members who are being sent the goodbye, and have not acknowledged it. */
  readonly #sentTo = new Set<PeerId>();
  /** Members who have it. One who leaves, too, passes it on only if it knows of that, so it stops counting. */
  readonly #receivers = new Set<PeerId>();

  /** The group's keepers, as the core last reported them. */
  keepers: readonly Keeper[] = [];

  constructor(our: PeerId, members: MembershipLog) {
    [this.#our, this.#members] = [our, members];
  }

  /** True while this device has left, others remain, and none of them is known to have heard it. */
  get isPending(): boolean {
    const { members } = this.#members;
    if ([...this.#receivers].some((taker) => this.#members.isIn(taker))) return false;
    if (!this.#members.hasLeft) return false;
    return [...members.values()].some(({ device, isIn }) => isIn && !this.#members.isSpare(device));
  }

  /** Whether a keeper has everything. A former member does not count: those who take it for one do not ask it. */
  get isAtKeeper(): boolean {
    return this.keepers.some(({ id, hasAll }) => hasAll && !this.#members.members.has(id));
  }

  /** A neighbour is being sent the membership statements that it lacks. */
  sending(peer: PeerId): void {
    if (this.isPending && this.#members.isIn(peer)) this.#sentTo.add(peer);
  }

  /** All that was sent to neighbours has been acknowledged. */
  delivered(): void {
    for (const peer of this.#sentTo) this.#receivers.add(peer);
  }

  /** The link to a neighbour ended, perhaps before the goodbye got there. */
  lost(peer: PeerId): void {
    this.#sentTo.delete(peer);
  }

  /** A neighbour listed membership statements that it has. */
  onSummary(peer: PeerId, summary: unknown): void {
    if (summary === undefined || !this.isPending || !this.#members.isIn(peer)) return;
    const ids = asRecord(summary);
    const hasAll = isRecord(ids) && [...this.#members.proofFor(this.#our).keys()].every((id) => id in ids);
    if (hasAll) this.#receivers.add(peer);
  }
}
