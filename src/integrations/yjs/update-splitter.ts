/**
 * Splits the delta between two Yjs documents into parts of bounded size, in Yjs's update format v1. Each part applies
 * at once: its dependencies are already at the receiver, or in the same part. Yjs itself encodes only whole deltas.
 */
import type * as Y from 'yjs';
import { concat } from '../../base/util/concat.ts';
import type { Yjs } from './imported-yjs.ts';

type Struct = Y.Item | Y.GC;

export interface UpdatePart {
  readonly update: Uint8Array;
  /** Whether a value over `maxValueBytes` was left out, with everything that depends on it. */
  readonly isTooLarge: boolean;
}

export interface PartLimits {
  /** The approximate size of a part. A single value may exceed it. */
  readonly maxBytes: number;
  /** The size limit for a single value in a Yjs document, in bytes. A larger value is never sent to other members. */
  readonly maxValueBytes: number;
}

/** The writer's position in the structs of one Yjs client. */
interface ClientCursor {
  readonly structs: readonly Struct[];
  /** The receiver's clock for this client, before this part. */
  readonly fromClock: number;
  readonly fromIndex: number;
  /** The receiver's clock for this client, after this part. */
  clock: number;
  index: number;
  /** Whether the next struct is too large, or depends on one that is. */
  isStuck: boolean;
  readonly written: Uint8Array[];
}

/** The smallest piece into which a value is split to fill a part (our choice). */
const MIN_PIECE_BYTES = 1_024;
/** The room for the id by which a split value names its left neighbour. */
const MAX_ID_BYTES = 16;

/**
 * Encodes the first part of the delta that a peer with this state vector needs. A deletion travels with the text that
 * it deletes; deletions in text that the peer already has come with the last part.
 * @param vector `undefined` for a peer that has nothing
 */
export function nextPart(yjs: Yjs, doc: Y.Doc, vector: Uint8Array | undefined, limits: PartLimits): UpdatePart {
  return new PartWriter(yjs, doc, vector, limits).write();
}

/** The first value of these items that {@link nextPart} would leave out. A text is never one, since it can be split. */
export function largeValueIn(
  yjs: Yjs,
  items: readonly Y.Item[],
  maxValueBytes: number,
): { readonly value: unknown } | undefined {
  for (const item of items) {
    if (isText(item) || encoded(yjs, item, 0, item.length).length <= maxValueBytes) continue;
    const values = item.content instanceof yjs.ContentFormat ? [item.content.value] : item.content.getContent();
    const sizeAt = (at: number): number => encoded(yjs, oneValueOf(yjs, item, at), 0, 1).length;
    const at = values.findIndex((_, index) => item.length === 1 || sizeAt(index) + MAX_ID_BYTES > maxValueBytes);
    if (at >= 0) return { value: values[at] };
  }
  return undefined;
}

function oneValueOf(yjs: Yjs, item: Y.Item, at: number): Struct {
  const content = new yjs.ContentAny(item.content.getContent().slice(at, at + 1));
  return Object.create(item, { content: { value: content }, length: { value: 1 } }) as Struct;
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

  /** Writes one client's structs, each after its dependencies, until the part is full. */
  #fill(client: number): void {
    // A stack of clients, each waiting for a struct of the next.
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

  /** The client of an unwritten struct that `struct` depends on, if any: its neighbours at insertion, or its parent. */
  #neededBy(struct: Struct): number | undefined {
    if (!('content' in struct)) return undefined;
    const { origin, rightOrigin, parent } = struct;
    // Only the first item of a list or text refers to its parent.
    const ids = origin === null && rightOrigin === null ? [idOf(parent)] : [origin, rightOrigin];
    return ids.find((id) => id !== null && id.clock >= (this.#cursors.get(id.client)?.clock ?? 0))?.client;
  }

  /** Writes a struct, or as much of it as fits. @returns false if it exceeds `maxValueBytes` */
  #take(cursor: ClientCursor, struct: Struct): boolean {
    const offset = cursor.clock - struct.id.clock;
    const room = Math.max(this.#limits.maxBytes - this.#bytes, MIN_PIECE_BYTES);
    // A character takes at least one byte. The size of other values is known only after encoding.
    let end = cutAt(struct, offset, offset + (isText(struct) ? room : 1));
    let bytes = encoded(this.#yjs, struct, offset, end);
    while (bytes.length < room / 2 && end < struct.length) {
      end = cutAt(struct, offset, 2 * end - offset);
      bytes = encoded(this.#yjs, struct, offset, end);
    }
    while (bytes.length > 3 * room && end > offset + 1) {
      const smaller = cutAt(struct, offset, Math.floor((offset + end) / 2));
      if (smaller === end) break;
      end = smaller;
      bytes = encoded(this.#yjs, struct, offset, end);
    }
    if (bytes.length > this.#limits.maxValueBytes) return false;
    cursor.written.push(bytes);
    this.#bytes += bytes.length;
    cursor.clock = struct.id.clock + end;
    if (end === struct.length) cursor.index += 1;
    return true;
  }

  /** The delete set: the number of clients, then for each its id, its number of ranges, and each clock and length. */
  #deletions(): readonly number[] {
    const cursors = [...this.#cursors];
    const isLast = cursors.every(([, { index, structs, isStuck }]) => index === structs.length || isStuck);
    const all = cursors.flatMap(([client, cursor]): [number, number[]][] => {
      const ranges = isLast ? deletedIn(cursor, 0, 0) : deletedIn(cursor, cursor.fromIndex, cursor.fromClock);
      return ranges.length === 0 ? [] : [[client, ranges]];
    });
    // Neither `flat` nor spread: there may be a million numbers.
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

function encoded(yjs: Yjs, struct: Struct, offset: number, end: number): Uint8Array {
  const encoder = new yjs.UpdateEncoderV1();
  beginningOf(struct, end).write(encoder, offset);
  return encoder.toUint8Array();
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

/** The id of the item that contains a list, text or map; `null` for a root type. */
function idOf(parent: Y.Item['parent']): Y.ID | null {
  if (parent === null || typeof parent !== 'object') return null;
  return 'clock' in parent ? parent : (parent._item?.id ?? null);
}

/** Lists the deleted ranges from `fromClock` up to the cursor's clock, flattened: clock, length, clock, length … */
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

/** Returns a struct's content if it can be split: text, or a run of list values. */
function partsOf(struct: Struct): string | readonly unknown[] | undefined {
  if (!('content' in struct)) return undefined;
  const { str, arr } = struct.content as { readonly str?: string; readonly arr?: readonly unknown[] };
  return str ?? arr;
}

function isText(struct: Struct): boolean {
  return typeof partsOf(struct) === 'string';
}

/** Returns the offset near `end` at which a struct can be split, or its length if it cannot. */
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
