/**
 * The part of a group's core that uses keepers (docs/protocol/keepers.md). It chooses the friends that store the
 * group's replicas, and the members that store the app's replicas (shared data), and collects the requests to them.
 * `keeper-sync.ts` has the algorithm.
 */
import { assert } from '../../../../base/errors.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { mix32 } from '../../../../base/random.ts';
import { createKeeperClient, FIRST, type KeeperClient } from './create-keeper-client.ts';
import type { GroupKeepersPort } from './keeper-ports.ts';
import type { KeeperSync } from './keeper-sync.ts';
import { hadLinks } from '../../membership/personal-links.ts';
import { isLastMember } from './last-member.ts';
import { MailboxKeyDistribution } from '../../keys/mailbox-key-distribution.ts';
import type { Redacted, Redaction } from '../redaction/uploads.ts';
import type { ChainCursor, RemoteStore } from './remote-store-state.ts';
import type { Replica } from '../../sync/anti-entropy.ts';
import { isPackingDue } from './store-room.ts';
import { MAX_ANNOUNCED } from './announced-keepers.ts';

/**
 * Why to select the keepers again.
 * - `neighbours`: the neighbours have changed, or the replicas that they have open.
 * - `told`: the announced keepers have changed, a former keeper is exhausted, or a redaction needs an unused keeper.
 */
type ReviewReason = 'neighbours' | 'told';

/** The key prefix of the saved cursors. `null` means that the chain must be read again. */
const CURSORS = 'keeper/';
/** A dummy keeper id. All members derive the same store id from it, which seeds their order of preference. */
const NOBODY = '0'.repeat(64) as PeerId;
/** The most friends that are asked to be keepers for a group (our choice). */
const MAX_ASKED = 16;
const TOO_LARGE = 'the new group key is too large for keepers. Members get it when they are online together';

export class KeeperSelection {
  readonly #port: GroupKeepersPort;
  readonly #client: KeeperClient;
  #log: Replica | undefined;
  #friends: readonly PeerId[] = [];
  #named: readonly PeerId[] = [];
  #isOpening = false;
  /** Whether there is a friend or an announced keeper to ask. */
  isAsking = false;
  /** Whether shared data are still being read from member-hosted stores. Until then, this device is not caught up. */
  isReading = false;
  readonly #keyDistribution: MailboxKeyDistribution;
  /** The addresses last given to connection management for each announced keeper. Repeated only on a change. */
  readonly #found = new Map<PeerId, string>();
  /** The reasons for a {@link review} that has yet to run. */
  readonly #due = new Set<ReviewReason>();

  constructor(port: GroupKeepersPort) {
    this.#port = port;
    const { ring, saved } = port;
    const keys = [...saved.keys()].filter((key) => key.startsWith(CURSORS));
    const cursors = new Map(
      keys.map((key) => [key.slice(CURSORS.length), (saved.get(key) as ChainCursor | null) ?? undefined]),
    );
    this.#keyDistribution = new MailboxKeyDistribution(
      {
        our: port.our,
        members: port.members,
        ring,
        now: () => port.now(),
        save: (key, value) => void port.outcome().saves.push([key, value]),
        tooLarge: () => port.outcome().updates.push({ type: 'event', event: { name: 'too-large', reason: TOO_LARGE } }),
      },
      saved,
    );
    this.#client = createKeeperClient(port, {
      cursors,
      keyDistribution: this.#keyDistribution,
      saveCursor: (key, cursor) => void port.outcome().saves.push([CURSORS + key, cursor]),
      isGroupMember: (keeper) => this.#isGroupMember(keeper),
      isFriend: (keeper) => this.#friends.includes(keeper),
      isNamed: (keeper) => this.#named.includes(keeper),
      isOpening: () => this.#isOpening && !port.members.isIn(port.our),
      review: () => this.reviewSoon('told'),
    });
  }

  /** Whether some keeper has all of this device's data, and this device has read all that is there. */
  get hasAll(): boolean {
    return this.#client.followUp.hasAll;
  }

  get reported(): KeeperClient['followUp']['reported'] {
    return this.#client.followUp.reported;
  }

  /** The keepers that still have taken-back content in this device's uploads. */
  get unredacted(): readonly PeerId[] {
    return this.#client.uploads?.dueAt ?? [];
  }

  get connected(): KeeperSync['connected'] {
    return this.#client.sync.connected;
  }

  get logCopies(): KeeperSync['logCopies'] {
    return this.#client.sync.logCopies;
  }

  /** The stores outside the group that may hold messages: of the current key, or being read to their end. */
  get outside(): readonly RemoteStore[] {
    return [...this.#client.sync.stores.values()].filter((store) => !store.isMemberHosted && !store.isArchive);
  }

  /** All stores to which this device subscribes, at keepers and at members. */
  get followed(): readonly RemoteStore[] {
    return [...this.#client.sync.stores.values()];
  }

  /** The stores of earlier keys in which documents are left to read, at the keepers that answer now. */
  get pinned(): ReturnType<KeeperClient['retired']['pinnedAt']> {
    const { retired, sync } = this.#client;
    return retired.keepers
      .filter((keeper) => sync.reachable.includes(keeper))
      .flatMap((keeper) => retired.pinnedAt(keeper));
  }

  get named(): readonly PeerId[] {
    return this.#named;
  }

  /** Whether the app has named the keeper, or one of these devices has said that it uses it. */
  isUsedBy(keeper: PeerId, devices: readonly PeerId[]): boolean {
    const users = this.#port.announced.usersOf(keeper) ?? [];
    return this.#named.includes(keeper) || users.some((user) => devices.includes(user));
  }

  /** The keepers that this device or one of `devices` has said that it uses, and that this run does not ask. */
  unaskedOf(devices: readonly PeerId[]): readonly PeerId[] {
    const used = [this.#port.our, ...devices].flatMap((device) => this.#port.announced.usedBy(device));
    return used.filter((id) => !this.#isGroupMember(id) && !this.outside.some(({ keeper }) => keeper === id));
  }

  add(name: string, replica: Replica): void {
    assert(name !== 'secrets', 'keepers never get the secrets');
    if (name === 'log') this.#log = replica;
    this.#client.sync.add(name, replica);
    // The last device in a group may have stopped using keepers, and needs them again when the app opens a document.
    if (this.#port.shared.has(name) && isLastMember(this.#port)) this.reviewSoon('neighbours');
  }

  remove(name: string): void {
    this.run((keeperSync) => keeperSync.remove(name, this.#port.now()));
  }

  /** Schedules the purge of an erased message, and its redaction at keepers. Call it in the event that erases it. */
  erased(author: PeerId, number: number): void {
    this.#port.outcome().isErasure = true;
    this.#client.uploads?.erased(author, number);
  }

  /** Notes the result of an attempt to erase taken-back content from this device's uploads at a keeper. */
  redacted(job: Redaction, how: Redacted): void {
    this.run(() => this.#client.uploads?.redacted(job, how));
  }

  /** The id of the group's current encrypted store at a keeper. */
  storeIdAt(keeper: PeerId): string | undefined {
    return this.#port.ring.storeAtKeeper(keeper)?.id;
  }

  /** Deletes the encrypted stores that this device hosts for members. Call it when this device has left the group. */
  wipe(): void {
    const { our, ring, outcome } = this.#port;
    for (const { id } of [ring.storeAtMember(our), ...this.#client.hostedBefore])
      outcome().keeperRequests.push({ type: 'drop', keeper: our, storeId: id });
  }

  /** Calls `act`, and then posts queued boxes, starts due redactions, and reports changes of the keepers. */
  run(act: (keeperSync: KeeperSync) => void): void {
    act(this.#client.sync);
    this.isReading = this.#client.sync.isReading;
    this.#client.followUp.run();
  }

  /** Set while this device opens a personal link. */
  setOpening(isOpening: boolean): void {
    if (this.#isOpening === isOpening) return;
    this.#isOpening = isOpening;
    this.review();
  }

  /** Posts the secrets to the mailboxes of all members, or of one. Offline members need them to find the next store. */
  writeSecrets(to?: PeerId): void {
    this.#keyDistribution.writeSecrets(to);
    if (hadLinks(this.#port.members) || this.#named.length > 0) this.run(() => undefined);
  }

  tellRemoved(devices: readonly PeerId[]): void {
    this.#keyDistribution.tellRemoved(devices);
    if (hadLinks(this.#port.members)) this.run(() => undefined);
  }

  /** Posts this device's goodbye to mailboxes at keepers. Call it after this device has left. */
  writeGoodbye(): void {
    this.#keyDistribution.writeGoodbye();
  }

  /** Asks members for newer secrets through their mailboxes. Call it after a restore: the key may have rotated. */
  askForSecrets(): void {
    // The opener of a personal link has just read the current store.
    if (!this.#isOpening) this.#keyDistribution.askForSecrets();
  }

  /** Sends the current secrets to the sender of a box that requests or lacks one. `item` must be merged already. */
  answer(item: readonly Uint8Array[]): void {
    this.#keyDistribution.answer(item);
    // Post any queued reply now, since the user may close the app before the next tick.
    this.run(() => undefined);
  }

  /** Notes the addresses that a friend reports for itself, to publish them in the shared map. */
  introduced(keeper: PeerId, addresses: unknown): void {
    // After an upgrade, only the v3 core may write to the map, or sequence numbers would be reused.
    if (this.#port.members.isUpgraded !== true) this.#port.announced.introduced(keeper, addresses);
  }

  /** Takes a keeper's answer to a sealed box. After a refusal, the queued boxes are posted again later. */
  posted(keeper: PeerId, refused: string | undefined): void {
    this.#client.poster.answered(keeper, refused);
    if (this.#client.poster.hasDelivered(keeper)) this.#client.followUp.run();
  }

  superseded(storeId: string, refused: string | undefined): void {
    this.#client.held.answered(storeId, refused);
  }

  /** A keeper's copy confirms nothing until members can get its key there, and the grants of its authors. */
  isReadable(keeper: PeerId): boolean {
    const store = this.connected.find((one) => one.keeper === keeper);
    const hasGrants = FIRST.every((name) => store?.chains.get(name)?.isDone === true);
    return hasGrants && this.hasBoxes(keeper);
  }

  /** Whether a keeper has confirmed all sealed boxes of this device, and so has its newest key for the members. */
  hasBoxes(keeper: PeerId): boolean {
    return this.#client.poster.hasDelivered(keeper);
  }

  /** Whether a rotation would free room at a keeper that the app has named. */
  get isPackingDue(): boolean {
    return this.connected.some((store) => this.#named.includes(store.keeper) && isPackingDue(store));
  }

  /**
   * Reads the store of a member who used another key than this device: they rotated at the same time as another member,
   * or before a removal of which they had not heard. A removed member may control a store whose secrets do not count.
   */
  readStoreOf(secrets: readonly Uint8Array[]): void {
    const { ring, members } = this.#port;
    const areCurrent = secrets.every((secret) => members.secrets.includes(ring.hashOf(secret)));
    if ((areCurrent && secrets.length >= members.secrets.length) || this.#named.length === 0) return;
    for (const keeper of this.#named) {
      const store = ring.storeUnder(secrets, keeper);
      if (areCurrent) this.#client.retired.add(keeper, store);
      else this.#client.retired.addUntrusted(keeper, store);
    }
    this.review();
  }

  /**
   * Runs a step that may change the group key, and retires the store at each keeper that this device has used and does
   * not ask now, as in a run without the option `keepers`. `KeeperSync` retires the stores that it follows.
   */
  changeKey(change: () => void): void {
    const { our, members, ring, announced } = this.#port;
    const stores = announced
      .usedBy(our)
      .filter((keeper) => !this.#friends.includes(keeper) && !members.members.has(keeper) && !announced.all.has(keeper))
      .map((keeper) => ({ keeper, store: ring.storeAtKeeper(keeper) }));
    change();
    for (const { keeper, store } of stores)
      if (store !== undefined && store.id !== this.storeIdAt(keeper)) this.#client.retired.addUnasked(keeper, store);
  }

  /** Sets the candidates, and selects keepers anew. `named` are the app's choices among `friends`, asked first. */
  befriend(friends: readonly PeerId[], named: readonly PeerId[] = []): void {
    this.#friends = friends;
    this.#named = named;
    this.review();
  }

  reviewSoon(reason: ReviewReason): void {
    this.#due.add(reason);
  }

  /** Call it after each event. Changes of neighbours matter only while the app has shared data open. */
  reviewIfDue(): void {
    if (!this.#due.has('told') && !(this.#due.has('neighbours') && this.#port.shared.size > 0)) return;
    this.#due.clear();
    this.review();
  }

  /**
   * Selects the keepers: friends in an order that all members compute alike, and neighbours that lack open shared data.
   * Call it when the members, the secrets, or the neighbours' replicas have changed.
   */
  review(): void {
    const { our, members, ring, now } = this.#port;
    const inside = [...members.members.values()].filter(({ isIn }) => isIn);
    // A device that has left needs keepers for its goodbye, and one that came by the device map for its grant.
    const isOurs = members.members.has(our) ? !members.isRemoved(our) : !members.uncounted.includes(our);
    // The last member, too, must close the store of an ended link, or that link would go on opening it.
    const hasOthers = inside.some(({ device }) => device !== our) || hadLinks(members);
    const isUsed = (): boolean => hasOthers || this.#lacksFinalMessages() || this.#mayLackDocuments();
    const isNeeded = this.#isOpening || (isOurs && isUsed());
    const others = isNeeded ? this.#friends.filter((peer) => !members.isIn(peer)) : [];
    // Sort by a cheap seeded hash: each store id costs several cryptographic hashes, and there may be thousands.
    const seed = parseInt(ring.storeAtKeeper(NOBODY)?.id.slice(0, 8) ?? '0', 16);
    const rankOf = (peer: PeerId): number =>
      this.#named.includes(peer) ? Number.MIN_SAFE_INTEGER : mix32(seed ^ parseInt(peer.slice(0, 8), 16));
    const ranked = others.map((peer) => ({ peer, rank: rankOf(peer) }));
    ranked.sort((a, b) => a.rank - b.rank);
    const announced = isNeeded ? this.#findAnnounced() : [];
    this.isAsking = ranked.length + announced.length > 0;
    const asked = [
      ...(isNeeded ? this.#client.hosts() : []),
      ...ranked.slice(0, MAX_ASKED).map(({ peer }) => peer),
      ...announced,
    ];
    this.run((keeperSync) => {
      keeperSync.use(this.#client.uploads?.withDue(asked) ?? asked, now());
      this.#keyDistribution.serveLatecomers(this.outside.some(({ isOld }) => isOld));
    });
  }

  /** Whether a device that is out wrote messages that count, and that have not come yet. A keeper may have them. */
  #lacksFinalMessages(): boolean {
    const gone = [...this.#port.members.members.values()].filter(({ isIn }) => !isIn);
    return this.#log?.lacks(Object.fromEntries(gone.map(({ device, upTo }) => [device, [0, upTo]]))) === true;
  }

  /**
   * Whether keepers may hold a former member's changes to shared data. The log records a leaver's last message, but not
   * those. So the last device uses keepers while it has shared data open, or a keeper may hold unopened data.
   */
  #mayLackDocuments(): boolean {
    return isLastMember(this.#port) && (this.#port.shared.size > 0 || this.#client.sync.mayHaveUnopened);
  }

  /** Lists and dials the keepers that current or former members announced, except members and this user's friends. */
  #findAnnounced(): readonly PeerId[] {
    const { announced, outcome } = this.#port;
    const all = this.#client.former.update(announced.all);
    const others = all.filter(([keeper]) => !this.#isGroupMember(keeper) && !this.#friends.includes(keeper));
    return others.slice(0, MAX_ANNOUNCED).map(([keeper, addresses]) => {
      const text = addresses.join();
      if (this.#found.get(keeper) !== text) outcome().keeperRequests.push({ type: 'find', keeper, addresses });
      this.#found.set(keeper, text);
      this.#keyDistribution.noteStore(keeper, false);
      return keeper;
    });
  }

  #isGroupMember(keeper: PeerId): boolean {
    return keeper === this.#port.our || this.#port.members.isIn(keeper);
  }
}
