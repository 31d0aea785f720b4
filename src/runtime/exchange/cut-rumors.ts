/**
 * Counts the own rumors that broken links have lost, by subscriber. A rumor counts only once no peer has it and none
 * can still get it from this node, so a neighbour that fails beside others causes no count. Sans-I/O.
 */
import type { Peer } from './peer.ts';

export class CutRumors {
  /** By number, the subscriber to which each rumor was last due. `OwnFates` ends each entry, so the log bounds them. */
  readonly #open = new Map<number, string>();
  /** The rumors that have left the log since a subscriber's last Ack. Its link may be slow, and not broken. */
  readonly #evicted = new WeakMap<Peer, { readonly acked: number; readonly count: number }>();
  readonly #counts = new Map<string, number>();

  /** @param numbers the own rumors that were due to the subscriber, and that no peer has */
  cut(peer: Peer, numbers: readonly number[]): void {
    for (const number of numbers) this.#open.set(number, peer.id);
    add(this.#counts, peer.id, this.#evictedSinceAck(peer));
    this.#evicted.delete(peer);
  }

  forget(number: number): void {
    this.#open.delete(number);
  }

  /**
   * No peer has the rumor, and this node will not send it again.
   * @param dueTo a subscriber that still waits for it
   */
  abandoned(number: number, dueTo?: Peer): void {
    const peer = this.#open.get(number);
    this.#open.delete(number);
    if (peer !== undefined) add(this.#counts, peer, 1);
    else if (dueTo !== undefined)
      this.#evicted.set(dueTo, { acked: dueTo.sending.acked, count: this.#evictedSinceAck(dueTo) + 1 });
  }

  /** Returns the counts since the last call. */
  take(): readonly (readonly [peer: string, count: number])[] {
    if (this.#counts.size === 0) return [];
    const counts = [...this.#counts];
    this.#counts.clear();
    return counts;
  }

  /** The counts if this node sent nothing more. */
  pending(isConfirmed: (number: number) => boolean): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const [number, peer] of this.#open) if (!isConfirmed(number)) add(counts, peer, 1);
    return counts;
  }

  #evictedSinceAck(peer: Peer): number {
    const evicted = this.#evicted.get(peer);
    return evicted?.acked === peer.sending.acked ? evicted.count : 0;
  }
}

function add(counts: Map<string, number>, peer: string, count: number): void {
  if (count > 0) counts.set(peer, (counts.get(peer) ?? 0) + count);
}
