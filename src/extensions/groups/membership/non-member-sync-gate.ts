/**
 * Restricts anti-entropy with neighbours who are not known to be members: removed devices, and newcomers whose grant
 * has not arrived here. Such a neighbour is sent only the membership statements that prove its removal, or that prove
 * this device's own membership. Its announcements of other data are queued, and processed if it turns out to be a
 * member. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { backoff } from '../../../base/util/backoff.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from './membership-log.ts';
import { idsOf } from '../sync/built-in-replicas.ts';
import { SHARED } from '../sync/replica-names.ts';
import { partsOf, type SyncMessage } from '../sync/anti-entropy.ts';

/** The replica that holds the membership log. It is the only one that non-members get. */
export const MEMBERSHIP_REPLICA = 'roll';
/** The replicas that a non-member may give. `more` has the grant of a device that was admitted under protocol v1. */
const STATEMENTS: readonly string[] = [MEMBERSHIP_REPLICA, 'more'];
/** The ticks in which a device that has left may still deliver its last messages (our choice: 5 to 10 s). */
const LEAVE_GRACE_TICKS = 2;
/**
 * The most requests in one run to a device that has left, outside its grace period (our choice). Each reveals this
 * device's version vector.
 */
const MAX_LATE_REQUESTS = 32;
/** The log's growth that earns a leaver one more request, in bytes (half a delta). The log's quotas bound the total. */
const BYTES_PER_REQUEST: number = 128 * 1_024;
/** The most neighbours with a queue, and the most messages in each (our choice: more than come at one moment). */
const MAX_WAITING = 16;

const FIRST_PAUSE_TICKS = 2;
/** The longest back-off before a removed neighbour is told again, in ticks (our choice: five minutes). */
const MAX_PAUSE_TICKS = 64;

export interface NonMembersPort {
  readonly members: MembershipLog;
  readonly log: Pick<MessageLog, 'lacks' | 'lineOf'>;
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
  /** Neighbours who have left by themselves, each with the remaining ticks of its grace period. */
  readonly #leaving = new Map<PeerId, number>();
  /**
   * Requests sent to each device that left without a grace period: its goodbye came with its grant, before the link, or
   * through somebody else.
   */
  readonly #lateRequests = new Map<PeerId, number>();

  /** Removed neighbours who have not shown that they have their removal. One with a full disk could not save it. */
  readonly #unaware = new Map<PeerId, { retries: number; ticks: number }>();

  constructor(port: NonMembersPort) {
    this.#port = port;
    this.#members = port.members;
  }

  /** Whether the neighbour may get this message: a non-member gets no summaries. The replicas check its requests. */
  mayGet(peer: PeerId, { type }: SyncMessage): boolean {
    return type !== 'have' || !this.#members.isOutside(peer);
  }

  /** Call it for each anti-entropy message to a neighbour. It counts requests against {@link MAX_LATE_REQUESTS}. */
  sent(peer: PeerId, { type }: SyncMessage): void {
    const count = this.#lateRequests.get(peer);
    if (type === 'want' && count !== undefined && this.#members.isOutside(peer))
      this.#lateRequests.set(peer, count + 1);
  }

  /** Call it after a neighbour's messages were merged. @param bytes by how much the log has grown */
  stored(peer: PeerId, bytes: number): void {
    if (!this.#members.isOutside(peer)) return;
    const count = this.#lateRequests.get(peer);
    if (count !== undefined && bytes > 0) this.#lateRequests.set(peer, Math.max(0, count - bytes / BYTES_PER_REQUEST));
    this.#sendReceipt(peer);
  }

  /**
   * Whether to accept data for a replica from this neighbour. A non-member may give only the membership log. One that
   * has left may give its last data in its grace period, and after that only messages, if some of its own are missing.
   * @param inside the members among the neighbours before a change that {@link membersChanged} has yet to see. A
   * leaver's last messages must be requested at once, since it disconnects when its goodbye is confirmed
   */
  mayGive(peer: PeerId, name: string, inside: readonly PeerId[] = []): boolean {
    if (STATEMENTS.includes(name)) return true;
    // Documents are unsigned, so a device that is out itself would carry a removed one's changes into its next invite.
    if (!this.#members.isOutside(peer)) return !(name.startsWith(SHARED) && this.#members.isRemoved(peer));
    const isLate = name === 'log' && (this.#lateRequests.get(peer) ?? Infinity) < MAX_LATE_REQUESTS;
    return this.#leaving.has(peer) || ((isLate || inside.includes(peer)) && this.#hasLeft(peer));
  }

  /**
   * Offers removed neighbours their proof, and starts the grace period of those who left.
   * @param inside the neighbours who were members before
   */
  membersChanged(inside: readonly PeerId[]): void {
    // A stranger may just have sent its grant, from which this device can tell why it is out.
    for (const peer of this.#waiting.keys())
      if (this.#members.isOutside(peer) && !inside.includes(peer) && !this.#leaving.has(peer)) this.#offerProof(peer);
    for (const peer of inside.filter((one) => this.#members.isOutside(one)))
      if (this.#hasLeft(peer)) {
        this.#leaving.set(peer, LEAVE_GRACE_TICKS);
        this.#sendReceipt(peer);
      } else this.#turnAway(peer);
  }

  /** Repeats proofs that are due, and ends grace periods. Call it every few seconds. */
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

  /** Call it when the link to a neighbour ends. The neighbour gets the proof of its removal on its next link. */
  left(peer: PeerId): void {
    this.#unaware.delete(peer);
  }

  /** Returns the part of a message that anti-entropy may process now, and queues what must await the sender's grant. */
  receive(from: PeerId, message: SyncMessage): SyncMessage | undefined {
    if (message.type === 'hello' || !this.#members.isOutside(from)) return message;
    if (message.type === 'give') return this.mayGive(from, message.name) ? message : undefined;
    if (message.type === 'want' && message.name === MEMBERSHIP_REPLICA) return this.#sendProof(from);
    // A newcomer whose grant has not arrived asks again if it gets no answer.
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
    const offered = Object.entries(message.summaries).filter(([name]) => STATEMENTS.includes(name));
    return offered.length === 0 ? undefined : { type: 'have', summaries: Object.fromEntries(offered) };
  }

  /** Drains the queued messages of neighbours who have become members. */
  *admitted(): Iterable<readonly [from: PeerId, message: SyncMessage]> {
    for (const [peer, messages] of this.#waiting) {
      if (this.#members.isOutside(peer)) continue;
      this.#waiting.delete(peer);
      for (const message of messages) yield [peer, message];
    }
  }

  /** Whether a non-member has left by itself, as opposed to being removed or unknown. */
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

  /** Sends a non-member the ids of the statements that it may request. */
  #offerProof(peer: PeerId): void {
    // The proof confirms a goodbye, after which the leaver may go offline. So request its messages first.
    if (!this.#leaving.has(peer) && this.#owesMessages(peer)) {
      this.#lateRequests.set(peer, this.#lateRequests.get(peer) ?? 0);
      this.#port.poll(peer);
    }
    if (this.#members.isRemoved(peer) && !this.#unaware.has(peer))
      this.#unaware.set(peer, { retries: 0, ticks: FIRST_PAUSE_TICKS });
    keepNewest(this.#unaware, MAX_WAITING);
    this.#sendReceipt(peer);
    this.#port.send(peer, {
      type: 'have',
      summaries: { [MEMBERSHIP_REPLICA]: [...this.#members.proofFor(peer).keys()] },
    });
  }

  /** Tells a device that has left which of its messages are here. It keeps its log until a member has all. */
  #sendReceipt(peer: PeerId): void {
    if (!this.#hasLeft(peer) || this.#members.members.get(peer)!.upTo === 0) return;
    this.#port.send(peer, { type: 'have', summaries: { log: { [peer]: this.#port.log.lineOf(peer) ?? [0, 0] } } });
  }

  #sendProof(peer: PeerId): undefined {
    const proof = [...this.#members.proofFor(peer).values()];
    const bytes = proof.length === 0 ? new Uint8Array(0) : encodePayload(proof, Infinity);
    for (const part of partsOf(MEMBERSHIP_REPLICA, bytes)) this.#port.send(peer, part);
  }
}
