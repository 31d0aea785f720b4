/**
 * Types for a group's use of keepers: the requests that the group's state machine makes to keepers, and the
 * dependencies of the two components involved, which are the code that produces these requests and the I/O adapter that
 * sends them.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { GroupUpdate } from '../../core/group-update-types.ts';
import type { GroupCredentials } from '../../keys/group-credentials.ts';
import type { Keyring } from '../../keys/group-crypto.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import type { AntiEntropy } from '../../sync/anti-entropy.ts';
import type { Redacted, Redaction } from '../redaction/uploaded-message-index.ts';
import type { MemberHostedStores } from '../server/member-hosted-stores.ts';
import type { Post, Put } from '../server/wire.ts';
import type { AnnouncedKeepers } from './announced-keepers.ts';
import type { KeeperRegistry } from './node-wide-keeper-state.ts';
import type { KeeperSync } from './keeper-sync.ts';

/**
 * A request to a keeper that concerns one of the group's encrypted stores there: to subscribe or unsubscribe, to make
 * the store read-only, or to read or append data. `KeeperSync`, the state machine that synchronises the group through
 * keepers, issues these requests.
 */
export type StoreRequest =
  | {
      readonly type: 'follow';
      readonly keeper: PeerId;
      readonly storeId: string;
      readonly isInside: boolean;
      /**
       * Members act as keepers for each other. If this request subscribes to the store that this device currently hosts
       * in that role, these are the ids of the stores that it hosted under the group's earlier protocol versions.
       * `undefined` in a request for any other store.
       */
      readonly predecessors?: readonly string[] | undefined;
    }
  | { readonly type: 'unfollow' | 'close'; readonly keeper: PeerId; readonly storeId: string }
  | { readonly type: 'ask'; readonly keeper: PeerId; readonly storeId: string; readonly chain: string }
  | {
      readonly type: 'read';
      readonly keeper: PeerId;
      readonly storeId: string;
      readonly chain: string;
      readonly after: number;
    }
  | { readonly type: 'put'; readonly keeper: PeerId; readonly put: Put };

/**
 * A request that the group's core makes to a keeper. The group's I/O adapter sends it only after the state changes of
 * the event that produced the request are on disk.
 */
export type KeeperRequest =
  /** Gives connection management the addresses that members have announced for a keeper, so that it can dial it. */
  | { readonly type: 'find'; readonly keeper: PeerId; readonly addresses: readonly string[] }
  | StoreRequest
  | { readonly type: 'drop'; readonly keeper: PeerId; readonly storeId: string }
  | { readonly type: 'redact'; readonly keeper: PeerId; readonly job: Redaction }
  | { readonly type: 'post'; readonly keeper: PeerId; readonly post: Post };

export interface GroupKeepersPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly credentials: GroupCredentials;
  readonly ring: Keyring;
  readonly saved: ReadonlyMap<string, unknown>;
  /**
   * Whether the group's protocol version supports erasure: when an author takes back a message, its content is deleted
   * from storage, also at keepers, rather than only hidden.
   */
  readonly isErasing: boolean;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'lacks'>;
  /** The replica names of the shared data that the app has open. */
  readonly shared: ReadonlySet<string>;
  /** The keepers that members have published in the group's map. */
  readonly announced: AnnouncedKeepers;
  now(): number;
  /**
   * Returns the object that collects the effects of the event that the group's state machine is handling. The caller
   * adds its own effects to it: requests to keepers, values to save, and updates for the app.
   */
  outcome(): {
    readonly keeperRequests: KeeperRequest[];
    readonly saves: (readonly [key: string, value: unknown])[];
    readonly updates: GroupUpdate[];
    isErasure?: boolean;
  };
  /** Called when a keeper's delta has changed a replica. */
  merged(): void;
}

export interface KeeperAdapterPort {
  readonly our: PeerId;
  readonly keepers: KeeperRegistry;
  readonly members: MemberHostedStores;
  isMember(peer: PeerId): boolean;
  /**
   * Calls `run` as one event of the group's sans-I/O state machine. `run` gets the component that syncs with keepers,
   * and the current time.
   */
  runEvent(run: (keeperSync: KeeperSync, nowMs: number) => void): void;
  /** Called when a keeper reports its own network addresses, which it does only to its friends. */
  introduced(keeper: PeerId, addresses: unknown): void;
  /**
   * Called when this device has failed to post a sealed box to a mailbox at a keeper, because the keeper refused it or
   * became unreachable before receiving it.
   */
  returned(keeper: PeerId): void;
  redacted(job: Redaction, how: Redacted): void;
}
