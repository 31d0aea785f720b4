/** A keeper's storage in PostgreSQL, which any number of instances share. */
import { HearsayError } from '../../../../base/errors.ts';
import {
  PAGE_BYTES,
  PAGE_ENTRIES,
  type Commit,
  type Entry,
  type KeeperDatabase,
} from '../../../../store/keeper/keeper-database.ts';
import { Connections, loadPg, type ConnectionOptions } from './connections.ts';
import { Hints } from './hints.ts';
import { COMMIT, CREATE_SCHEMA, GET, RANGE, READ_VERSION, SCHEMA_VERSION } from './sql.ts';

export interface PostgresOptions extends ConnectionOptions {
  /** Closes the database, also while it opens. */
  readonly signal?: AbortSignal;
  /** Called if LISTEN succeeds and yet no hints arrive, as behind a pooler in transaction mode. */
  readonly onDeaf?: () => void;
  /** Fails on a database without a relay's tables, in place of creating them. */
  readonly mustExist?: boolean;
}

export class PostgresDatabase implements KeeperDatabase {
  readonly #connections: Connections;
  readonly #hints: Hints;
  readonly #listeners: ((guard: string) => void)[] = [];

  /** @throws HearsayError `HEARSAY_NOT_SUPPORTED` without `pg`, `HEARSAY_STORE_FAILED`, `HEARSAY_NEWER_SCHEMA` */
  static async open(
    url: string,
    { signal, onDeaf, mustExist = false, ...options }: PostgresOptions = {},
  ): Promise<PostgresDatabase> {
    const database = new PostgresDatabase(new Connections(await loadPg(), url, options), () => onDeaf?.());
    signal?.addEventListener('abort', () => void database.close());
    try {
      signal?.throwIfAborted();
      if (!mustExist) await database.#connections.query(CREATE_SCHEMA);
      await database.#checkVersion();
    } catch (error) {
      await database.close();
      throw error;
    }
    void database.#hints.listen();
    return database;
  }

  private constructor(connections: Connections, onDeaf: () => void) {
    this.#connections = connections;
    this.#hints = new Hints(connections, (guard) => this.#listeners.forEach((listener) => listener(guard)), onDeaf);
  }

  /** The queries that wait for a connection. */
  get queued(): number {
    return this.#connections.queued;
  }

  get isListening(): boolean {
    return this.#hints.isListening;
  }

  async get(keys: readonly string[]): Promise<readonly (Uint8Array | undefined)[]> {
    const found = new Map(await this.#entries(GET, keys));
    return keys.map((key) => found.get(key));
  }

  range(from: string, to: string, pageBytes: number = PAGE_BYTES): Promise<readonly Entry[]> {
    return this.#entries(RANGE, from, to, PAGE_ENTRIES, pageBytes);
  }

  async commit({ guard, was, clears = [], puts = [], adds = [] }: Commit): Promise<boolean> {
    const columns = [clears, puts, adds].flatMap((pairs) => [
      pairs.map(([key]) => key),
      pairs.map(([, value]) => value),
    ]);
    const [row] = await this.#connections.query<[boolean]>(COMMIT, guard, was, ...columns);
    const isApplied = row?.[0] === true;
    if (isApplied) this.#hints.send(guard);
    return isApplied;
  }

  onHint(listener: (guard: string) => void): void {
    this.#listeners.push(listener);
  }

  /** Rejects the calls that are under way. */
  async close(): Promise<void> {
    this.#hints.hangUp();
    this.#connections.close();
  }

  async #entries(statement: string, ...values: unknown[]): Promise<readonly Entry[]> {
    const rows = await this.#connections.query<[string, Buffer]>(statement, ...values);
    return rows.map(([key, value]) => [key, new Uint8Array(value.buffer, value.byteOffset, value.length)]);
  }

  async #checkVersion(): Promise<void> {
    const [row] = await this.#connections.query<[number]>(READ_VERSION);
    const version = row?.[0];
    if (version === SCHEMA_VERSION) return;
    if (version === undefined) {
      const message = 'The table hearsay_relay_schema is empty. Restore the whole dump before you start the relay.';
      throw new HearsayError('HEARSAY_STORE_FAILED', { field: '--database', message });
    }
    const message = `The database has schema ${version}, and this release knows ${SCHEMA_VERSION}. Update hearsay.`;
    throw new HearsayError('HEARSAY_NEWER_SCHEMA', { field: '--database', message, value: version });
  }
}
