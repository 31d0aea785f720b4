/**
 * Restricts anti-entropy with neighbours who are not known to be members: removed devices, and newcomers whose grant
 * has not arrived here. Such a neighbour is sent only the membership statements that prove its removal, or that prove
 * this device's own membership. Its announcements of other data are queued, and processed if it turns out to be a
 * member. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import { backoff } from '../../base/util/backoff.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from './membership-log.ts';
import { idsOf } from '../sync/built-in-replicas.ts';
import { partsOf } from '../sync/anti-entropy.ts';
import type { SyncMessage } from '../sync/anti-entropy.ts';

/** The replica that holds the membership log. It is the only one that non-members can exchange. */
export const MEMBERSHIP_REPLICA = 'roll';
/**
 * The grace period in which a device that has left may still deliver its last messages, in ticks (our choice). Ticks
 * are 5 s apart and the first may come at once, so it lasts 5 to 10 s.
 */
const LEAVE_GRACE_TICKS = 2;
/**
 * The most requests for messages that a device that has left is sent outside its grace period, in one run of the group
 * (our choice: about 8 MiB of deltas). Each reveals this device's version vector, and may go unanswered.
 */
const MAX_LATE_REQUESTS = 32;
/**
 * The most non-members whose anti-entropy messages are queued, and the most messages in each queue (our choice). Both
 * numbers are higher than normal use needs.
 */
const MAX_WAITING = 16;

const FIRST_PAUSE_TICKS = 2;
/**
 * The longest back-off before a removed neighbour is offered the proof of its removal again, in ticks (our choice). At
 * 5 s a tick, that is about five minutes.
 */
const MAX_PAUSE_TICKS = 64;

export interface NonMembersPort {
  readonly members: MembershipLog;
  readonly log: Pick<MessageLog, 'lacks'>;
  send(to: PeerId, message: SyncMessage): void;
  /** Drops the anti-entropy state of a neighbour. */
  forget(peer: PeerId): void;
  /** Asks a neighbour for messages until it has no more. */
  poll(peer: PeerId): void;
}

export class NonMemberSyncGate {
  readonly #port: NonMembersPort;
  readonly #members: MembershipLog;
  readonly #waiting = new Map<PeerId, readonly SyncMessage[]>();
  /**
   * Neighbours who have just left the group voluntarily. Each gets a grace period in which this device still accepts
   * its last messages by anti-entropy. The value is the rest of that period, in ticks of the group's periodic timer.
   */
  readonly #leaving = new Map<PeerId, number>();
  /**
   * Devices that have left, and whose last messages this device fetches outside a grace period, with the number of
   * requests sent to each. There is no grace period if the goodbye arrived together with the device's grant, before the
   * link, or through somebody else.
   */
  readonly #lateRequests = new Map<PeerId, number>();

  /**
   * Neighbours who were removed from the group, and whose anti-entropy summaries do not yet show that they have the
   * statements that removed them. Each has a back-off, after which this device offers it those statements again: a
   * neighbour with a full disk may have failed to save them.
   */
  readonly #unaware = new Map<PeerId, { retries: number; ticks: number }>();

  constructor(port: NonMembersPort) {
    this.#port = port;
    this.#members = port.members;
  }

  /**
   * Whether this anti-entropy message may be sent to the neighbour. Only the summaries of this device's replicas
   * (`have`) are withheld here, from a neighbour that is not a member. If such a neighbour requests data (`want`), each
   * replica decides for itself how to answer.
   */
  mayGet(peer: PeerId, { type }: SyncMessage): boolean {
    return type !== 'have' || !this.#members.isOutside(peer);
  }

  /** Call it for each anti-entropy message to a neighbour. It counts requests against {@link MAX_LATE_REQUESTS}. */
  sent(peer: PeerId, { type }: SyncMessage): void {
    const count = this.#lateRequests.get(peer);
    if (type === 'want' && count !== undefined && this.#members.isOutside(peer))
      this.#lateRequests.set(peer, count + 1);
  }

  /**
   * Whether this device accepts data for the replica `name` from the neighbour `peer`. From a non-member it accepts
   * only the membership log. The exception is a neighbour that has just left the group by itself, which has a few
   * seconds to deliver its last data. Outside that period it may deliver only messages, if some of its own are missing.
   * @param inside the neighbours who were members before the latest change of membership, if {@link membersChanged} has
   *   not been called for that change yet. With this list, the exception applies as soon as a neighbour's goodbye
   *   arrives. Its last messages must be requested right then, because it disconnects once its goodbye is confirmed.
   */
  mayGive(peer: PeerId, name: string, inside: readonly PeerId[] = []): boolean {
    if (name === MEMBERSHIP_REPLICA || !this.#members.isOutside(peer)) return true;
    const isLate = name === 'log' && (this.#lateRequests.get(peer) ?? Infinity) < MAX_LATE_REQUESTS;
    return this.#leaving.has(peer) || ((isLate || inside.includes(peer)) && this.#hasLeft(peer));
  }

  /**
   * Offers each neighbour that has just been removed the statements that prove its removal. A neighbour that has left
   * by itself gets no such offer, but a few seconds to deliver its last messages. Call it after the members have
   * changed.
   * @param inside the neighbours who were members before
   */
  membersChanged(inside: readonly PeerId[]): void {
    // A neighbour that is not known as a member may just have sent the statement that admits it, and the membership
    // rules may have rejected that statement. So offer each non-member whose anti-entropy messages are on hold the
    // statements that show why it is not a member or, if there are none, those that admitted this device.
    for (const peer of this.#waiting.keys())
      if (this.#members.isOutside(peer) && !inside.includes(peer) && !this.#leaving.has(peer)) this.#offerProof(peer);
    for (const peer of inside.filter((one) => this.#members.isOutside(one)))
      if (this.#hasLeft(peer)) this.#leaving.set(peer, LEAVE_GRACE_TICKS);
      else this.#turnAway(peer);
  }

  /**
   * Advances two kinds of timers for neighbours that are no longer members. A removed neighbour that has not confirmed
   * its removal is offered the statements that prove it again, with exponential back-off. A neighbour that left by
   * itself has a grace period to deliver its last messages, after which this device stops syncing messages with it.
   * Call it every few seconds.
   */
  tick(): void {
    for (const [peer, wait] of this.#unaware) {
      if (!this.#members.isOutside(peer)) this.#unaware.delete(peer);
      else if ((wait.ticks -= 1) <= 0) {
        wait.retries += 1;
        wait.ticks = backoff(FIRST_PAUSE_TICKS, wait.retries, MAX_PAUSE_TICKS);
        this.#offerProof(peer);
      }
    }
    for (const [peer, ticks] of this.#leaving) {
      this.#leaving.set(peer, ticks - 1);
      if (ticks > 1) continue;
      this.#leaving.delete(peer);
      if (this.#members.isOutside(peer)) this.#turnAway(peer);
    }
  }

  /**
   * Call it when the link to a neighbour has ended. If that neighbour was removed from the group, this device stops
   * repeating its offer to send the signed statements that removed it. The offer is made again on the next link.
   */
  left(peer: PeerId): void {
    this.#unaware.delete(peer);
  }

  /**
   * Filters a neighbour's anti-entropy message, and queues what must wait until the sender is known to be a member.
   * @returns the part of the message that anti-entropy may process now, if any
   */
  receive(from: PeerId, message: SyncMessage): SyncMessage | undefined {
    if (message.type === 'hello' || !this.#members.isOutside(from)) return message;
    if (message.type === 'give') return this.mayGive(from, message.name) ? message : undefined;
    if (message.type === 'want' && message.name === MEMBERSHIP_REPLICA) return this.#sendProof(from);
    // Ignore a request for data (`want`) from a peer that, as far as this device knows, has never been a member. The
    // peer may be a newcomer whose grant has not reached this device yet; it will then repeat the request.
    if (message.type === 'want' && message.name !== '') return this.#members.members.has(from) ? message : undefined;
    if (message.type === 'want') this.#offerProof(from);
    else if (this.#leaving.has(from)) return message;
    const before = this.#waiting.get(from) ?? [];
    this.#waiting.delete(from);
    this.#waiting.set(from, [...before, message].slice(-MAX_WAITING));
    keepNewest(this.#waiting, MAX_WAITING);
    if (message.type === 'want') return undefined;
    const { [MEMBERSHIP_REPLICA]: summary } = message.summaries;
    const known = new Set(idsOf(summary));
    if (known.has([...this.#members.proofFor(from).keys()].at(-1) ?? '')) this.#unaware.delete(from);
    return summary === undefined ? undefined : { type: 'have', summaries: { [MEMBERSHIP_REPLICA]: summary } };
  }

  /**
   * Anti-entropy messages from a neighbour are queued while it is not known to be a member of the group. This method
   * removes and yields the queued messages of each neighbour that has since turned out to be one.
   */
  *admitted(): Iterable<readonly [from: PeerId, message: SyncMessage]> {
    for (const [peer, messages] of this.#waiting) {
      if (this.#members.isOutside(peer)) continue;
      this.#waiting.delete(peer);
      for (const message of messages) yield [peer, message];
    }
  }

  /**
   * For a peer that is not currently a member: true if it left the group voluntarily, and false if another device
   * removed it, or if this device has no record that it ever was a member.
   */
  #hasLeft(peer: PeerId): boolean {
    return this.#members.members.has(peer) && !this.#members.isRemoved(peer);
  }

  /** Whether a non-member has left, and the removals of its person's devices cover messages that are missing here. */
  #owesMessages(peer: PeerId): boolean {
    const { members } = this.#members;
    return (
      this.#hasLeft(peer) &&
      [...members.values()].some(
        ({ device, person, isIn, upTo }) =>
          !isIn && person === members.get(peer)!.person && this.#port.log.lacks({ [device]: [0, upTo] }),
      )
    );
  }

  #turnAway(peer: PeerId): void {
    if (!this.#owesMessages(peer)) this.#port.forget(peer);
    this.#offerProof(peer);
  }

  /**
   * Sends a non-member a `have` with the ids of the only membership statements that it may request: those that prove
   * that it is not a member, or else those that prove that this device is one.
   */
  #offerProof(peer: PeerId): void {
    // The proof confirms a goodbye, and the device that has left then deletes its messages. So request them first.
    if (!this.#leaving.has(peer) && this.#owesMessages(peer)) {
      this.#lateRequests.set(peer, this.#lateRequests.get(peer) ?? 0);
      this.#port.poll(peer);
    }
    if (this.#members.isRemoved(peer) && !this.#unaware.has(peer))
      this.#unaware.set(peer, { retries: 0, ticks: FIRST_PAUSE_TICKS });
    keepNewest(this.#unaware, MAX_WAITING);
    this.#port.send(peer, {
      type: 'have',
      summaries: { [MEMBERSHIP_REPLICA]: [...this.#members.proofFor(peer).keys()] },
    });
  }

  #sendProof(peer: PeerId): undefined {
    const proof = [...this.#members.proofFor(peer).values()];
    const bytes = proof.length === 0 ? new Uint8Array(0) : encodePayload(proof, Infinity);
    for (const part of partsOf(MEMBERSHIP_REPLICA, bytes)) this.#port.send(peer, part);
  }
}
