/**
 * The interface of a membership log: queries, and the statements to sign. `first-members.ts` has the rules of group
 * protocol v1, `later-members.ts` those of v2, `v3/` those of v3, and `upgrade/` adds earlier statements to these.
 */
import type { PeerId } from '../../base/ids.ts';
import type { Grant } from './grants.ts';
import type { InvitePolicy } from './statements.ts';

/** The identity of this device's user. */
export interface OwnProfile {
  /** The person whom this device belongs to. */
  readonly person: PeerId;
  readonly name: string;
  /** Whether a device is linked to this one by `node.me`. */
  readonly isOwn?: (device: PeerId) => boolean;
  readonly past?: PastMembership | undefined;
}

/** All that a device remembers of a group that it left, in case it returns by a member who has not heard of that. */
export interface PastMembership {
  /** The signed removals by which it left. */
  readonly goodbyes: readonly Uint8Array[];
  /** The number and the Lamport timestamp of its last message. */
  readonly number: number;
  readonly order: number;
}

/** A device that is, or was, in the group. */
export interface Member {
  readonly device: PeerId;
  /** The person's first device. */
  readonly person: PeerId;
  readonly isIn: boolean;
  /** The last message that counts. `Infinity` for members. */
  readonly upTo: number;
  /** Set if the device was removed and let in again as another person: whose it was, and up to which message. */
  readonly former?: Pick<Member, 'person' | 'upTo'>;
}

export type MemberRole = 'owner' | 'admin' | 'member' | 'reader';

/** A member's offer to be the owner from now on, which this device has not accepted. */
export interface SuccessionProposal {
  /** The id of its `succession` statement. */
  readonly id: string;
  /** A device of the proposed owner. */
  readonly owner: PeerId;
  /** The device that signed it. */
  readonly by: PeerId;
  /** True if a former owner has signed it beside the handover that this device follows. */
  readonly isRival: boolean;
}

/** Roles and ownership, in the versions of the group protocol that have them. */
export interface Roles {
  /** `member` for a device that is out. */
  roleOf(device: PeerId): MemberRole;
  readonly inviters: InvitePolicy;
  /** Whether this device's role allows it to admit other people. */
  readonly mayInvite: boolean;
  readonly proposals: readonly SuccessionProposal[];
  /** Whether the device wrote this message as a reader. It is stored, since the next one names its hash. */
  isVoid(device: PeerId, number: number): boolean;
  /** The same as ranges of numbers, in order, for each device that a restriction covers. Computed at each call. */
  voidRanges(): ReadonlyMap<PeerId, readonly (readonly [after: number, upTo: number])[]>;
  /**
   * The statement that ends the restrictions of the person with these devices, to sign as in `Membership`.
   * @param lastOf the number of the last message that this node has of a device
   */
  release(devices: readonly PeerId[], lastOf: (device: PeerId) => number): Iterable<object>;
  /** Accepts a proposal. It applies once {@link MembershipLog.introduce} has recorded it. */
  follow(id: string): void;
}

export interface MembershipLog {
  /** `undefined` before group protocol v3. */
  readonly roles?: Roles;
  /** Whether a member has announced the upgrade to v3. `undefined` except in group protocol v2. */
  readonly isUpgraded?: boolean;
  /** Whether a member has signed no profile under this version, so that it may still be in an earlier topic. */
  isBehind?(device: PeerId): boolean;
  readonly members: ReadonlyMap<PeerId, Member>;
  /** The hashes of the secrets that members need besides the first one. In order, and the same for all. */
  readonly secrets: readonly string[];
  /** All grants that count, open or ended, from the creator downwards. */
  readonly grants: readonly Grant[];
  isIn(device: PeerId): boolean;
  /** Whether a device may get keys, messages and shared data: it is in, and no removal of it is pending. */
  mayRead(device: PeerId): boolean;
  /** True if a device that is out may have the current key, so that nothing new may be encrypted with it. */
  readonly isKeyStale: boolean;
  /** Members who were removed, and count again by accident (`key-access.ts`). They may read nothing. */
  readonly suspended: readonly PeerId[];
  /** Devices that are no members, since a removal of their grant's signer does not keep that grant. */
  readonly uncounted: readonly PeerId[];
  /** Whether a removal names that grant, which nobody may have seen. */
  isRevoked(grant: string): boolean;
  /** Whether the device has ever signed its profile. */
  hasProfile(device: PeerId): boolean;
  /** Whether the device is out, and did not leave by itself. */
  isRemoved(device: PeerId): boolean;
  /** Whether it is the spare key of a backup, and no device that somebody uses. */
  isSpare(device: PeerId): boolean;
  nameOf(person: PeerId): string;
  /** The key for letters to that device, if we know one. */
  sealedBoxKey(device: PeerId): Uint8Array | undefined;
  /** Whether there is room for one more grant by this device. @param isOwn for another device of our user */
  mayAdd(isOwn?: boolean): boolean;
  mayRemove(device: PeerId): boolean;
  /** How many more removals this device can sign, its own included. */
  readonly removalsLeft: number;
  /** Whether a neighbour gets nothing but {@link proofFor}: it is not in, as far as we know. */
  isOutside(peer: PeerId): boolean;
  /** The signed statements that show why that peer is out, or else why we are in. By id. */
  proofFor(peer: PeerId): ReadonlyMap<string, Uint8Array>;
  /** The signed statements that name the {@link secrets}, after those that let their authors in. */
  readonly keyProof: readonly Uint8Array[];
  /** For each removal that counts, newest first: the signed statements that let its author in, and then the removal. */
  readonly removalProofs: readonly (readonly Uint8Array[])[];
  /** Whether this device is out by its own word. */
  readonly hasLeft: boolean;
  /** The signed removals by which this device left. */
  readonly goodbyes: readonly Uint8Array[];
  /** The signed statement with the key for letters to us, after those that let us in. */
  readonly profileProof: readonly Uint8Array[];

  /** The signed statements that we store, by id. @param isExtended those that members of the first version cannot read */
  signed(isExtended: boolean): ReadonlyMap<string, Uint8Array>;
  /** The id of a signed statement. */
  idOf(signed: Uint8Array): string;
  has(id: string): boolean;
  /** Whether we have that statement, or had it and could not use it. */
  knows(id: string): boolean;
  /** Notes that somebody gave these. Call it after {@link merge}. */
  noteReceived(ids: readonly string[]): void;
  /** This device's newest statements that members of the first version do not pass on. */
  newest(max: number): readonly Uint8Array[];
  /** Adds statements whose signature is right. @returns whether anything changed */
  merge(signed: readonly Uint8Array[]): boolean;

  // Statements for this device to sign. Sign each, and merge it before you ask for the next one.

  /** @param isAutomatic no user asked for it, so it gives way to a removal of the device that this node has not seen */
  admit(device: PeerId, isOwn: boolean, name: string, nowMs: number, isAutomatic?: boolean): Iterable<object>;
  /**
   * @param devices with the last message of each that counts
   * @param newSecret makes one, and returns its hash
   * @param unseen ids of what they have signed, and nobody has seen yet: that counts all the same
   */
  remove(devices: ReadonlyMap<PeerId, number>, newSecret: () => string, unseen: readonly string[]): Iterable<object>;
  /** Ends a grant that nobody has seen yet: that of an unused backup. Yields nothing if it has ended already. */
  revoke(grant: string): Iterable<object>;
  /** A new secret takes the place of all others. */
  rotateKey(newSecret: () => string): Iterable<object>;
  /** Announces the upgrade to v3. Only group protocol v2 has it. */
  upgrade?(): Iterable<object>;
  /** The statements that this device still owes the group. @param key for letters to this device */
  introduce(profile: OwnProfile, nowMs: number, key: () => Uint8Array): Iterable<object>;
}
