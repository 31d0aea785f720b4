/** The status of an app. Types only. */
import type { Observable } from 'rxjs';
import type { PeerId } from '../../base/ids.ts';

/** The part of an app's status that names people. @category Basics */
export interface OnlineStatus {
  /**
   * The other people, each once with `id` and `name`, sorted by id. Among friends: those who are connected, run the
   * app, and hear or tell this node. Under `durable: false`, one whom `tell` admits is listed only once a message would
   * reach them. In a group: the members who are online, whether they run the app or not. `id` is the person's. `name`
   * is their own unverified choice. Among friends it is the first 8 digits of `id` unless they have sent one, as mutual
   * friends do.
   */
  readonly online: readonly { readonly id: PeerId; readonly name: string }[];
}

/** The status of any app under `withGossip`. @category Basics */
export interface CoreStatus extends OnlineStatus {
  /**
   * - `online`: the app exchanges messages with another device.
   * - `alone`: the relay answers, and nobody else is here.
   * - `offline`: this node reaches nobody. `explain()` says why.
   * - `connecting`: it is too early to say, as during the first dials.
   */
  readonly connection: 'connecting' | 'online' | 'alone' | 'offline';
  /**
   * The messages, calls, replies, withdrawals and files that this device has stored, or a target has just emitted, and
   * of which no other device or keeper has confirmed a copy. The count survives a restart. It includes a message that
   * waits for an open network's first neighbour. All messages that still seek a proxy count as one. A confirmation
   * takes about a second, and in a group up to 20 s from a keeper or among more than 16 devices.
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
