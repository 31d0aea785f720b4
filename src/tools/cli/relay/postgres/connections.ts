/**
 * The connections to PostgreSQL, with a bound on every wait. They use no named statement and no session setting, so
 * they also work through a pooler in transaction mode.
 */
import { Socket } from 'node:net';
import type { Client, ClientConfig, default as Pg, Pool } from 'pg';
import { HearsayError } from '../../../../base/errors.ts';

const POOL_SIZE = 8;
/** Queries that may wait for a connection (our choice: two for each user of a full relay). */
export const MAX_QUEUED = 4_096;
/** Covers both the wait for a pooled connection and the opening of a new one. */
const CONNECT_TIMEOUT_MS = 5_000;
const QUERY_TIMEOUT_MS = 10_000;
/** Each of these in a URL overrides the option `ssl`. */
const TLS_PARAMETERS = /(?<=[?&])ssl(mode|cert|key|rootcert|negotiation)?=[^&]*/g;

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
  readonly #pg: typeof Pg;
  readonly #config: ClientConfig;
  readonly #pool: Pool;
  readonly #sockets = new Set<Socket>();
  /** Rejects each unanswered query. A pool that ends leaves those in its queue pending. */
  readonly #unanswered = new Set<(error: Error) => void>();

  constructor(pg: typeof Pg, url: string) {
    this.#pg = pg;
    this.#config = {
      ...withCertificatesRead(pg, url),
      fallback_application_name: 'hearsay',
      connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
      query_timeout: QUERY_TIMEOUT_MS,
      stream: () => this.#newSocket(),
    };
    this.#pool = new pg.Pool({ ...this.#config, max: POOL_SIZE });
    // The pool drops an idle connection that breaks, and the next query reports the cause.
    this.#pool.on('error', () => undefined);
  }

  get queued(): number {
    return this.#pool.waitingCount;
  }

  get isClosed(): boolean {
    return this.#pool.ending;
  }

  /** @throws HearsayError `HEARSAY_STORE_FAILED`. The statement may have been applied nevertheless. */
  async query<Row extends unknown[]>(text: string, ...values: unknown[]): Promise<Row[]> {
    if (this.queued >= MAX_QUEUED) throw failure(new Error(`it is too slow, and ${MAX_QUEUED} queries wait`));
    try {
      return await new Promise((resolve, reject) => {
        const result = this.#pool.query<Row>({ text, values, rowMode: 'array' });
        this.#unanswered.add(reject);
        void result.then(({ rows }) => resolve(rows), reject).finally(() => this.#unanswered.delete(reject));
      });
    } catch (error) {
      throw failure(error as Error);
    }
  }

  /** A client outside the pool, not yet connected. */
  newClient(): Client {
    return new this.#pg.Client(this.#config);
  }

  /** Waits for nothing, since the server may never answer. */
  close(): void {
    if (this.isClosed) return;
    void this.#pool.end();
    for (const reject of this.#unanswered) reject(new Error('the relay is stopping'));
    // Idle connections send their Terminate first, or the server would log each as broken.
    setImmediate(() => this.#sockets.forEach((socket) => socket.destroy()));
  }

  #newSocket(): Socket {
    const socket = new Socket();
    this.#sockets.add(socket);
    return socket.once('close', () => this.#sockets.delete(socket));
  }
}

/**
 * `pg` reads the files that a URL names for each new connection. If that fails, as it does without a free file
 * descriptor, the pool throws where nobody can catch it.
 */
function withCertificatesRead(pg: typeof Pg, url: string): ClientConfig {
  try {
    const { ssl } = new pg.Client(url);
    return { ssl, connectionString: url.replace(/\?.*/, (query) => query.replace(TLS_PARAMETERS, '')) };
  } catch (error) {
    throw failure(error as Error);
  }
}

/** Takes only the text of the cause: `pg` may attach its client, with the password, to an error. */
function failure({ message, code }: NodeJS.ErrnoException): HearsayError {
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: '--database',
    // For a host with several addresses, Node throws an AggregateError without a message.
    message: `The PostgreSQL of --database failed: ${message || code}.`,
    value: code,
  });
}
