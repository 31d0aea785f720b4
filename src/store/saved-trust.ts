/**
 * A copy in RAM of the saved values that decide whom the node trusts: the pals agent's friends, labels, blocks and
 * invites, each app's gossip config, and the members of its groups. Without one of them, an earlier value or a default
 * in the code would apply, which may tell more people. It refills a database that a browser has wiped, and feeds the
 * copy on disk.
 */
import { assert } from '../base/errors.ts';
import { UNCONFIRMED } from '../base/unconfirmed-trust.ts';
import { wipedMarker, type AgentNumbers } from './agent-state-persistence.ts';
import { put, type Operation } from './database/abstract-level-operations.ts';
import { agentKey, agentOf, AgentPart, endsLike, isKeyOf, savedName } from './database/key-layout.ts';
import type { CommitBatch } from './commit-batch.ts';
import type { Journal, Written } from './journal/journal-interface.ts';
import type { JournalRecord } from './journal/record-format.ts';
import { GROUPS, markGroupsRestored, SavedMembership } from './saved-membership.ts';
import type { CommitCallback } from './store.ts';
import type { TrustCopy } from './trust-copy.ts';
import { nameOf } from './journal/write-behind.ts';

/** The saved values of marks/saved-gossip-config.ts, which the store may not import. */
const CONFIGS = ['/~/gossip/config', '/~/gossip/versions'];
const PALS = 'pals';
/** The pals agent's values whose absence widens trust, and those whose absence admits nobody. */
const LIMITS = ['/blocked/', '/forgotten/', UNCONFIRMED];
const GRANTS = ['/pal/', '/invite/', '/unblocked/'];
const CBOR_TRUE = 0xf5;

/** A store that has read its database and replayed its journal. */
interface LoadedStore {
  readonly incarnation: string;
  /** The database had all changes before this position of the journal. */
  readonly checkpoint: number;
  readonly journal: Pick<Journal, 'end' | 'syncedEnd'>;
  /** Takes an entry into the store's RAM, as if the start had found it. */
  load(key: Uint8Array, value: Uint8Array | undefined): void;
  commit(operations: readonly Operation[], done: CommitCallback): void;
}

export class SavedTrust {
  readonly #mayBeConfig = endsLike(CONFIGS);
  readonly #membership = new SavedMembership();
  readonly #isOfPals = isKeyOf(PALS);
  readonly #numbers: AgentNumbers;
  readonly #entries = new Map<string, Operation>();
  readonly #replayedAt = new Map<string, number>();
  /** `end` is that of the journal as the start found it. */
  #store: (LoadedStore & { readonly end: number }) | undefined;
  #disk: { readonly copy: TrustCopy; readonly journal: LoadedStore['journal'] } | undefined;

  constructor(numbers: AgentNumbers) {
    this.#numbers = numbers;
  }

  /** Whether damage may have widened trust, at this start or an earlier one, and the user has not confirmed it. */
  get isLost(): boolean {
    return this.#entries.has(nameOf(unconfirmed().key));
  }

  /**
   * @param value with its checksum, or `undefined` for a deletion
   * @param position that of the journal's record, if the start replays the change
   */
  note(key: Uint8Array, value: Uint8Array | undefined, position?: number): void {
    if (!this.#covers(key)) return;
    if (position !== undefined) this.#replayedAt.set(nameOf(key), position);
    if (value === undefined) this.#entries.delete(nameOf(key));
    else this.#entries.set(nameOf(key), { type: 'put', key: new Uint8Array(key), value: new Uint8Array(value) });
  }

  loaded(store: LoadedStore): void {
    this.#store = { ...store, end: store.journal.end };
  }

  /**
   * Restores the trust that the database has lost, and from now on writes each change of it to `copy`, too. Call it
   * once, before any agent runs.
   * @returns the number of restored entries
   */
  async recover(copy: TrustCopy | undefined, wasDamaged: boolean): Promise<number> {
    const store = this.#store;
    assert(store !== undefined, 'the store is loaded');
    const { incarnation, checkpoint, end, journal } = store;
    const isEmpty = this.#numbers.names.length === 0;
    const loaded = { incarnation, entries: this.#entries, replayedAt: this.#replayedAt, end, isEmpty, wasDamaged };
    // Without a copy, the database still has all that lay in the journal before the checkpoint.
    const withoutCopy = { repairs: [], isLost: wasDamaged && (isEmpty || checkpoint === 0 || end > checkpoint) };
    const { repairs, isLost } = copy?.recover(loaded) ?? withoutCopy;
    const changes = isLost ? [...repairs, unconfirmed()] : repairs;
    // The database must list each agent that has trust, or the agent's start would not read it.
    const unlisted = agentsOf([...this.#entries.values(), ...changes]).filter((agent) => !this.#numbers.knows(agent));
    const operations = [...changes, ...unlisted.map((agent) => wipedMarker(agent, this.#numbers))];
    const mayLackMessages = copy !== undefined && (wasDamaged || repairs.length > 0);
    if (mayLackMessages && this.#numbers.knows(GROUPS)) operations.push(markGroupsRestored());
    for (const one of operations) store.load(one.key, valueOf(one));
    if (operations.length > 0)
      await new Promise<void>((resolve, reject) =>
        store.commit(operations, (error) => (error === undefined ? resolve() : reject(error))),
      );
    await copy?.write(changes, this.#entries, journal.syncedEnd);
    this.#disk = copy && { copy, journal };
    this.#replayedAt.clear();
    return repairs.length;
  }

  /**
   * Wraps the callback of a record's write, so that a change of trust counts as written only once the second copy has
   * it, too. Such a batch is synced at once, since the copy must never be ahead of the synced journal.
   */
  afterCopying({ operations }: JournalRecord, batch: Pick<CommitBatch, 'needsSync'>, written: Written): Written {
    const changes = operations.filter(({ key }) => this.#covers(key));
    if (changes.length === 0) return written;
    batch.needsSync = true;
    return (error, rumorsAt) => {
      if (error !== undefined) return written(error, rumorsAt);
      for (const one of changes) this.note(one.key, valueOf(one));
      const copying = this.#disk?.copy.write(changes, this.#entries, this.#disk.journal.end);
      if (copying === undefined) written(undefined, rumorsAt);
      else void copying.then(() => written(undefined, rumorsAt));
    };
  }

  /** The operations that refill a wiped database. */
  refill(): readonly Operation[] {
    const puts = [...this.#entries.values()];
    return [...puts, ...agentsOf(puts).map((agent) => wipedMarker(agent, this.#numbers))];
  }

  close(): Promise<void> | undefined {
    return this.#disk?.copy.close(this.#entries, this.#disk.journal.end);
  }

  #covers(key: Uint8Array): boolean {
    const isOfPals = this.#isOfPals(key);
    if (!isOfPals && !this.#mayBeConfig(key)) return this.#membership.covers(key);
    return isLimit(key) || (isOfPals && GRANTS.some((prefix) => savedName(key).startsWith(prefix)));
  }
}

function valueOf(operation: Operation): Uint8Array | undefined {
  return operation.type === 'put' ? operation.value : undefined;
}

/** Whether the key is that of a block, a config or {@link UNCONFIRMED}. */
export function isLimit(key: Uint8Array): boolean {
  return isConfig(key) || (LIMITS.some((prefix) => savedName(key).startsWith(prefix)) && agentOf(key) === PALS);
}

export function isConfig(key: Uint8Array): boolean {
  return CONFIGS.includes(savedName(key));
}

function unconfirmed(): Operation {
  return put(agentKey(PALS, AgentPart.saved, UNCONFIRMED), Uint8Array.of(CBOR_TRUE));
}

function agentsOf(puts: readonly Operation[]): readonly string[] {
  return [...new Set(puts.map(({ key }) => agentOf(key)))];
}
