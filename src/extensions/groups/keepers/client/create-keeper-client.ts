/** Builds the parts of a group's keeper client, and connects them to the group's core. */
import type { PeerId } from '../../../../base/ids.ts';
import { dataIn, encodePayload } from '../../../../marks/payload-cbor-codec.ts';
import type { MailboxKeyDistribution } from '../../keys/mailbox-key-distribution.ts';
import { versionOf } from '../../keys/group-credentials.ts';
import { openLinksIn } from '../../membership/personal-links.ts';
import { MailboxPoster } from '../../keys/mailbox-poster.ts';
import { Uploads } from '../redaction/uploads.ts';
import { hashOfItem } from '../../../keepers/server/item-hash.ts';
import { FormerKeepers } from './former-keepers.ts';
import { isLastMember } from './last-member.ts';
import { KeeperFollowUp } from './keeper-follow-up.ts';
import type { GroupKeepersPort, KeeperRequest } from './keeper-ports.ts';
import type { KeeperSyncPort } from './keeper-sync-port.ts';
import { KeeperSync } from './keeper-sync.ts';
import type { ChainCursor, KeeperStoreKeys } from './remote-store-state.ts';
import { storeOutside } from './earlier-stores/keepers-that-joined.ts';
import { HeldStores } from './earlier-stores/held-stores.ts';
import { RetiredStores } from './earlier-stores/retired-stores.ts';
import { SponsorStores } from './earlier-stores/sponsor-stores.ts';
import { storeOfV1, storesBeforeUpgrade } from './earlier-stores/stores-before-upgrade.ts';

/** The keeper client's access to the state of `KeeperSelection`. */
export interface SelectionPort {
  /** The saved cursors in the keepers' chains, as they were when the group opened. */
  readonly cursors: ReadonlyMap<string, ChainCursor | undefined>;
  /** The queue of sealed boxes. */
  readonly keyDistribution: MailboxKeyDistribution;
  /** @param cursor `null` if the chain must be read again, and `undefined` to delete the saved cursor */
  readonly saveCursor: (key: string, cursor: ChainCursor | null | undefined) => void;
  /** Whether the host of a store is a member of the group. */
  readonly isGroupMember: (keeper: PeerId) => boolean;
  readonly isFriend: (keeper: PeerId) => boolean;
  readonly isNamed: (keeper: PeerId) => boolean;
  readonly isOpening: () => boolean;
  /**
   * Requests a new selection of keepers. Called when this device has finished reading all stores at a keeper that only
   * a former member had announced, and when a redaction becomes due, or ends, at a keeper that the group does not use.
   */
  readonly review: () => void;
}

export interface KeeperClient {
  readonly sync: KeeperSync;
  readonly retired: RetiredStores;
  readonly held: HeldStores;
  readonly former: FormerKeepers;
  readonly poster: MailboxPoster;
  readonly followUp: KeeperFollowUp;
  /** The stores that this device hosted for members before the group's upgrade. */
  readonly hostedBefore: readonly KeeperStoreKeys[];
  /** `undefined` unless the group's protocol version erases messages. */
  readonly uploads: Uploads | undefined;
  /** The members to ask to store shared data: this device, and neighbours that do not have all of them open. */
  hosts(): readonly PeerId[];
}

/** The membership log is read first, since it decides whose data are accepted. */
export const FIRST: readonly string[] = ['roll', 'more'];
/** The most members asked to store replicas that they do not have open (our choice: a household). */
const MAX_MEMBERS = 8;
const REASONS = {
  lost: 'no longer has everything that this device put there. It gets it again',
  changed: 'gave something else than members put there. This device reads it again later',
} as const;

export function createKeeperClient(port: GroupKeepersPort, selection: SelectionPort): KeeperClient {
  const { keyDistribution, saveCursor, isGroupMember, isFriend, isNamed, isOpening, review } = selection;
  const request = (one: KeeperRequest): void => void port.outcome().keeperRequests.push(one);
  const save = (key: string, value: unknown): void => void port.outcome().saves.push([key, value]);
  const former = new FormerKeepers({ ...port, save });
  const retired = new RetiredStores({ version: versionOf(port.credentials), saved: port.saved, save });
  const held = new HeldStores({
    saved: port.saved,
    save,
    supersede: (keeper, supersession) => request({ type: 'supersede', keeper, supersession }),
  });
  const poster = posterFor(port, selection);
  const uploads = port.isErasing ? uploadsFor(port, selection) : undefined;
  const hostedBefore = storesBeforeUpgrade(port, port.our, true);
  const follow = (keeper: PeerId, storeId: string, isHosted: boolean): void => {
    const ids = hostedBefore.map(({ id }) => id);
    const predecessors = keeper === port.our && !ids.includes(storeId) ? ids : undefined;
    request({ type: 'follow', keeper, storeId, isMemberHosted: isHosted, predecessors });
  };
  const syncPort: KeeperSyncPort = {
    our: port.our,
    retired,
    held,
    isNamed,
    refill: (keeper, isLoss) => {
      keyDistribution.noteStore(keeper, false);
      keyDistribution.refill(isLoss);
    },
    isGroupMember,
    mayBegin: (keeper) => isGroupMember(keeper) || isFriend(keeper),
    sponsors: new SponsorStores({ saved: port.saved, save }),
    isFormer: (keeper) =>
      !isGroupMember(keeper) &&
      ((former.has(keeper) && !isFriend(keeper)) || uploads?.isOnlyRedacting(keeper) === true),
    isAloneWithStaleKey: () => port.members.isKeyStale && isLastMember(port),
    exhausted: (keeper) => {
      if (!former.has(keeper)) return;
      former.forget(keeper);
      review();
    },
    wants: (keeper, name, isHosted) =>
      !isHosted || (port.shared.has(name) && (keeper === port.our || port.sync.lacks(keeper, name))),
    storeAt: (keeper) =>
      isGroupMember(keeper) ? port.ring.storeAtMember(keeper) : storeOutside(port, retired, keeper),
    storesBeforeUpgrade: (keeper) =>
      isGroupMember(keeper) && port.shared.size === 0 ? [] : storesBeforeUpgrade(port, keeper, isGroupMember(keeper)),
    storeOfV1: (keeper) => (isGroupMember(keeper) ? undefined : storeOfV1(port, keeper)),
    merged: () => port.merged(),
    isWithheld: (name) => port.isEmbargoed?.() === true && !FIRST.includes(name),
    isOpening,
    needsWhole: () => openLinksIn(port.members).length > 0,
    hashOf: hashOfItem,
    sealErasable: (name, item, upload) => (name === 'log' ? uploads?.seal(item, upload) : undefined),
    encode: (value) => encodePayload(value, Infinity),
    decode: dataIn,
    follow,
    unfollow: (keeper, storeId) => request({ type: 'unfollow', keeper, storeId }),
    close: (keeper, storeId) => request({ type: isNamed(keeper) ? 'hold' : 'close', keeper, storeId }),
    ask: (keeper, storeId, chain) => request({ type: 'ask', keeper, storeId, chain }),
    read: (keeper, storeId, chain, after) => request({ type: 'read', keeper, storeId, chain, after }),
    put: (keeper, put) => request({ type: 'put', keeper, put }),
    remember: (key, cursor) => saveCursor(key, cursor ?? null),
    forget: (key) => saveCursor(key, undefined),
    accuse: (keeper, what) => accuse(port, poster, keeper, what),
  };
  const sync = new KeeperSync(syncPort, FIRST, selection.cursors);
  const followUp = new KeeperFollowUp(port, { sync, keyDistribution, poster, uploads, held, isFriend });
  return { sync, retired, held, former, poster, followUp, uploads, hostedBefore, hosts: () => hostsIn(port) };
}

function accuse(port: GroupKeepersPort, poster: MailboxPoster, keeper: PeerId, what: keyof typeof REASONS): void {
  // A keeper that has lost items may also have lost sealed boxes.
  if (what === 'lost') {
    poster.postFailed(keeper);
    port.lostData?.();
  }
  const reason = `a friend who keeps for this group ${REASONS[what]}`;
  port.outcome().updates.push({ type: 'event', event: { name: 'keeper', person: keeper, reason } });
}

function hostsIn({ our, members, sync, shared }: GroupKeepersPort): readonly PeerId[] {
  const others = sync.neighbours.filter(
    (peer) => members.mayRead(peer) && [...shared].some((name) => sync.lacks(peer, name)),
  );
  return [our, ...others.slice(0, MAX_MEMBERS)];
}

function uploadsFor(port: GroupKeepersPort, { isFriend, review }: SelectionPort): Uploads {
  const request = (one: KeeperRequest): void => void port.outcome().keeperRequests.push(one);
  return new Uploads(
    {
      our: port.our,
      now: () => port.now(),
      save: (key, value) => void port.outcome().saves.push([key, value]),
      storeIdAt: (keeper) => port.ring.storeAtKeeper(keeper)?.id,
      redact: (job) => request({ type: 'redact', keeper: job.keeper, job }),
      addressesOf: (keeper) => (isFriend(keeper) ? undefined : port.announced.all.get(keeper)),
      find: (keeper, addresses) => request({ type: 'find', keeper, addresses }),
      isRemoved: () => port.members.isRemoved(port.our),
      review,
    },
    port.saved,
  );
}

function posterFor(port: GroupKeepersPort, { keyDistribution, cursors }: SelectionPort): MailboxPoster {
  return new MailboxPoster(
    {
      members: port.members,
      ring: port.ring,
      now: () => port.now(),
      save: (key, value) => void port.outcome().saves.push([key, value]),
      post: (keeper, post) => void port.outcome().keeperRequests.push({ type: 'post', keeper, post }),
    },
    keyDistribution,
    port.saved,
    cursors.size > 0,
  );
}
