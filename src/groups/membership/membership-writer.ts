/**
 * The part of a group's core that changes its membership log and its keys: it signs this device's statements, merges
 * those of others, and rotates the key. `membership-log.ts` decides what the statements mean.
 */
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { GroupEvent } from '../group-types.ts';
import { boxPublicKeyOf, openBox } from '../keys/sealed-box.ts';
import { isUpgradeNotice } from '../lifecycle/protocol-upgrade-chat-message.ts';
import type { Entry } from '../messages/message-log.ts';
import type { Member, MembershipLog, OwnProfile } from './membership-log.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import { peopleIn } from './devices-by-person.ts';
import { RotationSchedule } from '../keys/rotation-schedule.ts';
import type { EpochStart } from '../keys/rotation-schedule.ts';
import { MAILBOX_SECRET, KEY_ROTATION } from '../core/storage-keys-and-loader.ts';
import type { Keyring } from '../keys/group-crypto.ts';
import type { AntiEntropy } from '../sync/anti-entropy.ts';
import { listOf } from '../messages/wire-format-codecs.ts';

export interface GroupMembersPort {
  readonly our: PeerId;
  readonly profile: OwnProfile;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly members: MembershipLog;
  readonly ring: Keyring;
  readonly sync: Pick<AntiEntropy, 'neighbours' | 'changed' | 'isCaughtUp' | 'hasSummary'>;
  readonly keepers: KeeperSelection;
  now(): number;
  /**
   * Returns the object that collects the effects of the event that the group's core is handling now, such as values to
   * save and messages to send. The caller adds its own effects to that object.
   */
  outcome(): EventOutcome;
  sign(body: unknown): Uint8Array;
  isGenuine(signed: Uint8Array): boolean;
  newSecret(): Uint8Array;
  /** The sequence number of the last message by `device` that this node has. */
  lastMessageOf(device: PeerId): number;
  /** Whether this node has entries that `device` wrote for an app in the group. */
  hasAppEntries(device: PeerId): boolean;
  /**
   * Called after newly merged statements have changed the group's membership log.
   * @param inside the neighbours who were members before the change
   * @returns the messages that were dropped from the message log because the membership rules no longer accept them, as
   *   after their author's removal
   */
  changed(inside: readonly PeerId[]): readonly Entry[];
  /** Called after this device has signed a statement that no user asked for, such as its profile. */
  introduced(): void;
}

export class MembershipWriter {
  readonly #port: GroupMembersPort;
  readonly #members: MembershipLog;
  readonly #rotation: RotationSchedule;
  /** This device's secret X25519 key for sealed boxes. `#boxPublicKey` caches its public half. */
  #boxSecretKey: Uint8Array | undefined;
  #boxPublicKey: Uint8Array | undefined;
  /**
   * The devices that a running call of {@link remove} is removing. A device with several grants takes several
   * statements, and between two of them it can look as if its removal had been undone.
   */
  #removing: readonly PeerId[] = [];
  /**
   * Whether this device was a member after the last merge of statements. It is also false if the device is a member
   * only because its removal has lost its effect, as when the remover was removed concurrently.
   */
  isIn: boolean;
  /**
   * Counts the changes of the members and of the epoch secrets. After each change, broadcasts that were unreadable may
   * have become readable.
   */
  keyChanges = 0;

  /**
   * The caller must first load the membership statements that are saved on disk into `port.members`, the group's
   * membership log.
   */
  constructor(port: GroupMembersPort) {
    this.#port = port;
    this.#members = port.members;
    this.#boxSecretKey = port.saved.get(MAILBOX_SECRET) as Uint8Array | undefined;
    this.#rotation = new RotationSchedule(port.our, port.saved.get(KEY_ROTATION) as EpochStart | undefined);
    this.isIn = this.#isActive(port.our);
  }

  /**
   * Whether at least one neighbour recognises this device as a member of the group, and this device has received all
   * the data that it requested from its neighbours in anti-entropy.
   */
  get isInStep(): boolean {
    return this.#port.sync.isCaughtUp && this.#port.sync.hasSummary('secrets');
  }

  /**
   * Signs the statements that this device makes without being asked, such as its profile, if any are missing. Also
   * rotates the group key if it is a month old, or an epoch secret stays missing. Call it every few seconds.
   */
  tick(): void {
    this.introduce();
    this.#rotateIfDue();
  }

  /** Signs a grant for a device, unless it is a member. */
  admit(device: PeerId, isOwn: boolean, name: string): void {
    if (!this.#isActive(device)) this.#grant(device, isOwn, name, false);
  }

  /**
   * Signs a grant that admits another of the user's devices to the group. The node does so automatically, without
   * asking the user. So if it later turns out that a member had removed that device without this node knowing, the
   * removal overrides the grant.
   * @param under the grant to sign under, by default the one with the highest role
   */
  claim(device: PeerId, name: string, under?: string): void {
    this.#grant(device, true, name, true, under);
  }

  #grant(device: PeerId, isOwn: boolean, name: string, isAutomatic: boolean, under?: string): void {
    if (!this.isIn || !this.#members.mayAdd(isOwn)) return this.#refuse(this.isIn ? 'full' : 'not-a-member');
    if (!isOwn && this.#members.roles?.mayInvite === false) return this.#refuse('may-not-invite');
    this.publish(
      this.#members.admit(device, isOwn, name, this.#port.now(), isAutomatic, this.excludedUpTo(device), under),
    );
  }

  /**
   * For a device that is being admitted to the group again: the sequence number of its last message, if any of its
   * messages are void because it wrote them in the read-only role `reader`. Otherwise `undefined`. The new grant must
   * apply only to messages after that number, or it would make the void ones valid. The device's valid older messages
   * still count under its earlier grants.
   */
  excludedUpTo(device: PeerId): number | undefined {
    const last = this.#port.lastMessageOf(device);
    const ranges = this.#members.roles?.voidRanges().get(device) ?? [];
    return ranges.some(([after]) => after < last) ? last : undefined;
  }

  /**
   * The reason why this device cannot remove the given devices from the group; `undefined` if it can. A device may sign
   * only a limited number of removals, and must save the last one for removing itself when it leaves.
   */
  refusalToRemove(devices: readonly PeerId[]): string | undefined {
    if (!this.isIn) return 'not-a-member';
    if (new Set([...devices, this.#port.our]).size > this.#members.removalsLeft) return 'no-removals-left';
    return devices.every((one) => this.#members.mayRemove(one)) ? undefined : 'not-yours';
  }

  /**
   * Checks that this device is allowed to remove all the given devices from the group. If it is not, the group command
   * that is being executed fails with the reason.
   */
  expectRemovable(devices: readonly PeerId[]): void {
    const refusal = this.refusalToRemove(devices);
    if (refusal !== undefined) this.#refuse(refusal);
  }

  /**
   * Removes devices from the group, possibly including this device. If this device stays, the group key rotates.
   * @param unseen ids of the grants that the removed devices signed for the spare keys of backups. These grants exist
   *   only in backup files, so no member has seen them. The removal leaves them valid
   */
  remove(devices: readonly PeerId[], unseen: readonly string[]): void {
    const { our, keepers, now, lastMessageOf } = this.#port;
    const refusal = this.refusalToRemove(devices);
    if (refusal !== undefined) return this.#refuse(refusal);
    // Remove this device last, since it can sign nothing after its own removal.
    const inOrder = [...devices].sort((a, b) => Number(a === our) - Number(b === our));
    const last = new Map(inOrder.map((device) => [device, lastMessageOf(device)] as const));
    this.#removing = devices;
    try {
      this.#publishWithSecret((makeSecret) => this.#members.remove(last, makeSecret, unseen));
    } finally {
      this.#removing = [];
    }
    assert(!devices.some((device) => this.#members.isIn(device)), 'a removal that was allowed ends its devices');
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
   * Rotates the group key if a former member may have it. Call it before this device encrypts anything new. A device
   * that leaves the group must not know the next key, so it cannot rotate the key itself. A remaining member does so,
   * when it next writes or when its periodic timer fires (`GroupCore.tick`). Members do not all rotate as soon as they
   * learn of the departure, since each rotation adds an epoch secret, and a large group would get hundreds.
   */
  rotateIfStale(): void {
    const { our, ring } = this.#port;
    if (this.isIn && this.#members.isKeyStale && ring.current !== undefined && this.#members.mayRead(our))
      this.rotate();
  }

  /**
   * Opens a sealed box from a keeper's mailbox, and merges its epoch secrets and statements. A box without secrets is a
   * request for them.
   * @returns whether the box is for this device
   */
  receiveSealedBox(box: Uint8Array): boolean {
    const { ring, sync, keepers, isGenuine } = this.#port;
    const content = this.#boxSecretKey && openBox(this.#boxSecretKey, box, ring.sealedBoxTag);
    if (content === undefined) return false;
    const list = listOf(content);
    const isNews = list.filter((one) => ring.add(one)).length > 0;
    if (!this.merge(list.filter((one) => isGenuine(one))) && isNews) this.useSecrets();
    sync.changed();
    keepers.answer(list);
    return true;
  }

  /**
   * Merges statements into the membership log, saves that log, derives the group key anew, and reports changes of the
   * members to the app.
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
    this.#save('roll', [...this.#members.signed(false).values(), ...this.#members.signed(true).values()]);
    this.useSecrets();
    const dropped = this.#port.changed(inside);
    outcome().updates.push({ type: 'people', people: peopleIn(this.#members) });
    if (wasUpgraded === false && this.#members.isUpgraded === true) outcome().updates.push({ type: 'moved' });
    const wasIn = this.isIn;
    this.isIn = this.#isActive(our);
    if (wasIn && !this.isIn) this.#reportRemoval(before.get(our)?.person ?? our, dropped);
    if (this.isIn) this.#reportLosses(before, dropped, cutOff);
    if (this.isIn && !wasIn) this.introduce();
    this.#reportUndone(this.#members.suspended.filter((device) => !suspended.includes(device)));
    return true;
  }

  /**
   * Takes the epoch secrets that the group used before its upgrade to a newer protocol version, and adds them to this
   * device's secrets. A secret is accepted only if a statement in the membership log contains its hash.
   */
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
    ring.use(secrets);
    this.keyChanges += 1;
    this.#save('secrets', ring.secrets(secrets));
    keepers.review();
  }

  #isActive(device: PeerId): boolean {
    return this.#members.isIn(device) && !this.#members.suspended.includes(device);
  }

  /**
   * Warns the app that this device is no longer in the group. If this device had taken back (deleted) a message, and
   * its removal made that deletion stop counting, it first warns that members may still show the message. Members
   * accept no deletions from a removed device, because a stolen device could otherwise still erase all of its user's
   * messages.
   * @param dropped the entries of the message log that have just stopped counting
   */
  #reportRemoval(person: PeerId, dropped: readonly Entry[]): void {
    if (dropped.some(({ author, changes }) => author === this.#port.our && changes?.isTakenBack === true))
      this.#warn({ name: 'revoked', person, reason: 'members may still show a message that this device took back' });
    this.#warn({ name: 'removed', reason: 'we are no longer in this group' });
  }

  /**
   * Warns the app of messages and grants that have stopped counting. This happens when a device is removed: of the
   * messages and grants that it signed, only those stay valid that the removing member had already seen. So the
   * remover hears of such a grant only afterwards.
   */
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
    for (const { device, person, isIn } of before.values())
      if (isIn && !this.#members.members.has(device))
        this.#warn({
          name: 'revoked',
          person,
          reason: 'a device of this person is out, because its admission stopped counting. It needs a new invite',
        });
    for (const [person, called] of this.#members.cutOff ?? [])
      if (!before.has(person) && cutOff?.has(person) !== true)
        this.#warn({
          name: 'revoked',
          person,
          called,
          reason: 'you removed a member or ended a link without having seen this admission. A new invite readmits them',
        });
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
    // The removal of a member has become invalid, as when the member who signed it was removed concurrently. Remove
    // that member again, if this device has the authority to. `introduce` does so: it signs the membership statements
    // that a device makes without the user asking, which include a repeat of any removal that has become invalid.
    this.introduce();
    // A removal that this device had accepted no longer counts, for example because its author was removed
    // concurrently. Other members may never have accepted it, and so may not know to withhold keys from the removed
    // device. So rotate the group key: the statement that announces the new secret also lists the removed device's
    // grant, which records the removal on disk and tells the other members.
    if (this.#members.isKeyStale && this.#members.mayRead(this.#port.our)) this.rotate();
  }

  /**
   * Signs the statements, adds them to the membership log, and announces them to neighbours. Each one is added before
   * the next is read from the iterable, so a generator sees the effect of the statements that it has already yielded.
   * @returns whether any statement was new to the membership log
   */
  publish(statements: Iterable<object>): boolean {
    let isNews = false;
    for (const statement of statements) isNews = this.merge([this.#port.sign(statement)]) || isNews;
    if (isNews) this.#port.sync.changed();
    return isNews;
  }

  /**
   * Signs and publishes the membership statements that `make` returns. To rotate the group key, `make` calls its
   * argument, which creates an epoch secret and returns its hash for use in a statement. If the group's secrets change,
   * they are also posted to keepers in sealed boxes, for members who are offline.
   */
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

  /**
   * Rotates the group key monthly. Also rotates it if this device has been unable to derive the key for 10 to 20
   * minutes, because it has not received one of the secrets from which the key is derived.
   */
  #rotateIfDue(): void {
    const { ring, sync, keepers, now } = this.#port;
    const { secrets, members } = this.#members;
    const since = this.#rotation.observe(secrets.join(), now());
    if (since !== undefined) this.#save(KEY_ROTATION, since);
    const isShared = [...members.values()].filter(({ isIn }) => isIn).length > 1;
    if (!isShared || !this.isIn) return;
    if (this.#rotation.isDue(ring.current !== undefined, sync.isCaughtUp || keepers.hasAll, now())) this.rotate();
  }

  /**
   * Signs those membership statements that this device makes without the user asking, unless it has signed them
   * already. They include:
   * - its profile;
   * - the `agree` statement that confirms which person it belongs to;
   * - a removal of any device that has left by removing itself, so that the departure no longer rests on that device's
   *   own statement alone, which the device could still invalidate;
   * - a repeat of any removal that has become invalid, as when its author was removed concurrently.
   */
  introduce(): void {
    const { profile, saved, keepers, now, newSecret, hasAppEntries } = this.#port;
    // A device generates its key pair for sealed boxes when it signs its first statement. So if it has a saved
    // membership log but no such key pair, the log must have been restored from a backup.
    const isFromBackup = this.#boxSecretKey === undefined && saved.has('roll');
    const key = (): Uint8Array => {
      if (this.#boxSecretKey === undefined) this.#save(MAILBOX_SECRET, (this.#boxSecretKey = newSecret()));
      return (this.#boxPublicKey ??= boxPublicKeyOf(this.#boxSecretKey));
    };
    if (this.publish(this.#members.introduce(profile, now(), key, hasAppEntries))) this.#port.introduced();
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
