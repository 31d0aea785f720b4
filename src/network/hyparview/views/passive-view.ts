/** HyParView's passive view: members that can replace a neighbour. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import type { OverlayContact } from '../messages.ts';

export class PassiveView {
  readonly #size: number;
  readonly #random: Random;
  readonly #contacts: OverlayContact[] = [];
  /** Each peer's index in `#contacts`. A linear search took a quarter of the time of a simulation of 100,000 nodes. */
  readonly #indexes = new Map<PeerId, number>();

  constructor(size: number, random: Random) {
    this.#size = size;
    this.#random = random;
  }

  get contacts(): readonly OverlayContact[] {
    return this.#contacts;
  }

  has(peer: PeerId): boolean {
    return this.#indexes.has(peer);
  }

  /** Adds a contact that is neither this node nor a neighbour. A full view evicts from `dropFirst` first. */
  add(contact: OverlayContact, dropFirst: readonly OverlayContact[] = []): void {
    if (this.#indexes.has(contact.peer)) return;
    if (this.#contacts.length < this.#size) this.#put(this.#contacts.length, contact);
    else this.#replace(this.#victim(dropFirst), contact);
  }

  remove(peer: PeerId): void {
    const at = this.#indexes.get(peer);
    if (at === undefined) return;
    this.#indexes.delete(peer);
    // The order of the contacts does not matter, so move the last one into the removed contact's place in the array.
    const last = this.#contacts.pop() as OverlayContact;
    if (at < this.#contacts.length) this.#put(at, last);
  }

  clear(): void {
    this.#contacts.length = 0;
    this.#indexes.clear();
  }

  #victim(dropFirst: readonly OverlayContact[]): number {
    for (const { peer } of dropFirst) {
      const at = this.#indexes.get(peer);
      if (at !== undefined) return at;
    }
    return this.#random.below(this.#size);
  }

  #replace(at: number, contact: OverlayContact): void {
    this.#indexes.delete((this.#contacts[at] as OverlayContact).peer);
    this.#put(at, contact);
  }

  #put(at: number, contact: OverlayContact): void {
    this.#contacts[at] = contact;
    this.#indexes.set(contact.peer, at);
  }
}
