/**
 * The state machine of keyed marks, for one run of one app: items, their tombstones and their replies. It follows
 * docs/protocol/items.md. Its parts change the tables of the context, and {@link ItemCore.take} turns those changes
 * into effects, which the caller must commit in order. Only a start, a subscription and a change of trust scan a table.
 * Sans-I/O.
 */
import { wait, type Effect } from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { Copies } from '../../../base/tracked-offers.ts';
import type { ItemKey } from '../../../marks/item-types.ts';
import { DIRECT_POKE } from '../../../marks/reserved-paths.ts';
import type { BackupHeader } from '../format/backup-format.ts';
import { isTrueHead, parseHead } from '../format/item-format.ts';
import { HEAD_POKE, OWN_POKE, wireOf, type Purpose } from '../format/item-names.ts';
import { parseReply } from '../format/reply-format.ts';
import { parseSharedRecords } from '../format/shared-records.ts';
import { Audience } from './audience.ts';
import { BackupFeed } from './backup-feed.ts';
import { Conversations } from './conversations.ts';
import { DeviceSync } from './device-sync.ts';
import { ItemContext, SKEW_MS, type ItemSetup } from './item-context.ts';
import { ItemStore, type Arrival, type Candidate } from './item-store.ts';
import { KeyRotation } from './key-rotation.ts';
import { Narrowing } from './narrowing.ts';
import { PeerOffers } from './peer-offers.ts';
import { OwnItems } from './own-items.ts';
import { GIVEN_UP } from './own-replies.ts';
import { Recovery } from './recovery.ts';
import { ReplyRoutes } from './reply-routes.ts';
import { Room } from './room.ts';
import { Shares } from './shares.ts';
import { SpareWays } from './spare-ways.ts';
import { SweptRecords } from './swept-records.ts';

/** The longest sleep (our choice). A timer does not follow a clock that is set, or a device that was suspended. */
const MAX_SLEEP_MS = 3_600_000;

export class ItemCore {
  readonly context: ItemContext;
  readonly audience: Audience;
  readonly room: Room;
  readonly store: ItemStore;
  readonly own: OwnItems;
  readonly conversations: Conversations;
  readonly offers: PeerOffers;
  readonly backupFeed: BackupFeed;
  readonly recovery: Recovery;
  readonly rotation: KeyRotation;
  readonly #narrowing: Narrowing;
  readonly #routes: ReplyRoutes;
  readonly #spareWays: SpareWays;
  readonly #sync: DeviceSync;
  readonly #swept: SweptRecords;
  /** The addresses whose heads wait for proxy passing, by the id of the held rumor. */
  readonly #owed = new Shares();
  /** When the timer is due. */
  #wakeMs = Infinity;

  constructor(setup: ItemSetup) {
    const context = new ItemContext(setup);
    const audience = new Audience(context);
    const offers = new PeerOffers(context, audience);
    const routes = new ReplyRoutes(context);
    const sync = new DeviceSync(context, routes);
    this.context = context;
    this.audience = audience;
    this.room = new Room(context);
    this.store = new ItemStore(context, audience, offers, this.room);
    this.own = new OwnItems(context, { audience, offers, store: this.store, sync });
    this.offers = offers;
    this.#narrowing = new Narrowing(context, audience, offers, this.store, sync);
    this.rotation = new KeyRotation(context, { audience, offers, own: this.own, store: this.store, sync });
    this.#routes = routes;
    this.#spareWays = new SpareWays(context, offers);
    this.#sync = sync;
    this.#swept = new SweptRecords(context);
    this.conversations = new Conversations(context, this.#routes, sync);
    this.backupFeed = new BackupFeed(context, sync);
    this.recovery = new Recovery(context, { audience, store: this.store, own: this.own, routes: this.#routes, sync });
    context.entries.follow((address, entry) => this.#owed.set(address, entry?.owed?.after));
  }

  /** Begins an event: sets the time, and ends all that has expired. @returns whether a record has changed */
  advance(nowMs: number): boolean {
    const { context } = this;
    context.nowMs = nowMs;
    const returned = this.#swept.settle();
    const isDue = context.nextDueMs <= nowMs;
    if (isDue) this.#swept.keepDuring((isFinal) => this.#sweep(isFinal));
    for (const { table, key } of returned) if (table === 'bodies') this.#showAgain(key);
    return isDue || returned.length > 0;
  }

  /** The app was told of this item's end, and the user may have published its key again. */
  #showAgain(address: string): void {
    const { entries, bodies, notices } = this.context;
    if (entries.get(address)?.current === undefined) return bodies.delete(address);
    notices.set(address, { type: 'version' });
    this.own.merge(address);
  }

  #sweep(isFinal: boolean): void {
    const { context } = this;
    const { nowMs } = context;
    // Replies go first, since they read how their item has ended.
    this.conversations.sweep();
    this.store.sweep(isFinal);
    this.#routes.sweep();
    const { secrets, retractions, threads, standings, inheritances } = context;
    for (const table of [secrets, retractions, threads, standings, inheritances]) table.deleteDue(nowMs);
  }

  started(): void {
    for (const peer of this.context.peers.admitted()) this.offers.inherit(peer);
    this.audience.reviewAll();
    this.store.makeRoom();
    for (const [address] of this.context.entries.all()) this.offers.release(address);
  }

  /** The host takes offers from now on. A crash may have cut off some, or come between a change and its review. */
  resumed(hasOutbox: boolean): void {
    this.context.hasOutbox = hasOutbox;
    this.recovery.begin();
    this.store.repeatRetractions();
    this.offers.repeatDue();
    this.reviewOwn();
  }

  /** The records for the backup have all come, or none will. @param subscribers have been greeted without own items */
  recovered(header: BackupHeader | undefined, isWhole: boolean, subscribers: Iterable<PeerId>): void {
    this.recovery.finish(header, isWhole);
    this.conversations.retryEarly(Array.from(this.context.secrets.all(), ([address]) => address));
    this.offers.repeatDue();
    this.reviewOwn();
    for (const peer of subscribers) this.offers.greet(peer);
  }

  woken(): void {
    this.#wakeMs = Infinity;
  }

  /** Gives a subscriber its first answers. */
  greet(peer: PeerId): void {
    this.audience.admit(peer);
    this.#sync.greet(peer);
    this.offers.greet(peer);
    this.#routes.greet(peer);
    if (this.#isFurtherDevice(peer)) this.#greetFurtherDevice(peer);
  }

  /** Replies ignore `tell`, so a friend's device that will get no greeting has them when it becomes mutual. */
  met(device: PeerId): void {
    const { standings, routes, peers, setup, nowMs } = this.context;
    if (routes.size === 0 || !this.#isFurtherDevice(device) || !peers.isMutual(device) || peers.mayTell(device)) return;
    // It was admitted in no epoch.
    if (!standings.has(device))
      standings.set(device, { isStranger: false, lastEpoch: -1, until: nowMs + setup.ttlMs + SKEW_MS });
    this.#repeatReplies(device);
  }

  #isFurtherDevice(peer: PeerId): boolean {
    const { peers } = this.context;
    return !peers.isOwn(peer) && peers.personOf(peer) !== peer;
  }

  #greetFurtherDevice(device: PeerId): void {
    this.offers.handBack(device);
    this.#repeatReplies(device);
  }

  /** A way leads to a person, whose earlier devices may be lost. */
  #repeatReplies(device: PeerId): void {
    const { standings } = this.context;
    if (standings.get(device)?.isSynced === true) return;
    standings.patch(device, { isSynced: true });
    this.#routes.repeatFor(device);
  }

  /** Applies the present labels, `tell`, `hops` and revoked devices to the user's items. */
  reviewOwn(): void {
    this.rotation.review();
    const admitted = this.context.peers.admitted();
    const blockedTo = this.audience.lastBlockedEpoch;
    for (const [address] of this.context.secrets.all()) {
      this.#narrowing.review(address, blockedTo);
      this.offers.offerWithinLabels(address, admitted);
    }
    this.offers.cancelDue((peer) => !admitted.includes(peer));
    this.recovery.reportOrphans(this.context.entries.keys());
    this.recovery.reportEstranged();
    this.recovery.resendOfRemoved();
  }

  /** This version of the app accepts a version that an earlier one could not read. */
  read(address: string, key: ItemKey): void {
    const { entries } = this.context;
    const current = entries.get(address)?.current;
    if (current !== undefined) entries.patch(address, { current: { ...current, key, isUnread: undefined } });
    this.offers.offerAnew(address);
  }

  copied({ raised, senders }: Copies): void {
    for (const [id, copy] of raised) this.offers.raised(id, copy);
    for (const [id, copies] of senders) this.#spareWays.copied(id, copies);
  }

  /** Proxy passing no longer holds this rumor. */
  released(id: RumorId): void {
    for (const address of this.#owed.keysOf(id)) this.offers.release(address);
  }

  received(candidate: Candidate, arrival: Arrival): void {
    const { address } = candidate.version.head;
    const { via, current: before, offers } = this.context.entries.get(address) ?? {};
    this.store.receive(candidate, arrival);
    if (this.context.entries.get(address)?.via !== via) this.#sync.share('via', address, arrival.from);
    this.own.merge(address);
    const { current } = this.context.entries.get(address) ?? {};
    // Two devices have reissued the item, and the offers of this one are retracted.
    const hasLost = offers !== undefined && current?.version === before?.version && current?.id !== before?.id;
    const isUnflooded = arrival.hopsFrom !== undefined && current?.id === candidate.rumor.id;
    // The secret may have come while the version waited for its turn.
    if (isUnflooded) this.#narrowing.claim(address);
    if (hasLost || isUnflooded) this.offers.offerAnew(address);
    else this.offers.offerWithinLabels(address);
    this.offers.applyEarlyCopy(candidate.rumor.id);
    this.#spareWays.stored(candidate.rumor.id);
    if (this.context.setup.restore !== undefined) this.#routes.wayFound(address);
    this.recovery.reportOrphans([address]);
  }

  /** @returns a reason to refuse the poke, in which case nothing has changed */
  poked(mark: string, data: unknown, from: PeerId): string | undefined {
    const { peers } = this.context;
    if (!this.context.mayPoke(from, mark)) return 'forbidden';
    if (mark === OWN_POKE) return peers.isOwn(from) ? void this.#onOwnRecords(data, from) : 'forbidden';
    if (mark === HEAD_POKE) return this.#onHead(data, from);
    const reply = parseReply(data);
    if (mark === DIRECT_POKE) return reply && this.conversations.receiveDirect(reply, from);
    return reply === undefined ? 'bad-reply' : this.conversations.receive(reply, from);
  }

  acknowledged(purpose: Purpose, address: string, peer: PeerId, refused: string | undefined): void {
    if (refused === undefined) this.#sync.left(peer, address);
    if (purpose === 'reply' || purpose === 'direct')
      return this.conversations.own.acknowledged(address, purpose === 'reply' ? 'ways' : 'mailboxes', peer, refused);
    if (refused === undefined) return;
    if (purpose === 'own') this.#sync.refused(peer, refused);
    else if (!GIVEN_UP.includes(refused)) this.offers.headRefused(address, peer);
  }

  /** The effects since the last call. */
  take(): readonly Effect[] {
    this.conversations.makeRoom();
    const { nowMs } = this.context;
    const nextDueMs = Math.min(this.context.nextDueMs, this.#swept.nextDueMs);
    if (nextDueMs < this.#wakeMs) {
      const delayMs = Math.max(0, Math.min(nextDueMs - nowMs, MAX_SLEEP_MS));
      this.#wakeMs = nowMs + delayMs;
      this.context.emit(wait(wireOf('expiry'), delayMs));
    }
    return [...this.#swept.takeChanges(), ...this.context.take()];
  }

  #onHead(data: unknown, from: PeerId): string | undefined {
    const { entries, standings, peers, setup } = this.context;
    const head = parseHead(data);
    if (head === undefined) return 'bad-head';
    const isStranger = peers.isBlocked(from) || (!peers.isPal(from) && !standings.has(from));
    if (!this.store.isNews(head) || (isStranger && !entries.has(head.address))) return undefined;
    if (!isTrueHead(setup.scope, head)) return 'bad-head';
    this.store.bury(head, from);
    return undefined;
  }

  #onOwnRecords(data: unknown, from: PeerId): void {
    const items: string[] = [];
    let hasChanged = false;
    let hasOrphan = false;
    for (const record of parseSharedRecords(data)) {
      if (this.#sync.receive(record, from)) hasChanged = true;
      if (record.type === 'sealed' && this.context.peers.wasOwn?.(record.via) === true) hasOrphan = true;
      if (record.type !== 'secret') continue;
      items.push(record.address);
      this.rotation.received(record.address);
      this.own.merge(record.address);
      this.#narrowing.claim(record.address);
      this.offers.offerWithinLabels(record.address);
    }
    // A retry parses every reply that waits for its key.
    if (hasChanged) this.conversations.retryEarly(items);
    if (hasOrphan) this.recovery.resendOfRemoved();
    this.store.makeRoom();
  }
}
