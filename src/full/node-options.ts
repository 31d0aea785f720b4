/** The options of the `createNode` of `hearsay`. Types only. */
import type { GossipNodeOptions } from '../node/api/option-types.ts';
import type { Backup } from '../extensions/devices/backup/backup.ts';
import type { OpenKeeperOptions } from '../extensions/keepers/server/open/options.ts';

/**
 * The options of `createNode`. Only `dir` is required, and not even that if you give `store` and `identity`.
 * @category Basics
 */
export interface NodeOptions extends GossipNodeOptions {
  /**
   * Devices: A link from [`me.link`](../../docs/extensions/devices/reference.md#me), which makes this node one more
   * device of that user, whose name replaces `name`. After the confirmation, `createNode` waits up to 5 s for the
   * friends and the list of groups, and up to 5 s more for their history. At later starts the same link has no effect.
   * @beta
   */
  readonly link?: string;
  /** Devices: With `link`: gets the six digits that the other device asks its user about. @beta */
  readonly showCode?: (code: string) => void;
  /**
   * Groups: Whether the node is a [keeper](../../docs/extensions/glossary.md#keeper) for its friends' groups, whose
   * members then need not be online together. It stores up to 32 MiB.
   * @defaultValue `true`, in a browser `false`
   * @beta
   */
  readonly storeForFriends?: boolean;
  /**
   * Outboxes and groups: [`OpenKeeperOptions`](../../docs/extensions/groups/keepers.md#openkeeperoptions). The node is
   * a keeper for every peer that names it in `keepers`. Its friends get the same quota as others.
   * @beta
   */
  readonly storeForAnybody?: OpenKeeperOptions;
  /**
   * Outboxes and groups: Up to four addresses of [keepers that store for
   * anybody](../../docs/extensions/groups/keepers.md#a-keeper-for-all-users-of-an-app), such as `wss://relay.example`.
   * All groups of the node use them, ahead of friends. The addresses also count as `bootstrap`. Such a keeper becomes
   * no pal, and other members are not told of it.
   * @beta
   */
  readonly keepers?: readonly string[];
  /**
   * Outboxes: Apps among friends [leave their messages at the `keepers`](../../docs/extensions/outboxes/README.md),
   * which then learn who your friends are. A custom `identity` object is refused. Turning it off erases the outbox.
   * @defaultValue `false`
   * @beta
   */
  readonly outbox?: boolean;
  /**
   * Devices: A [`Backup`](../../docs/extensions/devices/reference.md#backup), which makes this node a new device of its
   * owner. At later starts the same backup has no effect.
   * @beta
   */
  readonly backup?: Backup;
}
