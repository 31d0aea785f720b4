/** What the group that an app holds needs of its node, and what stands on it. Types only. */
import type { Clock } from '../../base/clock.ts';
import type { FilesContext } from '../files/file-types.ts';
import type { PeerId } from '../../base/ids.ts';
import type { KeeperLinks } from '../keepers/client/keeper-links.ts';
import type { Invites } from '../../pals/invites.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** Something that stands on a group, such as a document that is open. For `hearsay/yjs`. */
export interface Companion {
  /** The group will close. Resolves once everything is on disk, or was reported. */
  finish(): Promise<void>;
  /** The group's store may be another one now: it was replaced, or read again after a failure. */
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
  /** What our user wants to be called. */
  readonly name: string;
  readonly clock: Clock;
  readonly invites: Invites;
  readonly files: FilesContext;
  readonly keepers: KeeperLinks;
  /** Makes a link to the group that any member can honour. The group of a user's devices has no invites. */
  linkForAnyMember?(options: LinkOptions): Promise<string>;
  /** The group closes. It has closed once the promise resolves; if it rejects, the group stays open. */
  closes(closing: Promise<void>): void;
  /** Our user leaves the group with these devices. */
  leaves(name: string, devices: readonly PeerId[]): Promise<void>;
  /** Whether our user has accepted a link to the group, and the grant may not have arrived. */
  isAwaited(name: string): boolean;
  /** This device has signed its goodbye. */
  remembers(name: string, past: PastMembership): Promise<void>;
  /** Goes on under that protocol version, in the same handle, unless the group has reached it. */
  moves(version: number): Promise<void>;
  /** The group was left for good. @param isHeard `false` if the goodbye has yet to reach somebody */
  left(name: string, isHeard: boolean): Promise<void>;
}
