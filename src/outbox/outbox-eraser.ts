/** Erases the outbox of a node that has turned the option off: at each relay, and then on the device. I/O adapter. */
import { eraseAgent } from '../store/agent-state-deletion.ts';
import { BODY_WIDTH } from './body-uploads.ts';
import { OutboxKeys, proofOf, storeIdOf } from './format/outbox-keys.ts';
import { inParallel } from './in-parallel.ts';
import { KeeperLink } from './keeper-link.ts';
import type { KeeperSession } from './keeper-session.ts';
import type { KeeperPort } from './outbox-port.ts';
import { OUTBOX_RECORDS } from './outbox-records-name.ts';
import { OutboxRecords } from './outbox-records.ts';

export class OutboxEraser {
  readonly #port: KeeperPort;
  readonly #store: { readonly shelf: string; readonly proof: Uint8Array };
  readonly #bodyKeys: readonly Uint8Array[];
  /** The relays that may still have some of it. */
  readonly #links = new Set<KeeperLink>();
  /** Each session makes one attempt. */
  readonly #tried = new WeakSet<KeeperSession>();
  #running = 0;
  #onFlushed: (() => void) | undefined;

  constructor(port: KeeperPort, saved: ReadonlyMap<string, unknown>) {
    const { secret } = new OutboxKeys(port.seed, port.network);
    const { allBodies } = new OutboxRecords(port.store, port.clock, saved);
    this.#port = port;
    this.#store = { shelf: storeIdOf(port.our, secret), proof: proofOf(secret) };
    this.#bodyKeys = [...allBodies.values()].flatMap(({ own }) => Array.from(own.values(), ({ key }) => key));
    for (const address of port.addresses) {
      const link: KeeperLink = new KeeperLink(address, this.#store.shelf, port, {
        changed: () => void this.#erase(link),
      });
      this.#links.add(link);
    }
  }

  flush(done: () => void): void {
    this.#onFlushed = done;
    this.#checkFlushed();
  }

  close(): void {
    for (const link of this.#links) link.close();
  }

  async #erase(link: KeeperLink): Promise<void> {
    const { session, state } = link;
    this.#running += 1;
    if (
      state === 'outdated' ||
      (session !== undefined && !this.#tried.has(session) && (await this.#eraseAt(session)))
    ) {
      link.close();
      this.#links.delete(link);
      // After a failure of the disk, the next start erases it again.
      if (this.#links.size === 0) await eraseAgent(this.#port.store, OUTBOX_RECORDS).catch(() => undefined);
    }
    this.#running -= 1;
    this.#checkFlushed();
  }

  async #eraseAt(session: KeeperSession): Promise<boolean> {
    this.#tried.add(session);
    const writes = session.chainNames.map((chain) =>
      session.write({ ...this.#store, chain, after: null, mark: '', items: [] }),
    );
    const releases = await inParallel(this.#bodyKeys, BODY_WIDTH, (key) => session.releaseBody(key));
    return [...(await Promise.all(writes)), ...releases].every(
      (refused) => refused === undefined || refused === 'not-yours',
    );
  }

  #checkFlushed(): void {
    if (this.#running === 0 && [...this.#links].every(({ state }) => state !== 'connecting')) this.#onFlushed?.();
  }
}
