/**
 * The types of the signed membership statements of group protocol v2 and v3 (docs/protocol/membership.md, "Statements",
 * and appendix-v2.md). Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';

/**
 * The fixed grant id of the device that created the group. Every other grant has the id of the `add` statement that
 * admitted its device, but the creator has no such statement.
 */
export const CREATION = 'creation';

/** The fields that every statement has. */
interface Origin {
  /** The id of the grant under which the author signs. The creator's grant has the fixed id {@link CREATION}. */
  readonly place: string;
  /**
   * A Lamport timestamp that only the devices of one person share: one more than the highest in any statement by the
   * author or by another device of the same person.
   */
  readonly count: number;
}

/**
 * Admits a device. If `isOwn` is true, the author claims the device as another of their own, which takes effect once
 * the device signs an `agree`. Otherwise the device joins as a new person.
 */
export interface Add extends Origin {
  readonly type: 'add';
  readonly device: PeerId;
  readonly isOwn: boolean;
  readonly name: string;
  /**
   * True if this statement's `device` field names a link key (the signing key in an invite link) instead of a real
   * device. Such a key is not a member of the group, but it may admit one device.
   */
  readonly isKey?: boolean | undefined;
  /**
   * Set only if a node signed this `add` statement without asking its user, as it does to admit that user's other
   * devices. The value is how many of the admitted device's earlier grants had been ended by removals, as far as the
   * signer knew. If the membership log shows more ended grants than that, the signer had missed a removal of the
   * device, and that removal prevails over this `add`.
   */
  readonly knew?: number | undefined;
  /**
   * In group protocol v3: only the admitted device's messages with a higher sequence number than this count under the
   * grant. It is set when a device is admitted again after it wrote messages while its role was reader. Those messages
   * never counted, and would otherwise start to count under the new grant.
   */
  readonly after?: number | undefined;
  /** In v3: the id of the succession that named the owner whom this statement's author recognises. */
  readonly reign?: string;
}

/** Ends grants. A member leaves by removing itself, which is called a goodbye. */
export interface Removal extends Origin {
  readonly type: 'remove';
  /**
   * The removed device, in group protocol v2. A removal in v3 leaves this unset: it identifies its target only by the
   * id of the one grant that it ends, in the field `ends`.
   */
  readonly device?: PeerId | undefined;
  readonly ends: readonly string[];
  /** The ids of the removed device's statements that still count. */
  readonly keeps: readonly string[];
  /** The sequence number of the removed device's last message that still counts. */
  readonly upTo: number;
  /**
   * For each removed device, the sequence number of its last message that stays valid. It is set only when a removal in
   * group protocol v3 removes all devices of a person at once (wire type `expel`). Each device numbers its own
   * messages, so the field `upTo`, which holds that number for a single device, is not enough then.
   */
  readonly last?: Positions;
  /**
   * Set in a goodbye of group protocol v3: the number of the leaving device's other grants that it knew to have ended.
   * A device that was admitted several times may have been removed once and have left another time. If this number
   * covers all its other grants, members conclude that the goodbye came last, and treat the device as having left
   * rather than as removed.
   */
  readonly knew?: number | undefined;
  /**
   * In v3: true if this removal revokes the spare key in a backup file, whose grant is so far only in that file and not
   * in the membership log. Restoring the backup could still add the grant to the log, so garbage collection must retain
   * the removal.
   */
  readonly isRevocation?: boolean | undefined;
}

/**
 * Cut-off points in devices' message logs, which a membership statement records to say after which messages a removal
 * or a change of role takes effect. Maps each device to the sequence number of its last message before that point. A
 * device that is not listed counts as 0.
 */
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
  /**
   * In group protocol v3: says whom this device recognises as the group's owner, by the id of the succession statement
   * that named that owner. If the owner is the group's creator, this is the constant `CREATION`.
   */
  readonly reign?: string;
  /**
   * In group protocol v3, if the devices of this device's user were admitted as several people: the ids of these
   * people's first grants. The membership rules ignore the field. A member who removes one of these people also removes
   * this device.
   */
  readonly aliases?: readonly string[] | undefined;
}

/**
 * The statement that rotates the group key. It introduces a new epoch secret by its hash, and lists in `replaces` the
 * ids of the earlier rotation statements whose secrets are no longer current.
 */
export interface NewSecret extends Origin {
  readonly type: 'secret';
  readonly hash: string;
  readonly replaces: readonly string[];
  /**
   * Lists the grants whose devices must not get the new epoch secret: the first 8 bytes of the id of each grant that
   * this statement's author knew a removal had ended. A member can receive the secret before it receives those
   * removals, and this list keeps it from passing the secret on to the removed devices
   * (`key-access.ts`).
   */
  readonly out?: Uint8Array | undefined;
  /**
   * In v3: the garbage collections that the author knew of. For each grant id, the Lamport timestamp of the newest
   * {@link Forget} statement signed under that grant.
   */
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
  /**
   * In group protocol v2: true if the statement's type on the wire is `upgrade`. Release 9ff840f does not know that
   * type, and all releases must agree on which statements count. So this release also treats it as a statement of
   * unknown type, subject to the limit on how many of those a device may sign.
   */
  readonly isUpgrade?: boolean;
}

type OfV2 = Add | Removal | Agreement | ProfileStatement | NewSecret | Unknown;
export type Statement = OfV2 | Restriction | Release | Charter | Succession | Forget;

export interface SignedStatement<S extends Statement = Statement> {
  /**
   * The statement's id: the SHA-256 of its signed bytes (the field `signed`), in hex. Before group protocol v3, the id
   * is only the first half of that hash.
   */
  readonly id: string;
  readonly by: PeerId;
  readonly statement: S;
  readonly signed: Uint8Array;
}

/**
 * In v2: the most `add` statements, and separately the most removals, that a device can sign under one grant (our
 * choice).
 */
export const MAX_PER_GRANT = 128;
/**
 * Each key rotation is signed as a `secret` statement, which lists the earlier rotations that it supersedes. This is
 * the maximum length of that list: two rotations for each of the 256 devices that a group can have.
 */
export const MAX_REPLACED = 512;
/**
 * In v2: the most statements of each type that count under one grant. If a device signs too many statements of the type
 * `profile`, `secret` or an unknown type, the newest count. But older statements come first, and use up the quota, if a
 * removal of that device lists them as still valid. Those three quotas are above 1 to leave room for both.
 */
export const QUOTAS: Readonly<Record<OfV2['type'], number>> = {
  add: MAX_PER_GRANT,
  remove: MAX_PER_GRANT,
  agree: 1,
  profile: 2,
  secret: 2,
  unknown: 16,
};

/**
 * Orders statements by their Lamport timestamp, and then by id. Timestamps are equal if two devices sign concurrently,
 * or if one cheats.
 */
export function byAge(a: SignedStatement, b: SignedStatement): number {
  return a.statement.count - b.statement.count || (a.id < b.id ? -1 : 1);
}
