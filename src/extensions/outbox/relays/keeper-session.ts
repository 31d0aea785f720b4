/** The outbox's requests to one relay during one link. Each settles, at the latest when that ends. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { readHex, writeHex, type PeerId } from '../../../base/ids.ts';
import type { KeeperStoreClient } from '../../keepers/keeper-store-client.ts';
import {
  bodyIdOf,
  DIGEST_BYTES,
  digestOf,
  FOLLOW,
  FOLLOW_BYTES,
  STORE_ID_BYTES,
  WAITING_ID_BYTES,
  WRITE,
  type ChainEnds,
  type OutboxWrite,
} from '../../keepers/outbox-wire.ts';
import { FILE_CHAIN, ITEM_BYTES, OVERHEAD_BYTES, RELEASE, type KeeperStoreState } from '../../keepers/wire.ts';
import type { RelayedChain } from '../core/chain-mirror.ts';
import { bodyIn, GONE, lacksParts, MARKER, partsOf, WHOLE } from '../format/body.ts';
import { ReadWindow } from './read-window.ts';

export interface Page {
  readonly items: readonly Uint8Array[];
  /** The number of the last item, by the relay's word. */
  readonly last: number;
}

export type BodyState = 'whole' | 'gone' | 'absent';

export interface KeeperSessionEvents {
  requested(): void;
  /** A request has timed out, or the session's knowledge is stale. */
  stalled(): void;
  /** {@link KeeperSession.isFull} was set. */
  filled(): void;
}

/** A page of 1 MiB may take this long after the answers before it (our choice). A slower relay gets a new session. */
const READ_TIMEOUT_MS = 120_000;
/** The least age at which a session ends for a new count of waiting boxes (our choice). */
const RECOUNT_MS = 3_600_000;
const NO_CHAIN: RelayedChain = { last: 0, mark: '' };

export class KeeperSession {
  readonly keeper: PeerId;
  /** Whether an upload has used 80 % of a limit. */
  isNearlyFull = false;
  /** Set by a refusal for lack of room, until a round has nothing to retry. */
  isFull = false;
  /** By how much a refused envelope would have exceeded the user's own quota. It stays 0 if others fill the relay. */
  excessBytes = 0;
  /** The VAPID key of a relay that sends pushes. It is known before the session is ready. */
  pushKey: Uint8Array | undefined;
  readonly #client: KeeperStoreClient;
  readonly #clock: Clock;
  readonly #events: KeeperSessionEvents;
  readonly #pageWindow = new ReadWindow();
  readonly #bodyWindow = new ReadWindow();
  readonly #startMs: number;
  readonly #chains = new Map<string, RelayedChain & { readonly bytes: number }>();
  /** The starts of the ids for which an introduction waits at the relay, or was posted in this session. */
  readonly #introduced = new Set<string>();
  /** Each ends a request that is under way. The oldest comes first. */
  readonly #pending = new Set<() => void>();
  /** The relay names the outbox's quota once most of it is used. */
  #quotaBytes = Infinity;
  #silentSinceMs = 0;
  #cancelTimeout: (() => void) | undefined;
  #isOver = false;

  constructor(keeper: PeerId, client: KeeperStoreClient, clock: Clock, events: KeeperSessionEvents) {
    this.keeper = keeper;
    this.#client = client;
    this.#clock = clock;
    this.#events = events;
    this.#startMs = clock.now();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get isIdle(): boolean {
    return this.#pending.size === 0;
  }

  /** How long the relay has owed an answer, and given none. On a narrow link, a single request may wait much longer. */
  get silentMs(): number {
    return this.isIdle ? 0 : this.#clock.now() - this.#silentSinceMs;
  }

  /** The most bodies that are fetched at once. */
  get bodyWidth(): number {
    return this.#bodyWindow.width;
  }

  /** The names of the own outbox's chains at this relay. */
  get chainNames(): readonly string[] {
    return [...this.#chains].filter(([, { mark }]) => mark !== '').map(([name]) => name);
  }

  chain(name: string): RelayedChain {
    return this.#chains.get(name) ?? NO_CHAIN;
  }

  /** Takes a state of the own outbox. */
  receivedState({ chains, nearLimit }: KeeperStoreState): void {
    for (const [name, [last, , mark, bytes]] of Object.entries(chains)) this.#chains.set(name, { last, mark, bytes });
    this.#quotaBytes = nearLimit ?? Infinity;
    if (nearLimit !== undefined) this.isNearlyFull = true;
  }

  receivedWaiting(ids: Uint8Array): void {
    for (let at = 0; at + WAITING_ID_BYTES <= ids.length; at += WAITING_ID_BYTES)
      this.#introduced.add(readHex(ids, at, WAITING_ID_BYTES));
  }

  get introducedCount(): number {
    return this.#introduced.size;
  }

  /** A relay says only at the start of a session which boxes still wait. */
  recountIntroduced(): void {
    if (!this.#isOver && Math.abs(this.#clock.now() - this.#startMs) >= RECOUNT_MS) this.#events.stalled();
  }

  hasIntroduced(peer: PeerId): boolean {
    return this.#introduced.has(peer.slice(0, 2 * WAITING_ID_BYTES));
  }

  noteIntroduced(peer: PeerId): void {
    this.#introduced.add(peer.slice(0, 2 * WAITING_ID_BYTES));
  }

  end(): void {
    this.#isOver = true;
    for (const end of [...this.#pending]) end();
  }

  /** @returns the reason for a refusal */
  poke(mark: string, data: unknown): Promise<string | undefined> {
    return this.#request<string | undefined>('unreachable', (done) => this.#client.poke(this.keeper, mark, data, done));
  }

  async write(write: OutboxWrite): Promise<string | undefined> {
    const refused = await this.poke(WRITE, write);
    if (refused !== 'full') return refused;
    if (write.chain !== FILE_CHAIN)
      this.excessBytes = Math.max(this.excessBytes, this.#bytesWith(write) - this.#quotaBytes);
    if (!this.isFull) this.#events.filled();
    this.isFull = true;
    return refused;
  }

  /** Resolves once the relay has sent each state that differs from the given one. */
  follow(known: ReadonlyMap<string, ChainEnds>): Promise<string | undefined> {
    const entries = new Uint8Array(known.size * FOLLOW_BYTES);
    for (const [at, [id, chains]] of [...known].entries()) {
      writeHex(id, entries, at * FOLLOW_BYTES, STORE_ID_BYTES);
      writeHex(digestOf(chains), entries, at * FOLLOW_BYTES + STORE_ID_BYTES, DIGEST_BYTES);
    }
    return this.poke(FOLLOW, entries);
  }

  /** `undefined`, here and below, if the relay is out of reach. */
  async read(storeId: string, chain: string, after: number): Promise<Page | undefined> {
    const window = chain === FILE_CHAIN ? this.#bodyWindow : this.#pageWindow;
    await window.enter();
    // The first answers may be larger than the window has assumed, and the relay then ends some requests.
    const page = await this.#request<Page | undefined>(undefined, (done) =>
      this.#client.read(
        this.keeper,
        storeId,
        chain,
        after,
        (items, last) => done({ items, last }),
        () => done(undefined),
      ),
    );
    window.leave(page?.items.reduce((sum, { length }) => sum + length, 0) ?? 0);
    return page;
  }

  async fetchBody(key: Uint8Array): Promise<Uint8Array | 'gone' | 'absent' | undefined> {
    const body = await this.fetchSmallBody(key, Infinity);
    return body === 'too-large' ? 'absent' : body;
  }

  async fetchSmallBody(
    key: Uint8Array,
    maxBytes: number,
  ): Promise<Uint8Array | 'gone' | 'absent' | 'too-large' | undefined> {
    const parts: Uint8Array[] = [];
    for (let isMore = true; isMore;) {
      const page = await this.read(bodyIdOf(key), FILE_CHAIN, parts.length);
      if (page === undefined) return undefined;
      for (const part of page.items) parts.push(part);
      if (parts.reduce((sum, { length }) => sum + length, 0) > maxBytes) return 'too-large';
      isMore = page.items.length > 0 && lacksParts(parts);
    }
    return bodyIn(key, parts);
  }

  /** This counts as a use, which keeps a body from making way for newer ones. */
  async bodyState(key: Uint8Array): Promise<BodyState | undefined> {
    const state = await this.#request<KeeperStoreState | undefined>(undefined, (done) => {
      const fail = (): void => done(undefined);
      const events = { linked: () => undefined, receivedState: done, lost: fail, refused: fail };
      return this.#client.follow(this.keeper, bodyIdOf(key), events);
    });
    if (state === undefined) return undefined;
    const mark = state.chains[FILE_CHAIN]?.[2];
    return mark === WHOLE || mark === GONE ? mark : 'absent';
  }

  /** Learns from a body that was just uploaded whether the room for bodies is nearly used up. */
  async checkRoom(key: Uint8Array): Promise<void> {
    await this.#request<undefined>(undefined, (done) => {
      const over = (): void => done(undefined);
      const receivedState = ({ nearLimit }: KeeperStoreState): void => {
        this.isNearlyFull = nearLimit !== undefined;
        over();
      };
      return this.#client.follow(this.keeper, bodyIdOf(key), { linked() {}, receivedState, lost: over, refused: over });
    });
  }

  async storeBody(key: Uint8Array, body: Uint8Array): Promise<string | undefined> {
    const parts = partsOf(key, body);
    for (const [at, part] of parts.entries()) {
      const mark = at === parts.length - 1 ? WHOLE : String(at + 1);
      const after = at === 0 ? null : String(at);
      const refused = await this.write({
        shelf: bodyIdOf(key),
        chain: FILE_CHAIN,
        after,
        mark,
        items: [[at + 1, part]],
      });
      // The first parts would take room for nothing.
      if (refused === 'full' && at > 0) await this.releaseBody(key);
      if (refused !== undefined) return refused;
    }
    return undefined;
  }

  eraseBody(key: Uint8Array): Promise<string | undefined> {
    return this.write({ shelf: bodyIdOf(key), chain: FILE_CHAIN, after: null, mark: GONE, items: [[1, MARKER]] });
  }

  releaseBody(key: Uint8Array): Promise<string | undefined> {
    return this.poke(RELEASE, bodyIdOf(key));
  }

  /** The relay's charge for the outbox, had it taken these additions. */
  #bytesWith({ chain, after, items }: OutboxWrite): number {
    const kept = [...this.#chains].filter(([name, { mark }]) => mark !== '' && (name !== chain || after !== null));
    const heads = 1 + new Set([chain, ...kept.map(([name]) => name)]).size;
    const sizes = [...kept.map(([, { bytes }]) => bytes), ...items.map(([, { length }]) => length + ITEM_BYTES)];
    return sizes.reduce((sum, bytes) => sum + bytes, heads * OVERHEAD_BYTES);
  }

  /** @param begin may return a function that cancels the request */
  #request<T>(failed: T, begin: (done: (result: T) => void) => (() => void) | void): Promise<T> {
    if (this.#isOver) return Promise.resolve(failed);
    if (this.isIdle) this.#silentSinceMs = this.#clock.now();
    this.#events.requested();
    return new Promise((resolve) => {
      const cancels: (() => void)[] = [];
      const finish = (result: T): void => {
        const [oldest] = this.#pending;
        if (!this.#pending.delete(end)) return;
        for (const cancel of cancels) cancel();
        if (oldest === end) this.#timeOldest();
        this.#silentSinceMs = this.#clock.now();
        resolve(result);
      };
      const end = (): void => finish(failed);
      this.#pending.add(end);
      if (this.#pending.size === 1) this.#timeOldest();
      const cancel = begin(finish);
      if (typeof cancel === 'function') cancels.push(cancel);
    });
  }

  /** On a narrow link, a request may wait for minutes behind earlier ones. That is no fault of the relay. */
  #timeOldest(): void {
    this.#cancelTimeout?.();
    this.#cancelTimeout = this.isIdle ? undefined : this.#clock.after(READ_TIMEOUT_MS, () => this.#events.stalled());
  }
}
