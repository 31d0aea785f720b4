/** Reads and deletes, page by page, the saved values of an agent that no longer runs. They need not fit in RAM. */
import { put, type Operation } from '../../../../../store/database/abstract-level-operations.ts';
import { compactable, KEYS } from '../../../../../store/database/disk-space-reclaimer.ts';
import { agentKey, agentPart, AgentPart, isKeyOf } from '../../../../../store/database/key-layout.ts';
import { nameOf } from '../../../../../store/journal/write-behind.ts';
import type { Store } from '../../../../../store/store.ts';
import { notWritable, readPage, writeBatch } from '../../../../../store/keeper/direct-access.ts';
import type { Entry, KeyRange } from '../../../../../store/keeper/keeper-database.ts';

/** Outlasts all other values, so that a start after a crash finds that their purge has yet to be requested. */
const LAST_VALUE = 'retired';
/** Keeps a record of the journal small. */
const DELETIONS_AT_ONCE = 4_096;
const CBOR_TRUE = 0xf5;

export class RetiredValues {
  readonly #store: Store;
  readonly #agent: string;

  constructor(store: Store, agent: string) {
    this.#store = store;
    this.#agent = agent;
  }

  /** @returns whether the agent has any value. If so, call {@link finish} after deleting all */
  async begin(): Promise<boolean> {
    const { direct } = this.#store;
    // The start has moved the journal's changes to the database, unless the disk was full.
    const pending = await direct.behind.read((changes) => Promise.resolve([...changes.keys()]));
    const isPending = pending.some((key) => key.startsWith(nameOf(this.#keyOf(''))));
    if (!isPending && (await this.range('', '~')).length === 0) return false;
    await writeBatch(direct, () => [put(this.#keyOf(LAST_VALUE), Uint8Array.of(CBOR_TRUE))]);
    await direct.behind.flush();
    if (direct.behind.hasFailed) throw notWritable(new Error('the journal cannot be applied'));
    return true;
  }

  async range(from: string, to: string): Promise<readonly Entry[]> {
    const page = await readPage(this.#store.direct, this.#keyOf(from), this.#keyOf(to));
    return page.map(([key, value]) => [agentPart(this.#agent, key).name, value]);
  }

  delete(names: readonly string[]): Promise<void> {
    return writeBatch(this.#store.direct, () => names.map((name) => ({ type: 'del', key: this.#keyOf(name) })));
  }

  /** Frees the disk space of the deleted values in a range. */
  async reclaim([from, to]: KeyRange): Promise<void> {
    await compactable(this.#store.direct.db)?.compactRange(this.#keyOf(from), this.#keyOf(to), KEYS);
  }

  /** Has the store purge the deleted values from its journal and tables. */
  async finish(): Promise<void> {
    // A purge zeroes a value in the journal only if the journal has its deletion, too.
    const names = await this.#namesInJournal();
    while (names.length > 0) await this.#appendDeletions(names.splice(-DELETIONS_AT_ONCE), false);
    await this.#appendDeletions([LAST_VALUE], true);
  }

  async #namesInJournal(): Promise<string[]> {
    const names = new Set<string>();
    const isOurs = isKeyOf(this.#agent);
    const operation = ({ type, key }: Operation): void => {
      if (type === 'put' && isOurs(key)) names.add(agentPart(this.#agent, key).name);
    };
    await this.#store.direct.journal.scan(() => ({ operation, rumors: () => undefined }));
    return [...names];
  }

  #appendDeletions(names: readonly string[], isErasure: boolean): Promise<void> {
    const changes = { agent: this.#agent, saves: names.map((key) => ({ key, value: undefined })), isErasure };
    return new Promise((resolve, reject) =>
      this.#store.append(changes, (error) => (error === undefined ? resolve() : reject(error))),
    );
  }

  #keyOf(name: string): Uint8Array {
    return agentKey(this.#agent, AgentPart.saved, name);
  }
}
