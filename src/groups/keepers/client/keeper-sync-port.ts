/** The interface through which `keeper-sync.ts` reaches keepers, encryption keys and the disk. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { Put } from '../server/wire.ts';
import type { ChainCursor, KeeperStoreKeys, Upload } from './remote-store-state.ts';
import type { RetiredStores } from './earlier-stores/previous-epoch-store-keys.ts';

export interface KeeperSyncPort {
  readonly our: PeerId;
  /**
   * Each key rotation makes the group start a new store at its keepers. This lists the older stores that this device
   * has not finished downloading. The list is saved, so that the downloads can continue after a restart.
   */
  readonly retired?: RetiredStores;
  /**
   * Whether the keeper is itself a member of the group. The group uses the same store at such a keeper across key
   * rotations, whereas at any other keeper it starts a new store for each group key.
   */
  isInside(keeper: PeerId): boolean;
  /** Whether this device may create a store at the keeper without naming an existing one. */
  mayBegin(keeper: PeerId): boolean;
  /** The earlier stores of the group that this device names in order to create a store at any other keeper. */
  readonly sponsors?: {
    at(keeper: PeerId): string | undefined;
    set(keeper: PeerId, storeId: string | undefined): void;
  };
  /**
   * Whether the group has stopped using this keeper. That is so if the only member who had published its address is no
   * longer in the group, or if this device stays in contact with it only to erase taken-back messages that it uploaded
   * earlier. This device still downloads the group's data from such a keeper, but uploads no new data to it.
   */
  isFormer?(keeper: PeerId): boolean;
  /** Whether this device is the last one in the group, and has not rotated the group key since the others left. */
  isAloneWithStaleKey?(): boolean;
  /**
   * Called for a keeper whose address was published only by a member who is no longer in the group, once this device
   * has finished reading all of the group's stores at that keeper.
   */
  exhausted?(keeper: PeerId): void;
  /**
   * Whether this replica is synchronised through a store at this keeper.
   * @param isInside whether the store is member-hosted. A member may also hold stores from its time as a keeper
   */
  wants(keeper: PeerId, name: string, isInside: boolean): boolean;
  /**
   * The id and encryption keys of the group's current store at a keeper. They are derived from the group key, so the
   * result is `undefined` while this device has not received all the epoch secrets that make up that key.
   */
  storeAt(keeper: PeerId): KeeperStoreKeys | undefined;
  /**
   * The ids and encryption keys of the stores that the group had at a keeper under its earlier protocol versions. This
   * device reads them only for shared data, such as Yjs documents, so for a member-hosted store the list is empty while
   * the app has none open.
   */
  storesBeforeUpgrade?(keeper: PeerId): readonly KeeperStoreKeys[];
  /** Hashes an item in the same way as the keeper. */
  hashOf(item: Uint8Array): string;
  /**
   * Encrypts a chain item so that this device can later replace it at the keeper, to erase messages that were taken
   * back.
   * @returns `undefined` if the named replica has no erasable content
   */
  sealErasable?(name: string, item: Uint8Array, upload: Upload): Uint8Array | undefined;
  encode(value: unknown): Uint8Array;
  /**
   * Decodes a value that `encode` has produced. It is used, after decryption, on the summary that is stored with each
   * chain at a keeper, which describes the data that the chain's items contain.
   * @returns `undefined` for malformed bytes
   */
  decode(bytes: Uint8Array): unknown;
  /**
   * Subscribes to the state of the group's store at a keeper. The implementation must call `KeeperSync.linked` at each
   * new link to the keeper, `receivedState` with each state that arrives, and `lost` when the link ends.
   * @param isInside whether the store is member-hosted
   */
  follow(keeper: PeerId, storeId: string, isInside: boolean): void;
  /** Unsubscribes from a store at a keeper, and cancels all open requests for it. */
  unfollow(keeper: PeerId, storeId: string): void;
  /** Asks the keeper to make a store read-only for good, as after a key rotation. */
  close(keeper: PeerId, storeId: string): void;
  /**
   * Requests the encrypted anti-entropy summary, such as a version vector, that describes the data in one of a keeper's
   * chains. The implementation must pass the keeper's answer to `KeeperSync.summarized`.
   */
  ask(keeper: PeerId, storeId: string, chain: string): void;
  /**
   * Requests a chain's items with a number above `after`. The implementation must call `KeeperSync.item` for each item
   * that arrives, and then `KeeperSync.ended`.
   */
  read(keeper: PeerId, storeId: string, chain: string, after: number): void;
  /**
   * Uploads an item or a summary to a chain. The implementation must pass the keeper's answer to `KeeperSync.answered`.
   */
  put(keeper: PeerId, put: Put): void;
  /** Saves this device's read position in a chain. `undefined` means that the whole chain must be read again. */
  remember(key: string, cursor: ChainCursor | undefined): void;
  /** Deletes the saved read position in a chain. */
  forget(key: string): void;
  /**
   * Called when a delta that was downloaded from a keeper has been merged into one of this device's replicas, and has
   * changed that replica.
   */
  merged(): void;
  /**
   * Warns the app of a faulty keeper.
   * @param what `lost` if the keeper no longer has items that it once stored; `changed` if the items that it sent seem
   *   to have been altered, because they fail decryption or do not fit their hash chain
   */
  accuse(keeper: PeerId, what: 'lost' | 'changed'): void;
}
