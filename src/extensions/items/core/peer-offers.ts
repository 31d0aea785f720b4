/** Sends heads along the ways that their items took, and offers stored items and tombstones to a peer. Sans-I/O. */
import { HALF_ID_BYTES, type PeerId, type RumorId } from '../../../base/ids.ts';
import type { Copy, OfferRoute, OfferState, Receipt } from '../../../base/tracked-offers.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { FINAL } from '../format/item-format.ts';
import { HEAD_POKE, TOMBSTONE_RUMOR, wireOf } from '../format/item-names.ts';
import type { Audience } from './audience.ts';
import { isWithheld, mayOffer } from './bounds.ts';
import type { Encoded, ItemContext } from './item-context.ts';
import { isReader } from './readers.ts';
import type { Entry, Standing } from './records.ts';
import { Shares } from './shares.ts';

/** As many as a log has rumors (our choice). */
export const MAX_EARLY_COPIES = 16_384;

export class PeerOffers {
  readonly #context: ItemContext;
  readonly #audience: Audience;
  /** The addresses by the first half of their current rumor's id. */
  readonly #byRumor = new Shares();
  /** The addresses of the own versions whose offers are all due. */
  readonly #unconfirmed = new Set<string>();
  /** The news of a copy can overtake the first one, which waits for the disk. By the first half of the id. */
  readonly #earlyCopies = new Map<string, Copy>();

  constructor(context: ItemContext, audience: Audience) {
    this.#context = context;
    this.#audience = audience;
    context.entries.follow((address, entry) => {
      const states = entry?.current && context.secrets.has(address) ? Object.values(entry.offers ?? {}) : [];
      this.#byRumor.set(address, entry?.current?.id.slice(0, 2 * HALF_ID_BYTES));
      if (states.length > 0 && states.every((state) => state === 'due')) this.#unconfirmed.add(address);
      else this.#unconfirmed.delete(address);
    });
  }

  get unconfirmed(): number {
    return this.#unconfirmed.size;
  }

  /** @param id at least the first half of a current rumor's id */
  addressOf(id: string): string | undefined {
    return this.#byRumor.oldestOf(id.slice(0, 2 * HALF_ID_BYTES));
  }

  routeOf(id: string): OfferRoute | undefined {
    const context = this.#context;
    const [address, entry] = this.#entryOf(id) ?? [];
    if (address === undefined || entry?.offers === undefined || !context.secrets.has(address)) return undefined;
    const { via: from, version: at, offers, reach } = entry;
    const hops = context.hopsOf(address, reach);
    return { from, at, hops, offers, isReader: (peer) => this.#mayGet(address, entry, peer) };
  }

  isItem(id: string): boolean {
    return this.#entryOf(id)?.[1] !== undefined;
  }

  isOwn(id: string): boolean {
    const { secrets, setup } = this.#context;
    const [address, entry] = this.#entryOf(id) ?? [];
    return address !== undefined && secrets.has(address) && (entry?.offers !== undefined || entry?.via === setup.our);
  }

  bodyOf(id: string): Uint8Array | undefined {
    const [address, entry] = this.#entryOf(id) ?? [];
    if (address === undefined || entry === undefined || this.#context.isBlocked(entry)) return undefined;
    const { bodies, secrets, isDiscreet } = this.#context;
    return entry.offers !== undefined || (secrets.has(address) && !isDiscreet) ? bodies.get(address) : undefined;
  }

  noteReceipts(receipts: readonly Receipt[]): void {
    const changed = new Map<string, Record<PeerId, OfferState>>();
    for (const { id, peer, state } of receipts) {
      const [address, entry] = this.#entryOf(id) ?? [];
      if (address === undefined || entry?.offers?.[peer] === undefined) continue;
      const offers = changed.get(address) ?? { ...entry.offers };
      if (offers[peer] !== 'has') offers[peer] = state;
      changed.set(address, offers);
    }
    for (const [address, offers] of changed) this.#context.entries.patch(address, { offers });
  }

  /** Repeats the offers that had no receipt at the last close or crash. */
  repeatDue(): void {
    for (const [address, { offers = {} }] of this.#context.entries.all()) {
      const due = (Object.keys(offers) as PeerId[]).filter((peer) => offers[peer] === 'due');
      if (due.length > 0) this.#offerVersion(address, due);
    }
  }

  /** Nothing waits for a peer that is no longer admitted. If that changes, a greeting brings it the items. */
  cancelDue(isGone: (peer: PeerId) => boolean): void {
    const { entries } = this.#context;
    for (const address of [...this.#unconfirmed]) {
      const all = Object.entries(entries.get(address)?.offers ?? {});
      const left = all.filter(([peer]) => !isGone(peer as PeerId));
      if (left.length < all.length) entries.patch(address, { offers: Object.fromEntries(left) });
    }
  }

  /** The most hops that the entry's latest version has had here. A later copy may have raised them. */
  reachOf({ reach, current }: Entry): number {
    return Math.max(reach, current === undefined ? 0 : this.#context.gossip.reachOf(current.id));
  }

  /** The peers that may have got the entry's latest version from this node, and no newer head. */
  holdersOf(address: string, entry: Entry): readonly PeerId[] {
    const { peers, secrets, setup, isDiscreet } = this.#context;
    const isOwn = secrets.has(address);
    const devices = isOwn ? peers.devicesOf(setup.our) : [];
    // A version that went to a proxy has left, even if no copy has returned with hops.
    const mayBeAtProxy = isOwn && isDiscreet;
    const bringers = isOwn && !isDiscreet ? this.#bringersOf(entry) : [];
    const hasLeft = this.reachOf(entry) > 0 || mayBeAtProxy || bringers.length > 0;
    if (entry.since === undefined || !hasLeft) return devices;
    const isSiblings = isOwn && !isDiscreet && entry.via !== setup.our;
    const told = entry.told ?? this.#audience.since(entry.since);
    return [
      // The successor of a lost device has the version from a backup.
      ...told.flatMap((peer) => (peers.isBarred(peer) && !peers.isBlocked(peer) ? peers.devicesOf(peer) : peer)),
      ...(isSiblings ? this.mayHold(address) : []),
      ...bringers,
      ...devices,
    ];
  }

  /** The devices of the friend who has brought the latest version. */
  #bringersOf({ via }: Entry): readonly PeerId[] {
    const { peers } = this.#context;
    return via === undefined || peers.isOwn(via) ? [] : peers.devicesOf(via);
  }

  /** The friends to whom another device of the user may have given an own item, under whatever `tell` it had. */
  mayHold(address: string): readonly PeerId[] {
    const { peers, secrets } = this.#context;
    const friends = new Set([...peers.admitted(), ...peers.mutuals()]);
    return [...friends].filter((peer) => isReader(peer, secrets.get(address), peers));
  }

  /** @param after the rumor that has brought the head. Pokes would show its origin while proxy passing holds it */
  sendHead(address: string, peers: readonly PeerId[], after?: RumorId): void {
    const { entries, gossip } = this.#context;
    const entry = entries.get(address);
    if (entry === undefined || (peers.length === 0 && entry.owed === undefined)) return;
    const rumor = after !== undefined && gossip.isPassing(after) ? after : entry.owed?.after;
    const mayWait = entry.version !== FINAL && !this.#context.secrets.has(address);
    if (rumor === undefined)
      this.#context.poke(peers, wireOf('head', address), HEAD_POKE, entry.head, entry.until, { mayWait });
    else
      entries.patch(address, { owed: { after: rumor, peers: [...new Set([...peers, ...(entry.owed?.peers ?? [])])] } });
  }

  /** Sends a head that waited, if proxy passing has released its rumor. */
  release(address: string): void {
    const { entries, gossip } = this.#context;
    const owed = entries.get(address)?.owed;
    if (owed === undefined || gossip.isPassing(owed.after)) return;
    entries.patch(address, { owed: undefined });
    this.sendHead(address, owed.peers);
  }

  /** A friend's new device may have from a backup all that the earlier ones had, whatever `tell` says now. */
  inherit(device: PeerId): void {
    const { entries, standings, peers } = this.#context;
    const person = peers.personOf(device);
    if (person === device || standings.has(device) || peers.isOwn(device)) return;
    // A removed device belongs to nobody any more.
    const isTheirs = (peer: PeerId): boolean =>
      peers.personOf(peer) === person || peers.heirsOf?.(peer).includes(device) === true;
    let latest: Standing | undefined;
    for (const [peer, standing] of standings.all())
      if (isTheirs(peer as PeerId) && (latest === undefined || endOf(standing) > endOf(latest))) latest = standing;
    if (latest === undefined) return;
    standings.set(device, { isStranger: false, lastEpoch: latest.lastEpoch, until: latest.until });
    for (const [address, entry] of entries.all()) {
      const { since, told = [] } = entry.past ?? {};
      const hasHad = told.some(isTheirs) || (since !== undefined && since <= endOf(latest));
      const isGreeted = peers.mayTell(device) && mayOffer(this.#context, address, entry, device);
      if (hasHad && !isGreeted) this.sendHead(address, [device]);
    }
  }

  /** Gives the head as a rumor to a peer that takes no such pokes, since its app has no keyed mark. */
  headRefused(address: string, peer: PeerId): void {
    const entry = this.#context.entries.get(address);
    // The earlier version may have had more hops than the entry now has.
    if (entry !== undefined) this.#offerHead(peer, entry, this.#context.gossip.maxHops);
  }

  greet(peer: PeerId): void {
    for (const [address, entry] of this.#context.entries.all()) {
      if (!mayOffer(this.#context, address, entry, peer)) continue;
      const isOver = entry.since === undefined && entry.owed === undefined;
      if (isOver) this.#offerHead(peer, entry, entry.reach);
      else this.#offerVersion(address, [peer]);
    }
  }

  /**
   * A friend's device from a backup may hold items that were withdrawn since, and lack those that this friend has
   * signed. Under `pass`, an item comes through anybody, and a head shows no content or author.
   */
  handBack(device: PeerId): void {
    const { entries, bodies, peers, isDiscreet } = this.#context;
    const friend = peers.personOf(device);
    // A removed device belongs to nobody any more.
    const isTheirs = (by: PeerId | undefined): boolean =>
      by !== undefined && (peers.personOf(by) === friend || (peers.isBarred(by) && !peers.isBlocked(by)));
    for (const [address, entry] of entries.all()) {
      const { version, via, reach, current, owed } = entry;
      if (isDiscreet ? owed !== undefined || !mayOffer(this.#context, address, entry, device) : via !== friend)
        continue;
      if (version === FINAL) this.#offerHead(device, entry, Math.max(1, reach));
      const bytes = isDiscreet || reach > 0 ? undefined : bodies.get(address);
      if (bytes !== undefined && current?.version === version && isTheirs(current.by))
        this.#context.answer(device, { id: current.id, bytes }, 1);
    }
  }

  /**
   * Offers a version again that has gained hops. The exchange does so only for the peers that it had admitted when the
   * rumor came, and only while its log has the rumor.
   * @param id the first half of a rumor's id
   */
  raised(id: string, { reach, from }: Copy): void {
    const { entries, peers, setup, isDiscreet } = this.#context;
    const [address, entry] = this.#entryOf(id) ?? [];
    if (address === undefined) return this.#noteEarlyCopy(id, { reach, from });
    if (entry?.since === undefined || reach <= entry.reach) return;
    entries.patch(address, { reach, hopsFrom: entry.hopsFrom && (from ?? setup.our) });
    // These offers would lack the random delay of `pass`.
    if (isDiscreet) return;
    if (entry.offers === undefined) this.#offerVersion(address, peers.admitted());
    // Hops from another device of the user change no offer to a friend, until the secret has come.
    else if (entry.hopsFrom === undefined || !peers.isOwn(from)) this.offerAnew(address);
  }

  applyEarlyCopy(id: RumorId): void {
    const half = id.slice(0, 2 * HALF_ID_BYTES);
    const copy = this.#earlyCopies.get(half);
    this.#earlyCopies.delete(half);
    if (copy !== undefined) this.raised(half, copy);
  }

  #noteEarlyCopy(id: string, copy: Copy): void {
    if (copy.reach > (this.#earlyCopies.get(id)?.reach ?? 0)) this.#earlyCopies.set(id, copy);
    keepNewest(this.#earlyCopies, MAX_EARLY_COPIES);
  }

  /** Offers a version that no log has to all who may get it, whatever they were offered before. */
  offerAnew(address: string): void {
    const { entries, peers } = this.#context;
    entries.patch(address, { offers: {} });
    this.#offerVersion(address, peers.admitted());
  }

  /** Offers an own labelled item to the admitted peers that have its labels, and have not been offered it. */
  offerWithinLabels(address: string, admitted?: readonly PeerId[]): void {
    const { entries, peers } = this.#context;
    const entry = entries.get(address);
    if (entry?.told === undefined) return;
    const told = new Set(entry.told);
    this.#offerVersion(
      address,
      (admitted ?? peers.admitted()).filter((peer) => !told.has(peer)),
    );
  }

  /** Offers the current version to those of the peers who may get it. */
  #offerVersion(address: string, peers: readonly PeerId[]): void {
    const { entries, bodies, nowMs } = this.#context;
    const entry = entries.get(address);
    const bytes = bodies.get(address);
    if (entry?.current === undefined || bytes === undefined) return;
    const { id, expires, replacedAt, isUnread } = entry.current;
    if (expires <= nowMs || replacedAt !== undefined || isUnread === true || this.#context.isBlocked(entry)) return;
    // Under `pass`, an own version gets its hops without any event of the item core.
    const reach = this.#context.isDiscreet ? this.reachOf(entry) : entry.reach;
    if (reach > entry.reach) entries.patch(address, { reach });
    const readers = peers.filter((peer) => this.#mayGet(address, entry, peer));
    this.#answer(address, entry, readers, { id, bytes }, this.#context.hopsOf(address, reach));
  }

  #mayGet(address: string, entry: Entry, peer: PeerId): boolean {
    return mayOffer(this.#context, address, entry, peer) && !isWithheld(this.#context, address, entry, peer);
  }

  #answer(address: string, { told, offers }: Entry, readers: readonly PeerId[], rumor: Encoded, hops: number): void {
    const context = this.#context;
    const due: Record<PeerId, OfferState> = {};
    const untold: PeerId[] = [];
    for (const peer of readers) {
      const isUntold = told?.includes(peer) === false;
      // Subscribers that are no friends have no backlog either, and their number has no bound.
      const isNew = (offers === undefined ? isUntold : !(peer in offers)) && context.peers.isFriendsDevice(peer, peer);
      const state = isNew ? 'due' : offers?.[peer];
      if (!context.answer(peer, rumor, hops, state === 'has' ? undefined : state)) continue;
      if (isNew) due[peer] = 'due';
      if (isUntold) untold.push(peer);
    }
    if (Object.keys(due).length > 0) context.entries.patch(address, { offers: { ...offers, ...due } });
    if (untold.length > 0) context.entries.patch(address, { told: told?.concat(untold) });
  }

  #entryOf(id: string): readonly [string, Entry | undefined] | undefined {
    const address = this.addressOf(id);
    return address === undefined ? undefined : [address, this.#context.entries.get(address)];
  }

  #offerHead(peer: PeerId, { head }: Entry, reach: number): void {
    if (reach > 0) this.#context.answer(peer, this.#context.gossip.encode(TOMBSTONE_RUMOR, head), reach);
  }
}

/** The last epoch in which a peer was admitted. */
function endOf({ lastEpoch = Infinity }: Standing): number {
  return lastEpoch;
}
