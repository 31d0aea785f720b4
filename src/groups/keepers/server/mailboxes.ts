/**
 * Letters that wait at a keeper: a few bytes for one device, which takes them out. Pure.
 *
 * Letters do not expire, since a device may return after years. Counts bound them: the writer with the most letters
 * loses the oldest one, so nobody can push out those of others. It is one for the receiver who has most of that
 * writer's, so each device keeps its newest.
 */
import type { PeerId } from '../../../base/ids.ts';
import { ofLargestOwner } from '../../../base/util/largest-owner.ts';
import type { KeeperWrite } from './keeper-stores.ts';

export interface MailboxLimits {
  /** From one writer: a new secret for each device of some large groups. */
  readonly maxWritten: number;
  /** For one receiver. */
  readonly maxWaiting: number;
  /** In all. */
  readonly maxLetters: number;
}

export interface StoredMailboxItem {
  /** Rises with each letter, also after a restart with none. */
  readonly number: number;
  readonly to: PeerId;
  readonly by: PeerId;
  readonly atMs: number;
  readonly bytes: Uint8Array;
}

export class Mailboxes {
  readonly #limits: MailboxLimits;
  /** By number, oldest first. */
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

  /** Puts a letter there, and drops old ones if there are too many. */
  post(
    by: PeerId,
    to: PeerId,
    bytes: Uint8Array,
    nowMs: number,
  ): { readonly letter: StoredMailboxItem; readonly changes: readonly KeeperWrite[] } {
    const { maxWritten, maxWaiting, maxLetters } = this.#limits;
    this.#last = Math.max(this.#last + 1, nowMs);
    const item: StoredMailboxItem = { number: this.#last, to, by, atMs: nowMs, bytes };
    this.#items.set(item.number, item);
    const changes: KeeperWrite[] = [{ key: `letter/${item.number}`, value: item }];
    const written = [...this.#items.values()].filter((one) => one.by === by);
    if (written.length > maxWritten) changes.push(this.#drop(surplus(written)));
    const waiting = this.for(to);
    if (waiting.length > maxWaiting) changes.push(this.#drop(surplus(waiting)));
    if (this.#items.size > maxLetters) changes.push(this.#drop(surplus([...this.#items.values()])));
    return { letter: item, changes };
  }

  /** Only the receiver takes letters out. */
  take(to: PeerId, numbers: readonly number[]): readonly KeeperWrite[] {
    const taken = numbers.flatMap((number) => this.#items.get(number) ?? []).filter((item) => item.to === to);
    return taken.map((item) => this.#drop(item));
  }

  #drop({ number }: StoredMailboxItem): KeeperWrite {
    this.#items.delete(number);
    return { key: `letter/${number}`, value: undefined };
  }
}

/** The letter that goes first, of these. */
function surplus(items: readonly StoredMailboxItem[]): StoredMailboxItem {
  const ofWriter = ofLargestOwner(items, ({ by }) => by);
  return ofLargestOwner(ofWriter, ({ to }) => to)[0]!;
}
