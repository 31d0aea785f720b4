/**
 * The interfaces through which a group's handle works with its node, and with resources that depend on the group, such
 * as open Yjs documents. Types only.
 */
import type { Clock } from '../../../base/clock.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { KeeperRegistry } from '../keepers/client/keeper-registry.ts';
import type { Invites } from '../../../pals/invites.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** A resource that depends on a group, such as an open document of `hearsay/yjs`. */
export interface Companion {
  /** Called before the group closes. Resolves once everything is on disk, or its failure was reported. */
  finish(): Promise<void>;
  /** Called when the group's saved values may differ: they were replaced, or read again after a failure. */
  restored(): void;
  /** Set by an app that can hold edits back. */
  readonly held?: HeldEdits | undefined;
}

/** The name of an app's companion, which no document can have. */
export function companionOfApp(app: string): string {
  return `\0app ${app}`;
}

/** An app's own changes that the group's log lacks, such as typed text that waits for the end of its interval. */
export interface HeldEdits {
  readonly hasUnlogged: boolean;
  /** Writes them to the log now. It never rejects: the app gets `call-rejected` for a change that is refused. */
  logNow(): Promise<void>;
}

/** The options of `group.invite`, for a link that any member can honour. */
export interface LinkOptions {
  readonly people: number | undefined;
  readonly device: boolean | undefined;
  readonly makesFriends: boolean;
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
  /** Makes a personal link for a new person of this name, or else for the user. */
  personalLink?(name: string | undefined): Promise<string>;
  /** Raises `open-link` for each link that any member would honour now. Never rejects. */
  reportOpenLinks?(): Promise<void>;
  /** Omits the group, of which this device has the only copy, from `node.groups` until it is opened again. */
  hides(name: string): Promise<void>;
  /** Reports that the group closes. It has closed once the promise resolves; if it rejects, the group stays open. */
  closes(closing: Promise<void>): void;
  /** Tells the node that the user is leaving the named group, and which of the user's devices are leaving. */
  leaves(name: string, devices: readonly PeerId[]): Promise<void>;
  /** Whether the user has accepted a link to the group, and the grant may not have arrived. */
  isAwaited(name: string): boolean;
  /** Saves the record of this device's membership, after it has signed its goodbye. */
  remembers(name: string, past: PastMembership): Promise<void>;
  /** Upgrades the group to the newest protocol version, in the same handle, unless it has that version. */
  upgrades(): Promise<void>;
  /** Reports that the group was left for good. @param isHeard `false` if the goodbye has yet to reach anybody */
  left(name: string, isHeard: boolean): Promise<void>;
}
