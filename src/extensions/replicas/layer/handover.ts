/**
 * Decides at the start of an agent which unconfirmed calls it writes, so that each reaches the log once. A call may be
 * on disk although its write failed, and another tab may have taken it from the stash.
 */
import type { StoredCall } from '../object/layer.ts';
import type { Change } from './change-log.ts';
import type { Replica } from './replica.ts';
import type { LogCall } from '../../../base/unsaved.ts';

export class Handover {
  /** The changes that another tab saves, by id. */
  readonly #disowned = new Set<string>();
  /** During a start: the calls from before it, and whether its replay has shown them. */
  #isLogged = new Map<string, boolean>();
  #own: readonly LogCall[] = [];
  #inherited: readonly LogCall[] = [];
  #isSearched = false;

  disown(calls: readonly LogCall[]): void {
    for (const call of calls) this.#disowned.add(idOf(call));
  }

  ownOf(calls: readonly LogCall[]): readonly LogCall[] {
    return calls.filter((call) => !this.#disowned.has(idOf(call)));
  }

  begin(own: readonly LogCall[], inherited: readonly LogCall[]): void {
    this.#isLogged = new Map([...own, ...inherited].map(([, data]) => [keyOf(data), false]));
    this.#own = own;
    this.#inherited = inherited;
    this.#isSearched = false;
  }

  /** Adds the backup of held edits. Another copy of its change goes first, since that may have later edits. */
  recover(backup: readonly LogCall[]): void {
    const known = new Set([...this.#own, ...this.#inherited].map(idOf));
    const calls = backup.filter((call) => !known.has(idOf(call)) && !this.#disowned.has(idOf(call)));
    this.begin(this.#own, [...calls, ...this.#inherited]);
  }

  replayed(data: unknown): void {
    if (this.#isLogged.size > 0 && this.#isLogged.has(keyOf(data))) this.#isLogged.set(keyOf(data), true);
  }

  /**
   * Looks for the calls that the replay has not shown, since it began at a checkpoint that may have them.
   * @param hasFailedWrite whether own calls may be in the log. Otherwise only inherited ones may
   */
  search(log: () => Iterable<StoredCall | undefined>, hasFailedWrite: boolean): void {
    const keys = hasFailedWrite ? [...this.#isLogged.keys()] : this.#inherited.map(([, data]) => keyOf(data));
    if (this.#isSearched || keys.every((key) => this.#isLogged.get(key))) return;
    for (const call of log()) if (call !== undefined) this.replayed(call[0]);
    this.#isSearched = true;
  }

  /** After the start's replay: shows the own changes that the log lacks, and no others. */
  reconcile(own: readonly LogCall[], replica: Replica): void {
    if (this.#isLogged.size + this.#disowned.size === 0) return;
    for (const id of this.#disowned) replica.log.withdraw({ id });
    const lacking = byChange(own.filter((call) => !this.#isDone(call)));
    replica.log.proposeFirst(lacking.flatMap((calls): Change | [] => replica.changeOf(calls) ?? []));
  }

  /** @returns the own calls that need no write, and the inherited changes that do */
  end(own: readonly LogCall[]): { readonly done: readonly LogCall[]; readonly adopted: readonly LogCall[][] } {
    const done = own.filter((call) => this.#isDone(call));
    const kept = new Set(own.filter((call) => !this.#isDone(call)).map(([, data]) => keyOf(data)));
    const lacking = new Map(this.#inherited.map((call) => [keyOf(call[1]), call]));
    for (const key of lacking.keys()) if (kept.has(key) || this.#isLogged.get(key) === true) lacking.delete(key);
    this.#disowned.clear();
    this.begin([], []);
    return { done, adopted: byChange([...lacking.values()]) };
  }

  #isDone(call: LogCall): boolean {
    return this.#disowned.has(idOf(call)) || this.#isLogged.get(keyOf(call[1])) === true;
  }
}

/** The id of the call's change. */
export function idOf([, data]: LogCall): string {
  return String((Object(data) as { readonly id?: unknown }).id);
}

/** The id of a change, and the number of its part. */
function keyOf(data: unknown): string {
  const { id, at } = Object(data) as { readonly id?: unknown; readonly at?: unknown };
  return JSON.stringify([id, at]);
}

export function byChange(calls: readonly LogCall[]): LogCall[][] {
  const changes = new Map<string, LogCall[]>();
  for (const call of calls) if (changes.get(idOf(call))?.push(call) === undefined) changes.set(idOf(call), [call]);
  return [...changes.values()];
}
