/** The interface through which `keeping.ts` reaches keepers, keys and the disk. Pure. */
import type { PeerId } from '../../../base/ids.ts';
import type { Put } from '../server/wire.ts';
import type { ChainCursor, KeeperStoreKeys, Upload } from './store-state.ts';

export interface KeeperSyncPort {
  readonly our: PeerId;
  /** Whether it is a member. Then its shelf never changes. */
  isInside(keeper: PeerId): boolean;
  /** Whether it takes a first item from us. */
  mayBegin(keeper: PeerId): boolean;
  /** Whether only a departed member had named it. We read its shelves, and put nothing there. */
  isFormer?(keeper: PeerId): boolean;
  /** A former keeper has nothing more for us. */
  exhausted?(keeper: PeerId): void;
  /** Whether we use that keeper for this replica. */
  wants(keeper: PeerId, name: string): boolean;
  /** `undefined` while we lack a secret. */
  storeAt(keeper: PeerId): KeeperStoreKeys | undefined;
  /** Names an item, as the keeper does. */
  hashOf(item: Uint8Array): string;
  /** Encrypts an item of a replica whose content may have to be erased later. `undefined` for all others. */
  sealErasable?(name: string, item: Uint8Array, upload: Upload): Uint8Array | undefined;
  encode(value: unknown): Uint8Array;
  /** @returns `undefined` for garbage */
  decode(bytes: Uint8Array): unknown;
  /** Follows a shelf. Call {@link Keeping.linked} at each new link, {@link Keeping.told}, and {@link Keeping.lost}. */
  follow(keeper: PeerId, shelf: string): void;
  /** Ends that, and everything that we asked about the shelf. */
  unfollow(keeper: PeerId, shelf: string): void;
  /** Nobody can put anything there from now on. */
  close(keeper: PeerId, shelf: string): void;
  /** Call {@link Keeping.summarized}. */
  ask(keeper: PeerId, shelf: string, chain: string): void;
  /** Call {@link Keeping.item} for each item after that number, and {@link Keeping.ended}. */
  read(keeper: PeerId, shelf: string, chain: string, after: number): void;
  /** Call {@link Keeping.answered}. */
  put(keeper: PeerId, put: Put): void;
  /** Saves where we are, by {@link placeKey}. `undefined`: we have to read everything again. */
  remember(key: string, place: ChainCursor | undefined): void;
  /** We do not need that any more. */
  forget(key: string): void;
  /** Something new came out of a chain. */
  merged(): void;
  /** The keeper `lost` what we put there, or what it gave does not fit together, as if it was `changed`. */
  accuse(keeper: PeerId, what: 'lost' | 'changed'): void;
}
