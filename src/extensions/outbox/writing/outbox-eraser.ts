/** Erases the outbox of a node that has turned the option off: at each relay, and then on the device. I/O adapter. */
import { primitives } from '../../../base/crypto/index.ts';
import type { PeerId } from '../../../base/ids.ts';
import { INTRODUCE } from '../../keepers/outbox-wire.ts';
import { PUSH_REGISTER } from '../../keepers/push-wire.ts';
import { eraseAgent } from '../../../store/agent-state-deletion.ts';
import { BODY_WIDTH } from './body-uploads.ts';
import { sealIntroduction, type IntroductionContent } from '../format/introduction.ts';
import { OutboxKeys, proofOf, storeIdOf } from '../format/outbox-keys.ts';
import { inParallel } from '../relays/in-parallel.ts';
import { KeeperLink } from '../relays/keeper-link.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { KeeperPort } from '../outbox-port.ts';
import { OUTBOX_RECORDS } from '../saved/outbox-records-name.ts';
import { OutboxRecords } from '../saved/outbox-records.ts';

export class OutboxEraser {
  readonly #port: KeeperPort;
  readonly #store: { readonly shelf: string; readonly proof: Uint8Array };
  readonly #bodyKeys: readonly Uint8Array[];
  readonly #keys: OutboxKeys;
  /** The peers whose outboxes this device has read, and the introduction which says that it now reads nowhere. */
  readonly #writers: readonly PeerId[];
  readonly #farewell: IntroductionContent;
  /** The relays that may still have some of it. */
  readonly #links = new Set<KeeperLink>();
  /** Each session makes one attempt. */
  readonly #tried = new WeakSet<KeeperSession>();
  #running = 0;
  #onFlushed: (() => void) | undefined;

  constructor(port: KeeperPort, saved: ReadonlyMap<string, unknown>) {
    this.#keys = new OutboxKeys(port.seed, port.network);
    const { secret } = this.#keys;
    const { allBodies, contacts, relays } = new OutboxRecords(port.store, port.clock, saved);
    this.#port = port;
    this.#store = { shelf: storeIdOf(port.our, secret), proof: proofOf(secret) };
    this.#bodyKeys = [...allBodies.values()].flatMap(({ own }) => Array.from(own.values(), ({ key }) => key));
    this.#writers = [...contacts.all].flatMap(([peer, known]) => (known.pal === 'now' && known.secret ? peer : []));
    this.#farewell = {
      has: false,
      knows: true,
      tokens: [],
      answers: [],
      at: [],
      atMs: relays.nextChangeMs(port.clock.now()),
    };
    for (const address of port.addresses) {
      const link: KeeperLink = new KeeperLink(address, this.#store.shelf, port, {
        changed: () => void this.#erase(link),
        siblings: () => this.#links,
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
      for (const same of [...this.#links].filter(({ keeper }) => keeper === link.keeper)) {
        same.close();
        this.#links.delete(same);
      }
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
    const farewells = await inParallel(this.#writers, BODY_WIDTH, (peer) => this.#sayFarewell(session, peer));
    if ((await session.poke(PUSH_REGISTER, null)) !== undefined) return false;
    return [...(await Promise.all(writes)), ...releases, ...farewells].every(
      (refused) => refused === undefined || refused === 'not-yours' || refused === 'full',
    );
  }

  async #sayFarewell(session: KeeperSession, to: PeerId): Promise<string | undefined> {
    const key = this.#keys.pairWith(to)?.write;
    const bytes = key && sealIntroduction(this.#farewell, key, this.#port.clock.now(), primitives().randomBytes);
    return bytes && session.poke(INTRODUCE, { to, bytes });
  }

  #checkFlushed(): void {
    if (this.#running === 0 && [...this.#links].every(({ state }) => state !== 'connecting')) this.#onFlushed?.();
  }
}
