/**
 * Splits the delta between two Yjs documents into parts of bounded size, in Yjs's update format v1. Each part applies
 * at once: its dependencies are already at the receiver, or in the same part. Yjs itself encodes only whole deltas.
 */
import type * as Y from 'yjs';
import { concat } from '../../base/util/concat.ts';
import type { Yjs } from './apps-copy-of-yjs.ts';

type Struct = Y.Item | Y.GC;

export interface UpdatePart {
  readonly update: Uint8Array;
  /**
   * Whether the delta omits a value of the document that is too large to send, and all edits that depend on that value.
   */
  readonly isTooLarge: boolean;
}

export interface PartLimits {
  /**
   * The difference between two Yjs documents is sent as a series of updates. This is the approximate size limit of each
   * update. An update may be larger if it holds a single value of the document that cannot be split.
   */
  readonly maxBytes: number;
  /** The size limit for a single value in a Yjs document, in bytes. A larger value is never sent to other members. */
  readonly maxValueBytes: number;
}

/**
 * Tracks how far the edits of one Yjs client have been encoded into an outgoing update. Yjs stores each client's edits
 * as an ordered list of items, which it calls structs.
 */
interface ClientCursor {
  readonly structs: readonly Struct[];
  /**
   * The receiver's state vector entry (clock) for this Yjs client, before the receiver applies the part of the delta
   * that is being written.
   */
  readonly fromClock: number;
  readonly fromIndex: number;
  /**
   * The state vector entry (clock) that the receiver will have for this Yjs client, once it has applied the structs
   * written to the delta so far.
   */
  clock: number;
  index: number;
  /**
   * Whether this Yjs client's next struct (Yjs's unit of content) cannot be sent, because it exceeds the size limit for
   * a single value, or depends on a struct that does.
   */
  isStuck: boolean;
  readonly written: Uint8Array[];
}

/**
 * A large Yjs update is sent in several parts of limited size, and a long text or list is cut to fit the space left in
 * a part. To avoid tiny pieces, that space is always taken to be at least this many bytes (our choice).
 */
const MIN_PIECE_BYTES = 1_024;

/**
 * Encodes the first part of the delta that a peer with this state vector needs. A deletion travels with the text that
 * it deletes; deletions in text that the peer already has come with the last part.
 * @param vector `undefined` for a peer that has nothing
 */
export function nextPart(yjs: Yjs, doc: Y.Doc, vector: Uint8Array | undefined, limits: PartLimits): UpdatePart {
  return new PartWriter(yjs, doc, vector, limits).write();
}

class PartWriter {
  readonly #yjs: Yjs;
  readonly #limits: PartLimits;
  readonly #cursors: ReadonlyMap<number, ClientCursor>;
  #bytes = 0;

  constructor(yjs: Yjs, doc: Y.Doc, vector: Uint8Array | undefined, limits: PartLimits) {
    this.#yjs = yjs;
    this.#limits = limits;
    const theirs = vector === undefined ? new Map<number, number>() : decoded(yjs, vector);
    this.#cursors = new Map(
      [...doc.store.clients].map(([client, structs]): [number, ClientCursor] => {
        const clock = theirs.get(client) ?? 0;
        const index = clock < endOf(structs.at(-1)!) ? yjs.findIndexSS(structs, clock) : structs.length;
        return [client, { structs, fromClock: clock, fromIndex: index, clock, index, isStuck: false, written: [] }];
      }),
    );
  }

  get #isFull(): boolean {
    return this.#bytes >= this.#limits.maxBytes;
  }

  write(): UpdatePart {
    for (const client of this.#cursors.keys()) this.#fill(client);
    // Yjs's own encoder also writes the highest client id first.
    const written = [...this.#cursors].filter(([, cursor]) => cursor.written.length > 0).sort(([a], [b]) => b - a);
    const changes = written.flatMap(([client, cursor]) => [
      this.#numbers([cursor.written.length, client, cursor.fromClock]),
      ...cursor.written,
    ]);
    return {
      update: concat([this.#numbers([written.length]), ...changes, this.#numbers(this.#deletions())]),
      isTooLarge: [...this.#cursors.values()].some(({ isStuck }) => isStuck),
    };
  }

  /**
   * Adds one Yjs client's structs (Yjs's units of content) to the update that is being built, until the update reaches
   * its size limit. If a struct depends on another client's struct that the receiver lacks, that one is added first.
   */
  #fill(client: number): void {
    // A stack of Yjs client ids, for a depth-first walk through dependencies. Each client, an editor of the document,
    // has a sequence of structs (Yjs's units of content). If a client's next struct depends on a struct of another
    // client, that other client is pushed, so that its struct is added to the outgoing Yjs update first.
    const waiting = [client];
    while (!this.#isFull) {
      const cursor = this.#cursors.get(waiting.at(-1)!)!;
      const struct = cursor.structs[cursor.index];
      if (struct === undefined) return;
      const needed = this.#neededBy(struct);
      if (needed !== undefined && !cursor.isStuck) waiting.push(needed);
      else if (cursor.isStuck || !this.#take(cursor, struct)) {
        for (const each of waiting) this.#cursors.get(each)!.isStuck = true;
        return;
      } else if (waiting.length > 1) waiting.pop();
    }
  }

  /**
   * Looks for a dependency of `struct` (Yjs's unit of content) that the receiver lacks, and that has not yet been
   * written to the delta. The dependencies are the items between which it was inserted, or else its parent.
   * @returns the Yjs client id of that dependency's author, or `undefined` if no dependency is missing
   */
  #neededBy(struct: Struct): number | undefined {
    if (!('content' in struct)) return undefined;
    const { origin, rightOrigin, parent } = struct;
    // A Yjs item normally refers to the items that were to its left and right when it was inserted. Only if it had
    // neither does it refer to its parent, the list or text that contains it.
    const ids = origin === null && rightOrigin === null ? [idOf(parent)] : [origin, rightOrigin];
    return ids.find((id) => id !== null && id.clock >= (this.#cursors.get(id.client)?.clock ?? 0))?.client;
  }

  /**
   * Writes a Yjs struct into the current part of the delta, or as much of the struct as fits.
   * @returns false if the struct exceeds `maxValueBytes`
   */
  #take(cursor: ClientCursor, struct: Struct): boolean {
    const offset = cursor.clock - struct.id.clock;
    const room = Math.max(this.#limits.maxBytes - this.#bytes, MIN_PIECE_BYTES);
    // Finds how much of the Yjs struct fits the free bytes in this part of the delta, by doubling and halving a guess.
    // For text, the first guess is one character per free byte. For a run of list values it is one value, because their
    // size is known only after encoding.
    let end = cutAt(struct, offset, offset + (isText(struct) ? room : 1));
    let bytes = this.#encoded(struct, offset, end);
    while (bytes.length < room / 2 && end < struct.length) {
      end = cutAt(struct, offset, 2 * end - offset);
      bytes = this.#encoded(struct, offset, end);
    }
    while (bytes.length > 3 * room && end > offset + 1) {
      const smaller = cutAt(struct, offset, Math.floor((offset + end) / 2));
      if (smaller === end) break;
      end = smaller;
      bytes = this.#encoded(struct, offset, end);
    }
    if (bytes.length > this.#limits.maxValueBytes) return false;
    cursor.written.push(bytes);
    this.#bytes += bytes.length;
    cursor.clock = struct.id.clock + end;
    if (end === struct.length) cursor.index += 1;
    return true;
  }

  #encoded(struct: Struct, offset: number, end: number): Uint8Array {
    const encoder = new this.#yjs.UpdateEncoderV1();
    beginningOf(struct, end).write(encoder, offset);
    return encoder.toUint8Array();
  }

  /**
   * The Yjs delete set of this part of the delta, as the numbers to encode: the number of clients, then for each its
   * id, its number of ranges, and their clocks and lengths.
   */
  #deletions(): readonly number[] {
    const cursors = [...this.#cursors];
    const isLast = cursors.every(([, { index, structs, isStuck }]) => index === structs.length || isStuck);
    const all = cursors.flatMap(([client, cursor]): [number, number[]][] => {
      const ranges = isLast ? deletedIn(cursor, 0, 0) : deletedIn(cursor, cursor.fromIndex, cursor.fromClock);
      return ranges.length === 0 ? [] : [[client, ranges]];
    });
    // Flatten the deleted ranges with a plain loop, not with `flat` or spread arguments, because their starts and
    // lengths may amount to a million numbers.
    const numbers = [all.length];
    for (const [client, ranges] of all.sort(([a], [b]) => b - a)) {
      numbers.push(client, ranges.length / 2);
      for (const number of ranges) numbers.push(number);
    }
    return numbers;
  }

  #numbers(numbers: readonly number[]): Uint8Array {
    const encoder = new this.#yjs.UpdateEncoderV1();
    for (const number of numbers) encoder.writeLen(number);
    return encoder.toUint8Array();
  }
}

/** Decodes a state vector. A malformed one counts as empty. */
function decoded(yjs: Yjs, vector: Uint8Array): ReadonlyMap<number, number> {
  try {
    return yjs.decodeStateVector(vector);
  } catch {
    return new Map();
  }
}

function endOf(struct: Struct): number {
  return struct.id.clock + struct.length;
}

/**
 * Yjs stores a nested list, text or map as one item (`Y.Item`) of its enclosing collection. Given such a nested
 * collection, returns the id of that item. Returns `null` for a collection at the top level of the document, which has
 * no item.
 */
function idOf(parent: Y.Item['parent']): Y.ID | null {
  if (parent === null || typeof parent !== 'object') return null;
  return 'clock' in parent ? parent : (parent._item?.id ?? null);
}

/**
 * Lists the deleted ranges in the content that one Yjs client has created. Yjs numbers each client's content with a
 * counter, its clock. The ranges lie between `fromClock` and `end`, the clock up to which this client's content has
 * been encoded for sending so far. The result is a flat list of pairs: start clock, length, start clock, length …
 */
function deletedIn({ structs, clock: end }: ClientCursor, fromIndex: number, fromClock: number): number[] {
  const ranges: number[] = [];
  let lastEnd = -1;
  for (let i = fromIndex; i < structs.length && structs[i]!.id.clock < end; i += 1) {
    const struct = structs[i]!;
    if (!struct.deleted) continue;
    const from = Math.max(struct.id.clock, fromClock);
    const to = Math.min(endOf(struct), end);
    if (from === lastEnd) ranges[ranges.length - 1]! += to - from;
    else ranges.push(from, to - from);
    lastEnd = to;
  }
  return ranges;
}

/**
 * Returns the text or the array of values in a Yjs struct (one run of a document's content). Only such content can be
 * cut into pieces to keep a Yjs update small, so any other struct gives `undefined`.
 */
function partsOf(struct: Struct): string | readonly unknown[] | undefined {
  if (!('content' in struct)) return undefined;
  const { str, arr } = struct.content as { readonly str?: string; readonly arr?: readonly unknown[] };
  return str ?? arr;
}

function isText(struct: Struct): boolean {
  return typeof partsOf(struct) === 'string';
}

/**
 * Chooses where to split a Yjs struct (a run of content, such as text or list values). Returns a position at or near
 * `end`, and after `offset`. If the struct cannot be split, or `end` is at or beyond its end, returns the struct's
 * length.
 */
function cutAt(struct: Struct, offset: number, end: number): number {
  const parts = partsOf(struct);
  if (parts === undefined || end >= struct.length) return struct.length;
  const cut = Math.max(end, offset + 1);
  // Never split a UTF-16 surrogate pair.
  const isInside = typeof parts === 'string' && /^[\uD800-\uDBFF]$/.test(parts[cut - 1]!);
  return isInside ? Math.min(cut + 1, struct.length) : cut;
}

function beginningOf(struct: Struct, end: number): Struct {
  if (end === struct.length || !('content' in struct)) return struct;
  const content = struct.content.copy();
  content.splice(end);
  return Object.create(struct, { content: { value: content } }) as Struct;
}
