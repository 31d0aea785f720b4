/**
 * Neighbours who are not in the group, as far as we know: people who were removed, and newcomers whom we have not heard
 * of. They get the statements that say why they are out, or why we are in, and nothing else. What they say waits until
 * we know that they are members. Pure.
 */
import type { PeerId } from '../../base/ids.ts';
import { backoff } from '../../base/util/backoff.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import { encodePayload } from '../../marks/payload.ts';
import type { MembershipLog } from './membership-log.ts';
import { idsOf } from '../sync/replicas.ts';
import { partsOf } from '../sync/anti-entropy.ts';
import type { SyncMessage } from '../sync/anti-entropy.ts';

/** Under this name, everybody gets statements about members. */
export const MEMBERSHIP_REPLICA = 'roll';
/** How many ticks we listen to somebody who has left: the last words may be on their way (our choice: 5 to 10 s). */
const LEAVE_GRACE_TICKS = 2;
/** Neighbours that may wait, and messages of each (our choice: more than come at one moment). */
const MAX_WAITING = 16;

const FIRST_PAUSE_TICKS = 2;
/** The longest pause before we tell a removed neighbour again, in ticks (our choice: five minutes). */
const MAX_PAUSE_TICKS = 64;

export interface NonMembersPort {
  readonly members: MembershipLog;
  send(to: PeerId, message: SyncMessage): void;
  /** Forgets what a neighbour has said. */
  forget(peer: PeerId): void;
}

export class NonMembers {
  readonly #port: NonMembersPort;
  readonly #members: MembershipLog;
  readonly #waiting = new Map<PeerId, readonly SyncMessage[]>();
  /** Neighbours who have left by themselves, with the ticks that are left for their last words. */
  readonly #leaving = new Map<PeerId, number>();

  /** Removed neighbours who have not shown that they know it. With a full disk, one could not save the news. */
  readonly #unaware = new Map<PeerId, { retries: number; ticks: number }>();

  constructor(port: NonMembersPort) {
    this.#port = port;
    this.#members = port.members;
  }

  /** Whether that neighbour may learn this. What it asks for is up to the replicas. */
  mayGet(peer: PeerId, { type }: SyncMessage): boolean {
    return type !== 'have' || !this.#members.isOutside(peer);
  }

  /** The members changed. @param inside the neighbours who were in */
  membersChanged(inside: readonly PeerId[]): void {
    // A stranger may just have shown the grant by which we know why it is out.
    for (const peer of this.#waiting.keys())
      if (this.#members.isOutside(peer) && !inside.includes(peer) && !this.#leaving.has(peer)) this.#offerProof(peer);
    for (const peer of inside.filter((one) => this.#members.isOutside(one)))
      if (this.#members.members.has(peer) && !this.#members.isRemoved(peer)) this.#leaving.set(peer, LEAVE_GRACE_TICKS);
      else this.#turnAway(peer);
  }

  /** Call it every few seconds. */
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

  /** The link to a neighbour has ended. It hears the reasons at the next one. */
  left(peer: PeerId): void {
    this.#unaware.delete(peer);
  }

  /** @returns the part of a message that counts now */
  receive(from: PeerId, message: SyncMessage): SyncMessage | undefined {
    if (message.type === 'hello' || !this.#members.isOutside(from)) return message;
    const isLeaving = this.#leaving.has(from);
    if (message.type === 'give') return isLeaving || message.name === MEMBERSHIP_REPLICA ? message : undefined;
    if (message.type === 'want' && message.name === MEMBERSHIP_REPLICA) return this.#sendProof(from);
    // A newcomer whom we do not know yet asks again if it gets no answer.
    if (message.type === 'want' && message.name !== '') return this.#members.members.has(from) ? message : undefined;
    if (message.type === 'want') this.#offerProof(from);
    else if (isLeaving) return message;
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

  /** What those said who are members by now. */
  *admitted(): Iterable<readonly [from: PeerId, message: SyncMessage]> {
    for (const [peer, messages] of this.#waiting) {
      if (this.#members.isOutside(peer)) continue;
      this.#waiting.delete(peer);
      for (const message of messages) yield [peer, message];
    }
  }

  #turnAway(peer: PeerId): void {
    this.#port.forget(peer);
    this.#offerProof(peer);
  }

  /** Says which statements it can ask for. */
  #offerProof(peer: PeerId): void {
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
