/**
 * Keeps the records that have expired by the local clock, until a confirmed time has passed their end. They return if
 * that clock is set back. Sans-I/O.
 */
import type { Effect } from '../../../base/agent.ts';
import { confirmedTimeAt, DELETION_LAG_MS, hasPassed } from '../../../base/confirmed-time.ts';
import { evictedEvent } from './item-losses.ts';
import type { ItemContext } from './item-context.ts';
import { PriorityQueue } from './priority-queue.ts';
import type { Entry } from './records.ts';
import { Table } from './table.ts';

/** In the order of their return: the indexes of later tables read the earlier ones. */
const TABLES = [
  'standings',
  'secrets',
  'inheritances',
  'retractions',
  'threads',
  'routes',
  'expiredLetters',
  'letters',
  'silences',
  'entries',
  'bodies',
] as const;

interface Swept {
  readonly table: (typeof TABLES)[number];
  readonly key: string;
  /** `undefined` if the sweep has made the record. */
  readonly record: unknown;
  /** The deadline that has ended the record. Up to 0.9, the time of the sweep. */
  readonly atMs: number;
}

/** A node that stays offline keeps no more, and then goes by its own clock (our choice: 20,000 own items). */
export const MAX_SWEPT = 65_536;
/** The share of the items' room that expired ones may take in addition, once the clock is confirmed (our choice). */
const SWEPT_SHARE = 1 / 4;
/** Stands in for the records that had to go early. They are a loss only if the clock goes back before their end. */
const SHED = 'shed';

export class SweptRecords {
  readonly #context: ItemContext;
  /** Its times are negative, so that the latest end is due first as the clock goes back. */
  readonly #kept: Table<Swept>;
  /** The same names, the earliest end first. */
  readonly #ends = new PriorityQueue<string>();
  /** The size of each kept body. */
  readonly #sizes = new Map<string, number>();
  #bytes = 0;
  /** During a sweep that keeps its records: the deadline that it is handling. */
  #endMs: number | undefined;

  constructor(context: ItemContext) {
    this.#context = context;
    this.#kept = new Table<Swept>('swept', context.setup.saved, ({ atMs }) => 1 - atMs);
    this.#kept.follow((name, swept) => this.#index(name, swept));
    for (const table of TABLES) {
      context[table].beforeChange = (key, record) => this.#onChange(table, key, record);
      context[table].beforeDue = (dueMs) => {
        if (this.#endMs !== undefined) this.#endMs = dueMs;
      };
    }
  }

  /** The local time at which the next record goes for good. Without a confirmed clock, it waits for another event. */
  get nextDueMs(): number {
    const dueMs = (this.#ends.first?.priority ?? Infinity) + DELETION_LAG_MS;
    return dueMs > this.#context.nowMs ? dueMs : Infinity;
  }

  /** @param sweep is told whether its deletions are for good */
  keepDuring(sweep: (isFinal: boolean) => void): void {
    const mayKeep = this.#isTrusted || this.#kept.size < MAX_SWEPT;
    if (!mayKeep) this.#context.report(evictedEvent('unconfirmed-clock'));
    this.#endMs = mayKeep ? this.#context.nowMs : undefined;
    sweep(!mayKeep);
    this.#endMs = undefined;
    this.#dropOver();
  }

  /** @returns the records that have returned */
  settle(): readonly Swept[] {
    if (this.#kept.size === 0) return [];
    const returned: Swept[] = [];
    for (const name of this.#kept.due(-this.#context.nowMs)) {
      const swept = this.#kept.get(name);
      if (name === SHED) this.#context.report(evictedEvent('unconfirmed-clock'));
      else if (swept !== undefined) returned.push(swept);
      this.#kept.delete(name);
    }
    returned.sort((a, b) => TABLES.indexOf(a.table) - TABLES.indexOf(b.table));
    for (const { table, key, record } of returned)
      if (record === undefined) this.#context[table].delete(key);
      else this.#context[table].set(key, record as never);
    this.#dropOver();
    return returned;
  }

  takeChanges(): readonly Effect[] {
    return this.#kept.takeChanges();
  }

  /** Deletes for good what a confirmed time has ended, and beyond the bounds what has ended first. */
  #dropOver(): void {
    const isTrusted = this.#isTrusted;
    const now = confirmedTimeAt(this.#context.nowMs, isTrusted);
    const isFull = (): boolean =>
      this.#kept.size - Number(this.#kept.has(SHED)) > MAX_SWEPT ||
      this.#bytes > SWEPT_SHARE * this.#context.setup.maxBytes;
    // The records of one deadline go together, or half an item could return.
    let droppedMs: number | undefined;
    for (let first = this.#ends.first; first !== undefined; first = this.#ends.first) {
      if (!hasPassed(first.priority, now) && first.priority !== droppedMs && !(isTrusted && isFull())) break;
      droppedMs = first.priority;
      this.#drop(first.key);
    }
    if (droppedMs === undefined || hasPassed(droppedMs, now)) return;
    const atMs = Math.max(droppedMs, this.#kept.get(SHED)?.atMs ?? 0);
    this.#kept.set(SHED, { table: 'bodies', key: SHED, record: undefined, atMs });
  }

  #index(name: string, swept: Swept | undefined): void {
    const bytes = swept?.record instanceof Uint8Array ? swept.record.length : 0;
    this.#bytes += bytes - (this.#sizes.get(name) ?? 0);
    if (bytes > 0) this.#sizes.set(name, bytes);
    else this.#sizes.delete(name);
    if (swept === undefined) this.#ends.delete(name);
    else this.#ends.set(name, swept.atMs);
  }

  #onChange(table: Swept['table'], key: string, record: unknown): void {
    const endMs = this.#endMs;
    if (endMs === undefined && this.#kept.size === 0) return;
    const name = `${table}/${key}`;
    // Any later change, such as a tombstone, wins over the kept record.
    if (endMs === undefined) return this.#drop(name);
    const earlier = this.#kept.get(name) ?? { table, key, record, atMs: endMs };
    this.#kept.set(name, { ...earlier, atMs: Math.max(earlier.atMs, endMs) });
  }

  #drop(name: string): void {
    const { table, key = '', record } = this.#kept.get(name) ?? {};
    const id = table === 'entries' ? (record as Entry | undefined)?.current?.id : undefined;
    const isEnded = id !== undefined && this.#context.entries.get(key)?.current?.id !== id;
    if (isEnded) this.#context.emit({ type: 'retract', id });
    this.#kept.delete(name);
  }

  get #isTrusted(): boolean {
    return this.#context.setup.isClockConfirmed?.() !== false;
  }
}
