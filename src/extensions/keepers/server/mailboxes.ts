/**
 * A keeper's mailboxes: small sealed boxes that wait for one device, which deletes them once it has read them.
 * docs/protocol/sealed-boxes.md specifies them. Sans-I/O.
 *
 * A friend's keeper lets no item expire, since a device may return after years. Counts bound them instead: the sender
 * with the most items loses one, so no sender can push out those of others. The evicted item is that sender's oldest
 * one for the recipient to whom it has posted most, so each recipient retains the sender's newest item.
 */
import type { PeerId } from '../../../base/ids.ts';
import { ofLargestOwner } from '../../../base/util/fair-eviction.ts';
import type { KeeperWrite } from './keeper-stores.ts';

export interface MailboxLimits {
  /** The most items from one sender: enough for a new secret to each device of several large groups. */
  readonly maxWritten: number;
  /** The most items that one recipient's mailbox at a keeper may hold. */
  readonly maxWaiting: number;
  /** The most items in all mailboxes together. */
  readonly maxItems: number;
}

export interface StoredMailboxItem {
  /** The item's id. It rises with each item, also after a restart with empty mailboxes. */
  readonly number: number;
  readonly to: PeerId;
  readonly by: PeerId;
  readonly atMs: number;
  readonly bytes: Uint8Array;
}

/** With these limits, mailboxes take at most 16 MiB, and usually a tenth of that. */
export const MAILBOX_LIMITS: MailboxLimits = { maxWritten: 256, maxWaiting: 64, maxItems: 4_096 };

export class Mailboxes {
  readonly #limits: MailboxLimits;
  /** The items of all mailboxes by number, oldest first. */
  readonly #items: Map<number, StoredMailboxItem>;
  #last = 0;

  constructor(limits: MailboxLimits, saved: readonly StoredMailboxItem[] = []) {
    this.#limits = limits;
    this.#items = new Map([...saved].sort((a, b) => a.number - b.number).map((item) => [item.number, item] as const));
    for (const number of this.#items.keys()) this.#last = number;
  }

  for(to: PeerId): readonly StoredMailboxItem[] {
    return [...this.#items.values()].filter((item) => item.to === to);
  }

  /** Posts an item, and then evicts one for each exceeded limit: of the sender, the recipient and the keeper. */
  post(
    by: PeerId,
    to: PeerId,
    bytes: Uint8Array,
    nowMs: number,
  ): { readonly item: StoredMailboxItem; readonly changes: readonly KeeperWrite[] } {
    const { maxWritten, maxWaiting, maxItems } = this.#limits;
    this.#last = Math.max(this.#last + 1, nowMs);
    const item: StoredMailboxItem = { number: this.#last, to, by, atMs: nowMs, bytes };
    this.#items.set(item.number, item);
    const changes: KeeperWrite[] = [{ key: `letter/${item.number}`, value: item }];
    const written = [...this.#items.values()].filter((one) => one.by === by);
    if (written.length > maxWritten) changes.push(this.#drop(surplus(written)));
    const waiting = this.for(to);
    if (waiting.length > maxWaiting) changes.push(this.#drop(surplus(waiting)));
    if (this.#items.size > maxItems) changes.push(this.#drop(surplus([...this.#items.values()])));
    return { item, changes };
  }

  /** Deletes read items from the mailbox of `to`. Numbers of other mailboxes are ignored. */
  take(to: PeerId, numbers: readonly number[]): readonly KeeperWrite[] {
    const taken = numbers.flatMap((number) => this.#items.get(number) ?? []).filter((item) => item.to === to);
    return taken.map((item) => this.#drop(item));
  }

  #drop({ number }: StoredMailboxItem): KeeperWrite {
    this.#items.delete(number);
    return { key: `letter/${number}`, value: undefined };
  }
}

/** The item to evict: the oldest from the busiest sender to that sender's most frequent recipient. */
export function surplus<Item extends Readonly<Record<'by' | 'to', string>>>(items: readonly Item[]): Item {
  const ofWriter = ofLargestOwner(items, ({ by }) => by);
  return ofLargestOwner(ofWriter, ({ to }) => to)[0]!;
}
