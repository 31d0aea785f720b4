/**
 * The part of a group's core that runs anti-entropy with its neighbours: it decrypts their packets, decides which peer
 * may get which replica, and reports the progress. `anti-entropy.ts` has the algorithm.
 */
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { LocalAuthor } from '../core/local-author.ts';
import type { BroadcastReceiver } from '../core/broadcast-receiver.ts';
import type { EffectCollector } from '../core/effect-collector.ts';
import type { ForkRepair } from '../messages/fork-repair.ts';
import { GoodbyeTracker } from '../membership/goodbye-tracker.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { MembershipWriter } from '../membership/membership-writer.ts';
import { receiptIn } from '../messages/direct-receipts.ts';
import type { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import type { SyncState } from '../core/group-update-types.ts';
import { HEARTBEATS, type EphemeralMessages } from '../presence/ephemeral-messages.ts';
import { NonMemberSyncGate, MEMBERSHIP_REPLICA } from '../membership/non-member-sync-gate.ts';
import { PacketBatcher } from './packet-batcher.ts';
import { shortHash, type Keyring } from '../keys/keyring.ts';
import { SHARED } from './replica-names.ts';
import { AntiEntropy, type SyncMessage, type AntiEntropyPort } from './anti-entropy.ts';
import { listOf, syncMessagesOf } from '../messages/wire-format-codecs.ts';

/** The replicas that hold no content, and so pass an embargo. */
const ABOUT_MEMBERS = [MEMBERSHIP_REPLICA, 'more', 'secrets'];
const TOO_LARGE = ' has more than 4 MiB, so members who lack it do not get it';

export interface NeighboursPort {
  readonly our: PeerId;
  readonly event: EffectCollector;
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly ring: Pick<Keyring, 'seal' | 'open'>;
  isEmbargoed(): boolean;
  // These parts of the core are created later, so the constructor must not read them.
  readonly keepers: Pick<KeeperSelection, 'isReading' | 'reviewSoon' | 'reviewIfDue'>;
  readonly membership: Pick<MembershipWriter, 'isIn' | 'keyChanges'>;
  readonly forks: Pick<ForkRepair, 'tipsOf' | 'compare'>;
  readonly broadcasts: Pick<BroadcastReceiver, 'isBehind'>;
  readonly ephemeral: Pick<EphemeralMessages, 'receiveForwarded'>;
  readonly author: Pick<LocalAuthor, 'status' | 'numbers'>;
}

export class NeighbourSync {
  readonly sync: AntiEntropy;
  /** Collects the anti-entropy messages for each neighbour until the event ends. */
  readonly packets: PacketBatcher;
  /** The progress of anti-entropy, as last reported to the app. */
  state: SyncState = { hasNeighbours: false, isCaughtUp: false, isDelivered: true };
  readonly #port: NeighboursPort;
  readonly #nonMemberGate: NonMemberSyncGate;
  readonly #goodbye: GoodbyeTracker;
  /** The neighbours who were members before this event's first change of the members, if there was one. */
  #wereIn: readonly PeerId[] | undefined;
  /** The neighbours who have stopped being members on their present link. */
  readonly #wentOut = new Set<PeerId>();

  constructor(port: NeighboursPort) {
    const { our, event, members, log, ring } = port;
    this.#port = port;
    this.#goodbye = new GoodbyeTracker(our, members);
    this.#nonMemberGate = new NonMemberSyncGate({
      members,
      log,
      send: (to, message) => this.packets.add(to, message, false),
      forget: (peer) => this.sync.left(peer, event.nowMs),
      poll: (peer) => this.sync.missed(['log'], event.nowMs, [peer]),
    });
    this.packets = new PacketBatcher({
      send: (to, content, hasDelta) => {
        const sealed = ring.seal('sync', content);
        return sealed !== undefined && event.outcome.unicasts.push({ to, sealed, hasDelta }) > 0;
      },
    });
    // `more` has a group's v1 statements, which must arrive ahead of those that build on them.
    this.sync = new AntiEntropy(this.#syncPort(), ['more', 'roll', 'secrets']);
  }

  /**
   * The witness of this device's departure: a member or a keeper that has its goodbye and all before it. For a removed
   * device, `'member'` once catching up has shown that no new grant waits for it.
   */
  get goodbye(): 'member' | 'keeper' | undefined {
    const { members, membership } = this.#port;
    if (membership.isIn) return undefined;
    const isHeard = members.hasLeft ? !this.#goodbye.isPending : this.sync.isCaughtUp;
    return isHeard && this.sync.isSettled ? 'member' : this.#goodbye.isAtKeeper ? 'keeper' : undefined;
  }

  left(peer: PeerId): void {
    const { event } = this.#port;
    this.packets.left(peer);
    this.#goodbye.lost(peer);
    this.#nonMemberGate.left(peer);
    this.#wentOut.delete(peer);
    this.sync.left(peer, event.nowMs);
    event.notify({ type: 'lost', device: peer });
  }

  refused(peer: PeerId): void {
    this.#goodbye.lost(peer);
    this.sync.refused(peer);
  }

  delivered(peer: PeerId): void {
    const parts = this.packets.delivered(peer);
    for (let i = 0; i < parts; i += 1) this.sync.delivered(peer);
  }

  received(from: PeerId, sealed: Uint8Array): void {
    const bytes = this.#port.ring.open('sync', sealed);
    if (bytes === undefined) return this.#port.event.refuse('forbidden');
    // A packet of a future release may have no message that this release knows. That is no protocol violation.
    for (const message of syncMessagesOf(bytes)) this.#onMessage(from, message);
  }

  /** Reads a delivery receipt from a neighbour's version vector. It is unsigned, so only members may send one. */
  receiveReceipt(from: PeerId, line: unknown): void {
    const { our, members } = this.#port;
    if (members.isIn(from)) this.#onMessage(from, { type: 'have', summaries: { log: { [our]: line } } });
  }

  /** Requests messages that arrived before they could be read. @param isMissing true if a heartbeat showed a loss */
  catchUp(isMissing: boolean = false): void {
    const { event, broadcasts } = this.#port;
    if (isMissing || broadcasts.isBehind) this.sync.missed(['log'], event.nowMs);
    broadcasts.isBehind = false;
  }

  tick(): void {
    this.#nonMemberGate.tick();
    this.sync.tick(this.#port.event.nowMs);
  }

  /** @param inside the neighbours who were members before the change */
  membersChanged(inside: readonly PeerId[]): void {
    this.#wereIn ??= inside;
  }

  /** Call it after each event. If the members changed, it turns away neighbours who are out, and admits new ones. */
  admit(): void {
    if (this.#wereIn === undefined) return;
    this.#nonMemberGate.membersChanged(this.#wereIn);
    this.#greetReturned(this.#wereIn);
    for (const [peer, message] of this.#nonMemberGate.admitted())
      this.sync.received(peer, message, this.#port.event.nowMs);
    this.#wereIn = undefined;
  }

  /** A `have` names only what has changed, and a neighbour got none while it was out. So it begins anew. */
  #greetReturned(wereIn: readonly PeerId[]): void {
    const { members, event } = this.#port;
    for (const peer of wereIn) if (members.isOutside(peer)) this.#wentOut.add(peer);
    for (const peer of this.#wentOut) {
      if (!members.isIn(peer)) continue;
      this.#wentOut.delete(peer);
      this.sync.left(peer, event.nowMs);
      this.sync.met(peer);
    }
  }

  /** Notifies the group's handle if the progress of anti-entropy, {@link state}, has changed. */
  report(): void {
    const { event, keepers } = this.#port;
    keepers.reviewIfDue();
    const { neighbours, isDelivered } = this.sync;
    const isCaughtUp = this.sync.isCaughtUp && !keepers.isReading;
    if (isDelivered) this.#goodbye.delivered();
    const before = this.state;
    const hasNeighbours = neighbours.length > 0;
    const isSame = isCaughtUp === before.isCaughtUp && isDelivered === before.isDelivered;
    if (isSame && hasNeighbours === before.hasNeighbours) return;
    this.state = { hasNeighbours, isCaughtUp, isDelivered };
    event.notify({ type: 'sync', ...this.state });
  }

  /** The last step of each event: notes what keepers have, and encrypts the packets. */
  flush(): void {
    for (const update of this.#port.event.outcome.updates)
      if (update.type === 'keepers') this.#goodbye.keepers = update.keepers;
    for (const peer of this.packets.waiting.keys()) this.packets.send(peer);
  }

  #onMessage(from: PeerId, message: SyncMessage): void {
    const { event, members, membership, forks, ephemeral, author, log } = this.#port;
    // A `hello` has a status only for members. A newcomer does not know the members yet, so it accepts any. Others get
    // this device's status in answer to their first heartbeat.
    if (message.type === 'hello' && (members.isIn(from) || !membership.isIn))
      this.#notify(from, 'hello', { status: message.status });
    if (message.type === 'give' && message.name === HEARTBEATS)
      return ephemeral.receiveForwarded(listOf(message.bytes), event.nowMs);
    if (message.type === 'have') author.numbers.recall(message.summaries['log']);
    const { keyChanges } = membership;
    const heard = this.#nonMemberGate.receive(from, message);
    const bytes = log.bytes + log.apps.bytes;
    if (heard !== undefined) this.sync.received(from, heard, event.nowMs);
    if (heard?.type === 'give' && heard.name === 'log' && heard.part + 1 === heard.of)
      this.#nonMemberGate.stored(from, log.bytes + log.apps.bytes - bytes);
    if (membership.keyChanges !== keyChanges) this.catchUp();
    if (message.type === 'hello') forks.compare(message.tips);
  }

  /**
   * Reads a neighbour's summaries: they may confirm this device's goodbye, and the version vector is a delivery receipt
   * for the messages of all devices of this user.
   */
  #learned(from: PeerId, { [MEMBERSHIP_REPLICA]: membership, log: vector }: Readonly<Record<string, unknown>>): void {
    const { our, event, members, log } = this.#port;
    const wasPending = this.#goodbye.isPending;
    this.#goodbye.onSummary(from, membership);
    if (wasPending && !this.#goodbye.isPending) event.notify({ type: 'sync', ...this.state });
    const data = vector !== undefined && members.isIn(from) ? receiptIn(vector, our, members, log) : undefined;
    if (data !== undefined) this.#notify(from, 'got', data);
  }

  /** Passes a neighbour's unsigned claim to the handle, in the shape of an ephemeral message. */
  #notify(author: PeerId, kind: string, data: unknown): void {
    this.#port.event.notify({ type: 'now', message: { author, kind, number: 0, data } });
  }

  #syncPort(): AntiEntropyPort {
    const port = this.#port;
    const { event, members } = port;
    return {
      send: (to, message) => {
        this.#nonMemberGate.sent(to, message);
        if (this.#nonMemberGate.mayGet(to, message)) this.packets.add(to, message);
      },
      hashOf: (summaries) => shortHash(encodePayload(summaries, Infinity)),
      statusFor: (peer) => (members.mayRead(peer) ? port.author.status : null),
      mayHave: (peer, name) => {
        if (name === MEMBERSHIP_REPLICA) this.#goodbye.sending(peer);
        return name === MEMBERSHIP_REPLICA || members.mayRead(peer);
      },
      isWithheld: (name) => port.isEmbargoed() && !ABOUT_MEMBERS.includes(name),
      // Shared data wait for the peer's membership log, or they could pass on to a device whose removal it has.
      mayGive: (peer, name) =>
        this.#nonMemberGate.mayGive(peer, name, this.#wereIn) &&
        (!name.startsWith(SHARED) || this.sync.summaryAt(peer, MEMBERSHIP_REPLICA) !== undefined),
      tipsFor: (peer) => (members.mayRead(peer) ? port.forks.tipsOf(peer) : []),
      learned: (peer, summaries) => this.#learned(peer, summaries),
      reviewed: () => port.keepers.reviewSoon('neighbours'),
      tooLarge: (name) =>
        event.notify({ type: 'event', event: { name: 'too-large', reason: name.replace(SHARED, '') + TOO_LARGE } }),
    };
  }
}
