/**
 * The interface of a membership log: the replicated set of signed statements from which each device computes the
 * members, their roles and the group key (docs/protocol/membership.md). It answers queries, and drafts the statements
 * to sign. `v1/`, `v2/` and `v3/` implement it for each version of the group protocol, and `upgrade/` for a v3 group
 * that began under an earlier one.
 */
import type { PeerId } from '../../base/ids.ts';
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
 * The data that a device keeps after it has left a group, in case it rejoins. It then continues its sequence numbers
 * and Lamport timestamps from here. It also adds the statements by which it left to the membership log again, since the
 * member who readmits it may never have received them.
 */
export interface PastMembership {
  /** The signed statements by which this device removed itself from the group when it left. */
  readonly goodbyes: readonly Uint8Array[];
  /**
   * `number` is the sequence number, and `order` the Lamport timestamp, of the last message that this device wrote in
   * the group before it left.
   */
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
  /**
   * Set if the device was removed and readmitted as another person: its former person, and the sequence number of the
   * last message that it wrote as that person.
   */
  readonly former?: Pick<Member, 'person' | 'upTo'>;
}

/**
 * A record that a device was removed by another person. There is none if the device left, or if another device of the
 * same person removed it.
 */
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
  /**
   * True if a former owner has signed two conflicting successions: this one, and the one that this device has accepted.
   */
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
  /**
   * Whether the device wrote the message with this sequence number as a reader. A void message is still stored, since
   * the next message in the hash chain names its hash.
   */
  isVoid(device: PeerId, number: number): boolean;
  /**
   * For each device whose person is or was restricted to the read-only reader role, the sequence numbers of the
   * messages that are void because the device wrote them in that role, as ascending ranges. The result is computed anew
   * at each call.
   */
  voidRanges(): ReadonlyMap<PeerId, readonly (readonly [after: number, upTo: number])[]>;
  /**
   * Drafts the statement that lets a person in the read-only reader role write again, for this device to sign. The
   * result is empty if the person is not a reader.
   * @param devices the person's devices
   * @param lastOf returns the sequence number of the last message that this node has from a given device
   */
  release(devices: readonly PeerId[], lastOf: (device: PeerId) => number): Iterable<object>;
  /**
   * Accepts a proposed change of the group's owner, given the id of the statement that proposes it. The acceptance
   * takes effect once this device has signed a new profile statement that records it, which
   * {@link MembershipLog.introduce} does.
   */
  follow(id: string): void;
  /**
   * The id of the succession that this device follows, for a newcomer whom it has admitted by an any-member link.
   * `undefined` if the newcomer's grant already names that succession or a later one.
   */
  reignFor(newcomer: PeerId): string | undefined;
  /**
   * Makes this device, as such a newcomer, follow the succession that {@link reignFor} gave it, until its own profile
   * records one. Call it before the first merge.
   */
  followAdmitter(reign: string | undefined): void;
}

export interface MembershipLog {
  /** Roles and ownership. `undefined` before group protocol v3. */
  readonly roles?: Roles;
  /** Whether a member has announced the upgrade to v3. `undefined` except in group protocol v2. */
  readonly isUpgraded?: boolean;
  /**
   * Whether a member has signed no profile under the group's current protocol version, so that it may still be in the
   * topic that the group had before its upgrade.
   */
  isBehind?(device: PeerId): boolean;
  readonly members: ReadonlyMap<PeerId, Member>;
  /** The hashes of the current epoch secrets, sorted so that all members derive the same key. */
  readonly secrets: readonly string[];
  /** All grants that count, ended or not. Each comes after the grant of its signer, so the creator's is first. */
  readonly grants: readonly Grant[];
  isIn(device: PeerId): boolean;
  /**
   * Whether a device may get epoch secrets, messages and shared data. It must be a member, and nothing may show that it
   * is about to be removed, such as a key rotation that excludes it and has arrived ahead of the removal.
   */
  mayRead(device: PeerId): boolean;
  /** True if a former member may have the current group key, so that nothing new may be encrypted with it. */
  readonly isKeyStale: boolean;
  /**
   * Devices that were removed, but whose removal no longer counts, as when its signer was itself removed concurrently
   * (see `key-access.ts`). They are formally members again, but are sent no keys or messages. A member
   * with the right to remove them is expected to sign a new removal.
   */
  readonly suspended: readonly PeerId[];
  /** Whether a grant is open only because its removal no longer counts. Group protocol v1 lacks this method. */
  isUndone?(grant: string): boolean;
  /**
   * Devices for which an `add` statement exists, but which the membership rules never accepted as members. This
   * happens, for example, if the member who signed the `add` was concurrently removed from the group.
   */
  readonly uncounted: readonly PeerId[];
  /** Those of {@link uncounted} that a removal by this device has kept out, with their names. v1 has none. */
  readonly cutOff?: ReadonlyMap<PeerId, string>;
  /** Whether a removal names that grant. The grant itself need not have arrived. */
  isRevoked(grant: string): boolean;
  /** Whether the device has ever signed its profile. */
  hasProfile(device: PeerId): boolean;
  /**
   * The people as whom the devices of this device's user were admitted, by the ids of their first grants, according to
   * the device's newest profile. Empty if that is a single person. Only group protocol v3 has this method.
   */
  aliasesOf?(device: PeerId): readonly string[];
  /** Whether the device is no longer a member because another device removed it, and not because it left. */
  isRemoved(device: PeerId): boolean;
  /**
   * Whether the device was removed by another device of the same person that itself stayed in the group, as when a user
   * removes a lost phone. In group protocol v1, it is also true if the removing device left the group at the same time.
   */
  isSingledOut(device: PeerId): boolean;
  /**
   * The removals in which one person removed a device of another person. A removal stays in this list even if the
   * device has since been admitted again. `undefined` in group protocol v1.
   */
  readonly expulsions?: readonly Expulsion[];
  /** Whether the device is only the spare key of a backup. */
  isSpare(device: PeerId): boolean;
  nameOf(person: PeerId): string;
  /** The device's public key for sealed boxes, if its profile has arrived. */
  sealedBoxKey(device: PeerId): Uint8Array | undefined;
  /**
   * Whether this device may admit one more device: the group must have room for another grant, and this device must not
   * have reached the limit on the admissions that one device may sign.
   * @param isOwn true if the device to admit belongs to the local user
   */
  mayAdd(isOwn?: boolean): boolean;
  mayRemove(device: PeerId): boolean;
  /** How many more removals this device's quota allows it to sign, including the goodbye by which it would leave. */
  readonly removalsLeft: number;
  /**
   * Whether a neighbour is not a member of the group, as far as this device knows. Such a peer is not sent the whole
   * membership log. It gets only the statements that prove its removal or, if there are none, those that prove this
   * device's membership ({@link proofFor}).
   */
  isOutside(peer: PeerId): boolean;
  /**
   * The signed statements that a non-member may get, by id: those that prove that the peer is no member, or else that
   * this device is one.
   */
  proofFor(peer: PeerId): ReadonlyMap<string, Uint8Array>;
  /**
   * The signed statements that prove which epoch secrets are current: those that introduced each secret by its hash,
   * preceded by those that admitted their authors. In group protocol v3, the statements that prove who the owner and
   * the admins are come first.
   */
  readonly keyProof: readonly Uint8Array[];
  /**
   * One proof for each valid removal of a device, newest first. A proof is a list of signed statements: those that
   * admitted the removal's author to the group, followed by the removal itself.
   */
  readonly removalProofs: readonly (readonly Uint8Array[])[];
  /** Whether this device is no longer a member because it left, and was not removed. */
  readonly hasLeft: boolean;
  /** The signed removals by which this device left. */
  readonly goodbyes: readonly Uint8Array[];
  /**
   * The signed statements that prove to other members which public key to use when they encrypt sealed boxes for this
   * device: first the statements that admitted the device, then its profile, which contains that key.
   */
  readonly profileProof: readonly Uint8Array[];

  /**
   * The stored statements, by id. Anti-entropy carries them in two replicas: `roll`, the main one, and `more`. In group
   * protocol v1, `more` has the statements that release 8aa7245 cannot read. In an upgraded group, it has all
   * statements of v1.
   * @param isExtended true for the statements of `more`, and false for those of `roll`
   */
  signed(isExtended: boolean): ReadonlyMap<string, Uint8Array>;
  /** The id of a signed statement. */
  idOf(signed: Uint8Array): string;
  has(id: string): boolean;
  /**
   * Whether the statement with this id is stored, or was received and discarded because it does not count. In both
   * cases anti-entropy does not request it.
   */
  knows(id: string): boolean;
  /**
   * Records that a peer sent the statements with these ids, so that anti-entropy does not request again those that the
   * merge did not store (see {@link knows}). Call it after {@link merge}.
   */
  noteReceived(ids: readonly string[]): void;
  /**
   * This device's newest statements that nodes of release 8aa7245 cannot read, and so do not forward. Empty except in
   * group protocol v1.
   */
  newest(max: number): readonly Uint8Array[];
  /**
   * Adds statements whose signatures the caller has verified.
   * @returns whether anything changed
   */
  merge(signed: readonly Uint8Array[]): boolean;

  // The methods below yield statements for this device to sign. Sign and merge each before asking for the next.

  /**
   * Yields the statement that admits a device, which gives that device a grant.
   * @param isAutomatic true if the node admits the device without asking its user. If it later turns out that the
   *   device had been removed without this node knowing, the removal prevails over this grant
   * @param after a sequence number in the admitted device's message log. In group protocol v3, only the device's
   *   messages with higher numbers count under the new grant
   * @param under in v3, the grant of this device to sign under
   */
  admit(
    device: PeerId,
    isOwn: boolean,
    name: string,
    nowMs: number,
    isAutomatic?: boolean,
    after?: number,
    under?: string,
  ): Iterable<object>;
  /**
   * Removes devices, and rotates the group key if this device stays.
   * @param devices each with the number of its last message that counts
   * @param newSecret makes an epoch secret, and returns its hash
   * @param unseen ids of statements by these devices that are to stay valid although no member has seen them yet, such
   *   as a grant that exists only in a backup file
   */
  remove(devices: ReadonlyMap<PeerId, number>, newSecret: () => string, unseen: readonly string[]): Iterable<object>;
  /**
   * Yields the statement that revokes an unused backup's grant, which is only in the backup file and not yet in the
   * membership log. Yields nothing if the grant has ended already, or under group protocol v1.
   */
  revoke(grant: string): Iterable<object>;
  /** Rotates the group key: replaces all epoch secrets by a new one. */
  rotateKey(newSecret: () => string): Iterable<object>;
  /**
   * Yields the statement that upgrades the group to v3. Only the membership log of group protocol v2 has this method.
   */
  upgrade?(): Iterable<object>;
  /**
   * Yields the statements that this device signs without being asked and has not signed yet, such as its profile.
   * @param key returns this device's public key for sealed boxes
   * @param hasAppEntries whether the message log has app entries by a device, whose grants are then never
   *   garbage-collected
   */
  introduce(
    profile: OwnProfile,
    nowMs: number,
    key: () => Uint8Array,
    hasAppEntries?: (device: PeerId) => boolean,
  ): Iterable<object>;
}
