/** This node's Joins and Neighbor requests that await an answer. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { OverlayContact, Generation, Priority } from '../messages.ts';

export interface PendingRequest {
  readonly contact: OverlayContact;
  readonly generation: Generation;
  /**
   * Why the request was sent. `join` is a Join. The others are Neighbor requests: `fill` for a free slot, `welcome` at
   * the end of a ForwardJoin, `probe` for an entry of the address book, `return` to the member that evicted this node.
   */
  readonly purpose: 'join' | 'fill' | 'welcome' | 'probe' | 'return';
  readonly priority: Priority;
  readonly sinceMs: number;
}

export class PendingRequests {
  /** Pending requests, one per peer, oldest first. */
  readonly #open = new Map<PeerId, PendingRequest>();
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#open.size;
  }

  get isFull(): boolean {
    return this.#open.size >= this.#max;
  }

  has(peer: PeerId): boolean {
    return this.#open.has(peer);
  }

  add(request: PendingRequest): void {
    this.#open.set(request.contact.peer, request);
  }

  get(peer: PeerId): PendingRequest | undefined {
    return this.#open.get(peer);
  }

  /** Removes and returns the unanswered HyParView request (Join or Neighbor) that this node sent to `peer`, if any. */
  take(peer: PeerId): PendingRequest | undefined {
    const request = this.#open.get(peer);
    if (request !== undefined) this.#open.delete(peer);
    return request;
  }

  /** The pending requests that may fill a free slot of the active view. */
  filling(): PendingRequest[] {
    return [...this.#open.values()].filter(({ purpose }) => purpose === 'fill' || purpose === 'join');
  }

  /** Removes and returns the requests sent at `untilMs` or before. */
  takeExpired(untilMs: number): PendingRequest[] {
    const expired = [...this.#open.values()].filter(({ sinceMs }) => sinceMs <= untilMs);
    for (const { contact } of expired) this.#open.delete(contact.peer);
    return expired;
  }

  /** When the oldest request was sent. */
  oldestMs(): number | undefined {
    for (const { sinceMs } of this.#open.values()) return sinceMs;
    return undefined;
  }

  clear(): void {
    this.#open.clear();
  }
}
