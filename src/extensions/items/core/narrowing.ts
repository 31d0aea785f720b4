/**
 * Applies a block, a removed label and a changed `hops` to the user's items that have already left. An envelope at a
 * relay cannot be edited, but the body that it names can be erased. So the item is reissued: its data are signed under
 * the next version number, which a later edit beats, and the earlier version is over. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { encodeVersion, signHead, signVersion } from '../format/item-format.ts';
import type { Audience } from './audience.ts';
import type { DeviceSync } from './device-sync.ts';
import type { ItemContext } from './item-context.ts';
import type { Arrival, ItemStore } from './item-store.ts';
import type { PeerOffers } from './peer-offers.ts';
import { isReader } from './readers.ts';
import type { Current, Entry, Secret } from './records.ts';

interface Own {
  readonly address: string;
  readonly secret: Secret;
  readonly entry: Entry;
  readonly current: Current;
}

export class Narrowing {
  readonly #context: ItemContext;
  readonly #audience: Audience;
  readonly #offers: PeerOffers;
  readonly #store: ItemStore;
  readonly #sync: DeviceSync;

  constructor(context: ItemContext, audience: Audience, offers: PeerOffers, store: ItemStore, sync: DeviceSync) {
    this.#context = context;
    this.#audience = audience;
    this.#offers = offers;
    this.#store = store;
    this.#sync = sync;
  }

  /** @param blockedTo see `Audience.lastBlockedEpoch` */
  review(address: string, blockedTo: number): void {
    const { entries, secrets, hasOutbox } = this.#context;
    const secret = secrets.get(address);
    const entry = entries.get(address);
    const current = entry?.current;
    if (hasOutbox === undefined || secret === undefined || entry?.since === undefined || current === undefined) return;
    if (current.isUnread === true || (this.#context.isRecovering && entry.via !== this.#context.setup.our)) return;
    const own = { address, secret, entry, current };
    const hasLeft = entry.told?.some((peer) => this.#hasLeft(peer, secret)) === true;
    if (hasLeft || this.#isAtBlocked(entry, entry.since <= blockedTo)) this.#exclude(own);
    else this.#followHops(own, entry.since);
  }

  /** A friend may bring an unsigned item ahead of its secret. From now on, it goes only to its readers. */
  claim(address: string): void {
    const context = this.#context;
    const secret = context.secrets.get(address);
    const { current, told, reach, hopsFrom, offers = {} } = context.entries.get(address) ?? {};
    if (secret === undefined || current === undefined || told !== undefined) return;
    if (secret.labels.length === 0 || secret.version > current.version) return;
    if (hopsFrom === undefined) context.emit({ type: 'retract', id: current.id });
    // Only the offers to friends have a record.
    const mayHave = (peer: PeerId): boolean => hopsFrom === undefined || !context.peers.isPal(peer);
    const holders = [...(Object.keys(offers) as PeerId[]), ...context.peers.admitted().filter(mayHave)];
    context.entries.patch(address, { told: reach === 0 ? [] : [...new Set(holders)], hopsFrom: undefined });
  }

  /** Under `pass`, a reissue would name the author, and a friend whom `tell` bars has lost the backlog anyway. */
  #hasLeft(peer: PeerId, secret: Secret): boolean {
    const { peers, isDiscreet } = this.#context;
    return !isReader(peer, secret, peers) && (isDiscreet ? peers.mayTell(peer) : peers.isFriendsDevice(peer, peer));
  }

  /**
   * Under `pass`, the items that end with a block would show the blocked person which are the user's.
   * @param wasAdmitted somebody who is blocked now was admitted while the version was current
   */
  #isAtBlocked({ told, reach }: Entry, wasAdmitted: boolean): boolean {
    const { peers, gossip, isDiscreet } = this.#context;
    if (isDiscreet || reach === 0 || gossip.config.hops === 0) return false;
    return told?.some((peer) => peers.isKnownBlocked?.(peer) === true) ?? wasAdmitted;
  }

  /** The friends who have left get the new head alone. */
  #exclude(own: Own): void {
    this.#context.sentDirectly();
    this.#reissue(own, { epoch: this.#audience.epoch, told: own.entry.told && [] });
    this.#offerAnew(own);
  }

  #followHops(own: Own, since: number): void {
    const context = this.#context;
    const { address, entry, current } = own;
    const hops = context.hopsOf(address, entry.reach);
    const before = entry.narrowedTo ?? entry.reach;
    // At 0 the node is silent, and its backlogs wait.
    if (hops === before || hops === 0 || context.isDiscreet) return;
    if (hops < before && context.hasOutbox === true)
      this.#reissue(own, { epoch: since, told: entry.told, isSameAudience: true });
    else if (hops < before) context.emit({ type: 'retract', id: current.id });
    this.#offerAnew(own);
  }

  #offerAnew({ address, entry: { reach } }: Own): void {
    const hops = this.#context.hopsOf(address, reach);
    this.#context.entries.patch(address, { narrowedTo: hops < reach ? hops : undefined });
    this.#offers.offerAnew(address);
  }

  #reissue({ address, secret, entry, current }: Own, arrival: Omit<Arrival, 'from' | 'reach'>): void {
    const context = this.#context;
    const { gossip, setup } = context;
    const { seed, mark, key, until } = secret;
    const body = context.bodies.get(address);
    const content = body && gossip.versionIn(body);
    // The app has removed the item here, or an edit of another device is on its way, which must not be beaten.
    if (content === undefined || secret.version > current.version) return this.#store.drop(address);
    const by = current.by && setup.our;
    const head = signHead(setup.scope, seed, current.version + 1, until);
    const version = signVersion(setup.scope, seed, { mark, by }, head, content);
    const rumor = gossip.reissue({ mark, by }, encodeVersion(version));
    // Without a record, the other devices would take it for an edit whose bounds they lack.
    context.secrets.patch(address, { version: head.version });
    if (context.inheritances.get(address)?.version === current.version)
      context.inheritances.patch(address, { version: head.version });
    this.#sync.share('secret', address);
    context.emit({ type: 'remember', id: rumor.id, hops: 0, delivered: true, relayed: false });
    this.#store.receive({ version, rumor, mark, key, by }, { ...arrival, from: setup.our, reach: entry.reach });
  }
}
