/**
 * How messages lie on disk: the newest one by one, and older ones in blocks of 256 of the same author. A start reads a
 * few large values much faster than thousands of small ones. Pure.
 */
import type { PeerId } from '../ids.ts';

type SavedMessage = readonly [seenAt: number, signed: Uint8Array];

/** Messages of a block. Our choice: a tenth of a millisecond to read, if somebody looks at one of them. */
export const BLOCK = 256;
/** Messages that take more stay as they are. It is not their number that makes them slow (our choice). */
const MAX_BYTES: number = 256 * 1024;
/** Blocks that are made at once. Our choice: a few ms. */
const AT_ONCE = 8;

/** What {@link Blocks} needs of the messages. */
export interface BlocksPort {
  get(author: PeerId, number: number): { readonly seenAt?: number; readonly signed: Uint8Array } | undefined;
  save(key: string, value: unknown): void;
  /** A block was made. */
  joined?(author: PeerId, index: number): void;
}

export class Blocks {
  readonly #port: BlocksPort;
  /** How many messages of each block came one by one, and their bytes. */
  readonly #singles = new Map<string, { count: number; bytes: number }>();
  readonly #blocks = new Set<string>();
  /** Blocks whose messages are all here, and not too large. */
  #whole: (readonly [author: PeerId, index: number])[] = [];

  constructor(port: BlocksPort) {
    this.#port = port;
  }

  /** A message is on disk. */
  found(author: PeerId, number: number, bytes: number): void {
    const index = indexOf(number);
    const key = blockKey(author, index);
    const singles = this.#singles.get(key) ?? { count: 0, bytes: 0 };
    this.#singles.set(key, singles);
    singles.count += 1;
    singles.bytes += bytes;
    if (singles.count === BLOCK && singles.bytes <= MAX_BYTES) this.#whole.push([author, index]);
  }

  /** A block is on disk. */
  foundBlock(author: PeerId, index: number): void {
    this.#blocks.add(blockKey(author, index));
  }

  save(author: PeerId, number: number, message: SavedMessage): void {
    this.#port.save(messageKey(author, number), message);
    this.found(author, number, message[1].length);
  }

  /** Makes blocks of messages that are all here. */
  join(): void {
    for (const [author, index] of this.#whole.splice(0, AT_ONCE)) {
      const key = blockKey(author, index);
      this.#singles.delete(key);
      const messages = numbersOf(index).flatMap((number) => this.#port.get(author, number) ?? []);
      if (messages.length < BLOCK) continue;
      const saved = messages.map(({ seenAt, signed }) => [seenAt, signed]);
      for (const number of numbersOf(index)) this.#port.save(messageKey(author, number), undefined);
      this.#port.save(key, saved);
      this.#blocks.add(key);
      this.#port.joined?.(author, index);
    }
  }

  /** @param isOldest the author's messages before it are gone, too */
  drop(author: PeerId, number: number, isOldest: boolean): void {
    const index = indexOf(number);
    const key = blockKey(author, index);
    if (this.#blocks.has(key) && !isOldest) this.#divide(author, index);
    if (!this.#blocks.has(key)) return this.#port.save(messageKey(author, number), undefined);
    // Until then, the others need it.
    if (number % BLOCK !== 0) return;
    this.#port.save(key, undefined);
    this.#blocks.delete(key);
  }

  #divide(author: PeerId, index: number): void {
    this.#port.save(blockKey(author, index), undefined);
    this.#blocks.delete(blockKey(author, index));
    for (const number of numbersOf(index)) {
      const message = this.#port.get(author, number);
      if (message !== undefined) this.save(author, number, [message.seenAt!, message.signed]);
    }
  }
}

/** The key of a message that lies alone. */
export function messageKey(author: PeerId, number: number | ''): string {
  return `m/${author}/${number}`;
}

/** The key of a block. Its value is a list of messages. */
function blockKey(author: PeerId, index: number): string {
  return `block/${author}/${index}`;
}

/** The numbers of the messages in a block. */
export function numbersOf(index: number): readonly number[] {
  const numbers: number[] = [];
  for (let i = 1; i <= BLOCK; i += 1) numbers.push(index * BLOCK + i);
  return numbers;
}

/** The index of the block that a number belongs to. */
export function indexOf(number: number): number {
  return Math.floor((number - 1) / BLOCK);
}

/** Reads a message, wherever it lies. */
export function savedMessage(saved: ReadonlyMap<string, unknown>, author: PeerId, number: number): SavedMessage {
  const single = saved.get(messageKey(author, number)) as SavedMessage | undefined;
  if (single !== undefined) return single;
  const block = saved.get(blockKey(author, indexOf(number))) as readonly SavedMessage[];
  return block[(number - 1) % BLOCK]!;
}
