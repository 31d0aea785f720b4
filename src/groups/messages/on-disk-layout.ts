/**
 * The layout of messages on disk: the newest under a key each, and older ones in blocks of 256 by the same author. A
 * start reads a few large values much faster than thousands of small ones. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';

export type SavedMessage = readonly [seenAt: number, signed: Uint8Array];

/**
 * The number of messages in one block on disk (our choice). Reading one message means decoding its whole block, which
 * at this size takes about 0.1 ms.
 */
export const BLOCK = 256;
/**
 * The most bytes in a block, which is one database value with 256 consecutive messages of one author (our choice). If
 * those messages total more, each stays in a database value of its own. Combining them would gain little, since the
 * time to read large messages depends mostly on their bytes, not on the number of values.
 */
const MAX_BYTES: number = 256 * 1024;
/**
 * Messages are first saved one by one, and later joined into blocks. This is the most blocks that are built at a time
 * (our choice), which takes a few ms.
 */
const AT_ONCE = 8;

/**
 * The port through which {@link Blocks} reads a group's messages and writes to the database. That class combines each
 * 256 consecutive messages of one author into a single database value, called a block.
 */
export interface BlocksPort {
  get(author: PeerId, number: number): { readonly seenAt?: number; readonly signed: Uint8Array } | undefined;
  save(key: string, value: unknown): void;
  /** Called when all messages of a block are there, whether or not they fit into one value. */
  joined?(author: PeerId, index: number): void;
}

/**
 * The messages in one block's range of sequence numbers that are still saved under a key each, since the block has not
 * been built yet.
 */
interface Singles {
  readonly author: PeerId;
  readonly index: number;
  count: number;
  bytes: number;
  /**
   * The sequence numbers of an author's new messages that are still only in memory, and have yet to be saved to disk.
   */
  readonly unsaved: Set<number>;
}

export class Blocks {
  readonly #port: BlocksPort;
  /**
   * Messages are first saved individually, each under its own database key, and later combined into blocks of 256. This
   * map tracks the messages that are still saved individually, grouped by the database key of the block that will hold
   * them.
   */
  readonly #singles = new Map<string, Singles>();
  /**
   * Messages are saved under a database key each until they can be packed into a block, and are tallied by block until
   * then. This caches the tally that was updated last. Consecutive messages usually belong to the same block, so the
   * cache saves a map look-up, and building its key, for each message.
   */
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

  /**
   * Notes a new message. {@link flush} saves it under a database key of its own, unless it has been packed into a block
   * or dropped by then.
   */
  save(author: PeerId, number: number, bytes: number): void {
    this.found(author, number, bytes);
    this.#last!.unsaved.add(number);
    this.#unsaved.add(this.#last!);
  }

  /**
   * Saves each new message under a key of its own, unless it has already been packed into a block. Call it at the end
   * of each event.
   */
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

  /**
   * Compacts the messages on disk. Each new message is first saved under a database key of its own. Once all 256
   * consecutive messages of a block are present, this method replaces their separate values by one value for the whole
   * block.
   */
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
    // The message is stored in a block: one database value with 256 consecutive messages of its author. Delete that
    // value only when the last of those messages is dropped.
    if (number % BLOCK !== 0) return;
    this.#port.save(key, undefined);
    this.#blocks.delete(key);
  }

  /**
   * Overwrites a message on disk with its current bytes in memory, for example after its content was erased. If it is
   * stored in a block (256 messages in one database value), the block is split, and each of its messages is saved under
   * a database key of its own. Call {@link join} afterwards to combine them into a block again.
   */
  replace(author: PeerId, number: number): void {
    const key = blockKey(author, indexOf(number));
    if (this.#blocks.has(key)) return this.#divide(author, indexOf(number));
    if (this.#singles.get(key)?.unsaved.has(number) === true) return;
    const { seenAt, signed } = this.#port.get(author, number)!;
    this.#port.save(messageKey(author, number), [seenAt, signed]);
  }

  /**
   * Deletes an author's pruned messages that are still on disk because they share a block with newer ones. The block is
   * split, and its remaining messages are saved under a key each.
   * @param floor the sequence number of the last pruned message
   */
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
function blockKey(author: PeerId, index: number): string {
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
