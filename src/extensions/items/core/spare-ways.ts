/** Notes the further friends who bring a copy of an item, so that a reply does not depend on the first. Sans-I/O. */
import { HALF_ID_BYTES, type RumorId } from '../../../base/ids.ts';
import { MAX_SENDERS, type Copy } from '../../../base/tracked-offers.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { ItemContext } from './item-context.ts';
import { MAX_EARLY_COPIES, type PeerOffers } from './peer-offers.ts';

/** Each shows one more holder that the item was answered (our choice). */
export const MAX_SPARE_WAYS = 2;
/** A later friend replaces a spare way only after this long, so a flood's duplicates cause no writes (our choice). */
const FRESH_MS = 86_400_000;

export class SpareWays {
  readonly #context: ItemContext;
  readonly #offers: PeerOffers;
  /** The copies whose first one still waits for the disk, by the first half of the id. */
  readonly #early = new Map<string, readonly Copy[]>();

  constructor(context: ItemContext, offers: PeerOffers) {
    this.#context = context;
    this.#offers = offers;
  }

  copied(id: string, copies: readonly Copy[]): void {
    const address = this.#offers.addressOf(id);
    if (address !== undefined) return copies.forEach((copy) => this.#note(address, copy));
    this.#early.set(id, [...(this.#early.get(id) ?? []), ...copies].slice(-MAX_SENDERS));
    keepNewest(this.#early, MAX_EARLY_COPIES);
  }

  stored(id: RumorId): void {
    const half = id.slice(0, 2 * HALF_ID_BYTES);
    const copies = this.#early.get(half);
    this.#early.delete(half);
    if (copies !== undefined) this.copied(half, copies);
  }

  #note(address: string, { from, reach }: Copy): void {
    const { entries, secrets, peers, nowMs, isDiscreet } = this.#context;
    const entry = entries.get(address);
    if (entry === undefined || from === undefined || secrets.has(address)) return;
    const { via, firstVia, spares = [], current } = entry;
    const hasShortcut = !isDiscreet && current?.by !== undefined && peers.isMutual(current.by);
    // A copy with two hops less may be this node's own, which has come back.
    if (reach < entry.reach - 1 || hasShortcut) return;
    const friend = peers.personOf(from);
    const isKnown = [via, firstVia, ...spares.map((spare) => spare.via)].includes(friend);
    const hasRoom = spares.length < MAX_SPARE_WAYS || spares.some((spare) => spare.atMs + FRESH_MS <= nowMs);
    const atMs = this.#context.coarseNowMs(this.#context.setup.ttlMs, Math.ceil);
    if (!isKnown && hasRoom && peers.isPal(from) && !peers.isOwn(from))
      entries.patch(address, { spares: [...spares, { via: friend, atMs }].slice(-MAX_SPARE_WAYS) });
  }
}
