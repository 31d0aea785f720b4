/** A queue of unread messages, which drops the oldest ones beyond `limits.maxUnread` and `limits.maxUnreadBytes`. */
import type { NodeLimits } from '../limits.ts';
import { isBytes } from './is-bytes.ts';

export type UnreadLimits = Pick<NodeLimits, 'maxUnread' | 'maxUnreadBytes'>;

export class UnreadQueue<Message> {
  /** The total number of unread messages that this queue has dropped because it exceeded its size limits. */
  lost = 0;
  readonly #limits: UnreadLimits;
  readonly #bytesOf: (message: Message) => number;
  readonly #messages: Message[] = [];
  #bytes = 0;
  #reported = 0;

  constructor(limits: UnreadLimits, bytesOf: (message: Message) => number) {
    this.#limits = limits;
    this.#bytesOf = bytesOf;
  }

  get length(): number {
    return this.#messages.length;
  }

  /** The messages dropped since the last {@link takeLost}. */
  get unreported(): number {
    return this.lost - this.#reported;
  }

  push(message: Message): void {
    this.#messages.push(message);
    this.#bytes += this.#bytesOf(message);
    const { maxUnread, maxUnreadBytes } = this.#limits;
    for (; this.length > maxUnread || this.#bytes > maxUnreadBytes; this.lost += 1) this.shift();
  }

  shift(): Message | undefined {
    const message = this.#messages.shift();
    if (message !== undefined) this.#bytes -= this.#bytesOf(message);
    return message;
  }

  takeAll(): Message[] {
    this.#bytes = 0;
    return this.#messages.splice(0);
  }

  /** @returns the number of messages dropped since the last call */
  takeLost(): number {
    const count = this.unreported;
    this.#reported = this.lost;
    return count;
  }
}

/** About the size of the data's payload. */
export function sizeOf(data: unknown, depth = 0): number {
  if (typeof data === 'string' || isBytes(data)) return data.length;
  if (typeof data !== 'object' || data === null || depth > 16) return 8;
  return Object.entries(data).reduce((sum, [key, value]) => sum + key.length + sizeOf(value, depth + 1), 0);
}
