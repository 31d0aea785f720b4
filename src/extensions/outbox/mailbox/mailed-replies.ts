/** An app's direct replies as mailed pokes. They are lasting pokes that take no link. */
import type { Delivery } from '../../../runtime/host/lasting/lasting-poke-table.ts';
import type { LastingPokes } from '../../../runtime/host/lasting/lasting-pokes.ts';
import type { MailedPoke } from './mailed-poke.ts';

export class MailedReplies {
  readonly #lasting: LastingPokes;
  /** Every turn of the app asks for the list. */
  readonly #cache = new WeakMap<Delivery, MailedPoke>();

  constructor(lasting: LastingPokes) {
    this.#lasting = lasting;
  }

  get all(): readonly MailedPoke[] {
    return Array.from(this.#lasting.mailed, (delivery) => this.#cache.get(delivery) ?? this.#add(delivery));
  }

  #add(delivery: Delivery): MailedPoke {
    const { peer, wire, poke } = delivery;
    const mailed: MailedPoke = {
      id: peer + wire,
      to: peer,
      mark: poke.mark,
      untilMs: poke.untilMs,
      // The item core counts the replies that have not left.
      isSpare: true,
      payload: () => poke.payload,
      left: () => this.#lasting.mailHasLeft(delivery),
      // A recipient refuses a direct reply for no other reason.
      taken: (isRefused) => this.#lasting.end(delivery, isRefused ? 'full' : undefined),
    };
    this.#cache.set(delivery, mailed);
    return mailed;
  }
}
