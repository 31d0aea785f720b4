/**
 * The types of the signed membership statements of group protocol v2 and v3 (docs/protocol/membership.md, "Statements",
 * and appendix-v2.md). Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';

/** The id of the creator's grant, which no `add` makes. */
export const CREATION = 'creation';

/** The fields that every statement has. */
interface Origin {
  /** The id of the grant under which the author signs. The creator's grant has the fixed id {@link CREATION}. */
  readonly place: string;
  /** A Lamport timestamp within one person: one more than the highest that the author's person has used. */
  readonly count: number;
}

/** Admits a device. With `isOwn`, it joins the author's person once it agrees. Otherwise it is a new person. */
export interface Add extends Origin {
  readonly type: 'add';
  readonly device: PeerId;
  readonly isOwn: boolean;
  readonly name: string;
  /** The hash of an invite link's token. Without `isKey`, `device` is a personal link. */
  readonly link?: Uint8Array | undefined;
  /** True if `device` is the key of an invite link: no member, but able to admit one device. */
  readonly isKey?: boolean | undefined;
  /**
   * Set if a node signed the grant without asking its user: how many ended grants of the device it knew. A removal that
   * it missed prevails over this `add`.
   */
  readonly knew?: number | undefined;
  /**
   * In v3: the grant admits only messages with higher sequence numbers. It is set for a device that returns after it
   * wrote as a reader, whose void messages would otherwise count under the new grant.
   */
  readonly after?: number | undefined;
  /** In v3: the grant was signed together with its removal, only so that entries which its author holds count. */
  readonly isHeld?: boolean | undefined;
  /** In v3: the id of the succession that named the owner whom this statement's author recognises. */
  readonly reign?: string;
}

/** Ends grants. A member leaves by removing itself, which is called a goodbye. */
export interface Removal extends Origin {
  readonly type: 'remove';
  /** The removed device, in v2. A removal of v3 has one grant in `ends`, and names no device. */
  readonly device?: PeerId | undefined;
  readonly ends: readonly string[];
  /** The ids of the removed device's statements that still count. */
  readonly keeps: readonly string[];
  /** The sequence number of the removed device's last message that still counts. */
  readonly upTo: number;
  /** Set in an `expel` of v3, which ends all grants of a person. It replaces `upTo`. */
  readonly last?: Positions;
  /** In a v3 goodbye: how many other grants of the device it knew to have ended. If all, it counts as having left. */
  readonly knew?: number | undefined;
  /** In v3: true if the removal ends a backup's grant that nobody has seen, so its author never forgets the removal. */
  readonly isRevocation?: boolean | undefined;
  /** In v3: true if members are to give up the entries that the author has not seen. */
  readonly isFinal?: boolean | undefined;
}

/** The number of the last message of each device. A device that is not listed has 0. */
export type Positions = ReadonlyMap<PeerId, number>;

/** A device agrees to belong to the person who claimed it. */
export interface Agreement extends Origin {
  readonly type: 'agree';
}

/** Publishes the person's name, and the device's X25519 key for sealed boxes. */
export interface ProfileStatement extends Origin {
  readonly type: 'profile';
  readonly name: string;
  readonly key: Uint8Array;
  /** In v3: the succession that the device follows. */
  readonly reign?: string;
  /**
   * In v3: the first grants of the people as whom this device's user was admitted, if several. The rules ignore it, but
   * a member who removes one of them also removes this device.
   */
  readonly aliases?: readonly string[] | undefined;
  /** In v3: true if the device's release knows {@link Add.isHeld}. */
  readonly knowsHeld?: boolean | undefined;
}

/** Rotates the group key: names a new epoch secret by its hash, and the statements that it replaces. */
export interface NewSecret extends Origin {
  readonly type: 'secret';
  readonly hash: string;
  readonly replaces: readonly string[];
  /**
   * The first 8 bytes of the id of each grant that the author knew to have ended. The secret may overtake the removals,
   * and must not be passed on to their targets.
   */
  readonly out?: Uint8Array | undefined;
  /** In v3: the count of the newest {@link Forget} that the author knew at each grant. */
  readonly forgot?: ReadonlyMap<string, number> | undefined;
}

// The types from here to `Forget` exist only in v3. docs/protocol/membership.md describes their fields.

/** Makes a person a reader. */
export interface Restriction extends Origin {
  readonly type: 'restrict';
  readonly grant: string;
  readonly keeps: readonly string[];
  readonly last: Positions;
}

/** Ends restrictions, which makes a reader a member again. */
export interface Release extends Origin {
  readonly type: 'release';
  readonly ends: readonly string[];
  readonly last: Positions;
}

/** The invite policy: all members but readers may invite, or only the owner and the admins. */
export type InvitePolicy = 'members' | 'admins';

interface Roles extends Origin {
  readonly reign: string;
  readonly admins: readonly string[];
  readonly inviters: InvitePolicy;
  readonly keeps: readonly string[];
  readonly voids: readonly string[];
}

/** The membership statement in which a group's owner lists the admins, and sets who may invite new members. */
export interface Charter extends Roles {
  readonly type: 'charter';
  readonly replaces: readonly string[];
}

/** Names a new owner: a handover if the owner signs it, and otherwise a proposal. */
export interface Succession extends Roles {
  readonly type: 'succession';
  readonly owner: string;
}

/** Garbage collection: drops the author's earlier statements that are no longer needed. */
export interface Forget extends Origin {
  readonly type: 'forget';
  readonly keeps: readonly string[];
}

/** A statement of a type that this release does not know. It is stored and forwarded, and has no effect. */
interface Unknown extends Origin {
  readonly type: 'unknown';
  /** In v2: true if the type is `upgrade`. The rules of v2 count it like any unknown one. */
  readonly isUpgrade?: boolean;
}

type OfV2 = Add | Removal | Agreement | ProfileStatement | NewSecret | Unknown;
export type Statement = OfV2 | Restriction | Release | Charter | Succession | Forget;

export interface SignedStatement<S extends Statement = Statement> {
  /** The SHA-256 of `signed` in hex. Before v3, its first half. */
  readonly id: string;
  readonly by: PeerId;
  readonly statement: S;
  readonly signed: Uint8Array;
}

/** In v2: the `add` statements, and the removals, that a device can sign under one grant (our choice). */
export const MAX_PER_GRANT = 128;
/** The most statements that a `secret` can replace: two for each of 256 devices. */
export const MAX_REPLACED = 512;
/**
 * In v2: the statements of each type that count under one grant. Of `profile`, `secret` and unknown types the newest
 * stay, and their quotas leave room for those that a removal keeps.
 */
export const QUOTAS: Readonly<Record<OfV2['type'], number>> = {
  add: MAX_PER_GRANT,
  remove: MAX_PER_GRANT,
  agree: 1,
  profile: 2,
  secret: 2,
  unknown: 16,
};

/** Orders statements by `count`, then by id. Counts are equal if two devices sign concurrently, or if one cheats. */
export function byAge(a: SignedStatement, b: SignedStatement): number {
  return a.statement.count - b.statement.count || (a.id < b.id ? -1 : 1);
}
