/**
 * Remembers whom `tell` has admitted, and when, so that a tombstone can follow its item after the policy has changed.
 * Time is counted in epochs, each of which ends when a peer is no longer admitted. So an item needs one number, and no
 * list of peers. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { evictedEvent } from './item-losses.ts';
import { SKEW_MS, type ItemContext } from './item-context.ts';
import { Shares } from './shares.ts';

/** The most former subscribers that are remembered, beside former pals (our choice). */
export const MAX_FORMER_STRANGERS = 1_024;
const STRANGERS = 'strangers';

export class Audience {
  epoch = 0;
  readonly #context: ItemContext;
  readonly #former = new Shares();
  /** No version that this node has held so far lasts longer. */
  #latestMs = 0;

  constructor(context: ItemContext) {
    this.#context = context;
    context.entries.follow((_address, entry) => {
      this.epoch = Math.max(this.epoch, entry?.since ?? 0);
      this.#latestMs = Math.max(this.#latestMs, entry?.current?.expires ?? entry?.until ?? 0);
    });
    context.standings.follow((peer, standing) => {
      this.epoch = Math.max(this.epoch, (standing?.lastEpoch ?? -1) + 1);
      const isFormerStranger = standing?.isStranger === true && standing.until !== undefined;
      this.#former.set(peer, isFormerStranger ? STRANGERS : undefined, 1, standing?.lastEpoch);
    });
  }

  /** The peers that were admitted at any time in or after this epoch. */
  since(epoch: number): readonly PeerId[] {
    const all = [...this.#context.standings.all()];
    return all.filter(([, { lastEpoch = Infinity }]) => lastEpoch >= epoch).map(([peer]) => peer as PeerId);
  }

  /** The last epoch in which anybody was admitted who is blocked now; -1 if there is none. */
  get lastBlockedEpoch(): number {
    const { standings, peers } = this.#context;
    let last = -1;
    for (const [peer, { lastEpoch = -1 }] of standings.all())
      if (lastEpoch > last && peers.isKnownBlocked?.(peer as PeerId) === true) last = lastEpoch;
    return last;
  }

  reviewAll(): void {
    const { peers } = this.#context;
    // The subscription of a blocked peer ends only after this event.
    const admitted = new Set(peers.admitted().filter((peer) => peers.isKnownBlocked?.(peer) !== true));
    for (const peer of admitted) this.admit(peer);
    for (const peer of this.since(Infinity)) if (!admitted.has(peer)) this.dismiss(peer);
  }

  admit(peer: PeerId): void {
    const { standings, peers } = this.#context;
    const standing = standings.get(peer);
    const isStranger = !peers.isPal(peer);
    const isKnown = standing !== undefined && standing.until === undefined && (isStranger || !standing.isStranger);
    if (isKnown) return;
    const { pagedTo, isAware } = standing ?? {};
    standings.set(peer, { isStranger: isStranger && standing?.isStranger !== false, pagedTo, isAware });
  }

  dismiss(peer: PeerId): void {
    const { standings, nowMs, setup } = this.#context;
    const standing = standings.get(peer);
    if (standing === undefined || standing.until !== undefined) return;
    const until = Math.max(this.#latestMs, nowMs + setup.ttlMs + SKEW_MS);
    standings.set(peer, { isStranger: standing.isStranger, isAware: standing.isAware, lastEpoch: this.epoch, until });
    const oldest = this.#former.oldestOf(STRANGERS);
    if (oldest === undefined || this.#former.total <= MAX_FORMER_STRANGERS) return;
    standings.delete(oldest);
    this.#context.report(evictedEvent('former-strangers', { peer: oldest as PeerId }));
  }
}
