/** The bounds on stored items and on tombstones, and the choice of what must go. Sans-I/O. */
import type { ItemContext } from './item-context.ts';
import type { Current, Entry } from './records.ts';
import { Shares } from './shares.ts';

/** About the bytes of an item's records, beside its rumor. */
export const ENTRY_BYTES = 512;
/** The most entries without a stored item that one friend can cause: tombstones and routes (our choice). */
export const MAX_BARE_ENTRIES = 16_384;
/** An author who has more than this share of the room loses items first, however near (our choice). */
const CROWDING_SHARE = 1 / 2;
/** The share of the room for the versions that one friend has brought, and that the schema refuses (our choice). */
const UNREAD_SHARE = 1 / 4;
/** The share of the room that must be free for an item that an earlier run has evicted, whose size is unknown. */
const RETURN_SHARE = 1 / 64;
const OWN = 'own';

export class Room {
  readonly #context: ItemContext;
  readonly #own = new Shares();
  readonly #near = new Shares();
  readonly #far = new Shares();
  readonly #unread = new Shares();
  readonly #bare = new Shares();
  /** The bytes of the items that this run has stored, and that are current. */
  readonly #sizes = new Map<string, number>();
  readonly #evicted = new Set<string>();

  constructor(context: ItemContext) {
    this.#context = context;
    for (const table of [context.entries, context.bodies, context.secrets])
      table.follow((address) => this.#account(address));
  }

  get ownBytes(): number {
    return this.#own.total;
  }

  get hasEvicted(): boolean {
    return this.#evicted.size > 0;
  }

  /** Whether an item was evicted, and would fit now. */
  isWanted(address: string): boolean {
    const { maxBytes } = this.#context.setup;
    const used = this.ownBytes + this.#near.total + this.#far.total + this.#unread.total;
    return this.#evicted.has(address) && used + (this.#sizes.get(address) ?? RETURN_SHARE * maxBytes) <= maxBytes;
  }

  /** The address of the next item to evict; `undefined` if all fit, or all are the user's own. */
  get surplusItem(): string | undefined {
    const near = this.#near;
    const far = this.#far;
    const room = this.#context.setup.maxBytes - this.ownBytes;
    const unread = this.#unread;
    const isFull = unread.total > 0 && near.total + far.total + unread.total > room;
    if (isFull || unread.totalOf(unread.largest) > UNREAD_SHARE * this.#context.setup.maxBytes)
      return unread.oldestOf(unread.largest);
    if (near.total + far.total <= room) return undefined;
    const most = near.totalOf(near.largest);
    const isCrowding = most > CROWDING_SHARE * room && most > far.totalOf(far.largest);
    const tier = far.total === 0 || isCrowding ? near : far;
    return tier.oldestOf(tier.largest);
  }

  /** The address of the next entry to forget. */
  get surplusEntry(): string | undefined {
    const { largest } = this.#bare;
    return this.#bare.totalOf(largest) > MAX_BARE_ENTRIES ? this.#bare.oldestOf(largest) : undefined;
  }

  #tierOf(current: Current | undefined): Shares {
    if (current?.isUnread === true) return this.#unread;
    return current?.isNear === true ? this.#near : this.#far;
  }

  #account(address: string): void {
    const { entries, bodies, secrets } = this.#context;
    const entry = entries.get(address);
    const body = bodies.get(address);
    const isOwn = secrets.has(address);
    const tier = body && (isOwn ? this.#own : this.#tierOf(entry?.current));
    const signer = tier === this.#unread ? undefined : entry?.current?.by;
    const author = isOwn ? OWN : (signer ?? entry?.share);
    const publishedMs = this.#context.plausibleTime(entry?.current?.version ?? 0);
    for (const one of [this.#own, this.#near, this.#far, this.#unread])
      one.set(address, one === tier ? author : undefined, (body?.length ?? 0) + ENTRY_BYTES, publishedMs);
    this.#accountBare(address, body === undefined && !isOwn ? entry : undefined);
    this.#accountEvicted(address, isOwn ? undefined : entry, body);
  }

  /** A version that the schema refuses has a smaller bound, and would be evicted again at once. */
  #accountEvicted(address: string, entry: Entry | undefined, body: Uint8Array | undefined): void {
    const current = entry?.isRemoved === true ? undefined : entry?.current;
    const isCurrent = current !== undefined && current.replacedAt === undefined && current.isUnread !== true;
    if (!isCurrent) this.#sizes.delete(address);
    else if (body !== undefined) this.#sizes.set(address, body.length + ENTRY_BYTES);
    if (isCurrent && body === undefined) this.#evicted.add(address);
    else this.#evicted.delete(address);
  }

  /** A withdrawal's version is no time, but its end lies one life after it. */
  #accountBare(address: string, entry: Entry | undefined): void {
    const context = this.#context;
    this.#bare.set(address, entry?.share, 1, entry && context.plausibleTime(entry.until - context.setup.ttlMs));
  }
}
