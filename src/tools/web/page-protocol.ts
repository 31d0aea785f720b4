/**
 * What a node tells its page: one JSON object a line. The first line is `all`. Each later one replaces or adds one
 * thing, so a page that missed some connects again.
 */
import type { PeerExplanation } from '../../base/delivery-explanation.ts';
import type { Attachment } from '../../groups/files/attachment.ts';
import type { FileProgress, GroupFile } from '../../groups/files/file-types.ts';
import type { FileSource } from '../../groups/files/storage/file-store.ts';
import type { Role } from '../../groups/group.ts';
import type { Device, Me as User, Newcomer } from '../../groups/devices/me.ts';
import type { RoleChange, ShownRoles } from '../../node/control/role-changes.ts';
import type { GossipConfig } from '../../wrapper/config.ts';

/**
 * `friend`: both added each other. `asked`: we added them, and they have yet to add us. `asks`: they added us. `near`:
 * neither, but we talk.
 */
export type PageRelation = 'friend' | 'asked' | 'asks' | 'near';

/** Somebody in the picture, with the figures of the app that the page shows. */
export interface PersonView {
  readonly id: string;
  /** The ids of all devices. In a group, any of them stands for the person. */
  readonly devices: readonly string[];
  readonly name: string;
  readonly relation: PageRelation;
  readonly link?: {
    /** The friend who carries the link; "" if a friend does, and we do not know which. */
    readonly via?: string;
    readonly address?: string;
    readonly sentBytes: number;
    readonly receivedBytes: number;
    readonly rttMs?: number;
  };
  readonly told: number;
  readonly heard: number;
  /** Copies that nobody had to send, because the other side had the message. */
  readonly spared: number;
  readonly waiting: number;
}

/**
 * What became of a message at one peer. In a large group, all we know of a member who is `here` is that nothing keeps
 * the message from them.
 */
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
  /** The peer that brought it first or, in a group, its author. */
  readonly from?: string;
  /** The group that it belongs to. Otherwise it travels from friend to friend. */
  readonly group?: string;
  /** In a group: where it stands among the others. */
  readonly order?: number;
  /** How many hops it may still go from here. */
  readonly hops: number;
  readonly fates: readonly DeliveryView[];
  readonly files?: readonly Attachment[];
  /** How many more files it has than `files` lists. */
  readonly moreFiles?: number;
  readonly edited?: true;
  /** `text` is cut, or stands for data of an app, so the page cannot change the message. */
  readonly isFixed?: true;
}

/** A message went along a link. A node only knows its own links; pretend friends tell of all. */
export interface HopView {
  readonly message: string;
  readonly from: string;
  readonly to: string;
  /** Left at `to`. */
  readonly hops: number;
  readonly isCopy: boolean;
}

export interface ActivityEntry {
  readonly at: number;
  readonly peer?: string;
  readonly text: string;
  readonly isTrouble: boolean;
  /** How often it has happened. It replaces the one before. */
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
    /** Only in a group with {@link GroupView.roles}. */
    readonly role?: Role;
  }[];
  readonly roles?: ShownRoles;
  /** Whether the others get our messages while we are offline, in a sentence. */
  readonly offline?: string;
}

/** Friends of friends, and who knows whom. Only pretend friends tell that. */
export interface DemoGraph {
  readonly people: readonly { readonly id: string; readonly name: string }[];
  readonly ties: readonly (readonly [string, string])[];
}

export interface ProfileView {
  readonly id: string;
  readonly name: string;
  /** When somebody last saved a backup, in ms since 1970. */
  readonly backedUpMs?: number;
  readonly devices: readonly Device[];
  /** The backups that still work, if there are any. */
  readonly backups?: User['backups'];
  /** It used the link for another device, and waits for the user's word. */
  readonly newcomer?: Newcomer;
}

/** How much of a file is here. */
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
  /** There are pretend friends, and nothing leaves this machine. */
  readonly beyond?: DemoGraph;
  /** The page can offer pretend friends. */
  readonly canPractise: boolean;
}

export type PageUpdate =
  | PageSnapshot
  | { readonly is: 'people'; readonly people: readonly PersonView[] }
  | { readonly is: 'groups'; readonly groups: readonly GroupView[] }
  | { readonly is: 'message'; readonly message: MessageView }
  /** Its author took it back. */
  | { readonly is: 'gone'; readonly message: string }
  | { readonly is: 'file'; readonly file: FileView }
  | { readonly is: 'hop'; readonly hop: HopView }
  | { readonly is: 'happening'; readonly happening: ActivityEntry }
  | { readonly is: 'config'; readonly config: GossipConfig }
  | { readonly is: 'me'; readonly me: ProfileView };

export type PageListener = (line: PageUpdate) => void;

/** What the user wants. The answer is `{ ok: true, value }` or `{ ok: false, code, message }`. */
export type PageCommand =
  /** `group`: to its members, instead of friends. */
  | {
      readonly do: 'say';
      readonly text: string;
      readonly group?: string | undefined;
      readonly files?: readonly Attachment[] | undefined;
    }
  /** Says a message of a group anew. */
  | { readonly do: 'edit'; readonly group: string; readonly id: string; readonly text: string }
  | { readonly do: 'take-back'; readonly group: string; readonly id: string }
  /** Answers with an {@link Invitation}. `group`: also into that one. "": into a new one. */
  | {
      readonly do: 'invite';
      readonly group?: string | undefined;
      readonly people?: number | undefined;
      readonly befriend?: boolean | undefined;
      readonly anyMember?: boolean | undefined;
    }
  /** Uses a friend's link. */
  | { readonly do: 'accept'; readonly link: string }
  | { readonly do: 'meet' | 'part'; readonly peer: string }
  /**
   * Removes somebody from a group, for good. With `now: false`, not while members are away: it answers with their
   * names, and with an empty list after a removal.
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
  | { readonly do: 'leave'; readonly group: string; readonly successor?: string | null | undefined }
  /** Answers as `remove` does. */
  | { readonly do: 'roles'; readonly group: string; readonly change: RoleChange }
  /** Ends a backup. Answers with the groups in which it still works. */
  | { readonly do: 'revoke'; readonly id: string }
  /** What the user wants to be called. */
  | { readonly do: 'rename'; readonly name: string }
  /** Answers with a {@link SavedBackup}. */
  | { readonly do: 'backup' }
  /** Answers with an {@link Invitation} for another device of the user. */
  | { readonly do: 'link' }
  /** Whether the newcomer with that code is theirs. */
  | { readonly do: 'confirm'; readonly code: string; readonly isOurs: boolean }
  /** Removes a lost device from everything. `now`: also if that may lose something. */
  | { readonly do: 'lose'; readonly device: string; readonly now: boolean }
  /** What we call somebody. Only we see it. */
  | { readonly do: 'name'; readonly peer: string; readonly name: string }
  | { readonly do: 'config'; readonly change: ConfigChange }
  /** Tells again what became of a message. */
  | { readonly do: 'explain'; readonly id: string }
  /** Begins or ends the practice with pretend friends. */
  | { readonly do: 'practise'; readonly on: boolean };

export type ConfigChange = { readonly [Field in 'hops' | 'hear' | 'tell']?: GossipConfig[Field] | undefined };

export interface Invitation {
  readonly link: string;
  /** A page that makes the browser that opens it a friend. `undefined`: this node serves none. */
  readonly page?: string;
  /** Nobody on another machine can use it. */
  readonly isLocal: boolean;
  /** It names other members, who honour it while this node is offline. */
  readonly namesOthers?: true;
}

export interface BackupDownload {
  /** The six words that open it. */
  readonly words: string;
  /** The bytes of the file, in base64. */
  readonly data: string;
  /** Which of the user's files it lacks, in words. Empty if none. */
  readonly leftOut: string;
}

/** What a page needs: a node in another process, or in its own tab. */
export interface PageSource {
  /** Everything now, then each change. @returns ends it */
  read(listener: PageListener): () => void;
  perform(command: PageCommand): Promise<unknown>;
  /** Takes in a file for a message in a group. */
  attach(group: string, source: FileSource, about: Pick<Attachment, 'name' | 'type'>): Promise<Attachment>;
  file(group: string, attachment: Attachment): Promise<GroupFile>;
}
