/** Carries sealed replies back along the way that their item came, and answers along the way of the reply. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { REPLY_POKE, REPLY_RUMOR, wireOf } from '../format/item-names.ts';
import { parseReply, type SealedReply } from '../format/reply-format.ts';
import type { ItemContext } from './item-context.ts';
import type { Route } from './records.ts';
import { Shares } from './shares.ts';

/** About the bytes of a route or a letter, beside its content. */
export const RECORD_BYTES = 256;
/** The most bytes of routes that one friend can cause. Beyond it, that friend's oldest go (our choice). */
export const MAX_ROUTE_BYTES: number = 2 * 1_024 * 1_024;

const EARLY = 'early';

export interface Way {
  /** Missing only in the records that release 0.7 made under `pass`. */
  readonly via?: PeerId | undefined;
  readonly firstVia?: PeerId | undefined;
  /** Further friends who have brought a copy. Only the two ends use them, so copies do not multiply with each hop. */
  readonly otherVias?: readonly PeerId[] | undefined;
  /** The device that has signed the item or the reply that is answered. */
  readonly by?: PeerId | undefined;
  readonly item?: string | undefined;
  readonly until: number;
}

export class ReplyRoutes {
  readonly #context: ItemContext;
  readonly #shares = new Shares();
  readonly #withBytes = new Shares();
  readonly #byItem = new Shares();
  readonly #early = new Shares();
  readonly #earlyByTarget = new Shares();

  constructor(context: ItemContext) {
    this.#context = context;
    context.routes.follow((id, route) => {
      const atMs = route?.atMs ?? 0;
      this.#shares.set(id, route?.share, RECORD_BYTES + (route?.bytes?.length ?? 0), atMs);
      this.#withBytes.set(id, route?.bytes && route.share, 1, atMs);
      this.#byItem.set(id, route?.item);
      this.#early.set(id, route?.isEarly === true ? EARLY : undefined);
      this.#earlyByTarget.set(id, route?.isEarly === true ? parseReply(route.bytes)?.to : undefined);
    });
  }

  wayTo(address: string): Way | undefined {
    const entry = this.#context.entries.get(address);
    if (entry === undefined) return this.#context.routes.get(address);
    const { via, firstVia, signers, until } = entry;
    return { via, firstVia, by: signers?.at(-1), item: address, until };
  }

  /** Any device of a friend may be the next to come online. */
  peersOn({ via, firstVia, otherVias = [], by }: Way): readonly PeerId[] {
    const { peers, isDiscreet } = this.#context;
    if (via === undefined) return peers.mutuals();
    const further = by !== undefined && peers.isMutual(by) ? [by, ...otherVias] : otherVias;
    // Under `pass`, a way that no forwarder takes would show where a reply starts.
    return [via, firstVia, ...(isDiscreet ? [] : further)].flatMap((one) => (one ? peers.devicesOf(one) : []));
  }

  /** Sends on a reply that this node cannot open. */
  forward(reply: SealedReply, from: PeerId | undefined, way: Way): void {
    this.#send(reply, from, way);
    this.wayFound(reply.id);
  }

  #send(reply: SealedReply, from: PeerId | undefined, way: Way): void {
    const next = this.peersOn(way).filter((peer) => peer !== from);
    const hasLeft = this.poke(reply, next, way.item).length > 0;
    this.remember(reply, from, { item: way.item, bytes: hasLeft ? reply.bytes : undefined });
  }

  /** @returns the peers to which it goes */
  poke(
    { id, bytes, expires }: SealedReply,
    peers: readonly PeerId[],
    item: string | undefined,
    rung: readonly PeerId[] = [],
  ): readonly PeerId[] {
    return this.#context.poke(peers, wireOf('reply', id), REPLY_POKE, bytes, this.#context.endWith(item, expires), {
      rung,
    });
  }

  /** Sealed bytes go before any id does, since the ids keep replies from circling. */
  remember({ id, expires }: SealedReply, from: PeerId | undefined, fields: Partial<Route>): void {
    const context = this.#context;
    const share = context.shareOf(from);
    context.routes.set(id, {
      via: context.viaOf(from),
      ...fields,
      share,
      atMs: context.coarseNowMs(context.setup.ttlMs),
      until: context.endWith(fields.item, expires),
    });
    const evicted: string[] = [];
    while (this.#shares.totalOf(share) > MAX_ROUTE_BYTES) {
      const oldest = this.#withBytes.oldestOf(share) ?? this.#shares.oldestOf(share) ?? id;
      if (isLossToShrink(context.routes.get(oldest))) evicted.push(oldest);
      this.#shrink(oldest, parseReply(context.routes.get(oldest)?.bytes)?.to);
    }
    context.reportEvicted(evicted, 'reply-routes');
  }

  /** The item has been renewed. */
  extend(item: string, until: number): void {
    const { routes } = this.#context;
    for (const id of this.#byItem.keysOf(item))
      if ((routes.get(id)?.until ?? until) < until) routes.patch(id, { until });
  }

  sweep(): void {
    for (const id of this.#context.routes.due(this.#context.nowMs)) this.#shrink(id);
  }

  /** Keeps a reply that this device can neither open nor send on, until its key or its way comes. */
  holdEarly(reply: SealedReply, from: PeerId | undefined): void {
    this.remember(reply, from, { bytes: reply.bytes, isEarly: true });
  }

  /** Sends on the early replies to an item or a reply that has just come, and the answers to those. */
  wayFound(address: string): void {
    const found = [address];
    for (const to of found)
      for (const id of this.#earlyByTarget.keysOf(to)) {
        const { bytes, via } = this.#context.routes.get(id) ?? {};
        const reply = parseReply(bytes);
        const way = this.wayTo(to);
        if (reply === undefined || way === undefined || reply.expires > way.until) continue;
        this.#send(reply, via, way);
        found.push(id);
      }
  }

  /**
   * Forgets the early replies that fit.
   * @param items their secrets have just come, so this device has taken itself for a forwarder of their replies
   * @returns each with its sender
   */
  takeEarly(
    items: readonly string[],
    fits: (reply: SealedReply) => boolean,
  ): readonly (readonly [SealedReply, PeerId | undefined])[] {
    const { routes } = this.#context;
    const forwarded = items.flatMap((item) => this.#byItem.keysOf(item));
    return [...this.#early.keysOf(EARLY), ...forwarded].flatMap((id) => {
      const { bytes, via, isOpened } = routes.get(id) ?? {};
      const reply = parseReply(bytes);
      if (isOpened === true || reply === undefined || !fits(reply)) return [];
      routes.delete(id);
      return [[reply, via] as const];
    });
  }

  /**
   * Gives a reply as a rumor to a peer that takes no such pokes, since its app has no keyed mark.
   * @returns whether the config allows that
   */
  refused(id: string, peer: PeerId): boolean {
    const { routes } = this.#context;
    const route = routes.get(id);
    if (route?.bytes === undefined || !this.#offer(peer, route.bytes)) return false;
    routes.patch(id, { asRumor: [...new Set([...(route.asRumor ?? []), peer])] });
    return true;
  }

  greet(peer: PeerId): void {
    for (const [, { bytes, asRumor }] of this.#context.routes.all())
      if (bytes !== undefined && asRumor?.includes(peer) === true) this.#offer(peer, bytes);
  }

  /** Sends a friend's new device the kept replies whose ways lead to that friend. */
  repeatFor(device: PeerId): void {
    const { routes, letters } = this.#context;
    for (const [id, { bytes, item }] of routes.all()) {
      const reply = parseReply(bytes);
      const way = reply && this.wayTo(reply.to);
      const { state, ways } = letters.get(id) ?? {};
      if (reply === undefined || way === undefined || !this.peersOn(way).includes(device)) continue;
      if (state === 'failed' || ways?.includes(device) === true) continue;
      const reached = this.poke(reply, [device], item);
      if (ways !== undefined) letters.patch(id, { ways: [...ways, ...reached] });
    }
    this.#context.reportEvicted(this.#shedFor(device), 'replies-for-new-device');
  }

  /** On a restored device: a forwarded reply may be only in the lost device's outbox, which friends stop reading. */
  forwardAgain(): void {
    for (const [, { bytes, item, isOpened, isEarly }] of this.#context.routes.all()) {
      const reply = isOpened === true || isEarly === true ? undefined : parseReply(bytes);
      const way = reply && this.wayTo(reply.to);
      if (reply !== undefined && way !== undefined) this.poke(reply, this.peersOn(way), item);
    }
  }

  /** The replies whose sealed bytes have had to make room. */
  get shed(): readonly string[] {
    return [...this.#context.routes.all()].flatMap(([id, { shedTo }]) => (shedTo === undefined ? [] : id));
  }

  #shedFor(device: PeerId): readonly string[] {
    return [...this.#context.routes.all()].flatMap(([id, { shedTo }]) => {
      const way = shedTo === undefined ? undefined : this.wayTo(shedTo);
      return way !== undefined && this.peersOn(way).includes(device) ? id : [];
    });
  }

  /** Drops a route's sealed bytes, or else the route. */
  #shrink(id: string, shedTo?: string): void {
    const { routes } = this.#context;
    const route = routes.get(id);
    if (route?.bytes === undefined || route.isEarly === true) routes.delete(id);
    else routes.patch(id, { bytes: undefined, asRumor: undefined, shedTo });
  }

  #offer(peer: PeerId, bytes: Uint8Array): boolean {
    const { gossip } = this.#context;
    return this.#context.answer(peer, gossip.encode(REPLY_RUMOR, bytes), gossip.maxHops);
  }
}

/** A lasting poke has its own copy of the sealed bytes, and an opened reply has its own way back. */
function isLossToShrink({ bytes, isOpened, isEarly, asRumor }: Partial<Route> = {}): boolean {
  return bytes === undefined ? isOpened !== true : isEarly === true || asRumor !== undefined;
}
