/** The status of an app. Types only. */
import type { Observable } from 'rxjs';
import type { PeerId } from '../../base/ids.ts';

/** The part of an app's status that names people. @category Basics */
export interface OnlineStatus {
  /**
   * The other people, each once with `id` and `name`, sorted by id. Among friends: those who are connected, run the
   * app, and hear or tell this node. Under `durable: false`, one whom `tell` admits is listed only once a message would
   * reach them. `id` is the person's. `name` is their own unverified choice. Among friends it is the first 8 digits of
   * `id` unless they have sent one, as mutual friends do.
   *
   * Groups: It lists the members who are online, whether they run the app or not.
   */
  readonly online: readonly { readonly id: PeerId; readonly name: string }[];
}

/** The status of any app under `withGossip`. @category Basics */
export interface CoreStatus extends OnlineStatus {
  /** The state to show for the app: docs/reference/gossip.md#gossipstatus explains each value. */
  readonly connection:
    /**
     * The app exchanges messages with another device, so `online` lists somebody, or only the user's own devices are
     * here.
     */
    | 'online'
    /**
     * The node has a link to its relay, and nobody else is here. In an open network, the relay has said so. Among
     * friends, no friend's device runs the app. Without `bootstrap`, a link to a friend stands in for that to a relay.
     */
    | 'alone'
    /**
     * The node reaches nobody: each node of `bootstrap` has failed or refused it, or it has no link at all. In an open
     * network, also after ten seconds without reaching any member whom the relay names.
     * [`explain()`](../../../docs/reference/gossip.md#debugging-delivery) says why.
     */
    | 'offline'
    /**
     * It is too early to say: the first dials are under way, or the relay has yet to answer, or a friend's link has
     * come or gone in the last two seconds. A tab also shows it while no tab runs the app.
     */
    | 'connecting';
  /**
   * The messages that this device has stored, or a target has just emitted, and of which no other device has confirmed
   * a copy. The count survives a restart. It includes a message that waits for an open network's first neighbour. All
   * messages that still seek a proxy count as one. A confirmation takes about a second.
   *
   * Stores, classes, items and groups: It also counts calls, replies, withdrawals and files.
   *
   * Outboxes and groups: A copy at a keeper confirms them, too.
   *
   * Groups: A confirmation takes up to 20 s from a keeper, or among more than 16 devices.
   */
  readonly unconfirmed: number;
  /**
   * In a page: present while the browser has not granted persistent storage, and so may delete all that the node has
   * saved, with its identity. docs/guides/browsers.md#storage-and-keys says when hearsay asks for it.
   */
  readonly isEvictable?: true;
}

/** Anything that has a status, such as a running app. @category Advanced */
export interface CoreStatusSource<S extends OnlineStatus = CoreStatus> {
  /** The same object until something changes. */
  readonly status: S;
  /** Emits the status at once, and then each change. Completes when the app closes. */
  readonly status$: Observable<S>;
}
