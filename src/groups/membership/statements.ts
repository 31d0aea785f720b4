/** The statements that members of a group sign about each other. Pure. */
import type { PeerId } from '../../base/ids.ts';

/** In place of the statement that lets the creator in. */
export const CREATION = 'creation';

/** Where a statement comes from. */
interface Origin {
  /** The statement that let the author in, or {@link CREATION}. */
  readonly place: string;
  /** One more than the highest that the author's person has used. It stands for a time that no clock can spoil. */
  readonly count: number;
}

/** Lets a device in. `isOwn`: it belongs to the person who says so, once it agrees. Otherwise it is a new person. */
export interface Add extends Origin {
  readonly type: 'add';
  readonly device: PeerId;
  readonly isOwn: boolean;
  readonly name: string;
  /** It is no device, but a key that can let one in: that of a link or of a backup. */
  readonly isKey?: boolean | undefined;
  /** Set if a node signed it without its user's word: how many ended grants of the device it knew. */
  readonly knew?: number | undefined;
  /** In v3: the succession that the author follows. */
  readonly reign?: string;
}

/** Ends places of a device. Members remove themselves to leave. */
export interface Removal extends Origin {
  readonly type: 'remove';
  /** Only in v2. A removal of v3 has one grant in `ends`, and names no device. */
  readonly device?: PeerId | undefined;
  readonly ends: readonly string[];
  /** The device's statements that still count. */
  readonly keeps: readonly string[];
  /** The device's last message that still counts. */
  readonly upTo: number;
  /** Set in an `expel` of v3, which ends all grants of a person. It takes the place of `upTo`. */
  readonly last?: Positions;
  /** In a goodbye of v3: how many other grants of its device the author knew to have ended. */
  readonly knew?: number | undefined;
  /** In v3: it ends the grant of a backup that nobody has seen, so its author never forgets it. */
  readonly isRevocation?: boolean | undefined;
}

/** The last message of each device. A device that is not listed has 0. */
export type Positions = ReadonlyMap<PeerId, number>;

/** A device agrees to belong to the person who let it in. */
export interface Agreement extends Origin {
  readonly type: 'agree';
}

/** What the person is called, and the key for letters to this device. */
export interface ProfileStatement extends Origin {
  readonly type: 'profile';
  readonly name: string;
  readonly key: Uint8Array;
  /** In v3: the succession that the device follows. */
  readonly reign?: string;
}

/** A new part of the group's key, in place of others. */
export interface NewSecret extends Origin {
  readonly type: 'secret';
  readonly hash: string;
  readonly replaces: readonly string[];
  /** The first 8 bytes of the id of each grant that the author knew to have ended. See `key-access.ts`. */
  readonly out?: Uint8Array | undefined;
  /** In v3: the count of the newest {@link Forget} that the author knew at each place. */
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

/** Ends restrictions. */
export interface Release extends Origin {
  readonly type: 'release';
  readonly ends: readonly string[];
  readonly last: Positions;
}

/** Who may invite: all members but readers, or only the owner and the admins. */
export type InvitePolicy = 'members' | 'admins';

interface Roles extends Origin {
  readonly reign: string;
  readonly admins: readonly string[];
  readonly inviters: InvitePolicy;
  readonly keeps: readonly string[];
  readonly voids: readonly string[];
}

/** The owner names the admins. */
export interface Charter extends Roles {
  readonly type: 'charter';
  readonly replaces: readonly string[];
}

/** Names a new owner: a handover if the owner signs it, and otherwise a proposal. */
export interface Succession extends Roles {
  readonly type: 'succession';
  readonly owner: string;
}

/** Drops the author's earlier statements that are no longer needed. */
export interface Forget extends Origin {
  readonly type: 'forget';
  readonly keeps: readonly string[];
}

/** Of a later version. We only store it and pass it on. */
interface Unknown extends Origin {
  readonly type: 'unknown';
  /** In v2: its type is `upgrade`. Release 9ff840f does not know that one, so it counts like any unknown type. */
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

/** Devices that one device can let in or remove, in its life (our choice). */
export const MAX_PER_GRANT = 128;
/** Secrets that a new one can replace: two for each of 256 devices. */
export const MAX_REPLACED = 512;
/**
 * Statements of each type that a place can have: of the last three, the newest, and room for what a removal keeps.
 */
export const QUOTAS: Readonly<Record<OfV2['type'], number>> = {
  add: MAX_PER_GRANT,
  remove: MAX_PER_GRANT,
  agree: 1,
  profile: 2,
  secret: 2,
  unknown: 16,
};

/** By count. Equal ones happen if somebody cheats, or if two devices speak at once. */
export function byAge(a: SignedStatement, b: SignedStatement): number {
  return a.statement.count - b.statement.count || (a.id < b.id ? -1 : 1);
}
