/** Tracks whether another member has received this device's goodbye: the removal by which it left the group. */
import type { PeerId } from '../../../base/ids.ts';
import type { Keeper } from '../group-types.ts';
import type { MembershipLog } from './membership-log.ts';
import { asRecord, isRecord } from '../sync/summaries.ts';

export class GoodbyeTracker {
  readonly #our: PeerId;
  readonly #members: MembershipLog;
  /** Members to whom this device is sending its goodbye, and who have not acknowledged it. */
  readonly #sentTo = new Set<PeerId>();
  /** Members who have the goodbye. One who has left, too, no longer counts, since it may never forward it. */
  readonly #receivers = new Set<PeerId>();

  /** The group's keepers, as the core last reported them. */
  keepers: readonly Keeper[] = [];

  constructor(our: PeerId, members: MembershipLog) {
    [this.#our, this.#members] = [our, members];
  }

  /** True while this device has left, other members remain, and none of them is known to have the goodbye. */
  get isPending(): boolean {
    const { members } = this.#members;
    if ([...this.#receivers].some((taker) => this.#members.isIn(taker))) return false;
    if (!this.#members.hasLeft) return false;
    return [...members.values()].some(({ device, isIn }) => isIn && !this.#members.isSpare(device));
  }

  /**
   * Whether a keeper has all of this device's data. A former member does not count: devices that take it for a member
   * do not ask it as a keeper.
   */
  get isAtKeeper(): boolean {
    return this.keepers.some(({ id, hasAll }) => hasAll && !this.#members.members.has(id));
  }

  /** Call it when a neighbour is being sent the membership statements that it lacks. */
  sending(peer: PeerId): void {
    if (this.isPending && this.#members.isIn(peer)) this.#sentTo.add(peer);
  }

  /** Call it when neighbours have acknowledged all that was sent to them. */
  delivered(): void {
    for (const peer of this.#sentTo) this.#receivers.add(peer);
  }

  /** Call it when the link to a neighbour ends, which may be before the goodbye got there. */
  lost(peer: PeerId): void {
    this.#sentTo.delete(peer);
  }

  /** Marks the goodbye as received by a neighbour whose anti-entropy summary of the membership log lists it. */
  onSummary(peer: PeerId, summary: unknown): void {
    if (summary === undefined || !this.isPending || !this.#members.isIn(peer)) return;
    const ids = asRecord(summary);
    const hasAll = isRecord(ids) && [...this.#members.proofFor(this.#our).keys()].every((id) => id in ids);
    if (hasAll) this.#receivers.add(peer);
  }
}
