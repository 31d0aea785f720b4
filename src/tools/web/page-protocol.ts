/**
 * The protocol between a node and its web page. The node sends newline-delimited JSON: first a snapshot (`all`), then
 * updates that each replace or add one item. A page that missed an update reconnects. The page sends commands.
 */
import type { PeerExplanation } from '../../base/delivery-trace-types.ts';
import type { Attachment } from '../../extensions/groups/files/attachment.ts';
import type { FileProgress, GroupFile } from '../../extensions/groups/files/file-api-interfaces.ts';
import type { FileSource } from '../../extensions/groups/files/storage/file-store.ts';
import type { Role } from '../../extensions/groups/group-types.ts';
import type { Device, Me as User, Newcomer } from '../../extensions/devices/me-types.ts';
import type { RoleChange, ShownRoles } from '../../extensions/control/role-change-requests.ts';
import type { GossipConfig } from '../../wrapper/config.ts';

/** `friend`: mutual. `asked`: only the user added the peer. `asks`: the reverse. `near`: neither, but they gossip. */
export type PageRelation = 'friend' | 'asked' | 'asks' | 'near';

/** A person as the page shows them: their devices, their relation to the user, the link to them, and message counts. */
export interface PersonView {
  readonly id: string;
  /** The ids of the person's devices. In a group, any of them may identify the person. */
  readonly devices: readonly string[];
  readonly name: string;
  readonly relation: PageRelation;
  readonly link?: {
    /** The peer id of a relayed link's relay; "" if the relay is unknown. */
    readonly via?: string;
    readonly address?: string;
    readonly sentBytes: number;
    readonly receivedBytes: number;
    readonly rttMs?: number;
  };
  readonly told: number;
  readonly heard: number;
  /** The number of messages that this node did not forward to the person, because the person already had them. */
  readonly spared: number;
  readonly waiting: number;
}

/** A message's state at one peer. `here`: online without a receipt, which is normal in a large group. */
export interface DeliveryView {
  readonly peer: string;
  readonly state: PeerExplanation['state'] | 'here';
  readonly reason?: PeerExplanation['reason'];
}

export interface MessageView {
  readonly id: string;
  readonly at: number;
  readonly text: string;
  readonly mine: boolean;
  /** For gossip, the peer from which this node first got the message. In a group, the message's author. */
  readonly from?: string;
  /** The message's group. Without one, the message is gossip among friends. */
  readonly group?: string;
  /** The message's sort key within its group. */
  readonly order?: number;
  /** The hops that the message has left at this node. */
  readonly hops: number;
  readonly fates: readonly DeliveryView[];
  readonly files?: readonly Attachment[];
  /** How many more attachments the message has, which were left out of its list `files` to bound the list's length. */
  readonly moreFiles?: number;
  readonly edited?: true;
  /** Set if the page cannot edit the message, because `text` is truncated or renders an app's data. */
  readonly isFixed?: true;
}

/** One transmission of a message over a link. A node sees only its own links; the demo reports those of all nodes. */
export interface HopView {
  readonly message: string;
  readonly from: string;
  readonly to: string;
  /** The number of further links that the message may still cross after it has arrived at the receiving node, `to`. */
  readonly hops: number;
  readonly isCopy: boolean;
}

export interface ActivityEntry {
  readonly at: number;
  readonly peer?: string;
  readonly text: string;
  readonly isTrouble: boolean;
  /** The number of occurrences. An entry replaces the previous one with the same peer and text. */
  readonly count: number;
}

export interface GroupView {
  readonly name: string;
  readonly people: readonly {
    readonly id: string;
    readonly name: string;
    readonly me: boolean;
    readonly online: boolean;
    readonly muted?: true;
    /** The member's role. It is present only if the group has roles ({@link GroupView.roles}). */
    readonly role?: Role;
  }[];
  readonly roles?: ShownRoles;
  /** A sentence on whether members get the user's messages while this node is offline. */
  readonly offline?: string;
}

/** The friend graph beyond the user's own friends, which only the demo knows. */
export interface DemoGraph {
  readonly people: readonly { readonly id: string; readonly name: string }[];
  readonly ties: readonly (readonly [string, string])[];
}

export interface ProfileView {
  readonly id: string;
  readonly name: string;
  /** The time of the last backup, in ms since 1970. */
  readonly backedUpMs?: number;
  readonly isBackupStale?: true;
  readonly restored?: NonNullable<User['restored']>;
  readonly devices: readonly Device[];
  /** The backups that are not revoked, if there are any. */
  readonly backups?: User['backups'];
  /** A device that has opened the user's invite link for a new device, and awaits the user's confirmation. */
  readonly newcomer?: Newcomer;
}

/** The download progress of an attachment. */
export interface FileView extends FileProgress {
  readonly file: string;
}

export interface PageSnapshot {
  readonly is: 'all';
  readonly me: ProfileView;
  /** The app whose messages the page shows. */
  readonly app: string;
  readonly config: GossipConfig;
  readonly people: readonly PersonView[];
  readonly groups: readonly GroupView[];
  readonly messages: readonly MessageView[];
  readonly hops: readonly HopView[];
  readonly happenings: readonly ActivityEntry[];
  readonly files: readonly FileView[];
  /** The demo's friend graph. It is present only during the demo, in which no message leaves this machine. */
  readonly beyond?: DemoGraph;
  /** Whether the page can offer the demo with scripted friends. */
  readonly canPractise: boolean;
}

export type PageUpdate =
  | PageSnapshot
  | { readonly is: 'people'; readonly people: readonly PersonView[] }
  | { readonly is: 'groups'; readonly groups: readonly GroupView[] }
  | { readonly is: 'message'; readonly message: MessageView }
  /** Removes a message, such as one that its author took back. */
  | { readonly is: 'gone'; readonly message: string }
  | { readonly is: 'file'; readonly file: FileView }
  | { readonly is: 'hop'; readonly hop: HopView }
  | { readonly is: 'happening'; readonly happening: ActivityEntry }
  | { readonly is: 'config'; readonly config: GossipConfig }
  | { readonly is: 'me'; readonly me: ProfileView };

export type PageListener = (line: PageUpdate) => void;

/** A request from the page. The answer is `{ ok: true, value }` or `{ ok: false, code, message }`. */
export type PageCommand =
  /** Sends a message to the members of `group` or, without one, as gossip to friends. */
  | {
      readonly do: 'say';
      readonly text: string;
      readonly group?: string | undefined;
      readonly files?: readonly Attachment[] | undefined;
    }
  /** Replaces the text of a group message. */
  | { readonly do: 'edit'; readonly group: string; readonly id: string; readonly text: string }
  | { readonly do: 'take-back'; readonly group: string; readonly id: string }
  /** Answers with an {@link Invitation}: to become friends, or to join `group`. A `group` of "" creates a new one. */
  | {
      readonly do: 'invite';
      readonly group?: string | undefined;
      readonly people?: number | undefined;
      readonly befriend?: boolean | undefined;
      readonly anyMember?: boolean | undefined;
    }
  /** Accepts an invite. */
  | { readonly do: 'accept'; readonly link: string }
  | { readonly do: 'meet' | 'part'; readonly peer: string }
  /**
   * Removes a member for good, and answers with an empty list. With `now: false`, it instead answers with the names of
   * the offline members, if there are any.
   */
  | {
      readonly do: 'remove';
      readonly group: string;
      readonly peer: string;
      readonly now?: boolean | undefined;
      readonly unfriend?: boolean | undefined;
    }
  /** Answers whether the user may remove somebody. */
  | { readonly do: 'may-remove'; readonly group: string; readonly peer: string }
  /** Hides somebody's messages on all of the user's devices, or shows them again. */
  | { readonly do: 'mute'; readonly group: string; readonly peer: string; readonly on: boolean }
  /** Leaves a group with all of the user's devices. Its owner may name a `successor`. */
  | {
      readonly do: 'leave';
      readonly group: string;
      readonly successor?: string | null | undefined;
      readonly force?: boolean | undefined;
    }
  /** Changes roles. Like `remove`, it may answer with the names of offline members instead. */
  | { readonly do: 'roles'; readonly group: string; readonly change: RoleChange }
  /** Revokes a backup. Answers with the groups to which the backup still gives access. */
  | { readonly do: 'revoke'; readonly id: string }
  /** Changes the user's display name. */
  | { readonly do: 'rename'; readonly name: string }
  /** Makes a backup, and answers with a {@link BackupDownload}, or with the names of the data that it would lack. */
  | { readonly do: 'backup'; readonly force?: boolean | undefined }
  /** Lets a restored device go online with the friends that it has now. */
  | { readonly do: 'confirm-restore' }
  /** Answers with an {@link Invitation} for another device of the user. */
  | { readonly do: 'link' }
  /** Confirms or rejects the new device that shows `code`. */
  | { readonly do: 'confirm'; readonly code: string; readonly isOurs: boolean }
  /** Removes a lost device from all groups, without waiting for absent members. */
  | { readonly do: 'lose'; readonly device: string }
  /** Sets a friend's nickname, which only the user sees. */
  | { readonly do: 'name'; readonly peer: string; readonly name: string }
  | { readonly do: 'config'; readonly change: ConfigChange }
  /** Asks the node to report again which peers have received the message `id`, and why the others have not. */
  | { readonly do: 'explain'; readonly id: string }
  /** Starts or stops the demo. */
  | { readonly do: 'practise'; readonly on: boolean };

export type ConfigChange = { readonly [Field in 'hops' | 'hear' | 'tell']?: GossipConfig[Field] | undefined };

export interface Invitation {
  readonly link: string;
  /** The invite as a URL of the friend page, for browsers; `undefined` if this node does not serve that page. */
  readonly page?: string;
  /** Whether the invite has only loopback addresses, so that no other machine can use it. */
  readonly isLocal: boolean;
  /** Set if the invite names other members, who can admit the invited person while this node is offline. */
  readonly namesOthers?: true;
}

export interface BackupDownload {
  /** The six words that decrypt the backup. */
  readonly words: string;
  /** The bytes of the backup file, in base64. */
  readonly data: string;
  /** A sentence that lists the user's files which the backup is missing; '' if there are none. */
  readonly leftOut: string;
}

/** The backend of a page. The page's server calls it, or the page itself if the node runs in the same tab. */
export interface PageSource {
  /** Sends a snapshot, and then every update. @returns a function that unsubscribes */
  read(listener: PageListener): () => void;
  perform(command: PageCommand): Promise<unknown>;
  /** Stores a file as an attachment for a message in a group. */
  attach(group: string, source: FileSource, about: Pick<Attachment, 'name' | 'type'>): Promise<Attachment>;
  file(group: string, attachment: Attachment): Promise<GroupFile>;
}
