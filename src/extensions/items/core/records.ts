/** The saved records of items and replies. `until` is always the time at which a record expires. Types only. */
import type { Mark } from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { OfferState } from '../../../base/tracked-offers.ts';
import type { EndedItem, ItemAudience, ItemKey, ReplyState } from '../../../marks/item-types.ts';
import type { ReplyContent } from '../format/reply-format.ts';

/** All that a node knows of an address. It outlives the item, so that no earlier version returns. */
export interface Entry {
  /** The highest head, and its version. */
  readonly head: Uint8Array;
  readonly version: number;
  readonly until: number;
  /** The friend whose bound it counts against. */
  readonly share: string;
  /** The way back: who brought the latest version to a device of the user, or this node. */
  readonly via?: PeerId | undefined;
  /** The first way back, once `via` is another. That friend had the item earlier, so these ways form no loop. */
  readonly firstVia?: PeerId | undefined;
  /** The latest further friends who have brought a copy. */
  readonly spares?: readonly { readonly via: PeerId; readonly atMs: number }[] | undefined;
  /** The latest version that came, until it is over. It stays if the item is evicted or removed. */
  readonly current?: Current | undefined;
  /** The most hops that the latest version had left here. At 0, no friend has got it from this node. */
  readonly reach: number;
  /** Set if that version declares its hop limit. `reach` is what it has inherited from the earlier ones. */
  readonly declared?: { readonly hops: number; readonly reach: number } | undefined;
  /** The epoch of the audience from which that version was offered. Missing once a newer head has followed it. */
  readonly since?: number | undefined;
  /** Set if the user made the item for a label: the peers to which that version was offered. */
  readonly told?: readonly PeerId[] | undefined;
  /** Who has had an earlier version from here: those admitted in or after `since`, and the people in `told`. */
  readonly past?: { readonly since?: number | undefined; readonly told?: readonly PeerId[] } | undefined;
  /** Set for an unsigned labelled version that came without its secret: the peer whose copy had the most hops. */
  readonly hopsFrom?: PeerId | undefined;
  /** Set if no log has the current version for these peers: how far its offer to each has come. */
  readonly offers?: Readonly<Record<PeerId, OfferState>> | undefined;
  /** Set while the config's `hops` holds an own version below `reach`: the hops with which it was last offered. */
  readonly narrowedTo?: number | undefined;
  /** The peers that get the head once proxy passing has released the rumor `after`. */
  readonly owed?: { readonly after: RumorId; readonly peers: readonly PeerId[] } | undefined;
  /** With `passWaitMs`, the proxy to whom this node last passed a version, or this node if it published that. */
  readonly proxy?: PeerId | undefined;
  /** The latest devices that have signed a version. They hold one seed, so a block of any hides the item. */
  readonly signers?: readonly PeerId[] | undefined;
  /** The app has removed the item from this node. */
  readonly isRemoved?: boolean | undefined;
  /** The user has withdrawn the item on this device. A final head alone may be that of a move, or a thief's. */
  readonly isWithdrawnHere?: boolean | undefined;
}

/** The outcome of `incoming` for a version or a reply. */
export interface Showing {
  /** Whether the operator has let it through. `changed` is its output, if that differs. */
  readonly isShown: boolean;
  readonly changed?: Uint8Array | undefined;
  /** The handlers have had an output that cannot be saved. Each start makes that output again, for the lists alone. */
  readonly wasHandled?: boolean | undefined;
  /** Five processes have died of it, so no start tells the app of it again. */
  readonly isPoison?: boolean | undefined;
  /** The schema refuses it. It waits for an update of the app, hidden and unforwarded. */
  readonly isUnread?: boolean | undefined;
}

export interface Current extends Showing {
  readonly id: RumorId;
  readonly mark: Mark;
  /** Empty while it is unread. */
  readonly key: ItemKey;
  readonly version: number;
  /** The start of its signature in hex, which breaks a tie. */
  readonly rank: string;
  readonly by?: PeerId | undefined;
  readonly replyKey: Uint8Array;
  readonly expires: number;
  /** Set once a newer head has come without its version. The item is shown until then. */
  readonly replacedAt?: number | undefined;
  /** Its author is a friend, or, if it is unsigned, it had hops left. */
  readonly isNear: boolean;
  /** The app has had an earlier version, and so must learn of the item's end. */
  readonly wasShown: boolean;
}

/** Makes an item the user's own. The user's devices share it. */
export interface Secret {
  readonly seed: Uint8Array;
  readonly mark: Mark;
  readonly key: ItemKey;
  /** The highest version that any of the devices is known to have signed. */
  readonly version: number;
  /** Set while the record of `version` has yet to come: the lower version for which the bounds here hold. */
  readonly recorded?: number | undefined;
  /** The item is offered only to friends who have all of these. */
  readonly labels: readonly string[];
  /** The result of the mark's `audience`. It never changes, since another audience gets another address. */
  readonly audience?: ItemAudience | undefined;
  /** A bound that can only fall: that of its audience, or the lowest that it has had with labels. */
  readonly hops?: number | undefined;
  /** The latest hop limit that was given to `publish`, and the version that got it. */
  readonly limit?: { readonly hops: number; readonly version: number } | undefined;
  /** Set if the item has moved to this key: its former addresses, and the revoked devices that must not get it. */
  readonly moved?: { readonly from: readonly string[]; readonly notFor: readonly PeerId[] } | undefined;
  readonly until: number;
}

/** An own version that a restored device has from the records for its backup. */
export interface Inheritance {
  readonly version: number;
  /** The version's end, or 0 if it was over. */
  readonly expires: number;
  /** The people whom the backup admits, and from whom its maker had kept this version. */
  readonly withheld: readonly PeerId[];
  readonly until: number;
}

/** The progress of a restored device, under its id, since a backup has that of its maker. */
export interface Restore {
  readonly isDone?: boolean;
  readonly wasTold?: boolean;
  /** The app's first start here. Absent up to release 0.9. */
  readonly atMs?: number | undefined;
  /** The people who were friends at the app's first start here. Later ones are the user's own choice. */
  readonly friends?: readonly PeerId[];
  /** The marks and keys that the user has withdrawn ahead of the records. */
  readonly withdrawn?: readonly string[];
}

/** The own versions under an address that have ended last. The outbox saves their erasure in a later commit. */
export interface Retractions {
  readonly ids: readonly RumorId[];
  readonly until: number;
}

/** The replier's side of a conversation, under its public key. The user's devices share it. */
export interface Thread {
  readonly secret: Uint8Array;
  readonly item: string;
  readonly replyKey: Uint8Array;
  readonly via?: PeerId | undefined;
  readonly until: number;
}

/** An opened reply, or one of the user's own. The user's devices share it. */
export interface Letter extends ReplyContent {
  readonly item: string;
  readonly conversation: string;
  readonly isMine: boolean;
  readonly via?: PeerId | undefined;
  readonly until: number;
}

/** A letter with the fields that stay on one device. */
export interface LocalLetter extends Letter, Showing {
  readonly share?: string | undefined;
  /** Later than `until` if an edit has extended its item. */
  readonly keptUntil?: number | undefined;
  readonly state?: ReplyState | undefined;
  readonly reason?: string | undefined;
  /** Its copy for a friend has left, while the direct ones wait. */
  readonly isWithFriend?: boolean | undefined;
  /** The friends, and the mailboxes of the other end, to which it was poked, and which have not refused it. */
  readonly ways?: readonly PeerId[] | undefined;
  readonly mailboxes?: readonly PeerId[] | undefined;
  /** The further friends who have brought a copy. */
  readonly otherVias?: readonly PeerId[] | undefined;
}

/** Under `pass`, an own reply to an item's author that takes a spare way at `until`, unless an answer has come. */
export interface Silence {
  readonly sparesTaken: number;
  readonly until: number;
}

/**
 * Remembers a reply that came through this node: it is a duplicate next time, and its answers go to `via`. Under an
 * item's address, it has the way back that another device has reported ahead of the item.
 */
export interface Route {
  /** Missing while the reply is early, and in the records of release 0.7. */
  readonly item?: string | undefined;
  readonly via?: PeerId | undefined;
  readonly share: string;
  /** When it came. Missing in the records of release 0.8, which count as the oldest. */
  readonly atMs?: number | undefined;
  /** The sealed reply, if it went on. The peers in `asRumor` have refused its poke, and get it as a rumor. */
  readonly bytes?: Uint8Array | undefined;
  readonly asRumor?: readonly PeerId[] | undefined;
  /** The other device of the user that has sent this own reply. Its removal may take the only copy. */
  readonly sentBy?: PeerId | undefined;
  /** The reply's `to`, once its bytes have made room for others. */
  readonly shedTo?: string | undefined;
  /** It has come ahead of the keys or the way that another device of the user may send. */
  readonly isEarly?: boolean | undefined;
  /** This node has had the reply as a letter, which the app may have removed since. */
  readonly isOpened?: boolean | undefined;
  readonly until: number;
}

/** News under an address that the agent has yet to handle. */
export type Notice = { readonly type: 'version' | 'reply' } | { readonly type: 'ended'; readonly item: EndedItem };

/** A peer that `tell` admits, or once did. */
export interface Standing {
  /** The last epoch in which it was admitted, and the record's end. Both are missing while it is admitted. */
  readonly lastEpoch?: number | undefined;
  readonly until?: number | undefined;
  /** It has never been a pal. */
  readonly isStranger: boolean;
  /** On a linked device: the peer has once added this one, and so sends it the ends of items. */
  readonly isAware?: boolean | undefined;
  /** All shared records are on their way to this device of the user, or all kept replies to this one of a friend. */
  readonly isSynced?: boolean | undefined;
  /** The position of the last of those records that was sent, while more follow. Empty while its queue is full. */
  readonly pagedTo?: string | undefined;
}
