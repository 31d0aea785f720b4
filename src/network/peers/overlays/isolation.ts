/**
 * Says why a node has no neighbour in an open topic. It holds only the evidence since the last neighbour, and knows a
 * member only by a relay's word: the address book also lists those who have left. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { AloneReason, Solitude } from '../../../base/delivery-trace-types.ts';

/** How long introduced members may stay unreached before that is a fault (our choice: several dials of each). */
export const UNREACHED_MS = 60_000;

/** Whether a node that the user named in `bootstrap` has a link. `unnamed`: there is none, but a pal has a link. */
export type BootstrapState = 'linked' | 'unlinked' | 'refused' | 'unnamed';

export class Isolation {
  /** For each linked relay whose last answer had members, when it first named some. */
  readonly #introducedMs = new Map<PeerId, number>();
  /** The linked relays that have said who is in the topic, even if that is nobody. */
  readonly #answered = new Set<PeerId>();
  #failure: 'dials-failed' | 'refused' | undefined;
  #isReported = false;

  /** A request to a peer has had no answer, or a member has refused it. */
  failed(how: 'dials-failed' | 'refused'): void {
    this.#failure = how;
  }

  /** A relay has had the topic's tag, and has named all the members that it is going to. */
  answered(relay: PeerId): void {
    this.#answered.add(relay);
  }

  /**
   * A relay has answered. A member who closes a page just after an introduction is not named again, and so is no fault.
   * @returns the failure, at most once, if members have now been there and unreached for a minute
   */
  introduced(relay: PeerId, members: number, nowMs: number): AloneReason | undefined {
    this.answered(relay);
    if (members === 0) {
      this.#introducedMs.delete(relay);
      return undefined;
    }
    if (this.#introducedMs.size === 0) this.#failure = undefined;
    const sinceMs = this.#introducedMs.get(relay) ?? nowMs;
    this.#introducedMs.set(relay, sinceMs);
    if (this.#isReported || this.#failure === undefined || nowMs - sinceMs < UNREACHED_MS) return undefined;
    this.#isReported = true;
    return this.#failure;
  }

  linkDown(peer: PeerId): void {
    this.#answered.delete(peer);
    this.#introducedMs.delete(peer);
  }

  /**
   * @param hasRelay whether a linked host says who is in the topic
   * @returns `undefined` during the first dials of introduced members
   */
  reason(bootstrap: BootstrapState, hasRelay: boolean): AloneReason | undefined {
    if (bootstrap === 'refused') return 'refused';
    if (bootstrap === 'unlinked') return 'no-bootstrap-link';
    if (this.#introducedMs.size > 0) return this.#failure;
    return hasRelay ? 'nobody-else' : (this.#failure ?? 'nobody-else');
  }

  /**
   * Only a relay's answer proves that nobody else is here: the last neighbour may be gone because the relay is. A
   * failure counts only after a while, since a relay may name a member who has just left.
   * @param relays the linked hosts that are going to say who is in the topic
   * @param isOverdue whether the topic has been without a neighbour for so long that further dials will not change that
   */
  solitude(reason: AloneReason | undefined, relays: readonly PeerId[], isOverdue: boolean): Solitude {
    if (reason === undefined) return 'connecting';
    if (reason !== 'nobody-else') return isOverdue ? 'offline' : 'connecting';
    const isKnown = relays.length === 0 ? isOverdue : relays.some((relay) => this.#answered.has(relay));
    return isKnown ? 'alone' : 'connecting';
  }
}
