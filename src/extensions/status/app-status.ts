/** The status of an app of `hearsay`, with the flags that outboxes, devices, objects and groups add. Types only. */
import type { PeerId } from '../../base/ids.ts';
import type { CoreStatus, CoreStatusSource, OnlineStatus } from '../../node/api/status-types.ts';
import type { Attachment } from '../groups/files/attachment.ts';
import type { NotKeptReason } from '../groups/group-types.ts';

/** The status of any app under `withGossip`. @category Basics */
export interface GossipStatus extends CoreStatus {
  /**
   * Outboxes and groups: Present while the app's group or the outbox needs the node's `keepers`, and none of them
   * serves it. For a group, that includes the moment after a start. A group that needs no keeper, such as a private
   * one, never has the flag.
   * @beta
   */
  readonly isKeeperAway?: true;
  /**
   * Outboxes: Present while closing would delay something, or cut the app's events short. The app then has events to
   * handle, or the outbox is dialling, reading, or has something to write, such as an invite, a forward or a take-back.
   * Gathered forwards (docs/protocol/outboxes.md#gathering) count neither here nor as `unconfirmed`.
   *
   * The flag can last while `isKeeperAway` or `isKeeperFull`, and while the device's messages leave out all friends as
   * `unanswered`. A slow relay counts only if it is the only one, or the only one at which some friend reads.
   * @beta
   */
  readonly isSyncing?: true;
  /**
   * Outboxes and groups: No connected relay has room for the outbox, so new messages wait. In a group: a keeper has no
   * room for its history, which members who only read see, too.
   * @beta
   */
  readonly isKeeperFull?: true;
  /**
   * Outboxes and groups: Present while the group or the outbox has used 80 % of its quota at a keeper, and that keeper
   * is not full yet.
   * @beta
   */
  readonly isKeeperNearlyFull?: true;
  /**
   * Outboxes: A friend's initial sync exceeds its outbox, and the rest comes when both are online. Or you have added
   * more devices than are served while they are offline (docs/reference/limits.md): drop some, since those beyond the
   * limit can miss messages.
   * @beta
   */
  readonly needsMeeting?: true;
  /**
   * Outboxes: Present while the relay lacks the content of a large message that a friend's outbox lists: the number of
   * messages that wait, including that one. Closing is safe. `app.explain()` names the friend.
   * @beta
   */
  readonly heldUp?: number;
  /**
   * Devices: On a restored device, the number of devices of the friends who have yet to add this one, if any. They get
   * its messages at their next visit, unless they have lost those devices, too. After a restore from an earlier
   * release's backup, with `outbox` and `tell: 'mutuals'`, they miss its plain messages until then: see
   * RELEASES.md#data-from-earlier-releases. A linked device also has it if the user's device list is too long for
   * friends to verify. Any later device also counts the former friends who never knew it, while a withdrawal, an edit
   * or a reply waits for them. `unconfirmed` leaves those out.
   * @beta
   */
  readonly unanswered?: number;
  /** Devices: With `unanswered`, those friends, each by its `person` in `pals.people()`. @beta */
  readonly unansweredBy?: readonly PeerId[];
  /**
   * Stores, classes and items: Present once the app has emitted `outdated` since its start: this device has changes
   * that only a newer version can read. Ask the user to update. `isCaughtUp` is then `false`.
   * @beta
   */
  readonly isOutdated?: true;
  /**
   * Devices: In a group: present while this device is out of it, because it or its user was removed. Changes are
   * refused. Among friends: present once this device has learnt that its user has removed it, until it is linked again
   * or a friend adds it anew. `publish`, `withdraw` and `reply` then reject.
   * @beta
   */
  readonly isRemoved?: true;
}

/** The status of a wrapped object, and of any app in a group. @beta */
export interface AppStatus extends GossipStatus {
  /** Present while a store's edits wait for the end of their interval. `unconfirmed` counts them as one change. */
  readonly hasHeldEdits?: true;
  /** In a group: files that only this device has, and that exceed the keepers' limits. `unconfirmed` omits them. */
  readonly notKept?: readonly Attachment[];
  /** The reason for each file of `notKept`, in the same order. */
  readonly notKeptReasons?: readonly NotKeptReason[];
  /** In a group, with `isKeeperAway`: the keeper refuses the link, since the two clocks differ by more than a day. */
  readonly hasClockSkew?: true;
  /**
   * Turns `true` when the app has applied all that a peer or a keeper had for it, knows of nothing that it lacks, and
   * `changed$` has emitted. The app catches up anew after each start. The value stays `true` when the peer goes
   * offline, and an offline friend may still have newer calls. docs/extensions/classes/reference.md has the special
   * cases.
   */
  readonly isCaughtUp: boolean;
  /**
   * Present while the app catches up and knows the total, which may still change. It counts the calls of a store's long
   * history, and in a group all log entries.
   */
  readonly progress?: { readonly done: number; readonly total: number };
  /**
   * For a class without `inPlace`: present once a call that threw has been taken back. It lists the others whose latest
   * call came from release 0.12, each as `by` names them. They keep that call's effects until they update.
   */
  readonly outdatedAuthors?: readonly PeerId[];
  /** Present while the user is a reader in the app's group. Changes are refused. */
  readonly isReadOnly?: true;
  /**
   * Present from 80 % of the log's quota on. In a group, that is the quota that all its apps share. Among friends it is
   * `limits.maxLogBytes`, and the flag appears with the event `nearly-full`.
   */
  readonly isLogNearlyFull?: true;
  /**
   * In a group: present once any member's nearly full log has refused a write of up to 1 MiB, unless this device has a
   * larger quota with room for that write. A smaller write may still fit.
   */
  readonly isLogFull?: true;
  /**
   * In a group: present while some member's device uses 80 % of its quota for files at a relay, as of its latest
   * upload.
   */
  readonly isFileQuotaNearlyFull?: true;
  /**
   * In a group: present once a keeper has refused a file of any member's device for lack of room. It ends when that
   * device restarts and is not refused again.
   */
  readonly isFileQuotaFull?: true;
  /**
   * In a group: the member who has called `group.moveTo`, and can give a link to the new group. If several members
   * have, it names the latest.
   */
  readonly movedBy?: { readonly id: PeerId; readonly name: string; readonly me: boolean };
  /**
   * In a group: present while this device knows of entries that it lacks, and that no connected keeper has.
   * `isCaughtUp` is then `false`. It ends when a member who has them visits. If they were the last entries of a lost
   * device, remove that device.
   *
   * Among friends: present while a store has an edit of a record that has never reached it, as when the record's author
   * is beyond `hops`. It ends when that record arrives.
   */
  readonly isIncomplete?: true;
}

/** Anything that has a status, such as a running app. @category Advanced */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type -- It has another default.
export interface StatusSource<S extends OnlineStatus = AppStatus> extends CoreStatusSource<S> {}
