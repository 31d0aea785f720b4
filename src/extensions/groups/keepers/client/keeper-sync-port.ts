/** The interface through which `keeper-sync.ts` reaches keepers, encryption keys and the disk. Sans-I/O. */
import type { PeerId } from '../../../../base/ids.ts';
import type { Put } from '../../../keepers/wire.ts';
import type { ChainCursor, KeeperStoreKeys, Upload, StoreOfV1 } from './remote-store-state.ts';
import type { HeldStores } from './earlier-stores/held-stores.ts';
import type { RetiredStores } from './earlier-stores/retired-stores.ts';

export interface KeeperSyncPort {
  readonly our: PeerId;
  /** Saves the stores from before a key rotation until they are read. */
  readonly retired?: RetiredStores;
  readonly held?: Pick<HeldStores, 'add'>;
  /** Whether the app has named the keeper in `keepers`, as it does a relay. */
  isNamed?(keeper: PeerId): boolean;
  /** Posts the secrets again. @param isLoss whether the keeper has less than this device had read there */
  refill?(keeper: PeerId, isLoss: boolean): void;
  /** Whether the keeper is a member. Its store then stays the same across key rotations. */
  isGroupMember(keeper: PeerId): boolean;
  /** Whether this device may create a store at the keeper without naming an existing one. */
  mayBegin(keeper: PeerId): boolean;
  /** The earlier stores of the group that this device names in order to create a store at any other keeper. */
  readonly sponsors?: {
    at(keeper: PeerId): string | undefined;
    set(keeper: PeerId, storeId: string | undefined): void;
  };
  /** Whether this device only reads from the keeper: its announcer has gone, or it is contacted only for redactions. */
  isFormer?(keeper: PeerId): boolean;
  /** Whether this device is the last one in the group, and has not rotated the group key since the others left. */
  isAloneWithStaleKey?(): boolean;
  /** Whether each store must hold the whole history, since a personal link may find no earlier one. */
  needsWhole?(): boolean;
  /** Whether this device reads by a personal link, and is no member yet. */
  isOpening?(): boolean;
  /** Whether uploads of a replica have to wait. */
  isWithheld?(name: string): boolean;
  /** Called once all stores at a former keeper are read. */
  exhausted?(keeper: PeerId): void;
  /**
   * Whether the replica is synced through a store at this keeper.
   * @param isMemberHosted whether the store is member-hosted. A member may also hold stores from its time as a keeper
   */
  wants(keeper: PeerId, name: string, isMemberHosted: boolean): boolean;
  /** The keys of the current store at a keeper. `undefined` while this device lacks an epoch secret. */
  storeAt(keeper: PeerId): KeeperStoreKeys | undefined;
  storeOfV1?(keeper: PeerId): StoreOfV1 | undefined;
  /** The stores of earlier protocol versions. They supply only shared data, so a member has none while none is open. */
  storesBeforeUpgrade?(keeper: PeerId): readonly KeeperStoreKeys[];
  /** Hashes an item in the same way as the keeper. */
  hashOf(item: Uint8Array): string;
  /** Encrypts an item so that this device can replace it later. `undefined` if the replica has nothing to erase. */
  sealErasable?(name: string, item: Uint8Array, upload: Upload): Uint8Array | undefined;
  encode(value: unknown): Uint8Array;
  /** Decodes a chain's summary. `undefined` for malformed bytes. */
  decode(bytes: Uint8Array): unknown;
  /**
   * Subscribes to a store. Call `KeeperSync.linked` at each new link, `receivedState` with each state, and `lost` when
   * the link ends.
   */
  follow(keeper: PeerId, storeId: string, isMemberHosted: boolean): void;
  /** Unsubscribes from a store at a keeper, and cancels all open requests for it. */
  unfollow(keeper: PeerId, storeId: string): void;
  /** Asks the keeper to make a store read-only for good, as after a key rotation. */
  close(keeper: PeerId, storeId: string): void;
  /** Requests a chain's encrypted summary. Call `KeeperSync.summarized` with it. */
  ask(keeper: PeerId, storeId: string, chain: string): void;
  /** Requests a chain's items with a number above `after`. Call `KeeperSync.item` for each, and then `ended`. */
  read(keeper: PeerId, storeId: string, chain: string, after: number): void;
  /** Uploads an item or a summary. Call `KeeperSync.answered` with the answer. */
  put(keeper: PeerId, put: Put): void;
  /** Saves this device's read position in a chain. `undefined` means that the whole chain must be read again. */
  remember(key: string, cursor: ChainCursor | undefined): void;
  /** Deletes the saved read position in a chain. */
  forget(key: string): void;
  /** Called when a delta from a keeper has changed a replica. */
  merged(): void;
  /** Warns the app that a keeper has `lost` items, or has `changed` them so that they fail verification. */
  accuse(keeper: PeerId, what: 'lost' | 'changed'): void;
}
