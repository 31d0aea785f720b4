/** One group commit: all changes that agents made in one event-loop turn. It becomes one record of the journal. */
import { concat } from '../base/util/concat.ts';
import { HearsayError } from '../base/errors.ts';
import type { PeerId } from '../base/ids.ts';
import { Slab } from '../base/util/slab.ts';
import { agentOperations, type AgentChanges, type AgentNumbers } from './agent-state-persistence.ts';
import { put, type Operation } from './database/abstract-level-operations.ts';
import { valueKey } from './database/key-layout.ts';
import type { JournalRecord } from './journal/record-format.ts';
import { eraseTag, ID_RECORD_BYTES, MAX_NARROW_AGENT, packSeen, widen, writeIdRecord } from './seen/id-record.ts';
import type { EventChanges, CommitCallback, Remembered } from './store.ts';

export interface BatchPort {
  readonly numbers: AgentNumbers;
  /** Adds packed id records to the seen-set in RAM, once they are on disk. */
  remembered(records: Uint8Array): void;
  /** A 16-bit hash of a rumor's sender, by which a flooded seen-set evicts fairly. */
  tagOf(peer: PeerId | undefined): number;
}

const NONE: readonly never[] = [];
const NO_IDS = new Uint8Array(0);

/** Holds the ids of batches until they are written. */
const slab = new Slab();

export class CommitBatch {
  readonly #port: BatchPort;
  readonly #agents = new Map<string, AgentChanges>();
  /** The most recently changed agent, cached because most of a batch belongs to one agent. */
  #last: AgentChanges | undefined;
  /** The callback of each appended event. `place` is the index of its rumors in `#rumors`, if it has any. */
  readonly #callbacks: { readonly done: CommitCallback; readonly place: number | undefined }[] = [];
  readonly #rumors: JournalRecord['rumors'][number][] = [];
  /** The node-wide values that this batch writes. An empty value deletes its key. */
  readonly values: Map<string, Uint8Array> = new Map();
  /** Packed id records (seen/id-record.ts): one array for each change that has any. */
  readonly #ids: Uint8Array[] = [];
  /** The same for the seen-set in RAM, which also needs the tags that must not reach the disk. */
  readonly #taggedIds: Uint8Array[] = [];
  /** Callbacks that run once this journal record has been written to disk, or the write has failed. */
  readonly waiting: (() => void)[] = [];

  #repairs: readonly Operation[] = NONE;

  /** Set if the batch has to be written and synced, even without changes. */
  needsSync = false;

  constructor(port: BatchPort) {
    this.#port = port;
  }

  get isEmpty(): boolean {
    return this.#callbacks.length + this.values.size === 0 && !this.needsSync;
  }

  get defersSync(): boolean {
    return !this.needsSync && this.values.size === 0;
  }

  add(
    { agent, saves = NONE, timers = NONE, remember = NONE, handed, rumors = NONE, defersSync }: EventChanges,
    done: CommitCallback,
  ): void {
    const mine = this.#of(agent);
    if (defersSync !== true) this.needsSync = true;
    for (const { key, value } of saves) mine.saved.set(key, value);
    for (const { wire, atMs } of timers) mine.timers.set(wire, atMs);
    if (handed !== undefined) mine.handed = handed;
    const index = rumors.length > 0 ? this.#rumors.push({ agent, parts: rumors }) - 1 : undefined;
    if (remember.length > 0) this.#remember(remember, mine.number);
    this.#callbacks.push({ done, place: index });
  }

  /** Adds finished operations, which precede all other changes of the batch. */
  addRepairs(operations: readonly Operation[], done: CommitCallback): void {
    this.#repairs = operations;
    this.needsSync = true;
    this.#callbacks.push({ done, place: undefined });
  }

  #remember(entries: readonly Remembered[], agent: number): void {
    const bytes = slab.take(entries.length * ID_RECORD_BYTES);
    this.#ids.push(bytes);
    let at = 0;
    for (const entry of entries) {
      writeIdRecord(bytes, at, entry.id, packSeen(entry), this.#port.tagOf(entry.from), agent);
      at += ID_RECORD_BYTES;
    }
    const isWide = agent > MAX_NARROW_AGENT;
    const hasDiscreet = entries.some(({ isDiscreet }) => isDiscreet);
    this.#taggedIds.push(isWide || hasDiscreet ? bytes.slice() : bytes);
    if (isWide) entries.forEach((_, i) => widen(bytes, i * ID_RECORD_BYTES, agent));
    else if (hasDiscreet) entries.forEach((entry, i) => entry.isDiscreet && eraseTag(bytes, i * ID_RECORD_BYTES));
  }

  record(): JournalRecord {
    return {
      operations: this.#operations(),
      ids: this.#ids.length > 1 ? concat(this.#ids) : (this.#ids[0] ?? NO_IDS),
      rumors: this.#rumors,
    };
  }

  /** Calls every commit callback. @param rumorsAt the positions of the rumors, as the journal returned them */
  settle(error: Error | undefined, rumorsAt: readonly number[]): void {
    if (error === undefined) {
      for (const agent of this.#agents.keys()) this.#port.numbers.written(agent);
      for (const records of this.#taggedIds) this.#port.remembered(records);
    }
    for (const { done, place: index } of this.#callbacks) {
      try {
        done(error, index === undefined ? undefined : rumorsAt[index]);
      } catch (thrown) {
        // The other callbacks must still run, so the error is rethrown later as an uncaught exception.
        queueMicrotask(() => {
          throw thrown;
        });
      }
    }
    for (const resolve of this.waiting) resolve();
  }

  get size(): number {
    return this.#callbacks.length;
  }

  #operations(): Operation[] {
    const operations = agentOperations(this.#agents.values(), this.#port.numbers);
    for (const [key, value] of this.values)
      operations.push(value.length === 0 ? { type: 'del', key: valueKey(key) } : put(valueKey(key), value));
    return this.#repairs.length === 0 ? operations : [...this.#repairs, ...operations];
  }

  #of(agent: string): AgentChanges {
    if (this.#last?.agent === agent) return this.#last;
    let changes = this.#agents.get(agent);
    if (changes === undefined)
      this.#agents.set(
        agent,
        (changes = {
          agent,
          number: this.#port.numbers.of(agent),
          saved: new Map(),
          timers: new Map(),
          handed: undefined,
        }),
      );
    this.#last = changes;
    return changes;
  }
}

export function notWritten(count: number, cause: unknown): HearsayError {
  const reason = cause instanceof Error ? cause.message || cause.name : String(cause);
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `${count} events could not be written: ${reason}`,
    cause,
  });
}
