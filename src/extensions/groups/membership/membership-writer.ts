/**
 * The part of a group's core that changes its membership log and its keys: it signs this device's statements, merges
 * those of others, and rotates the key. `membership-log.ts` decides what the statements mean.
 */
import { assert } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { GroupEvent } from '../group-types.ts';
import { boxPublicKeyOf, openBox } from '../keys/sealed-box.ts';
import { isUpgradeNotice } from '../messages/upgrade-notice.ts';
import type { Entry } from '../messages/message-log.ts';
import type { Member, MembershipLog, OwnProfile } from './membership-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import { withArrivals, type ArrivalOrder } from './arrival-order.ts';
import { peopleIn } from './devices-by-person.ts';
import { Readmissions } from './readmissions.ts';
import { RotationSchedule, type EpochStart } from '../keys/rotation-schedule.ts';
import { MAILBOX_SECRET, KEY_ROTATION } from '../core/group-storage.ts';
import { SECRET_BYTES, type Keyring } from '../keys/keyring.ts';
import type { AntiEntropy } from '../sync/anti-entropy.ts';
import { listOf } from '../messages/wire-format-codecs.ts';

/** The key under which {@link MembershipWriter.mayLackKey} is saved. */
const MAY_LACK_KEY = 'may-lack-key';
/** The key under which {@link MembershipWriter.arrivals} is saved. */
const ARRIVALS = 'arrivals';

export interface MembershipWriterPort {
  readonly our: PeerId;
  readonly profile: OwnProfile;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly members: MembershipLog;
  readonly ring: Keyring;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'changed' | 'isCaughtUp' | 'hasSummary'>;
  readonly keepers: KeeperSelection;
  now(): number;
  /** Collects the effects of the current event. */
  outcome(): EventOutcome;
  sign(body: unknown): Uint8Array;
  isGenuine(signed: Uint8Array): boolean;
  newSecret(): Uint8Array;
  /** The sequence number of the last message by `device` that this node has. */
  lastMessageOf(device: PeerId): number;
  /** Whether this node has entries that `device` wrote for an app in the group. */
  hasAppEntries(device: PeerId): boolean;
  /**
   * Called after the members have changed.
   * @param inside the neighbours who were members before
   * @returns the messages that stopped counting
   */
  changed(inside: readonly PeerId[]): readonly Entry[];
}

export class MembershipWriter {
  readonly #port: MembershipWriterPort;
  readonly #members: MembershipLog;
  readonly #rotation: RotationSchedule;
  readonly readmissions: Readmissions;
  /** This device's secret X25519 key for sealed boxes. `#boxPublicKey` caches its public half. */
  #boxSecretKey: Uint8Array | undefined;
  #boxPublicKey: Uint8Array | undefined;
  /** The targets of a running {@link remove}. Between two of its statements, a removal can look undone. */
  #removing: readonly PeerId[] = [];
  /** Whether this device was a member, and not suspended, after the last merge. */
  isIn: boolean;
  /** Counts the changes of members and secrets. After each, unreadable broadcasts may have become readable. */
  keyChanges = 0;
  arrivals: ArrivalOrder;
  /** True in the first run after a restore, until this device has caught up with a member. */
  #isFromBackup: boolean;
  #mayLackKey: boolean;
  /**
   * False for a newcomer or a restored device until it has caught up with a member. Before that, a keeper's old store
   * can give it entries that were written long after their author's removal.
   */
  #knowsMembers: boolean;

  /** The saved statements must be in `port.members` already. */
  constructor(port: MembershipWriterPort) {
    this.#port = port;
    this.#members = port.members;
    this.readmissions = new Readmissions(port);
    this.#boxSecretKey = port.saved.get(MAILBOX_SECRET) as Uint8Array | undefined;
    this.#isFromBackup = this.#boxSecretKey === undefined && port.saved.has('roll');
    this.#mayLackKey = port.saved.has(MAY_LACK_KEY);
    this.arrivals = withArrivals((port.saved.get(ARRIVALS) ?? []) as ArrivalOrder, port.members);
    this.#rotation = new RotationSchedule(port.our, port.saved.get(KEY_ROTATION) as EpochStart | undefined);
    this.isIn = this.#isActive(port.our);
    this.#knowsMembers = this.isIn && !this.#isFromBackup;
  }

  /** Whether a neighbour takes this device for a member, and this device has caught up with it. */
  get isInStep(): boolean {
    return this.#port.sync.isCaughtUp && this.#port.sync.hasSummary('secrets');
  }

  /** Whether members may use a newer key than this device's backup, so that its stores at keepers say nothing. */
  get mayLackKey(): boolean {
    return this.#mayLackKey && !this.isInStep;
  }

  /** Call it when a keeper has lost data. That is also how the deletion of an earlier key's store looks. */
  keeperLostData(): void {
    if (this.#isFromBackup) this.#save(MAY_LACK_KEY, (this.#mayLackKey = true));
  }

  /** Call it after each event. */
  review(): void {
    if ((this.#knowsMembers && !this.#mayLackKey) || !this.isIn || !this.isInStep) return;
    if (this.#mayLackKey) this.#save(MAY_LACK_KEY, undefined);
    [this.#knowsMembers, this.#isFromBackup, this.#mayLackKey] = [true, false, false];
  }

  /** Signs overdue statements, and rotates the key if that is due. Call it every few seconds. */
  tick(): void {
    this.introduce();
    this.#rotateIfDue();
  }

  /** Signs a grant for a device, unless it is a member. */
  admit(device: PeerId, isOwn: boolean, name: string): void {
    if (!this.#isActive(device)) this.#grant(device, isOwn, name, false);
  }

  /**
   * Admits another device of the user automatically, so an unseen removal overrides the grant.
   * @param under the grant to sign under, by default the one with the highest role
   */
  claim(device: PeerId, name: string, under?: string): void {
    this.#grant(device, true, name, true, under);
  }

  /** Admits the key of a personal link. @param link the hash of its token */
  admitLink(key: PeerId, isOwn: boolean, name: string, link: Uint8Array): void {
    this.#grant(key, isOwn, name, false, undefined, { link });
  }

  #grant(device: PeerId, isOwn: boolean, name: string, isAutomatic: boolean, under?: string, extra?: object): void {
    if (!this.isIn || !this.#members.mayAdd(isOwn)) return this.#refuse(this.isIn ? 'full' : 'not-a-member');
    if (!isOwn && this.#members.roles?.mayInvite === false) return this.#refuse('may-not-invite');
    const after = this.excludedUpTo(device);
    for (const add of this.#members.admit(device, isOwn, name, isAutomatic, after, under))
      this.publish([{ ...add, ...extra }]);
  }

  /**
   * The sequence number up to which a new grant must exclude the device's messages, so that those which it wrote as a
   * reader stay void. The others still count under its earlier grants. `undefined` if it has no void messages.
   */
  excludedUpTo(device: PeerId): number | undefined {
    const last = this.#port.lastMessageOf(device);
    const ranges = this.#members.roles?.voidRanges().get(device) ?? [];
    return ranges.some(([after]) => after < last) ? last : undefined;
  }

  /** The reason why this device cannot remove these devices, if any. Its last removal is reserved for leaving. */
  refusalToRemove(devices: readonly PeerId[]): string | undefined {
    if (!this.isIn) return 'not-a-member';
    if (new Set([...devices, this.#port.our]).size > this.#members.removalsLeft) return 'no-removals-left';
    return devices.every((one) => this.#members.mayRemove(one)) ? undefined : 'not-yours';
  }

  /** Refuses the current event unless this device can remove these devices. */
  expectRemovable(devices: readonly PeerId[]): void {
    const refusal = this.refusalToRemove(devices);
    if (refusal !== undefined) this.#refuse(refusal);
  }

  /**
   * Removes devices, perhaps this one. If this device stays, the key rotates.
   * @param unseen ids of statements that the devices signed for backups, which go on working
   * @param isFinal whether members are to give up the messages that this device has not seen
   */
  remove(devices: readonly PeerId[], unseen: readonly string[] = [], isFinal: boolean = false): void {
    const { our, keepers, now, lastMessageOf } = this.#port;
    const refusal = this.refusalToRemove(devices);
    if (refusal !== undefined) return this.#refuse(refusal);
    // Remove this device last, since it can sign nothing after its own removal.
    const inOrder = [...devices].sort((a, b) => Number(a === our) - Number(b === our));
    const last = new Map(inOrder.map((device) => [device, lastMessageOf(device)] as const));
    this.#removing = devices;
    try {
      this.#publishWithSecret((makeSecret) => this.#members.remove(last, makeSecret, unseen, isFinal));
    } finally {
      this.#removing = [];
    }
    assert(!devices.some((device) => this.#members.isIn(device)), 'a removal that was allowed ends its devices');
    keepers.tellRemoved(devices);
    if (this.isIn) return;
    keepers.writeGoodbye();
    keepers.run((keeperSync) => keeperSync.hurry(now(), 'roll'));
  }

  /** Ends the grant of a backup that nobody has used. The backup file holds the group key, so the group key rotates. */
  revoke(grant: string): void {
    if (!this.isIn) return this.#refuse('not-a-member');
    if (this.#members.removalsLeft <= 1) return this.#refuse('no-removals-left');
    if (this.publish(this.#members.revoke(grant))) this.rotate();
  }

  /**
   * Rotates the key if a former member may have it. Call it before this device encrypts anything new. A device that
   * leaves cannot make the next key, so the first member to write or to tick does. If all rotated at once, a large
   * group would get hundreds of secrets.
   */
  rotateIfStale(): void {
    const { our, ring } = this.#port;
    if (this.isIn && this.#members.isKeyStale && ring.current !== undefined && this.#members.mayRead(our))
      this.rotate();
  }

  /**
   * Merges a sealed box, and returns whether it is for this device. A box without secrets is a request for them.
   * @param secretKey that of a personal link, whose boxes get no answer
   */
  receiveSealedBox(box: Uint8Array, secretKey: Uint8Array | undefined = this.#boxSecretKey): boolean {
    const { ring, sync, keepers, isGenuine } = this.#port;
    const content = secretKey && openBox(secretKey, box, ring.sealedBoxTag);
    if (content === undefined) return false;
    const list = listOf(content);
    const isNews = list.filter((one) => ring.add(one)).length > 0;
    if (!this.merge(list.filter((one) => isGenuine(one))) && isNews) this.useSecrets();
    if (isNews) keepers.readStoreOf(list.filter(({ length }) => length === SECRET_BYTES));
    sync.changed();
    if (secretKey === this.#boxSecretKey) keepers.answer(list);
    return true;
  }

  /**
   * Merges statements into the log, saves it, and reports the consequences.
   * @param statements with verified signatures
   * @returns whether any was new
   */
  merge(statements: readonly Uint8Array[]): boolean {
    const { our, sync, outcome } = this.#port;
    const inside = sync.neighbours.filter((peer) => !this.#members.isOutside(peer));
    const { members: before, suspended, cutOff, isUpgraded: wasUpgraded } = this.#members;
    const goodbyes = (this.#port.profile.past?.goodbyes ?? []).filter(
      (one) => !this.#members.has(this.#members.idOf(one)),
    );
    if (!this.#members.merge([...statements, ...goodbyes])) return false;
    if (this.#knowsMembers) this.#holdEntries(before, suspended);
    this.#save('roll', [...this.#members.signed(false).values(), ...this.#members.signed(true).values()]);
    const arrivals = withArrivals(this.arrivals, this.#members);
    if (arrivals.join() !== this.arrivals.join()) this.#save(ARRIVALS, arrivals);
    this.arrivals = arrivals;
    this.useSecrets();
    const dropped = this.#port.changed(inside);
    outcome().updates.push({ type: 'people', people: peopleIn(this.#members) });
    if (wasUpgraded === false && this.#members.isUpgraded === true) outcome().updates.push({ type: 'moved' });
    const wasIn = this.isIn;
    this.isIn = this.#isActive(our);
    if (wasIn && !this.isIn) this.#reportRemoval(before.get(our)?.person ?? our, dropped);
    if (this.isIn) this.#reportLosses(before, dropped, cutOff);
    if (this.isIn) this.#reportReadmitted(before);
    if (this.isIn && !wasIn) this.introduce();
    this.#reportUndone(this.#members.suspended.filter((device) => !suspended.includes(device)));
    return true;
  }

  /**
   * Makes the messages that this device has accepted count beyond a removal that has just arrived. Call it before
   * the log drops them. From then on the log takes no later entry, so a removed device cannot prolong this.
   * @param suspended devices of whose removal this one had heard before
   */
  #holdEntries(before: ReadonlyMap<PeerId, Member>, suspended: readonly PeerId[]): void {
    const { lastMessageOf, sign } = this.#port;
    for (const { device, person } of before.values()) {
      const last = lastMessageOf(device);
      if (last > (this.#members.members.get(device)?.upTo ?? 0) && !suspended.includes(device))
        this.#members.hold?.({ device, person, last }, sign);
    }
  }

  /** Imports epoch secrets from the topic that the group had before its upgrade, if a statement names them. */
  importSecrets(secrets: readonly Uint8Array[]): void {
    const { ring, sync } = this.#port;
    if (!ring.addNamed(secrets, this.#members.secrets)) return;
    this.useSecrets();
    sync.changed();
  }

  /** Signs the statement that upgrades the group to protocol v3, unless a member has done so. */
  announceUpgrade(): void {
    const { keepers, now } = this.#port;
    if (!this.isIn || this.#members.isUpgraded !== false) return;
    this.publish(this.#members.upgrade!());
    keepers.run((keeperSync) => keeperSync.hurry(now(), 'roll'));
  }

  useSecrets(): void {
    const { ring, keepers } = this.#port;
    const { secrets } = this.#members;
    keepers.changeKey(() => ring.use(secrets));
    this.keyChanges += 1;
    this.#save('secrets', ring.secrets(secrets));
    keepers.review();
  }

  #isActive(device: PeerId): boolean {
    return this.#members.isIn(device) && !this.#members.suspended.includes(device);
  }

  /**
   * Tells the app that this device is out, and whether that may have cost its user a take-back. Members accept none
   * from a removed device, or a stolen one could still erase all messages of its person.
   */
  #reportRemoval(person: PeerId, dropped: readonly Entry[]): void {
    if (dropped.some(({ author, changes }) => author === this.#port.our && changes?.isTakenBack === true))
      this.#warn({ name: 'revoked', person, reason: 'members may still show a message that this device took back' });
    this.#warn({ name: 'removed', reason: 'we are no longer in this group' });
  }

  /** Warns the app of messages and grants that stopped counting, because their signer's remover had not seen them. */
  #reportLosses(before: ReadonlyMap<PeerId, Member>, dropped: readonly Entry[], cutOff: MembershipLog['cutOff']): void {
    const counts = new Map<PeerId, number>();
    for (const { author } of dropped.filter((entry) => !isUpgradeNotice(entry))) {
      const person = before.get(author)?.person ?? author;
      counts.set(person, (counts.get(person) ?? 0) + 1);
    }
    for (const [person, count] of counts)
      this.#warn({
        name: 'revoked',
        person,
        reason: `a removal deleted ${count} of this person's messages, edits or take-backs, because its author had not seen them`,
      });
    const { uncounted } = this.#members;
    for (const { device, person, isIn } of before.values())
      if (isIn && (uncounted.includes(device) || !this.#members.members.has(device)))
        this.#warn({
          name: 'revoked',
          person,
          reason: 'a device of this person is out, because its admission stopped counting. It needs a new invite',
        });
    for (const [person, called] of this.#members.cutOff)
      if (before.get(person)?.isIn !== true && !cutOff.has(person))
        this.#warn({
          name: 'revoked',
          person,
          called,
          reason: 'you removed a member or ended a link without having seen this admission. A new invite readmits them',
        });
  }

  /** An entry counts under any grant of its author, so each way of joining again revives the revoked ones. */
  #reportReadmitted(before: ReadonlyMap<PeerId, Member>): void {
    const reason =
      'a device that was removed with `revoke` is back. Its revoked changes count again, if any device has them';
    for (const { device, person } of this.#members.members.values()) {
      const former = before.get(device);
      if (former?.isIn !== false || !this.#isActive(device)) continue;
      if (this.#members.wasRevoked(device)) this.#warn({ name: 'removal-undone', person, reason });
      else if (this.#members.wasRemoved(device)) this.readmissions.add(device, former.upTo);
    }
  }

  #reportUndone(devices: readonly PeerId[]): void {
    if (devices.length === 0 || !this.isIn) return;
    const undone = devices.filter((device) => !this.#removing.includes(device));
    for (const person of new Set(undone.map((device) => this.#members.members.get(device)!.person)))
      this.#warn({
        name: 'removal-undone',
        person,
        reason:
          'a concurrent change undid a removal. The device gets nothing new, and is out again once a member who may remove it is online',
      });
    // Signs the removal again, if this device has the authority.
    this.introduce();
    // Only this device may have seen that removal count. The new secret records it, on disk and for the others.
    if (this.#members.isKeyStale && this.#members.mayRead(this.#port.our)) this.rotate();
  }

  /** Signs statements, and merges each before it takes the next. @returns whether any was new */
  publish(statements: Iterable<object>): boolean {
    let isNews = false;
    for (const statement of statements) isNews = this.merge([this.#port.sign(statement)]) || isNews;
    if (isNews) this.#port.sync.changed();
    return isNews;
  }

  /** Publishes statements that may name a new epoch secret. Offline members get that secret in sealed boxes. */
  #publishWithSecret(make: (makeSecret: () => string) => Iterable<object>): void {
    const { ring, keepers, newSecret } = this.#port;
    const before = this.#members.secrets.join();
    const makeSecret = (): string => {
      const secret = newSecret();
      ring.add(secret);
      return ring.hashOf(secret);
    };
    this.publish(make(makeSecret));
    if (this.#members.secrets.join() !== before) keepers.writeSecrets();
  }

  /** Rotates the group key. Call it only while this device is a member. */
  rotate(): void {
    this.#publishWithSecret((makeSecret) => this.#members.rotateKey(makeSecret));
    assert(
      !this.#members.isKeyStale || !this.#members.mayRead(this.#port.our),
      'a new key excludes everybody who is out',
    );
  }

  /** Rotates the key monthly, when no member who is online has it, and when a new store would free room at a keeper. */
  #rotateIfDue(): void {
    const { ring, sync, keepers, now } = this.#port;
    const { secrets, members } = this.#members;
    const since = this.#rotation.observe(secrets.join(), now());
    if (since !== undefined) this.#save(KEY_ROTATION, since);
    const isShared = [...members.values()].filter(({ isIn }) => isIn).length > 1;
    if (!isShared || !this.isIn) return;
    const isDue = this.#rotation.isDue(ring.current !== undefined, sync.isCaughtUp || keepers.hasAll, now());
    if (isDue || keepers.isPackingDue) this.rotate();
  }

  /** Signs the statements due from this device: its `agree` and profile, confirmations, and repeated removals. */
  introduce(): void {
    const { profile, saved, keepers, newSecret, hasAppEntries } = this.#port;
    // A device makes its sealed-box key with its first statement. So a saved log without that key came from a backup.
    const isFromBackup = this.#boxSecretKey === undefined && saved.has('roll');
    const key = (): Uint8Array => {
      if (this.#boxSecretKey === undefined) this.#save(MAILBOX_SECRET, (this.#boxSecretKey = newSecret()));
      return (this.#boxPublicKey ??= boxPublicKeyOf(this.#boxSecretKey));
    };
    this.publish(this.#members.introduce(profile, key, hasAppEntries));
    if (isFromBackup) keepers.askForSecrets();
  }

  #save(key: string, value: unknown): void {
    this.#port.outcome().saves.push([key, value]);
  }

  #refuse(reason: string): void {
    this.#port.outcome().refused ??= reason;
  }

  #warn(event: GroupEvent): void {
    this.#port.outcome().updates.push({ type: 'event', event });
  }
}
