/**
 * The interfaces through which a group's handle works with its node, and with resources that depend on the group, such
 * as open Yjs documents. Types only.
 */
import type { Clock } from '../../base/clock.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import type { PeerId } from '../../base/ids.ts';
import type { KeeperRegistry } from '../keepers/client/node-wide-keeper-state.ts';
import type { Invites } from '../../pals/invites.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** A resource that depends on a group, such as an open document of `hearsay/yjs`. */
export interface Companion {
  /**
   * Called on a resource that depends on the group, such as an open document, before the group closes. Resolves once
   * the resource's changes are on disk, or the failure to save them was reported.
   */
  finish(): Promise<void>;
  /**
   * Tells a resource that depends on the group, such as an open document, to read its saved values again. They may have
   * changed, because they were replaced, or reloaded from disk after a failure.
   */
  restored(): void;
}

/** The options of `group.invite`, for a link that any member can honour. */
export interface LinkOptions {
  readonly people: number | undefined;
  readonly device: boolean | undefined;
  readonly befriend: boolean;
}

export interface HandlePort {
  readonly our: PeerId;
  /** The display name of this device's user. */
  readonly name: string;
  readonly clock: Clock;
  readonly invites: Invites;
  readonly files: FilesContext;
  readonly keepers: KeeperRegistry;
  /** Makes a link to the group that any member can honour. The group of a user's devices has no invites. */
  linkForAnyMember?(options: LinkOptions): Promise<string>;
  /**
   * Tells the node that the group has begun to close. The group has closed once `closing` resolves; if `closing`
   * rejects, the group stays open.
   */
  closes(closing: Promise<void>): void;
  /** Tells the node that the user is leaving the named group, and which of the user's devices are leaving. */
  leaves(name: string, devices: readonly PeerId[]): Promise<void>;
  /**
   * Whether this device has accepted an invite link to a group that it already knew, as when it rejoins after a
   * removal, and has not yet seen the membership statement that admits it again.
   */
  isAwaited(name: string): boolean;
  /**
   * Saves what this device needs if it ever rejoins a group that it is leaving: its signed goodbyes, and its last
   * sequence number and Lamport timestamp.
   */
  remembers(name: string, past: PastMembership): Promise<void>;
  /**
   * Upgrades the group to the given protocol version, unless it has reached that version. The app's handle stays valid.
   */
  moves(version: number): Promise<void>;
  /**
   * Tells the node that this device has left the group for good.
   * @param isHeard `false` if the goodbye has yet to reach anybody
   */
  left(name: string, isHeard: boolean): Promise<void>;
}
