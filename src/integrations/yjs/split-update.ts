/**
 * Cuts the difference between two documents into parts. Each is an update that Yjs can apply at once: everything that
 * its changes build on is there already, or in the same part. Yjs itself only writes the whole difference.
 */
import type * as Y from 'yjs';
import { concat } from '../../base/util/concat.ts';
import type { Yjs } from './yjs-instance.ts';

type Struct = Y.Item | Y.GC;

export interface UpdatePart {
  readonly update: Uint8Array;
  /** Something is larger than any part may be. It is left out, with all that builds on it. */
  readonly isTooLarge: boolean;
}

export interface PartLimits {
  /** A part has about so many bytes, unless a single value is larger. */
  readonly maxBytes: number;
  /** A value of more bytes is too large. */
  readonly maxValueBytes: number;
}

/** The changes of one client. */
interface ClientCursor {
  readonly structs: readonly Struct[];
  /** What the other side has. */
  readonly fromClock: number;
  readonly fromIndex: number;
  /** What it will have with this part. */
  clock: number;
  index: number;
  /** The next change is too large, or builds on one that is. */
  isStuck: boolean;
  readonly written: Uint8Array[];
}

/** A value is cut into no pieces smaller than this, in bytes, to fill a part (our choice). */
const MIN_PIECE_BYTES = 1_024;

/**
 * The first part that somebody with this state vector needs. Deletions come with the text that they delete, and those
 * in older text with the last part.
 * @param vector `undefined` for somebody who has nothing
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
    // As Yjs does: the highest client first.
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

  /** Takes everything of this client, after what it builds on, until the part is full. */
  #fill(client: number): void {
    // Each waits for a change of the one after it.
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

  /** A client of whom more has to be there before this change. */
  #neededBy(struct: Struct): number | undefined {
    if (!('content' in struct)) return undefined;
    const { origin, rightOrigin, parent } = struct;
    // Only the first one in a list or a text names its parent.
    const ids = origin === null && rightOrigin === null ? [idOf(parent)] : [origin, rightOrigin];
    return ids.find((id) => id !== null && id.clock >= (this.#cursors.get(id.client)?.clock ?? 0))?.client;
  }

  /** Takes a change, or as much of it as there is room for. @returns whether it is small enough */
  #take(cursor: ClientCursor, struct: Struct): boolean {
    const offset = cursor.clock - struct.id.clock;
    const room = Math.max(this.#limits.maxBytes - this.#bytes, MIN_PIECE_BYTES);
    // A letter takes a byte or more. How much a value takes, only its bytes tell.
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

  /** As numbers: how many clients, and for each its id, how many ranges, and their clocks and lengths. */
  #deletions(): readonly number[] {
    const cursors = [...this.#cursors];
    const isLast = cursors.every(([, { index, structs, isStuck }]) => index === structs.length || isStuck);
    const all = cursors.flatMap(([client, cursor]): [number, number[]][] => {
      const ranges = isLast ? deletedIn(cursor, 0, 0) : deletedIn(cursor, cursor.fromIndex, cursor.fromClock);
      return ranges.length === 0 ? [] : [[client, ranges]];
    });
    // Not with `flat`, and one by one: there may be a million.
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

/** Garbage from a member counts as nothing. */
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

/** The item that has this list, text or map. `null` for one at the top of the document. */
function idOf(parent: Y.Item['parent']): Y.ID | null {
  if (parent === null || typeof parent !== 'object') return null;
  return 'clock' in parent ? parent : (parent._item?.id ?? null);
}

/** Ranges of what is deleted from there to the clock that the other side will have: clock, length, clock, length … */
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

/** Text, and values in a list, can be divided. */
function partsOf(struct: Struct): string | readonly unknown[] | undefined {
  if (!('content' in struct)) return undefined;
  const { str, arr } = struct.content as { readonly str?: string; readonly arr?: readonly unknown[] };
  return str ?? arr;
}

function isText(struct: Struct): boolean {
  return typeof partsOf(struct) === 'string';
}

/** The next place at or before `end` where a change can be divided. */
function cutAt(struct: Struct, offset: number, end: number): number {
  const parts = partsOf(struct);
  if (parts === undefined || end >= struct.length) return struct.length;
  const cut = Math.max(end, offset + 1);
  // Some signs take two places, and must stay together.
  const isInside = typeof parts === 'string' && /^[\uD800-\uDBFF]$/.test(parts[cut - 1]!);
  return isInside ? Math.min(cut + 1, struct.length) : cut;
}

function beginningOf(struct: Struct, end: number): Struct {
  if (end === struct.length || !('content' in struct)) return struct;
  const content = struct.content.copy();
  content.splice(end);
  return Object.create(struct, { content: { value: content } }) as Struct;
}
