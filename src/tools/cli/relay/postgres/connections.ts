/**
 * The connections to PostgreSQL, with a bound on every wait. They use no named statement and no session setting, so
 * they also work through a pooler in transaction mode.
 */
import { Socket } from 'node:net';
import type { Client, ClientConfig, Connection, default as Pg, QueryArrayResult } from 'pg';
import { HearsayError } from '../../../../base/errors.ts';
import { failure, TOO_MANY_CONNECTIONS } from './failure.ts';
import { logIn, type LoginRules } from './login.ts';
import { Pool } from './pool.ts';
import { LIMIT_STATEMENT, STATEMENT_TIMEOUT_MS } from './sql.ts';
import { settingsIn } from './url.ts';

const POOL_SIZE = 8;
/** Queries that may wait for a connection (our choice: two for each user of a full relay). */
export const MAX_QUEUED = 4_096;
const CONNECT_TIMEOUT_MS = 5_000;
/** Later than the server's limit: a session that the client abandons runs on until its statement ends. */
const QUERY_TIMEOUT_MS = STATEMENT_TIMEOUT_MS + 1_000;
/** The codes of a statement and of a lock that timed out. After any other error, the primary may have moved. */
const TIMED_OUT = ['57014', '55P03'];

export interface ConnectionOptions {
  readonly poolSize?: number | undefined;
  /** Called when the server refuses a connection for its limit. */
  readonly onLimit?: () => void;
}

/** @throws HearsayError `HEARSAY_NOT_SUPPORTED` */
export async function loadPg(): Promise<typeof Pg> {
  try {
    return (await import('pg')).default;
  } catch (cause) {
    const message = '--database needs the package pg. Run `npm install pg` where hearsay is installed.';
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: '--database', message, value: 'pg', cause });
  }
}

export class Connections {
  isClosed = false;
  readonly #pg: typeof Pg;
  readonly #config: ClientConfig;
  readonly #rules: LoginRules;
  readonly #pool: Pool;
  readonly #onLimit: (() => void) | undefined;
  readonly #sockets = new Set<Socket>();

  /** @throws HearsayError `HEARSAY_STORE_FAILED` */
  constructor(pg: typeof Pg, url: string, { poolSize = POOL_SIZE, onLimit }: ConnectionOptions) {
    this.#pg = pg;
    this.#onLimit = onLimit;
    try {
      const { config, rules } = settingsIn(pg, url);
      this.#rules = rules;
      this.#config = {
        ...config,
        fallback_application_name: 'hearsay',
        connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
        query_timeout: QUERY_TIMEOUT_MS,
        stream: () => this.#newSocket(),
      };
    } catch (error) {
      throw failure(error as Error);
    }
    this.#pool = new Pool(() => this.#connect(), poolSize);
  }

  get queued(): number {
    return this.#pool.waiting;
  }

  /** @throws HearsayError `HEARSAY_STORE_FAILED`. The statement may have been applied nevertheless. */
  async query<Row extends unknown[]>(text: string, ...values: unknown[]): Promise<Row[]> {
    if (this.queued >= MAX_QUEUED) throw failure(new Error(`it is too slow, and ${MAX_QUEUED} queries wait`));
    let client: Client | undefined;
    try {
      client = await this.#pool.acquire();
      const rows = await this.#runLimited<Row>(client, text, values);
      this.#pool.release(client);
      return rows;
    } catch (error) {
      if (client !== undefined && TIMED_OUT.includes(codeOf(error))) this.#pool.release(client);
      else if (client !== undefined) this.#pool.discard(client);
      throw failure(this.isClosed ? stopping() : (error as Error));
    }
  }

  /** Opens a connection outside the pool. At the server's limit, the pool makes room for the next attempt. */
  async connectAside(): Promise<Client> {
    try {
      return await this.#connect();
    } catch (error) {
      if (codeOf(error) === TOO_MANY_CONNECTIONS) this.#pool.makeRoom();
      throw error;
    }
  }

  /** Waits for nothing, since the server may never answer. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#pool.close(stopping());
    // Idle connections send their Terminate first, or the server would log each as broken.
    setImmediate(() => this.#sockets.forEach((socket) => socket.destroy()));
  }

  async #connect(): Promise<Client> {
    const client = new this.#pg.Client(this.#config);
    // An error without a listener would end the process.
    client.on('error', () => undefined);
    try {
      await logIn(client, this.#rules);
      return client;
    } catch (error) {
      if (codeOf(error) === TOO_MANY_CONNECTIONS) this.#onLimit?.();
      throw error;
    }
  }

  /** Sends the time limit and the statement before one Sync, so that they share a round trip and a transaction. */
  #runLimited<Row extends unknown[]>(client: Client, text: string, values: unknown[]): Promise<Row[]> {
    return new Promise((resolve, reject) => {
      const config = { text, values, rowMode: 'array', queryMode: 'extended' };
      const query = new this.#pg.Query(config, (error, results) => {
        if (error) reject(error);
        else resolve((results as unknown as [unknown, QueryArrayResult<Row>])[1].rows);
      });
      const submit = query.submit.bind(query);
      query.submit = (connection: Connection): void => {
        connection.stream.cork();
        connection.parse({ name: '', text: LIMIT_STATEMENT, types: [] }, true);
        connection.bind({}, true);
        connection.execute({}, true);
        submit(connection);
        connection.stream.uncork();
      };
      client.query(query);
    });
  }

  #newSocket(): Socket {
    const socket = new Socket();
    this.#sockets.add(socket);
    return socket.once('close', () => this.#sockets.delete(socket));
  }
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}

function stopping(): Error {
  return new Error('the relay is stopping');
}
