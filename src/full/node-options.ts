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
   * Makes this node a device of the person who made the link with `node.me.link()`: with the same groups, friends and
   * name. `createNode` resolves once everything is here, or after 5 s. You can leave it in the code: a device that is
   * linked already ignores it.
   * @beta
   */
  readonly link?: string;
  /**
   * Called while the option `link` adds this node to a person's devices, with six digits to show to the user. The
   * existing device shows the same digits when it asks its user to confirm the new one.
   * @beta
   */
  readonly showCode?: (code: string) => void;
  /**
   * Whether to be a keeper: to store and forward up to 32 MiB of encrypted messages for your pals' groups, whose
   * members then need not be online together. @defaultValue true, but false in browsers
   * @beta
   */
  readonly storeForFriends?: boolean;
  /** Makes this node a keeper for all peers, with a quota for each, as `hearsay relay --store` does. @beta */
  readonly storeForAnybody?: OpenKeeperOptions;
  /**
   * Up to four addresses of keepers that store for anybody, such as `hearsay relay --store`. The node's groups leave
   * their encrypted changes there, so members need not be online together. The addresses also count as `bootstrap`.
   * @beta
   */
  readonly keepers?: readonly string[];
  /**
   * Whether apps among friends also leave their messages at the `keepers`, so that friends need not be online together.
   * Those relays then learn who your friends are. Turning it off erases the outbox. @defaultValue false
   * @beta
   */
  readonly outbox?: boolean;
  /**
   * Restores a backup, and makes this node a new device of the person who saved it. At subsequent starts the option has
   * no effect. See `node.me.backup`.
   * @beta
   */
  readonly backup?: Backup;
}
