/** How much of a group's chat a device stores: all up to a quota, unless the app has chosen to evict. Sans-I/O. */
import type { Limits } from '../../../base/limits.ts';
import type { GroupEvent } from '../group-types.ts';

/** The limits past which this device evicts a group's messages. */
export interface Retention {
  readonly messages: number;
  readonly bytes: number;
  /** True if this device has run out of disk quota, and has therefore stopped storing messages from other devices. */
  readonly isFull?: boolean;
}

/** The default retention. Without a limit in bytes, {@link ChatQuota} bounds the chat. */
export const KEEP_ALL: Retention = Object.freeze({ messages: Number.MAX_SAFE_INTEGER, bytes: Number.MAX_SAFE_INTEGER });

/** The share of the quota from which the app is warned (our choice: that of the other quotas). */
const NEARLY_FULL = 0.8;
/** The multiple of the quota up to which messages of others are stored, since devices write concurrently. */
const HEADROOM = 1.5;

export const WAY_OUT: string =
  'Raise `limits.maxSavedBytes` at every member, give a `retention` that evicts old messages, or go on in a new group.';

export type ChatLimits = Pick<Limits, 'maxSavedBytes' | 'maxLogBytes'>;

/** The chat stays in RAM, as saved values do. With its headroom it takes half of the log at most. */
export function chatQuotaOf({ maxSavedBytes, maxLogBytes }: ChatLimits): number {
  return Math.floor(Math.min(maxSavedBytes / 2, maxLogBytes / 2 / HEADROOM));
}

export class ChatQuota {
  /** From here on, this device writes no messages. */
  readonly maxBytes: number;
  /** Past this, it evicts. Only members with higher limits, or with a retention, write that much. */
  ceiling: number;
  readonly #maxLogBytes: number;
  #reported: GroupEvent['name'] | undefined;

  constructor(limits: ChatLimits) {
    this.maxBytes = chatQuotaOf(limits);
    this.ceiling = Math.floor(this.maxBytes * HEADROOM);
    this.#maxLogBytes = limits.maxLogBytes;
  }

  /** A restored log beyond the ceiling shows that the app runs with higher limits than this process. */
  restored(bytes: number): void {
    if (bytes > this.ceiling) this.ceiling = Math.max(bytes, Math.floor(this.#maxLogBytes / 2));
  }

  /** The warning that is due for a log of this size. Each comes once in a run, unless the log shrinks in between. */
  review(bytes: number): GroupEvent | undefined {
    const name = bytes >= this.maxBytes ? 'full' : bytes >= this.maxBytes * NEARLY_FULL ? 'nearly-full' : undefined;
    const isNews = name !== this.#reported && !(name === 'nearly-full' && this.#reported === 'full');
    this.#reported = name;
    if (name === undefined || !isNews) return undefined;
    return { name, reason: `the chat has used ${bytes} of ${this.maxBytes} bytes. ${WAY_OUT}` };
  }
}
