/**
 * The interface of a membership log: the replicated set of signed statements from which each device computes the
 * members, their roles and the group key (docs/protocol/membership.md). It answers queries, and drafts the statements
 * to sign. `v1/`, `v2/` and `v3/` implement it for each version of the group protocol, and `upgrade/` for a v3 group
 * that began under an earlier one.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { Grant } from './grants.ts';
import type { InvitePolicy } from './statement-types.ts';

/** The identity of this device's user. */
export interface OwnProfile {
  /** The person whom this device belongs to. */
  readonly person: PeerId;
  readonly name: string;
  /** Whether a device belongs to this device's user, according to the user's device group (`node.me`). */
  readonly isOwn?: (device: PeerId) => boolean;
  readonly past?: PastMembership | undefined;
  /** The succession that this device follows at first, if it joined by an any-member link from an earlier reign. */
  readonly reign?: string | undefined;
}

/**
 * The record that a device retains of a group that it left. It needs this if a member who has not received its goodbye
 * readmits it.
 */
export interface PastMembership {
  /** The signed statements by which this device removed itself from the group when it left. */
  readonly goodbyes: readonly Uint8Array[];
  /** The sequence number of the device's last message. `order` is that message's Lamport timestamp. */
  readonly number: number;
  readonly order: number;
}

/** A device that is, or was, in the group. */
export interface Member {
  readonly device: PeerId;
  /** The id of the device's person, which is the id of that person's first device. */
  readonly person: PeerId;
  readonly isIn: boolean;
  /** The sequence number of the device's last message that counts. `Infinity` while the device is a member. */
  readonly upTo: number;
  /** Set if the device was readmitted as another person: its former person, and its last message as theirs. */
  readonly former?: Pick<Member, 'person' | 'upTo'>;
}

/** The last message of a device that a removal has let count. */
export type Cut = Pick<Member, 'device' | 'upTo'>;

/** A device whose messages a member has accepted beyond its removal, as it was known before that removal. */
export interface HeldDevice extends Pick<Member, 'device' | 'person'> {
  /** The sequence number of the last of those messages. */
  readonly last: number;
}

/** The end of a grant by another person's removal. A grant that its own person has ended has none. */
export interface Expulsion {
  /** The id of the removed device's grant, which the removal ended. */
  readonly grant: string;
  readonly device: PeerId;
  /** The device that signed the removal. */
  readonly by: PeerId;
  /** The removal's Lamport timestamp. It is comparable only with those of statements by the same person. */
  readonly count: number;
}

export type MemberRole = 'owner' | 'admin' | 'member' | 'reader';

/** A succession that proposes a new owner, and that this device has not accepted. */
export interface SuccessionProposal {
  /** The id of the `succession` statement. */
  readonly id: string;
  /** A device of the proposed owner. */
  readonly owner: PeerId;
  /** The device that signed the succession. */
  readonly by: PeerId;
  /** True if a former owner has signed this succession beside the handover that this device follows. */
  readonly isRival: boolean;
}

/** Roles and ownership, in the versions of the group protocol that have them. */
export interface Roles {
  /** The device's role. `member` for a device that is not in the group. */
  roleOf(device: PeerId): MemberRole;
  readonly inviters: InvitePolicy;
  /** Whether this device's role allows it to admit other people. */
  readonly mayInvite: boolean;
  readonly proposals: readonly SuccessionProposal[];
  /** Whether the device wrote this message as a reader. A void message is stored, since the next names its hash. */
  isVoid(device: PeerId, number: number): boolean;
  /** The numbers of void messages as ascending ranges, for each restricted device. Computed at each call. */
  voidRanges(): ReadonlyMap<PeerId, readonly (readonly [after: number, upTo: number])[]>;
  /**
   * The statement that ends the restrictions of the person with these devices, for this device to sign.
   * @param lastOf the number of the last message that this node has of a device
   */
  release(devices: readonly PeerId[], lastOf: (device: PeerId) => number): Iterable<object>;
  /** Accepts a proposal. It applies once {@link MembershipLog.introduce} has recorded it. */
  follow(id: string): void;
  /** The succession that this device follows, for a newcomer whom it admitted. `undefined` if the grant implies it. */
  reignFor(newcomer: PeerId): string | undefined;
  /** Follows the succession from {@link reignFor}, until a profile records one. Call it before the first merge. */
  followAdmitter(reign: string | undefined): void;
  /** From the next merge on, and while it is no member, this device follows the same owner as this personal link. */
  followLink(key: PeerId | undefined): void;
}

export interface MembershipLog {
  /** Roles and ownership. `undefined` before group protocol v3. */
  readonly roles?: Roles;
  /** Whether a member has announced the upgrade to v3. `undefined` except in group protocol v2. */
  readonly isUpgraded?: boolean;
  /** Whether a member has signed no profile under this version, so that it may still be in an earlier topic. */
  isBehind?(device: PeerId): boolean;
  /** Whether the device joined under v1, where a member need not sign a profile. */
  wasInV1(device: PeerId): boolean;
  /** Whether a device is out that the statements of v1 do not put out. */
  readonly hasLostDeviceSinceV1: boolean;
  readonly members: ReadonlyMap<PeerId, Member>;
  /** The hashes of the current epoch secrets, sorted so that all members derive the same key. */
  readonly secrets: readonly string[];
  /** All grants that count, ended or not. Each comes after the grant of its signer, so the creator's is first. */
  readonly grants: readonly Grant[];
  isIn(device: PeerId): boolean;
  /** Whether a device may get keys, messages and shared data: it is in, and no removal of it is pending. */
  mayRead(device: PeerId): boolean;
  /** True if a former member may have the current group key, so that nothing new may be encrypted with it. */
  readonly isKeyStale: boolean;
  /** Devices whose removal was undone by a concurrent change. They are members, but get no data until removed again. */
  readonly suspended: readonly PeerId[];
  /** Whether a grant is open only because its removal no longer counts. */
  isUndone(grant: string): boolean;
  /** Devices whose `add` never counted, as when its signer was removed concurrently. */
  readonly uncounted: readonly PeerId[];
  /** The cuts of the devices that were admitted again, whose later messages therefore count once more. */
  readonly liftedCuts: readonly Cut[];
  /** Those of {@link uncounted} that a removal by this device has kept out, with their names. */
  readonly cutOff: ReadonlyMap<PeerId, string>;
  /** Whether a removal names that grant. The grant itself need not have arrived. */
  isRevoked(grant: string): boolean;
  /** Whether a removal with `revoke` has ended a grant of the device. */
  wasRevoked(device: PeerId): boolean;
  /** Whether another device has ever ended a grant of this one. */
  wasRemoved(device: PeerId): boolean;
  /** Whether the device has signed the end of one of these grants, even if that does not count. */
  hasSignedEndOf(device: PeerId, grants: readonly string[]): boolean;
  /** Whether the device has ever signed its profile. */
  hasProfile(device: PeerId): boolean;
  /** v3 only: the first grants of the people as whom the device's user was admitted, by its profile. Empty for one. */
  aliasesOf?(device: PeerId): readonly string[];
  /** Whether the device is no longer a member because another device removed it, and not because it left. */
  isRemoved(device: PeerId): boolean;
  /** Whether a device of the same person removed this one and stayed. */
  isSingledOut(device: PeerId): boolean;
  /** The removals of devices by other people, also of devices that are back. */
  readonly expulsions: readonly Expulsion[];
  /** Whether the device is only the spare key of a backup. */
  isSpare(device: PeerId): boolean;
  /** v3 only: the grants of personal links, ended or not. Each is a device of its person that never runs. */
  readonly personalLinks?: readonly Grant[];
  /** v3 only: whether the device is a personal link, or owes its person to one. */
  cameByLink?(device: PeerId): boolean;
  nameOf(person: PeerId): string;
  /** The device's public key for sealed boxes, if its profile has arrived. */
  sealedBoxKey(device: PeerId): Uint8Array | undefined;
  /**
   * Whether there is room for one more grant by this device.
   * @param isOwn for another device of the local user
   */
  mayAdd(isOwn?: boolean): boolean;
  mayRemove(device: PeerId): boolean;
  /** How many more removals this device's quota allows it to sign, including the goodbye by which it would leave. */
  readonly removalsLeft: number;
  /** Whether a neighbour is no member as far as this device knows, and so gets nothing but {@link proofFor}. */
  isOutside(peer: PeerId): boolean;
  /** The signed statements that prove that the peer is out, or else that this device is in, by id. */
  proofFor(peer: PeerId): ReadonlyMap<string, Uint8Array>;
  /** The signed statements that name the {@link secrets}, preceded by those that admitted their authors. */
  readonly keyProof: readonly Uint8Array[];
  /** For each removal that counts, newest first: the signed statements that admitted its author, then the removal. */
  readonly removalProofs: readonly (readonly Uint8Array[])[];
  /** Whether this device is no longer a member because it left, and was not removed. */
  readonly hasLeft: boolean;
  /** The signed removals by which this device left. */
  readonly goodbyes: readonly Uint8Array[];
  /** This device's signed profile, which has its sealed-box key, preceded by the statements that admitted it. */
  readonly profileProof: readonly Uint8Array[];

  /**
   * The stored statements, by id.
   * @param isOfV1 selects the replica `more`, with those of protocol v1, in place of `roll`
   */
  signed(isOfV1: boolean): ReadonlyMap<string, Uint8Array>;
  /** The id of a signed statement. */
  idOf(signed: Uint8Array): string;
  has(id: string): boolean;
  /** Whether the statement is stored, or was received and dropped. Anti-entropy does not request it then. */
  knows(id: string): boolean;
  /** Records that a peer sent these statements, for {@link knows}. Call it after {@link merge}. */
  noteReceived(ids: readonly string[]): void;
  /**
   * Adds statements whose signatures the caller has verified.
   * @returns whether anything changed
   */
  merge(signed: readonly Uint8Array[]): boolean;
  /**
   * v3 only: the aliases in each member's stored profiles. The removal of such a person can cut the profile that names
   * them, and the next profile drops them.
   */
  namedBy?(): ReadonlyMap<PeerId, readonly string[]>;
  /**
   * v3 only: makes a removed device's messages count, if this device may. It signs and merges a new grant
   * together with the removal that ends it.
   */
  hold?(held: HeldDevice, sign: (body: object) => Uint8Array): void;

  // The methods below yield statements for this device to sign. Sign and merge each before asking for the next.

  /**
   * Yields the `add` that admits a device.
   * @param isAutomatic true if the user was not asked. A removal that this node had not seen then prevails
   * @param after in v3, only messages with higher sequence numbers count under the new grant
   * @param under in v3, the grant of this device to sign under
   */
  admit(
    device: PeerId,
    isOwn: boolean,
    name: string,
    isAutomatic?: boolean,
    after?: number,
    under?: string,
  ): Iterable<object>;
  /**
   * Removes devices, and rotates the key if this device stays.
   * @param devices each with the number of its last message that counts
   * @param newSecret makes an epoch secret, and returns its hash
   * @param unseen ids of their statements that nobody has seen and that stay valid, such as a backup's grant
   * @param isFinal in v3, no member is to {@link hold} their entries
   */
  remove(
    devices: ReadonlyMap<PeerId, number>,
    newSecret: () => string,
    unseen: readonly string[],
    isFinal?: boolean,
  ): Iterable<object>;
  /** Ends the grant of an unused backup, which nobody has seen. Yields nothing if it has ended. */
  revoke(grant: string): Iterable<object>;
  /** Rotates the group key: replaces all epoch secrets by a new one. */
  rotateKey(newSecret: () => string): Iterable<object>;
  /** Announces the upgrade to v3. Only group protocol v2 has it. */
  upgrade?(): Iterable<object>;
  /**
   * Yields the statements that are due without the user asking, such as the profile.
   * @param key returns this device's sealed-box key
   * @param hasAppEntries whether a device has app entries, whose grants are then never garbage-collected
   */
  introduce(profile: OwnProfile, key: () => Uint8Array, hasAppEntries?: (device: PeerId) => boolean): Iterable<object>;
}
