/** One group commit: all changes that agents made in one event-loop turn. It becomes one record of the journal. */
import { concat } from '../base/util/concat.ts';
import { HearsayError } from '../base/errors.ts';
import type { PeerId } from '../base/ids.ts';
import { Slab } from '../base/util/slab.ts';
import { agentOperations, type AgentChanges, type AgentNumbers } from './agent-state-persistence.ts';
import { put, type Operation } from './database/abstract-level-operations.ts';
import { valueKey } from './database/key-layout.ts';
import type { JournalRecord } from './journal/record-format.ts';
import { eraseTag, ID_RECORD_BYTES, packSeen, writeIdRecord } from './seen/id-record.ts';
import type { EventChanges, CommitCallback, Remembered } from './store.ts';

export interface BatchPort {
  readonly numbers: AgentNumbers;
  /** Adds packed id records to the seen-set in RAM. */
  remembered(records: Uint8Array): void;
  /**
   * Returns a 16-bit hash of the id of the peer that sent a rumor. The seen-set stores it with the rumor's id, so that
   * when the set is full of recent ids, it can evict those of the peer that sent the most. See
   * seen/sender-hash-tags.ts.
   */
  tagOf(peer: PeerId | undefined): number;
}

const NONE: readonly never[] = [];
const NO_IDS = new Uint8Array(0);

/**
 * Allocates the short-lived buffers in which new entries of the seen-set are encoded. Each buffer is needed only until
 * that turn's changes are written to the journal.
 */
const slab = new Slab();

export class CommitBatch {
  readonly #port: BatchPort;
  readonly #agents = new Map<string, AgentChanges>();
  /**
   * The changes of the agent that was last added to this journal record, cached because a record usually belongs to one
   * agent.
   */
  #last: AgentChanges | undefined;
  /**
   * A journal record combines the changes of several events that agents have handled. For each such event, `done` is
   * the callback to call once the write to the journal has succeeded or failed. If the event logged rumors, `place` is
   * the index of their entry in this record's list of rumors, and otherwise it is `undefined`.
   */
  readonly #callbacks: { readonly done: CommitCallback; readonly place: number | undefined }[] = [];
  readonly #rumors: JournalRecord['rumors'][number][] = [];
  /**
   * The values that this journal record writes for the node itself, not for an agent, such as the address book. An
   * empty value deletes its key.
   */
  readonly values: Map<string, Uint8Array> = new Map();
  /**
   * The updates of the seen-set that this journal record will write, in the binary format of seen/id-record.ts. There
   * is one byte array for each agent event that changed the seen-set.
   */
  readonly #ids: Uint8Array[] = [];
  /** Callbacks that run once this journal record has been written to disk, or the write has failed. */
  readonly waiting: (() => void)[] = [];

  constructor(port: BatchPort) {
    this.#port = port;
  }

  get isEmpty(): boolean {
    return this.#callbacks.length + this.values.size === 0;
  }

  add(
    { agent, saves = NONE, timers = NONE, remember = NONE, handed, rumors = NONE }: EventChanges,
    done: CommitCallback,
  ): void {
    const mine = this.#of(agent);
    for (const { key, value } of saves) mine.saved.set(key, value);
    for (const { wire, atMs } of timers) mine.timers.set(wire, atMs);
    if (handed !== undefined) mine.handed = handed;
    const index = rumors.length > 0 ? this.#rumors.push({ agent, parts: rumors }) - 1 : undefined;
    if (remember.length > 0) this.#remember(remember, mine.number);
    this.#callbacks.push({ done, place: index });
  }

  #remember(entries: readonly Remembered[], agent: number): void {
    const bytes = slab.take(entries.length * ID_RECORD_BYTES);
    this.#ids.push(bytes);
    let at = 0;
    for (const entry of entries) {
      writeIdRecord(bytes, at, entry.id, packSeen(entry), this.#port.tagOf(entry.from), agent);
      at += ID_RECORD_BYTES;
    }
    this.#port.remembered(bytes);
    // Each id record has a hash of the peer that sent the rumor, and the seen-set in RAM has just read these hashes.
    // Before the records go to disk, erase the hash of each rumor whose sender must stay hidden, as with proxy passing,
    // since the sender could reveal the rumor's author.
    entries.forEach((entry, i) => entry.isDiscreet && eraseTag(bytes, i * ID_RECORD_BYTES));
  }

  record(): JournalRecord {
    return {
      operations: this.#operations(),
      ids: this.#ids.length > 1 ? concat(this.#ids) : (this.#ids[0] ?? NO_IDS),
      rumors: this.#rumors,
    };
  }

  /**
   * Reports the outcome of writing this record to the journal, by calling the callback of each event in it.
   * @param rumorsAt for each event that logged rumors, the position in the journal at which they were written
   */
  settle(error: Error | undefined, rumorsAt: readonly number[]): void {
    if (error === undefined) for (const agent of this.#agents.keys()) this.#port.numbers.written(agent);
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
    return operations;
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
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: 'store',
    message: `${count} events could not be written: ${reason}`,
    cause,
  });
}
