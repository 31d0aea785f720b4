/**
 * Tells the other instances which keys have changed, by LISTEN and NOTIFY. A hint may be lost: its readers also poll.
 * A notification is a JSON array of the sender's id and the keys.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from 'pg';
import { backoff } from '../../../../base/util/backoff.ts';
import type { Connections } from './connections.ts';

const CHANNEL = 'hearsay_relay';
/** PostgreSQL refuses a payload of 8,000 bytes. This leaves room for the sender's id. */
const MAX_KEYS_BYTES = 7_900;
const MAX_UNSENT = 4_096;
const BATCH_MS = 10;
/** A listening connection that hears nothing for this long, not even the instance's own probe, is replaced. */
const PROBE_MS = 5_000;
const RETRY_MS = { first: 1_000, max: 600_000 };

export class Hints {
  /** Whether notifications have arrived on the current connection. */
  isListening = false;
  readonly #connections: Connections;
  readonly #onHint: (key: string) => void;
  readonly #onDeaf: () => void;
  readonly #id = randomUUID();
  /** Only probes go here. A pooler in transaction mode strands a LISTEN, and warns of each notification for it. */
  readonly #ownChannel = `${CHANNEL}_${this.#id.replaceAll('-', '')}`;
  readonly #unsent = new Set<string>();
  #isSending = false;
  #client: Client | undefined;

  /** @param onDeaf called if LISTEN succeeds and yet nothing arrives, as behind a pooler in transaction mode */
  constructor(connections: Connections, onHint: (key: string) => void, onDeaf: () => void) {
    this.#connections = connections;
    this.#onHint = onHint;
    this.#onDeaf = onDeaf;
  }

  /** Runs until the connections close. */
  async listen(): Promise<void> {
    for (let deafInARow = 0; !this.#connections.isClosed;) {
      const isDeaf = await this.#listenOnce().catch(() => false);
      this.hangUp();
      if (isDeaf) this.#onDeaf();
      deafInARow = isDeaf ? deafInARow + 1 : 0;
      await sleep(backoff(RETRY_MS.first, deafInARow, RETRY_MS.max), undefined, { ref: false });
    }
  }

  hangUp(): void {
    this.isListening = false;
    void this.#client?.end();
    this.#client = undefined;
  }

  /** Notifies after the commit and in batches, since PostgreSQL serialises all transactions that notify. */
  send(key: string): void {
    if (this.#unsent.size < MAX_UNSENT) this.#unsent.add(key);
    if (!this.#isSending) void this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    await sleep(BATCH_MS);
    while (this.#unsent.size > 0) await this.#notify(CHANNEL, this.#takeBatch()).catch(() => this.#unsent.clear());
    this.#isSending = false;
  }

  #takeBatch(): readonly string[] {
    const keys: string[] = [];
    let bytes = 0;
    for (const key of this.#unsent) {
      bytes += Buffer.byteLength(JSON.stringify(key)) + 1;
      if (bytes > MAX_KEYS_BYTES && keys.length > 0) break;
      this.#unsent.delete(key);
      keys.push(key);
    }
    return keys;
  }

  #notify(channel: string, keys: readonly string[]): Promise<unknown> {
    return this.#connections.query('select pg_notify($1, $2)', channel, JSON.stringify([this.#id, ...keys]));
  }

  /** Listens until the connection breaks or falls silent. @returns whether it never heard its own probe */
  async #listenOnce(): Promise<boolean> {
    const client = await this.#connections.connectAside();
    const broken = new AbortController();
    let hasEchoed: boolean;
    let subscribed: Promise<unknown> | undefined;
    this.#client = client;
    client.on('error', () => broken.abort());
    client.on('end', () => broken.abort());
    client.on('notification', ({ payload = '' }) => {
      const [sender, ...keys] = stringsIn(payload);
      if (sender !== this.#id) return keys.forEach((key) => this.#onHint(key));
      hasEchoed = true;
      subscribed ??= client.query(`listen ${CHANNEL}`).then(
        () => (this.isListening = this.#client === client),
        () => broken.abort(),
      );
    });
    await client.query(`listen ${this.#ownChannel}`);
    do {
      hasEchoed = false;
      await this.#notify(this.#ownChannel, []);
      await sleep(PROBE_MS, undefined, { ref: false, signal: broken.signal });
    } while (hasEchoed);
    return subscribed === undefined;
  }
}

/** Any user of the database can notify on any channel. */
function stringsIn(payload: string): readonly string[] {
  try {
    return (JSON.parse(payload) as unknown[]).filter((each) => typeof each === 'string');
  } catch {
    return [];
  }
}
