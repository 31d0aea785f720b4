/** The holds that the host puts on an exchange's output. The caller schedules a turn after it ends one. Sans-I/O. */
import type { Peer } from './peer.ts';

export class Pauses {
  /** Counts, since pauses overlap. */
  #ofAcks = 0;
  #ofRumors = 0;
  readonly #barred = new Set<Peer>();

  get holdsAcks(): boolean {
    return this.#ofAcks > 0;
  }

  get holdsRumors(): boolean {
    return this.#ofRumors > 0;
  }

  /** No Ack or Want leaves until the result is called, once. */
  pauseAcks(): () => void {
    this.#ofAcks += 1;
    return () => void (this.#ofAcks -= 1);
  }

  /** No rumor leaves until the result is called, once. */
  pauseRumors(): () => void {
    this.#ofRumors += 1;
    return () => void (this.#ofRumors -= 1);
  }

  /** No rumor leaves for this subscriber, whom the user's trust has excluded, and the app has yet to kick. */
  bar(peer: Peer): void {
    this.#barred.add(peer);
  }

  isBarred(peer: Peer): boolean {
    return this.#barred.has(peer);
  }

  /** @returns whether the peer was barred */
  unbar(peer: Peer): boolean {
    return this.#barred.delete(peer);
  }

  unbarAll(): void {
    this.#barred.clear();
  }
}
