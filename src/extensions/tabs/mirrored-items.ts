/** One tab's copy of an app's items and replies. After its start, the tab with the node sends only what has changed. */
import { distinctUntilChanged, EMPTY, map, merge, of, Subject, switchMap, type Observable } from 'rxjs';
import type { Mark } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import type { ItemKey } from '../../marks/item-types.ts';
import { isPlain } from '../../marks/payload-cbor-encoder.ts';
import type { ItemsApp } from '../items/items-app.ts';
import type { ItemsMirror, ItemsPort } from '../../tabs/roving-app.ts';

interface Entry {
  readonly address: string;
}
type List = readonly Entry[];

/** A new entry, or a range of the previous list. */
type Piece = Entry | [start: number, end: number];

export interface ItemNews {
  /** The `stamp` of the news that this continues. Missing after a start, whose news have all entries. */
  readonly after: string | undefined;
  readonly stamp: string;
  readonly lists: readonly (readonly [name: string, pieces: readonly Piece[]])[];
}

/** The name of the list of replies, which no mark can have. */
const REPLIES = '';
const NONE: List = Object.freeze([]);

export class MirroredItems implements ItemsMirror {
  readonly #marks: readonly Mark[];
  readonly #lists = new Map<string, List>();
  readonly #changed = new Subject<void>();
  #stamp: string | undefined;
  readonly replies$: Observable<List> = this.#followed(REPLIES);

  /** @param marks those with a `key` */
  constructor(marks: readonly Mark[]) {
    this.#marks = marks;
  }

  membersOf({ running$, command }: ItemsPort): Readonly<Record<keyof ItemsApp, unknown>> {
    return {
      ended$: running$.pipe(switchMap((app) => (app as ItemsApp | undefined)?.ended$ ?? EMPTY)),
      items: (mark: Mark) => this.items(mark),
      items$: (mark: Mark) => this.items$(mark),
      replies: () => this.replies(),
      replies$: this.replies$,
      withdraw: (mark: Mark, key: ItemKey) => command({ type: 'withdraw', mark, key }),
      reply: (address: string, mark: Mark, data: unknown) => command({ type: 'reply', address, mark, data }),
      remove: (address: string) => command({ type: 'remove', address }),
    };
  }

  items(mark: Mark): List {
    return this.#list(this.#checked(mark));
  }

  items$(mark: Mark): Observable<List> {
    return this.#followed(this.#checked(mark));
  }

  replies(): List {
    return this.#list(REPLIES);
  }

  readerOf(app: ItemsApp): () => ItemNews | undefined {
    const names = this.#marks.length === 0 ? [] : [REPLIES, ...this.#marks];
    const start = crypto.getRandomValues(new Uint32Array(2)).join();
    const sent = new Map<string, List>();
    const posted = new WeakSet<Entry>();
    let count = 0;
    return () => {
      const lists = names.flatMap((name) => {
        const before = sent.get(name);
        const now = name === REPLIES ? app.replies() : app.items(name);
        sent.set(name, now);
        return now === before ? [] : [[name, piecesOf(before ?? NONE, now, posted)] as const];
      });
      if (lists.length === 0) return undefined;
      count += 1;
      return { after: count === 1 ? undefined : `${start} ${count - 1}`, stamp: `${start} ${count}`, lists };
    };
  }

  follow({ after, stamp, lists }: ItemNews): boolean {
    if (after !== undefined && after !== this.#stamp) return false;
    this.#stamp = stamp;
    for (const [name, pieces] of lists) {
      const before = this.#list(name);
      this.#lists.set(name, reusing(before, pieces));
    }
    this.#changed.next();
    return true;
  }

  end(): void {
    this.#changed.complete();
  }

  #list(name: string): List {
    return this.#lists.get(name) ?? NONE;
  }

  #followed(name: string): Observable<List> {
    return merge(this.#changed, of(undefined)).pipe(
      map(() => this.#list(name)),
      distinctUntilChanged(),
    );
  }

  #checked(mark: Mark): Mark {
    if (this.#marks.includes(mark)) return mark;
    throw new HearsayError('HEARSAY_UNKNOWN_MARK', { field: 'mark', rule: 'to be a mark with `key`', value: mark });
  }
}

/** Unchanged entries keep their order, so one pass over both lists finds them. @param posted gets the new entries */
function piecesOf(before: List, now: List, posted: WeakSet<Entry>): Piece[] {
  const pieces: Piece[] = [];
  let next = 0;
  for (const entry of now) {
    const at = before[next] === entry ? next : posted.has(entry) ? before.indexOf(entry, next) : -1;
    if (at < 0) posted.add(entry);
    else next = at + 1;
    const last = pieces.at(-1);
    if (at < 0) pieces.push(entry);
    else if (Array.isArray(last) && last[1] === at) last[1] += 1;
    else pieces.push([at, at + 1]);
  }
  return pieces;
}

/** A start reads everything anew. Unchanged entries stay the same objects, so that a page redraws nothing. */
function reusing(before: List, pieces: readonly Piece[]): List {
  // V8 slices a frozen array on a slow path.
  const old = [...before];
  const replaced = new Map(outsideOf(old, pieces).map((entry) => [entry.address, entry]));
  const list: Entry[] = [];
  for (const piece of pieces) {
    if (Array.isArray(piece)) for (const entry of old.slice(...piece)) list.push(entry);
    else {
      const known = replaced.get(piece.address);
      list.push(known !== undefined && isEqual(known, piece) ? known : piece);
    }
  }
  const isSame = list.length === before.length && list.every((entry, at) => entry === before[at]);
  return isSame ? before : Object.freeze(list);
}

/** The entries that no range among the pieces covers. */
function outsideOf(list: List, pieces: readonly Piece[]): List {
  const ranges = pieces.filter((piece) => Array.isArray(piece));
  return [0, ...ranges.map(([, end]) => end)].flatMap((from, at) => list.slice(from, ranges[at]?.[0]));
}

/** Instances of classes count as different. */
function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return Object.is(a, b);
  if (isBytes(a) && isBytes(b)) return a.length === b.length && a.every((byte, at) => byte === b[at]);
  if (!(Array.isArray(a) ? Array.isArray(b) : isPlain(a) && isPlain(b))) return false;
  const keys = new Set([...Object.keys(a), ...Object.keys(b)]);
  return [...keys].every((key) => isEqual(Reflect.get(a, key), Reflect.get(b, key)));
}
