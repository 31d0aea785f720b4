/** Carries sealed replies back along the way that their item came, and answers along the way of the reply. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import { REPLY_POKE, REPLY_RUMOR, wireOf } from '../format/item-names.ts';
import type { SealedReply } from '../format/reply-format.ts';
import type { ItemContext } from './item-context.ts';
import { Shares } from './shares.ts';

/** About the bytes of a route or a letter, beside its content. */
export const RECORD_BYTES = 256;
/** The most bytes of routes that one friend can cause. Beyond it, that friend's oldest go (our choice). */
export const MAX_ROUTE_BYTES: number = 2 * 1_024 * 1_024;

/** A way without `via` was made under `pass`. */
export interface Way {
  readonly via?: PeerId | undefined;
  readonly until: number;
}

export class ReplyRoutes {
  readonly #context: ItemContext;
  readonly #shares = new Shares();

  constructor(context: ItemContext) {
    this.#context = context;
    context.routes.follow((id, route) =>
      this.#shares.set(id, route?.share, RECORD_BYTES + (route?.bytes?.length ?? 0)),
    );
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
    const share = context.shareOf(from);
    const kept = ways.length > 0 ? bytes : undefined;
    context.routes.set(id, { via: context.viaOf(from), share, bytes: kept, isOpened, until: expires });
    while (this.#shares.totalOf(share) > MAX_ROUTE_BYTES) context.routes.delete(this.#shares.oldestOf(share) ?? id);
    return ways;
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

  #offer(peer: PeerId, bytes: Uint8Array): boolean {
    const { gossip } = this.#context;
    return this.#context.answer(peer, gossip.encode(REPLY_RUMOR, bytes), gossip.maxHops);
  }

  /** Any device of the friend may be the next to come online. */
  #peersOn({ via }: Way): readonly PeerId[] {
    return via === undefined ? this.#context.peers.mutuals() : this.#context.peers.devicesOf(via);
  }
}
