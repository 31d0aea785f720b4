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

/** A way without `via` was made under `pass`. */
export interface Way {
  readonly via?: PeerId | undefined;
  readonly firstVia?: PeerId | undefined;
  readonly until: number;
}

export class ReplyRoutes {
  readonly #context: ItemContext;
  readonly #shares = new Shares();
  readonly #early = new Shares();

  constructor(context: ItemContext) {
    this.#context = context;
    context.routes.follow((id, route) => {
      this.#shares.set(id, route?.share, RECORD_BYTES + (route?.bytes?.length ?? 0));
      this.#early.set(id, route?.isEarly === true ? EARLY : undefined);
    });
  }

  wayTo(address: string): Way | undefined {
    return this.#context.entries.get(address) ?? this.#context.routes.get(address);
  }

  /**
   * Remembers where a reply came from, and sends it on.
   * @param way `undefined` if the reply ends here
   * @returns the peers to which it goes
   */
  carry(reply: SealedReply, from: PeerId | undefined, way: Way | undefined, isOpened: boolean): readonly PeerId[] {
    const context = this.#context;
    const { id, bytes, expires } = reply;
    const next = way === undefined ? [] : this.#peersOn(way).filter((peer) => peer !== from);
    const ways = context.poke(next, wireOf('reply', id), REPLY_POKE, bytes, expires);
    this.#remember(reply, from, { bytes: ways.length > 0 ? bytes : undefined, isOpened });
    return ways;
  }

  /** Keeps a reply that this device can neither open nor send on, since its sibling's keys may come later. */
  holdEarly(reply: SealedReply, from: PeerId | undefined): void {
    const { peers, setup } = this.#context;
    if (peers.devicesOf(setup.our).length > 0) this.#remember(reply, from, { bytes: reply.bytes, isEarly: true });
  }

  /** Forgets the early replies that fit. @returns each with its sender */
  takeEarly(fits: (reply: SealedReply) => boolean): readonly (readonly [SealedReply, PeerId | undefined])[] {
    const { routes } = this.#context;
    return this.#early.keysOf(EARLY).flatMap((id) => {
      const { bytes, via } = routes.get(id) ?? {};
      const reply = parseReply(bytes);
      if (reply === undefined || !fits(reply)) return [];
      routes.delete(id);
      return [[reply, via] as const];
    });
  }

  /**
   * Gives a reply as a rumor to a peer that takes no such pokes, as release 0.6 does.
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

  #remember({ id, expires }: SealedReply, from: PeerId | undefined, fields: Partial<Route>): void {
    const context = this.#context;
    const share = context.shareOf(from);
    context.routes.set(id, { ...fields, via: context.viaOf(from), share, until: expires });
    while (this.#shares.totalOf(share) > MAX_ROUTE_BYTES) context.routes.delete(this.#shares.oldestOf(share) ?? id);
  }

  #offer(peer: PeerId, bytes: Uint8Array): boolean {
    const { gossip } = this.#context;
    return this.#context.answer(peer, gossip.encode(REPLY_RUMOR, bytes), gossip.maxHops);
  }

  /** Any device of the friend may be the next to come online. */
  #peersOn({ via, firstVia }: Way): readonly PeerId[] {
    const { peers } = this.#context;
    if (via === undefined) return peers.mutuals();
    return [...peers.devicesOf(via), ...(firstVia === undefined ? [] : peers.devicesOf(firstVia))];
  }
}
