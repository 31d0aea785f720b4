/** The errors, events and reasons that `hearsay` adds to the core's unions, as added-members.ts adds members. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';

declare module '../../base/added-cases.ts' {
  interface AddedCases {
    readonly errorCode: ExtensionErrorCode;
    readonly eventName: ExtensionEventName;
    readonly lossCode: ExtensionLossCode;
    readonly whyNot: ExtensionWhyNot;
    readonly nodeEvent: ExtensionNodeEvent;
  }
}

/** The values of {@link ErrorCode} that only extensions use. @beta */
export type ExtensionErrorCode =
  /**
   * Devices: The words are wrong, or the file is damaged, of a later version, or no
   * [backup](../../../docs/extensions/devices/reference.md#backup). For `me.revoke`: no backup with that id still
   * works.
   */
  | 'HEARSAY_BAD_BACKUP'
  /**
   * Devices: For a device link, this device is linked to others already.
   *
   * Groups: A [group](../../../docs/extensions/groups/reference.md#acceptoptions) of yours has to keep this name.
   * Choose another one with `as`, or take your notes along with `bring`.
   */
  | 'HEARSAY_GROUP_EXISTS'
  /**
   * Devices: [`me.remove`](../../../docs/extensions/devices/reference.md#me) got a malformed id, or one that is no
   * other device of yours. Or [this device was
   * removed](../../../docs/extensions/devices/README.md#removing-a-lost-or-stolen-device).
   *
   * Groups: You are no longer in this group, or the person or your inviter is not in it. `group.remove` gives this code
   * for a malformed id, too. [A group's refusals](../../../docs/extensions/groups/reference.md#refusals) have further
   * causes.
   */
  | 'HEARSAY_NOT_A_MEMBER';

/** The names on `app.events$` that only extensions emit. @beta */
export type ExtensionEventName =
  /**
   * Stores: [A step of `migrations` fails](../../../docs/extensions/stores/reference.md#a-step-that-fails) on the
   * change `value` of `peer`. `error.field` names the step, as in `migrations.0`, and `error.cause` is what it threw.
   */
  | 'migration-failed'
  /**
   * Items: `tell` or `hops` has given an edit other readers than its item had. Give the mark in `detail` an
   * [`audience`](../../../docs/extensions/items/reference.md#itemaudience). Once for each mark in a run.
   */
  | 'audience-changed'
  /**
   * Devices: A restored device lacks [a change of trust](../../../docs/extensions/devices/reference.md#later-trust) or
   * [an item](../../../docs/extensions/devices/reference.md#later-items-and-replies) that is newer than its backup, or
   * a new device has items of former friends. `value` and `reason` say what.
   */
  | 'unrecovered'
  /**
   * Devices: Among friends, also at each start: the user has [removed this
   * device](../../../docs/extensions/devices/README.md#removing-a-lost-or-stolen-device), so friends refuse its
   * messages. The status has `isRemoved`.
   */
  | 'device-removed'
  /**
   * Devices: A block or a change of the config holds only on this device, because the disk is full, or the 2 MiB that a
   * device shares with the user's others. The node tries again every 30 s.
   */
  | 'trust-not-shared'
  /**
   * Stores and classes: This device has changes that only a newer version of the app can read, so `status.isOutdated`
   * is set. A store emits it once in each run while its log has a change with more
   * [`migrations`](../../../docs/extensions/stores/reference.md#migration). A class emits it for [a call of `method`
   * that it cannot read](../../../docs/concepts/compatibility.md), and again at each start.
   *
   * Items: An app with items emits it once in each run while it stores an item that its schema refuses. A new
   * subscriber gets it if it holds.
   */
  | 'outdated'
  /**
   * Stores and classes: An object has deleted `count` calls of people who are [blocked with
   * `forget`](../../../docs/extensions/classes/README.md#undoing-a-persons-calls).
   */
  | 'forgotten'
  /**
   * Stores and classes: A wrapped object threw `error` in `count` stored or received `calls`. With `reset`, such a call
   * [has no effect](../../../docs/extensions/classes/reference.md#calls-that-throw). Later calls go on. Each replay
   * reports its failures again. With `state`: a change of `peer` was skipped, with a `reason` as for `call-rejected`,
   * or the store's `set` threw (`set-failed`).
   */
  | 'call-failed'
  /**
   * Stores and classes: With `state` or `inPlace`, one of the user's own changes has no effect.
   * [`reason`](../../../docs/extensions/stores/reference.md#rejected-changes) says why.
   */
  | 'call-rejected'
  /**
   * Stores: Two records at `path` show the `id` in `value`, since [no alias can part
   * them](../../../docs/extensions/stores/reference.md#ids-from-a-counter). If a creation has overwritten a record,
   * `value` is that record. With the reason `renumbered`, the user's record in a map had the id `previous`, and has the
   * id `value` now.
   */
  | 'duplicate-id'
  /**
   * Stores: The store was [reset to its initial state](../../../docs/extensions/stores/reference.md#resets), so the app
   * has closed, and has shared nothing of that.
   */
  | 'reset'
  /** Stores: The `path` of a schema or a counter begins with no field of `initial`. It may be mistyped. */
  | 'unknown-path'
  /**
   * Stores: The key `path` of [`storageState`](../../../docs/extensions/stores/reference.md#storagestate) has JSON
   * inside a string, which does not merge. Once for each key and start.
   */
  | 'json-in-string'
  /** Classes: By `digest`, the same calls gave another state after `method`. Once for each method and start. */
  | 'diverged'
  /**
   * Classes: The schema of `method` [gives different outputs for one
   * input](../../../docs/extensions/classes/reference.md#objectoptions), so the nodes diverge. Once for each method.
   */
  | 'unstable-schema'
  /**
   * Stores and classes: The log has replaced a store's differing copy (`detail` has advice, or `reason` is `migration`
   * if the steps have changed or fail), or the default records of its `initial` (`reason` is `defaults`), or a change
   * that it copied from another tab (`tab-sync`).
   *
   * Stores and classes: The change `value` of `peer` has removed a record at `path` without having seen all of it
   * (`removed`), replaced a typed string whole (`text`), or created a record again whose counter had increments
   * (`counter`). `previous` has them.
   */
  | 'state-replaced'
  /**
   * Classes: An object without `snapshot` has replayed all its `count` calls, 1,024 or more, or has too many failed
   * calls to take them all back. Once after each start.
   */
  | 'slow-replay'
  /** Classes: The `save` or `load` of its `snapshot` threw `error`, or the state could not be saved. */
  | 'snapshot-failed'
  /**
   * Stores, classes and groups: In a group, [`app.isComplete`](../../../docs/extensions/groups/reference.md#ingroup)
   * has changed. Among friends, `incomplete` says that an object's log is too full for some calls, and `complete` that
   * forgetting has made room. A new subscriber gets `incomplete` if it holds.
   */
  | 'incomplete'
  /** As above. */
  | 'complete'
  /**
   * Groups: Its apps have used 80 % of their quota. `detail` has the value of `app.storage`. A new subscriber gets it
   * if it holds.
   *
   * Stores and classes: Among friends, an object has used 80 % of `limits.maxLogBytes`. It comes once in each run, with
   * the same `detail`.
   *
   * Items: Without `detail`, the user's own items, or the replies through `peer`, have reached 80 % of [their
   * bound](../../../docs/extensions/items/reference.md).
   */
  | 'nearly-full'
  /**
   * Groups: `count` messages of the person `peer` no longer count, because of a removal or a demotion to reader. An
   * object with `reset` has been replayed without them. An agent gets one event for each message, with the result of
   * `marks.revoked` as `detail`.
   */
  | 'revoked'
  /**
   * Groups: The agent has committed a message that the group did not take. See `error`. The message stays saved, and is
   * tried again with the next one, when the members change, and at the next start.
   */
  | 'not-sent';

/** The values of {@link LossCode} that only extensions use. @beta */
export type ExtensionLossCode =
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'hidden-replies'
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'reply-routes'
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'expired-replies'
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'tombstones'
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'former-strangers'
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'signers'
  /** Outboxes: `evicted`: [The bound with this code](../../../docs/extensions/outboxes/limits.md) is reached. */
  | 'outboxes'
  /** Outboxes: `evicted`: [The bound with this code](../../../docs/extensions/outboxes/limits.md) is reached. */
  | 'stranger-secrets'
  /** Devices: `evicted`: [The bound with this code](../../../docs/extensions/devices/limits.md) is reached. */
  | 'backup-records'
  /** Items: `evicted`: [The bound with this code](../../../docs/extensions/items/limits.md) is reached. */
  | 'unconfirmed-clock'
  /** Outboxes: `evicted`: [The bound with this code](../../../docs/extensions/outboxes/limits.md) is reached. */
  | 'notifications'
  /** Outboxes: `evicted`: [The bound with this code](../../../docs/extensions/outboxes/limits.md) is reached. */
  | 'muted-devices'
  /** Items: `evicted`: The items take more than `limits.maxSavedBytes`. */
  | 'item-quota'
  /** Items: `evicted`: This node had no room to keep these replies for a friend's new device. */
  | 'replies-for-new-device'
  /** Items: `evicted`: This device cannot repeat these own replies of a lost one, and they may not have arrived. */
  | 'replies-of-lost-device'
  /** Outboxes: `missed`: The sender's outbox has dropped them. */
  | 'left-outbox'
  /** Outboxes: `missed`: The outbox lists them, but the relay lacks their content. */
  | 'not-at-relay'
  /** Items: `missed`: A reply has found no room here. */
  | 'reply-room'
  /** Items: `missed`: A reply needs a key or a route that the restored backup lacks. */
  | 'reply-key'
  /**
   * Outboxes: `missed`: An unblock has skipped the messages at the relay. Some may be from before or after the block.
   * It is not printed.
   */
  | 'unblocked'
  /** Devices: `missed`: A device was removed before they were read. */
  | 'device-removed';

/** The values of {@link WhyNot} that only extensions use. @beta */
export type ExtensionWhyNot =
  /**
   * Outboxes: `away`: The message is in the [outbox](../../../docs/extensions/outboxes/README.md) for the peer, at a
   * relay where the peer last said that it reads. The node does not learn when it is read, nor of a peer's move that
   * leaves no relay in common.
   */
  | 'at-keeper'
  /**
   * Outboxes: `away`: It waits there, but the peer has not shown that it uses `outbox` with one of your relays. That is
   * normal until the next visit of a new friend, or of any friend after you have a new device or relay.
   */
  | 'no-outbox'
  /**
   * Outboxes: `away`: It is a forward, which [waits up to 15 minutes](../../../docs/protocol/outboxes.md#gathering) for
   * others before it enters the outbox.
   */
  | 'gathering'
  /**
   * Outboxes: `away`: It is not in the outbox yet: the relay is out of reach, has no room, or needs an update or
   * `--store`.
   */
  | 'keeper-away'
  /** As above. */
  | 'keeper-full'
  /** As above. */
  | 'keeper-outdated';

/** The cases of {@link NodeEvent} that only extensions emit. @beta */
export type ExtensionNodeEvent =
  /**
   * Devices: You have added a device that its owner has removed, as by `meet` with the `person` of somebody who has
   * changed phones. To reach that person, `part` from it, and `meet` the devices in `by`.
   */
  | { readonly type: 'pal-obsolete'; readonly peer: PeerId; readonly by: readonly PeerId[] }
  /** Devices: A signed list has named this pal as a removed device. The node has dropped it for the devices in `by`. */
  | { readonly type: 'pal-replaced'; readonly peer: PeerId; readonly by: readonly PeerId[] }
  /**
   * Devices: You have dropped a friend who never answered this linked or restored device, so withdrawals and replies
   * may not pass between the two.
   */
  | { readonly type: 'pal-unaware'; readonly peer: PeerId }
  /**
   * Outboxes and groups: A peer of the option `keepers` does not store for this node (`forbidden`), has no room for it
   * (`full`), or needs `--store` to serve outboxes (`no-outboxes`). Unless another keeper takes them, changes then
   * reach only peers who are online.
   */
  | { readonly type: 'keeper-refused'; readonly peer: PeerId; readonly reason: 'forbidden' | 'full' | 'no-outboxes' }
  /**
   * Outboxes: The outbox has [given
   * up](../../../docs/extensions/outboxes/reference.md#messages-that-the-outbox-gives-up) `count` messages, which
   * friends may not have read. The oldest make way when the user's `quota` is used up at every relay, or the app is at
   * its `size` [limit](../../../docs/extensions/outboxes/limits.md#outboxes). With `age`, they have expired before any
   * relay had room.
   */
  | {
      readonly type: 'outbox-trimmed';
      readonly agent: string | undefined;
      readonly reason: 'quota' | 'size' | 'age';
      readonly count: number;
    }
  /**
   * Outboxes: An invite that the node [waits for](../../../docs/reference/node.md#waiting-for-an-inviter) names only
   * other relays than `keepers`. It works only if both are online together, or the inviter has moved to your relay.
   */
  | { readonly type: 'invite-elsewhere'; readonly peer: PeerId }
  /**
   * The command: The [`hearsay` command](../../../docs/extensions/command/README.md) cannot reach this node, whose
   * control socket did not open.
   */
  | { readonly type: 'no-commands'; readonly error: HearsayError };
