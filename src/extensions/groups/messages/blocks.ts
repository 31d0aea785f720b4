/**
 * The layout of messages on disk: the newest under a key each, and older ones in blocks of 256 by the same author. A
 * start reads a few large values much faster than thousands of small ones. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';

export type SavedMessage = readonly [seenAt: number, signed: Uint8Array];

/** The messages in one block (our choice: a tenth of a millisecond to decode when one of them is needed). */
export const BLOCK = 256;
/** Messages with more bytes than this stay single (our choice: a block holds changes of 30 s of steady typing). */
const MAX_BYTES: number = 512 * 1024;
/** The most blocks that one call of `join` makes (our choice: a few ms). */
const AT_ONCE = 8;

/** The access of {@link Blocks} to the message log and the saved values. */
export interface BlocksPort {
  get(author: PeerId, number: number): { readonly seenAt?: number; readonly signed: Uint8Array } | undefined;
  save(key: string, value: unknown): void;
  /** Called when all messages of a block are there, whether or not they fit into one value. */
  joined?(author: PeerId, index: number): void;
}

/** The messages of a future block that are still saved singly. */
interface Singles {
  readonly author: PeerId;
  readonly index: number;
  count: number;
  bytes: number;
  /** The numbers that wait for {@link Blocks.flush}. */
  readonly unsaved: Set<number>;
}

export class Blocks {
  readonly #port: BlocksPort;
  /** The single messages, by the key of their future block. */
  readonly #singles = new Map<string, Singles>();
  /** The element of `#singles` that was used last. It spares consecutive messages building a key. */
  #last: Singles | undefined;
  readonly #unsaved = new Set<Singles>();
  readonly #blocks = new Set<string>();
  /** The blocks whose messages have all arrived, and that await {@link join}. */
  readonly #whole: Singles[] = [];

  constructor(port: BlocksPort) {
    this.#port = port;
  }

  /** Whether new messages have yet to be saved. */
  get hasUnsaved(): boolean {
    return this.#unsaved.size > 0;
  }

  /** Counts a message that is saved under a key of its own towards its future block. */
  found(author: PeerId, number: number, bytes: number): void {
    const index = indexOf(number);
    if (this.#last?.index !== index || this.#last.author !== author) {
      const key = blockKey(author, index);
      this.#last = this.#singles.get(key) ?? { author, index, count: 0, bytes: 0, unsaved: new Set() };
      this.#singles.set(key, this.#last);
    }
    const singles = this.#last;
    singles.count += 1;
    singles.bytes += bytes;
    if (singles.count === BLOCK) this.#whole.push(singles);
  }

  /** Notes that a block, one database value with 256 messages of an author, was on disk when the group opened. */
  foundBlock(author: PeerId, index: number): void {
    this.#blocks.add(blockKey(author, index));
  }

  /** Notes a new message. {@link flush} saves it singly, unless it has joined a block or was dropped by then. */
  save(author: PeerId, number: number, bytes: number): void {
    this.found(author, number, bytes);
    this.#last!.unsaved.add(number);
    this.#unsaved.add(this.#last!);
  }

  /** Saves the new messages that are in no block. Call it at the end of each event. */
  flush(): void {
    for (const { author, unsaved } of this.#unsaved) {
      for (const number of unsaved) {
        const message = this.#port.get(author, number);
        if (message !== undefined) this.#port.save(messageKey(author, number), [message.seenAt, message.signed]);
      }
      unsaved.clear();
    }
    this.#unsaved.clear();
  }

  /** Replaces complete sets of single messages by blocks. */
  join(): void {
    if (this.#whole.length === 0) return;
    this.#last = undefined;
    for (const { author, index, bytes, unsaved } of this.#whole.splice(0, AT_ONCE)) {
      const [key, numbers] = [blockKey(author, index), numbersOf(index)];
      this.#singles.delete(key);
      this.#port.joined?.(author, index);
      if (bytes > MAX_BYTES) continue;
      const messages = numbers.map((number) => this.#port.get(author, number));
      if (messages.includes(undefined)) continue;
      const saved = messages.map((message) => [message!.seenAt, message!.signed]);
      for (const number of numbers) if (!unsaved.has(number)) this.#port.save(messageKey(author, number), undefined);
      unsaved.clear();
      this.#port.save(key, saved);
      this.#blocks.add(key);
    }
  }

  /** Deletes a message from disk. @param isOldest true if all earlier messages of the author are gone, too */
  drop(author: PeerId, number: number, isOldest: boolean): void {
    const index = indexOf(number);
    const key = blockKey(author, index);
    if (this.#blocks.has(key) && !isOldest) this.#divide(author, index);
    if (!this.#blocks.has(key)) return this.#port.save(messageKey(author, number), undefined);
    // The block stays on disk until its last message is dropped.
    if (number % BLOCK !== 0) return;
    this.#port.save(key, undefined);
    this.#blocks.delete(key);
  }

  /** Saves new bytes for a stored message. This splits its block, so call {@link join} afterwards. */
  replace(author: PeerId, number: number): void {
    const key = blockKey(author, indexOf(number));
    if (this.#blocks.has(key)) return this.#divide(author, indexOf(number));
    if (this.#singles.get(key)?.unsaved.has(number) === true) return;
    const { seenAt, signed } = this.#port.get(author, number)!;
    this.#port.save(messageKey(author, number), [seenAt, signed]);
  }

  /** Deletes the dropped messages that {@link drop} left in a block. @param floor the last dropped number */
  trim(author: PeerId, floor: number): void {
    if (this.#blocks.has(blockKey(author, indexOf(floor)))) this.#divide(author, indexOf(floor));
  }

  #divide(author: PeerId, index: number): void {
    this.#port.save(blockKey(author, index), undefined);
    this.#blocks.delete(blockKey(author, index));
    for (const number of numbersOf(index)) {
      const message = this.#port.get(author, number);
      if (message !== undefined) this.save(author, number, message.signed.length);
    }
  }
}

/** The database key of a message that is saved singly. */
export function messageKey(author: PeerId, number: number | ''): string {
  return `m/${author}/${number}`;
}

/** The database key of a block. Its value is a list of messages. */
export function blockKey(author: PeerId, index: number): string {
  return `block/${author}/${index}`;
}

/** The sequence numbers of the messages in the block with this index. */
export function numbersOf(index: number): readonly number[] {
  const numbers: number[] = [];
  for (let i = 1; i <= BLOCK; i += 1) numbers.push(index * BLOCK + i);
  return numbers;
}

/** The index of the block that holds the message with this sequence number. */
export function indexOf(number: number): number {
  return Math.floor((number - 1) / BLOCK);
}

/** Reads a saved message, from its own key or from its block. */
export function savedMessage(saved: ReadonlyMap<string, unknown>, author: PeerId, number: number): SavedMessage {
  const single = saved.get(messageKey(author, number)) as SavedMessage | undefined;
  if (single !== undefined) return single;
  return savedBlock(saved, author, number)![(number - 1) % BLOCK]!;
}

/** Reads the block that has a message, if there is one. */
export function savedBlock(
  saved: ReadonlyMap<string, unknown>,
  author: PeerId,
  number: number,
): readonly SavedMessage[] | undefined {
  return saved.get(blockKey(author, indexOf(number))) as readonly SavedMessage[] | undefined;
}
