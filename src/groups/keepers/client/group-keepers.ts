/**
 * How friends who are not in a group help its core, and members do with what their apps do not open: whom it asks, and
 * what it wants of them.
 */
import type { PeerId } from '../../../base/ids.ts';
import { hashOfItem } from '../server/item-hash.ts';
import type { Post, Put } from '../server/wire.ts';
import { dataIn, encodePayload } from '../../../marks/payload.ts';
import { mix32 } from '../../../base/random.ts';
import type { FormerKeepers } from './former-keepers.ts';
import type { Keeper } from '../../group.ts';
import type * as KeeperCode from './keeper-chunk.ts';
import type { KeeperSync } from './keeper-sync.ts';
import { KeyDistribution } from '../../keys/key-distribution.ts';
import type { GroupUpdate } from '../../core/updates.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import type { Redacted, Redaction, Uploads } from '../redaction/uploads.ts';
import { UNREDACTED } from '../../core/saved-group.ts';
import type { Keyring } from '../../keys/group-crypto.ts';
import type { ChainCursor } from './store-state.ts';
import type { Replica, AntiEntropy } from '../../sync/anti-entropy.ts';
import type { AnnouncedKeepers } from './announced-keepers.ts';

/** Something for a keeper. It leaves once the event is on disk. */
export type KeeperRequest =
  /** Others say that this keeper, who is no friend of ours, is at these addresses. */
  | { readonly type: 'find'; readonly keeper: PeerId; readonly addresses: readonly string[] }
  | { readonly type: 'follow'; readonly keeper: PeerId; readonly shelf: string; readonly isInside: boolean }
  | { readonly type: 'unfollow' | 'close' | 'drop'; readonly keeper: PeerId; readonly shelf: string }
  | { readonly type: 'ask'; readonly keeper: PeerId; readonly shelf: string; readonly chain: string }
  | {
      readonly type: 'read';
      readonly keeper: PeerId;
      readonly shelf: string;
      readonly chain: string;
      readonly after: number;
    }
  | { readonly type: 'put'; readonly keeper: PeerId; readonly put: Put }
  | { readonly type: 'redact'; readonly keeper: PeerId; readonly job: Redaction }
  | { readonly type: 'post'; readonly keeper: PeerId; readonly post: Post };

export interface GroupKeepersPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly ring: Keyring;
  readonly saved: ReadonlyMap<string, unknown>;
  /** Whether a take-back erases the content of a message. */
  readonly isErasing: boolean;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'lacks'>;
  /** Names of shared data that our app has open, as replicas. */
  readonly shared: ReadonlySet<string>;
  /** Keepers of whom members told us. */
  readonly announced: AnnouncedKeepers;
  now(): number;
  /** What follows from the current event. */
  outcome(): {
    readonly keeperRequests: KeeperRequest[];
    readonly saves: (readonly [key: string, value: unknown])[];
    readonly updates: GroupUpdate[];
    isErasure?: boolean;
  };
  /** Something new came from a keeper. */
  merged(): void;
}

/** `neighbours` have other shared data open than before, or members have `told` of a keeper in the map. */
type ReviewReason = 'neighbours' | 'told';

/** Replicas that all others wait for. */
const FIRST = ['roll', 'more'];
/** Where a member saves its place in each chain. `null`: it has to read everything again. */
const CURSORS = 'keeper/';
/** In place of a keeper, for a number that all members can make. */
const NOBODY = '0'.repeat(64) as PeerId;
/** Friends whom we ask to keep for the group (our choice). */
const MAX_ASKED = 16;
/** Keepers that are friends of other members (our choice: twice as many as keep for one group). */
const MAX_ANNOUNCED = 8;
/** Members who keep what they do not open themselves (our choice: a household). */
const MAX_MEMBERS = 8;
const REASONS = {
  lost: 'no longer has everything that this device put there. It gets it again',
  changed: 'gave something else than members put there. This device reads it again later',
} as const;
const TOO_LARGE =
  'the new key of this group needs a statement that is too large for keepers. Members get it when they are online together';

export class GroupKeepers {
  readonly #port: GroupKeepersPort;
  #sync: KeeperSync | undefined;
  /** Set together with `#keeping`. */
  #former: FormerKeepers | undefined;
  /** Set together with `#keeping`, if the group erases. */
  #uploads: Uploads | undefined;
  readonly #replicas = new Map<string, Replica>();
  /** Our places in the keepers' chains, as the disk had them at the start. */
  readonly #cursors: ReadonlyMap<string, ChainCursor | undefined>;
  #log: Replica | undefined;
  #friends: readonly PeerId[] = [];
  /** Whether we ask anybody to keep for the group. */
  isAsking = false;
  /** Whether something is on its way that members who are online keep. */
  isReading = false;
  readonly #mail: KeyDistribution;
  /** The keepers and the secrets, as they were when the mail last noted their shelves. */
  #notedStores = '';
  /** What the app knows. */
  #reported = '[]';
  /** Where friends of others are, as we last said it. */
  readonly #found = new Map<PeerId, string>();
  /** The reasons for a {@link review} that has yet to run. */
  readonly #due = new Set<ReviewReason>();

  constructor(port: GroupKeepersPort) {
    this.#port = port;
    const { ring, saved } = port;
    const keys = [...saved.keys()].filter((key) => key.startsWith(CURSORS));
    this.#cursors = new Map(
      keys.map((key) => [key.slice(CURSORS.length), (saved.get(key) as ChainCursor | null) ?? undefined]),
    );
    this.#mail = new KeyDistribution(
      {
        our: port.our,
        members: port.members,
        ring,
        now: () => port.now(),
        save: (key, value) => void port.outcome().saves.push([key, value]),
        post: (keeper, post) => void port.outcome().keeperRequests.push({ type: 'post', keeper, post }),
        tooLarge: () => port.outcome().updates.push({ type: 'event', event: { name: 'too-large', reason: TOO_LARGE } }),
      },
      saved,
      keys.length > 0,
    );
  }

  /** Whether this group has a use for keepers now, and {@link attach} has not been called. */
  get needsCode(): boolean {
    return this.#sync === undefined && (this.isAsking || this.#port.shared.size > 0);
  }

  /** No keeper is asked before this call and a {@link review}. @param code loaded on demand in a page */
  attach(code: Pick<typeof KeeperCode, 'FormerKeepers' | 'KeeperSync' | 'Uploads'>): void {
    if (this.#sync !== undefined) return;
    const port = this.#port;
    const { ring } = port;
    const request = (one: KeeperRequest): void => void port.outcome().keeperRequests.push(one);
    const save = (key: string, value: unknown): void => void port.outcome().saves.push([key, value]);
    const former = (this.#former = new code.FormerKeepers({ ...port, save }));
    if (port.isErasing)
      this.#uploads = new code.Uploads(
        {
          our: port.our,
          now: () => port.now(),
          save,
          storeIdAt: (keeper) => this.storeIdAt(keeper),
          redact: (job) => request({ type: 'redact', keeper: job.keeper, job }),
        },
        port.saved,
      );
    this.#sync = new code.KeeperSync(
      {
        our: port.our,
        isInside: (keeper) => this.#isInside(keeper),
        mayBegin: (keeper) => this.#isInside(keeper) || this.#friends.includes(keeper),
        isFormer: (keeper) => former.has(keeper) && !this.#isInside(keeper) && !this.#friends.includes(keeper),
        exhausted: (keeper) => {
          former.forget(keeper);
          this.reviewSoon('told');
        },
        wants: (keeper, name) =>
          !this.#isInside(keeper) || (port.shared.has(name) && (keeper === port.our || port.sync.lacks(keeper, name))),
        storeAt: (keeper) => (this.#isInside(keeper) ? ring.storeAtMember(keeper) : ring.storeAtKeeper(keeper)),
        merged: () => port.merged(),
        hashOf: hashOfItem,
        sealErasable: (name, item, upload) => (name === 'log' ? this.#uploads?.seal(item, upload) : undefined),
        encode: (value) => encodePayload(value, Infinity),
        decode: dataIn,
        follow: (keeper, shelf) => request({ type: 'follow', keeper, shelf, isInside: this.#isInside(keeper) }),
        unfollow: (keeper, shelf) => request({ type: 'unfollow', keeper, shelf }),
        close: (keeper, shelf) => request({ type: 'close', keeper, shelf }),
        ask: (keeper, shelf, chain) => request({ type: 'ask', keeper, shelf, chain }),
        read: (keeper, shelf, chain, after) => request({ type: 'read', keeper, shelf, chain, after }),
        put: (keeper, put) => request({ type: 'put', keeper, put }),
        remember: (key, cursor) => save(CURSORS + key, cursor ?? null),
        forget: (key) => save(CURSORS + key, undefined),
        accuse: (keeper, what) => {
          // Our letters may be lost, too.
          if (what === 'lost') this.returned(keeper);
          const reason = `a friend who keeps for this group ${REASONS[what]}`;
          port.outcome().updates.push({ type: 'event', event: { name: 'keeper', person: keeper, reason } });
        },
      },
      FIRST,
      this.#cursors,
    );
    for (const [name, replica] of this.#replicas) this.#sync.add(name, replica);
  }

  /** Whether some keeper has everything that we have, and we have read what is there. */
  get hasAll(): boolean {
    return this.#keepers.some(({ hasAll }) => hasAll);
  }

  add(name: string, replica: Replica): void {
    if (name === 'log') this.#log = replica;
    this.#replicas.set(name, replica);
    this.#sync?.add(name, replica);
  }

  remove(name: string): void {
    this.#replicas.delete(name);
    this.run((keeperSync) => keeperSync.remove(name, this.#port.now()));
  }

  /** Call it in the event that drops the content of a message. The content then leaves our disk, and the keepers'. */
  erased(author: PeerId, number: number): void {
    const outcome = this.#port.outcome();
    outcome.isErasure = true;
    if (this.#uploads === undefined) outcome.saves.push([`${UNREDACTED}${author}/${number}`, true]);
    else this.#uploads.erased(author, number);
  }

  /** A wish of the type `redact` is over. */
  redacted(job: Redaction, how: Redacted): void {
    this.run(() => this.#uploads?.redacted(job, how));
  }

  /** The id of the group's shelf at a keeper. */
  storeIdAt(keeper: PeerId): string | undefined {
    return this.#port.ring.storeAtKeeper(keeper)?.id;
  }

  /** The group was left: what others keep here for it goes, too, and the store purges its files. */
  wipe(): void {
    const { our, ring, outcome } = this.#port;
    outcome().isErasure = true;
    outcome().keeperRequests.push({ type: 'drop', keeper: our, shelf: ring.storeAtMember(our).id });
  }

  /** One event. */
  run(act: (keeperSync: KeeperSync) => void): void {
    // Members may keep shared data for us, so we are not caught up before we could ask them.
    if (this.#sync === undefined) return void (this.isReading = this.#port.shared.size > 0);
    act(this.#sync);
    this.isReading = this.#sync.isReading;
    const ids = [...this.#sync.keepers.keys()];
    const stores = `${ids.join()} ${this.#port.members.secrets.join()}`;
    if (stores !== this.#notedStores) for (const id of ids) this.#mail.noteStore(id, true);
    this.#notedStores = stores;
    this.#mail.flush({ keeping: ids, answering: this.#sync.answering, isClosed: this.#sync.isClosed });
    this.#uploads?.startDue(this.#sync.answering, (keeper) => this.#sync!.isPutting(keeper, 'log'));
    const keepers = this.#keepers;
    const announced = JSON.stringify(keepers);
    if (announced !== this.#reported) this.#port.outcome().updates.push({ type: 'keepers', keepers });
    this.#reported = announced;
    if (this.#port.announced.hasPending) this.#port.announced.announce(ids.filter((id) => this.#friends.includes(id)));
  }

  /**
   * A keeper does not have everything before it has our letters: without them, nobody finds the new shelf. Our user
   * should also stay for a redaction.
   */
  get #keepers(): readonly Keeper[] {
    return [...(this.#sync?.keepers ?? [])].map(([id, hasAll]) => ({
      id,
      hasAll: hasAll && !this.#mail.isWaiting(id) && this.#uploads?.isBusy(id) !== true,
    }));
  }

  /** Call it after this device has made a secret. Members who are away find the next shelf by its letters. */
  writeSecrets(): void {
    this.#mail.writeSecrets();
  }

  /** Call it after this device has left. */
  writeGoodbye(): void {
    this.#mail.writeGoodbye();
  }

  /**
   * Call it after a restore from a backup. The group may have a newer secret since, and so another shelf. Then members
   * no longer look at the one that we know.
   */
  askForSecrets(): void {
    this.#mail.askForSecrets();
  }

  /** @param letter its content, once that is merged */
  answer(item: readonly Uint8Array[]): void {
    this.#mail.answer(item);
    // Our user may close the app before the next tick.
    this.run(() => undefined);
  }

  /** A friend says where it can be dialled, so that other members find it. */
  introduced(keeper: PeerId, addresses: unknown): void {
    // After an upgrade, this device numbers its entries of the map in the topic of v3 alone.
    if (this.#port.members.isUpgraded !== true) this.#port.announced.introduced(keeper, addresses);
  }

  /** A keeper refused a letter, or was gone before it got one. */
  returned(keeper: PeerId): void {
    this.#mail.postFailed(keeper);
  }

  /** @param friends the peers that our user added */
  befriend(friends: readonly PeerId[]): void {
    this.#friends = friends;
    this.review();
  }

  reviewSoon(reason: ReviewReason): void {
    this.#due.add(reason);
  }

  /** Call it after each event. A change at the neighbours matters only once our app shares something. */
  reviewIfDue(): void {
    if (!this.#due.has('told') && !(this.#due.has('neighbours') && this.#port.shared.size > 0)) return;
    this.#due.clear();
    this.review();
  }

  /**
   * Call it when the members, the secrets, or what neighbours have open have changed. All members prefer the same
   * friends.
   */
  review(): void {
    const { our, members, ring, sync, shared, now } = this.#port;
    const inside = [...members.members.values()].filter(({ isIn }) => isIn);
    // Whoever leaves still has to say so there.
    const isOurs = members.members.has(our) && !members.isRemoved(our);
    const isNeeded = isOurs && (inside.some(({ device }) => device !== our) || this.#lacksFinalMessages());
    const others = isNeeded ? this.#friends.filter((peer) => !members.isIn(peer)) : [];
    // Each shelf costs some hashes, and people may have thousands of friends.
    const seed = parseInt(ring.storeAtKeeper(NOBODY)?.id.slice(0, 8) ?? '0', 16);
    const ranked = others.map((peer) => ({ peer, rank: mix32(seed ^ parseInt(peer.slice(0, 8), 16)) }));
    ranked.sort((a, b) => a.rank - b.rank);
    const announced = isNeeded ? this.#findAnnounced() : [];
    this.isAsking = ranked.length + announced.length > 0;
    const helpers = sync.neighbours.filter(
      (peer) => isNeeded && members.mayRead(peer) && [...shared].some((name) => sync.lacks(peer, name)),
    );
    const asked = [
      ...(isNeeded ? [our] : []),
      ...helpers.slice(0, MAX_MEMBERS),
      ...ranked.slice(0, MAX_ASKED).map(({ peer }) => peer),
      ...announced,
    ];
    this.run((keeperSync) => keeperSync.use(asked, now()));
  }

  /** Whether a device that is out wrote messages that count, and that have not come yet. A keeper may have them. */
  #lacksFinalMessages(): boolean {
    const gone = [...this.#port.members.members.values()].filter(({ isIn }) => !isIn);
    return this.#log?.lacks(Object.fromEntries(gone.map(({ device, upTo }) => [device, [0, upTo]]))) === true;
  }

  /** Keepers who are no friends of ours. */
  #findAnnounced(): readonly PeerId[] {
    const { announced, outcome } = this.#port;
    const all = this.#former?.beside(announced.all) ?? [...announced.all];
    const others = all.filter(([keeper]) => !this.#isInside(keeper) && !this.#friends.includes(keeper));
    return others.slice(0, MAX_ANNOUNCED).map(([keeper, addresses]) => {
      const text = addresses.join();
      if (this.#found.get(keeper) !== text) outcome().keeperRequests.push({ type: 'find', keeper, addresses });
      this.#found.set(keeper, text);
      this.#mail.noteStore(keeper, false);
      return keeper;
    });
  }

  #isInside(keeper: PeerId): boolean {
    return keeper === this.#port.our || this.#port.members.isIn(keeper);
  }
}
