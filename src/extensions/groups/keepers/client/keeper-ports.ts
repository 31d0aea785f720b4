/**
 * Types for a group's use of keepers: the requests that the group's state machine makes to keepers, and the
 * dependencies of the two components involved, which are the code that produces these requests and the I/O adapter that
 * sends them.
 */
import type { PeerId } from '../../../../base/ids.ts';
import type { GroupUpdate } from '../../core/group-update-types.ts';
import type { GroupCredentials } from '../../keys/group-credentials.ts';
import type { Keyring } from '../../keys/keyring.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';
import type { AntiEntropy } from '../../sync/anti-entropy.ts';
import type { Redacted, Redaction } from '../redaction/uploads.ts';
import type { MemberHostedStores } from '../../../keepers/server/member-hosted-stores.ts';
import type { Post, Put, Supersession } from '../../../keepers/wire.ts';
import type { AnnouncedKeepers } from './announced-keepers.ts';
import type { KeeperRegistry } from './keeper-registry.ts';
import type { KeeperSync } from './keeper-sync.ts';

/** A request of `KeeperSync` about one encrypted store. */
export type StoreRequest =
  | {
      readonly type: 'follow';
      readonly keeper: PeerId;
      readonly storeId: string;
      readonly isMemberHosted: boolean;
      /** Set only for the current store that this device hosts: the ids of those that it hosted before an upgrade. */
      readonly predecessors?: readonly string[] | undefined;
    }
  | { readonly type: 'unfollow' | 'hold' | 'close'; readonly keeper: PeerId; readonly storeId: string }
  | { readonly type: 'ask'; readonly keeper: PeerId; readonly storeId: string; readonly chain: string }
  | {
      readonly type: 'read';
      readonly keeper: PeerId;
      readonly storeId: string;
      readonly chain: string;
      readonly after: number;
    }
  | { readonly type: 'put'; readonly keeper: PeerId; readonly put: Put };

/** A request to a keeper. The shell sends it only once its event is on disk. */
export type KeeperRequest =
  /** Gives connection management the addresses that members have announced for a keeper, so that it can dial it. */
  | { readonly type: 'find'; readonly keeper: PeerId; readonly addresses: readonly string[] }
  | StoreRequest
  | { readonly type: 'supersede'; readonly keeper: PeerId; readonly supersession: Supersession }
  | { readonly type: 'drop'; readonly keeper: PeerId; readonly storeId: string }
  | { readonly type: 'redact'; readonly keeper: PeerId; readonly job: Redaction }
  | { readonly type: 'post'; readonly keeper: PeerId; readonly post: Post };

export interface GroupKeepersPort {
  isEmbargoed?(): boolean;
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly credentials: GroupCredentials;
  readonly ring: Keyring;
  readonly saved: ReadonlyMap<string, unknown>;
  /** Whether a take-back erases the content of a message. */
  readonly isErasing: boolean;
  /** Whether this device lacks entries that it knows of. */
  isIncomplete(): boolean;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'lacks'>;
  /** The replica names of the shared data that the app has open. */
  readonly shared: ReadonlySet<string>;
  /** The keepers that members have published in the group's map. */
  readonly announced: AnnouncedKeepers;
  now(): number;
  /** The effects of the current event. */
  outcome(): {
    readonly keeperRequests: KeeperRequest[];
    readonly saves: (readonly [key: string, value: unknown])[];
    readonly updates: GroupUpdate[];
    isErasure?: boolean;
  };
  /** Called when a keeper's delta has changed a replica. */
  merged(): void;
  /** Called when a keeper has less than this device had read there. */
  lostData?(): void;
}

export interface KeeperAdapterPort {
  readonly our: PeerId;
  readonly keepers: KeeperRegistry;
  readonly members: MemberHostedStores;
  isMember(peer: PeerId): boolean;
  /** Runs one event of the group's core. */
  runEvent(run: (keeperSync: KeeperSync, nowMs: number) => void): void;
  /** Called when a keeper reports its own network addresses, which it does only to its friends. */
  introduced(keeper: PeerId, addresses: unknown): void;
  /** Called when a keeper has answered a sealed box, or became unreachable before that, which counts as a refusal. */
  posted(keeper: PeerId, refused: string | undefined): void;
  superseded(storeId: string, refused: string | undefined): void;
  redacted(job: Redaction, how: Redacted): void;
}
