/**
 * All that a keeper for anybody asks of its storage: ordered keys, one conditional write, and hints that a key has
 * changed. Keys consist of the ASCII characters from `!` to `}` without the comma, and sort by their bytes.
 */

/** From the first key to before the second. */
export type KeyRange = readonly [from: string, to: string];
export type Entry = readonly [key: string, value: Uint8Array];

/** A compare-and-swap. Its parts apply in the order below, and no list names a key twice. */
export interface Commit {
  /** The commit applies only if this key still has the value `was`. An empty value differs from none. */
  readonly guard: string;
  readonly was: Uint8Array | undefined;
  readonly clears?: readonly KeyRange[];
  readonly puts?: readonly Entry[];
  /** Additions to counters, which hold decimal text. A missing counter is 0, and one that reaches 0 is deleted. */
  readonly adds?: readonly (readonly [key: string, amount: number])[];
  /** The deleted and overwritten values of this range should soon leave the disk, if the engine can see to that. */
  readonly purges?: KeyRange | undefined;
}

export const PAGE_ENTRIES = 1_024;
export const PAGE_BYTES: number = 2 ** 20;

/** Every call settles within a bounded time. A commit that rejects may have been applied. */
export interface KeeperDatabase {
  /** Reads from one snapshot, which includes every commit that has resolved at any instance. */
  get(keys: readonly string[]): Promise<readonly (Uint8Array | undefined)[]>;
  /**
   * The first entries of a range: at most {@link PAGE_ENTRIES}, and none after the one that exceeds {@link PAGE_BYTES}.
   * Only an empty page means that the range has no more.
   * @param pageBytes a lower limit in place of the latter
   */
  range(from: string, to: string, pageBytes?: number): Promise<readonly Entry[]>;
  /** Atomic, and durable once it resolves. @returns `false` if the guard has changed */
  commit(commit: Commit): Promise<boolean>;
  /** Names the guards of other instances' commits. A hint may be lost. Absent if no other instance can write. */
  onHint?(listener: (guard: string) => void): void;
  close(): Promise<void>;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export const under = (prefix: string): KeyRange => [prefix, `${prefix}~`];
/** A bound between this key and the next possible one. */
export const past = (key: string): string => `${key} `;
export const only = (key: string): KeyRange => [key, past(key)];
export const textOf = (bytes: Uint8Array | undefined): string => decoder.decode(bytes);
export const bytesOf = (text: string): Uint8Array => encoder.encode(text);
export const countIn = (counter: Uint8Array | undefined): number => Number(textOf(counter));

/** Reads a whole range. Each page has a snapshot of its own. */
export async function* pagesOf(
  database: Pick<KeeperDatabase, 'range'>,
  [first, to]: KeyRange,
): AsyncGenerator<readonly Entry[]> {
  for (let from = first; ;) {
    const page = await database.range(from, to);
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    from = past(last[0]);
  }
}
