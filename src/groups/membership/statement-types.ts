/**
 * The types of the signed membership statements of group protocol v2 and v3 (docs/protocol/membership.md, "Statements",
 * and appendix-v2.md). Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';

/** The id of the creator's grant, which no `add` makes. */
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
  /** True if `device` is a link key: no member, but able to admit one device. */
  readonly isKey?: boolean | undefined;
  /**
   * Set if a node signed the grant automatically, as it does for its user's other devices. It is the number of the
   * admitted device's earlier grants that the signer knew to have ended. If more have ended, the signer had missed a
   * removal, and that removal prevails over this grant.
   */
  readonly knew?: number | undefined;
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
  /**
   * For each removed device, the sequence number of its last message that still counts. It is set only in an `expel`
   * statement of v3, which removes all devices of a person, so that the single number in `upTo` does not suffice.
   */
  readonly last?: Positions;
  /**
   * In a goodbye of v3: how many other grants of its device the author knew to have ended. Members use the number to
   * tell leaving from being removed.
   */
  readonly knew?: number | undefined;
  /**
   * In v3: true if the removal ends a grant that exists only in a backup file, and is not in the membership log. The
   * grant may still turn up, so garbage collection must retain the removal.
   */
  readonly isRevocation?: boolean | undefined;
}

/** The sequence number of the last message of each device. A device that is not listed has 0. */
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
  /** In v3: the id of the succession whose owner the device accepts. */
  readonly reign?: string;
}

/** Rotates the group key: names a new epoch secret by its hash, and the statements that it replaces. */
export interface NewSecret extends Origin {
  readonly type: 'secret';
  readonly hash: string;
  readonly replaces: readonly string[];
  /**
   * The first 8 bytes of the id of each grant that the author knew to have ended. A new secret can arrive ahead of
   * those removals, and the list tells its receiver to withhold the secret from the removed devices (`key-access.ts`).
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

/** The owner names the admins, and sets the invite policy. */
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
   * In v2: true if the statement's type on the wire is `upgrade`. Release 9ff840f does not know that type, and all
   * releases must agree on which statements count. So the rules for unknown statements apply to it, with their quota.
   */
  readonly isUpgrade?: boolean;
}

type OfV2 = Add | Removal | Agreement | ProfileStatement | NewSecret | Unknown;
export type Statement = OfV2 | Restriction | Release | Charter | Succession | Forget;

export interface SignedStatement<S extends Statement = Statement> {
  /** The SHA-256 of `signed` in hex. Before group protocol v3, only the first half of that hash. */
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
/** The most earlier `secret` statements that one key rotation can replace: two for each of 256 devices. */
export const MAX_REPLACED = 512;
/**
 * In v2: the most statements of each type that count under one grant. If a device signs too many of `profile`, `secret`
 * or an unknown type, the newest count. Those three quotas are above 1 because a removal of the device may list older
 * statements as still valid, and these use the quota, too.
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
