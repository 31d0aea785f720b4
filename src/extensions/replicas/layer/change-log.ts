/**
 * The call log since a checkpoint, followed by own changes that are not logged yet, as a hash chain. The log's replays
 * only relink it. A replica then finds by hash what it has applied already, so the app sees no replay it does not need.
 */
import { hash } from './values.ts';

export interface Change {
  /** Random. The author knows its pending change in the log by it. */
  readonly id: string;
  readonly text: string;
}

export interface Entry<C> {
  /** A hash of all changes up to here. */
  readonly history: string;
  /** Absent where the chain begins: at a checkpoint, at a cut, or before the first change. */
  readonly previous?: Entry<C>;
  readonly change?: C;
  readonly snapshot?: unknown;
}

export const ORIGIN: Entry<never> = { history: '' };

export class ChangeLog<C extends Change> {
  /** The end of the log, which may be out of order, or in the middle of a replay. */
  staged: Entry<C> = ORIGIN;
  /** The end of the log when it was last in order. */
  ordered: Entry<C> = ORIGIN;
  /** The entry that the app may see. It is {@link ordered}, unless the log {@link isBehind}. */
  settled: Entry<C> = ORIGIN;
  #pending = new Map<string, C>();
  readonly #echoes = new Set<string>();
  /** The chain of pending changes. `undefined` if it has to be linked again. */
  #ahead: { tip: Entry<C>; readonly histories: Map<string, string> } | undefined;

  /** Whether the replica is still working towards the end of the log. */
  get isBehind(): boolean {
    return false;
  }

  get pendingCount(): number {
    return this.#pending.size;
  }

  /** The settled log with the pending changes on top. */
  get tip(): Entry<C> {
    if (this.#pending.size === 0) return this.settled;
    if (this.#ahead === undefined) {
      this.#ahead = { tip: this.settled, histories: new Map() };
      for (const change of this.#pending.values()) this.#extend(change);
    }
    return this.#ahead.tip;
  }

  /** Begins the staged chain anew. */
  rewind(to: Entry<C>): void {
    this.staged = to;
    this.#ahead = undefined;
  }

  /** Forgets the entries before the staged one. Only a replica that has applied them can go on from there. */
  cut(): void {
    const { history, change } = this.staged;
    if (change !== undefined) this.staged = { history, change };
  }

  append(change: C): void {
    this.staged = link(this.staged, change);
    if (this.#pending.has(change.id)) this.#echoes.add(change.id);
  }

  settle(): void {
    const last = [...this.#echoes].at(-1) ?? '';
    if ((this.#ahead?.histories.get(last) ?? this.settled.history) !== this.staged.history) this.#ahead = undefined;
    for (const id of this.#echoes) this.#pending.delete(id);
    this.#echoes.clear();
    this.ordered = this.staged;
    this.settled = this.staged;
    if (this.#pending.size === 0) this.#ahead = undefined;
  }

  /** Settles at an entry beside the staged chain, which has the `logged` changes. */
  settleAt(entry: Entry<C>, logged: readonly Change[] = []): void {
    for (const { id } of logged) this.#pending.delete(id);
    this.settled = entry;
    this.#ahead = undefined;
  }

  propose(change: C): void {
    this.#pending.set(change.id, change);
    this.#extend(change);
  }

  /** Puts back changes that the log had shown, and then failed to write. */
  proposeFirst(changes: readonly C[]): void {
    this.#pending = new Map([...changes.map((change) => [change.id, change] as const), ...this.#pending]);
    this.#ahead = undefined;
  }

  withdraw({ id }: Pick<Change, 'id'>): void {
    this.#pending.delete(id);
    this.#ahead = undefined;
  }

  #extend(change: C): void {
    if (this.#ahead === undefined) return;
    this.#ahead.tip = link(this.#ahead.tip, change);
    this.#ahead.histories.set(change.id, this.#ahead.tip.history);
  }
}

export function link<C extends Change>(previous: Entry<C>, change: C): Entry<C> {
  return { history: hash(`${previous.history} ${change.id} ${change.text}`), previous, change };
}

/** The entries up to `end`, from the newest one that `isKnown`, or else from the beginning of the chain. */
export function pathTo<C>(end: Entry<C>, isKnown: (history: string) => boolean): { from: Entry<C>; rest: Entry<C>[] } {
  const rest: Entry<C>[] = [];
  let from = end;
  for (; from.previous !== undefined && !isKnown(from.history); from = from.previous) rest.push(from);
  return { from, rest: rest.reverse() };
}
