/** The inputs that an operator has taken, and for which it has emitted nothing. It holds them, or has dropped them. */
import type { RumorId } from '../../base/ids.ts';
import type { Message } from './operator-types.ts';

/** The most inputs without an output that are remembered, to be handed back if they are lost (our choice). */
export const MAX_WAITING = 100;

/** Some inputs without an output. The operator may have dropped some on purpose. */
export interface Waiting {
  readonly count: number;
  readonly newest: readonly Message[];
}

export class UnansweredInputs {
  /** Those since the operator last held nothing. There are `#count` of them. */
  #waiting = new WeakSet<Message>();
  #count = 0;
  /** It also has those that no longer wait, since an output may still name one by its id. */
  #newest: Message[] = [];

  get count(): number {
    return this.#count;
  }

  add(input: Message): void {
    this.#waiting.add(input);
    this.#count += 1;
    if (this.#newest.push(input) > MAX_WAITING) this.#newest.shift();
  }

  answer(input: Message): void {
    if (this.#waiting.delete(input)) this.#count -= 1;
    this.#newest = this.#newest.filter((one) => one !== input);
  }

  find(id: RumorId): Message | undefined {
    return this.#newest.find((one) => one.id === id);
  }

  /** The operator holds nothing, so it has dropped them all on purpose. */
  forget(): void {
    this.#waiting = new WeakSet();
    this.#count = 0;
  }

  take(): Waiting {
    const waiting = { count: this.#count, newest: this.#newest.filter((input) => this.#waiting.has(input)) };
    this.forget();
    this.#newest = [];
    return waiting;
  }
}
