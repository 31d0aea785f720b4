/**
 * What members say about themselves now and then: their status, the number of their last message, and their version.
 * These signs reach everybody who is online, also through members with the first version. So they also carry statements
 * that those do not pass on. Whoever comes gets the last ones of all from one neighbour. Pure.
 */
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { MessageLog } from '../messages/log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { fieldsOf } from './presence.ts';
import type { HeartbeatPlan } from './presence.ts';
import { PART_BYTES } from '../sync/summaries.ts';
import type { EphemeralMessage } from '../messages/wire.ts';
import { SYNC_VERSION } from '../sync/anti-entropy.ts';

/** Statements in one sign (our choice: with 4 KiB each, they leave room for the status). */
const MAX_STATEMENTS = 4;
/** How often we take statements of one member from signs, in ms (our choice: each costs as much as a new member). */
const STATEMENTS_EVERY_MS = 5_000;
/** Signs that we remember: as many as a group has devices. */
const MAX_HEARTBEATS = 256;

interface StoredHeartbeat {
  readonly number: number;
  readonly signed: Uint8Array;
  /** By then, there should be another one. */
  readonly untilMs: number;
}

export class HeartbeatTracker {
  readonly #log: MessageLog;
  readonly #members: Pick<MembershipLog, 'members' | 'newest'>;
  /** The last numbers that members claim to have written, since the last tick. */
  readonly #claims = new Map<PeerId, number>();
  /** Members who gave a sign, and so may get ours. With the time at which we last took their statements. */
  readonly #statementsTakenMs = new Map<PeerId, number>();
  /** For which last number of each member we have looked for gaps. What a restored backup skipped stays one. */
  readonly #searched = new Map<PeerId, number>();
  /** The last ones, also ours. */
  readonly #latest = new Map<PeerId, StoredHeartbeat>();
  #hasUnsentStatements = true;

  constructor(log: MessageLog, members: Pick<MembershipLog, 'members' | 'newest'>) {
    this.#log = log;
    this.#members = members;
  }

  /**
   * What our next sign says.
   * @param neighbours the first one tells us who is there, if we are new
   */
  next(
    our: PeerId,
    status: unknown,
    plan?: HeartbeatPlan,
    neighbours: readonly PeerId[] = [],
  ): Readonly<Record<string, unknown>> {
    const statements = this.#hasUnsentStatements ? this.#members.newest(MAX_STATEMENTS) : [];
    return {
      status,
      high: this.#log.high(our),
      version: SYNC_VERSION,
      ...(plan && { nextMs: plan.nextMs }),
      ...(plan && plan.asks.length > 0 && { asks: plan.asks }),
      ...(plan?.isNew === true && neighbours.length > 0 && { teller: neighbours[0] }),
      ...(statements.length > 0 && { statements }),
    };
  }

  /** Our last sign is on its way. */
  sent(): void {
    this.#hasUnsentStatements = false;
  }

  /** We have made another statement. */
  statementSigned(): void {
    this.#hasUnsentStatements = true;
  }

  /**
   * A member gave a sign.
   * @returns its version, at most every few seconds its statements, and whom it asks who is there
   */
  receive(
    heartbeat: EphemeralMessage,
    nowMs: number,
  ): { readonly version: number; readonly statements: readonly Uint8Array[]; readonly teller: unknown } {
    const { author, data } = heartbeat;
    const { high, version, statements, teller } = fieldsOf(data);
    this.remember(heartbeat, nowMs);
    if (typeof high === 'number') this.#claims.set(author, high);
    if (typeof version !== 'number') return { version: 1, statements: [], teller };
    const takenMs = this.#statementsTakenMs.get(author);
    this.#hasUnsentStatements ||= takenMs === undefined;
    const isTaken = Array.isArray(statements) && Math.abs(nowMs - (takenMs ?? 0)) >= STATEMENTS_EVERY_MS;
    this.#statementsTakenMs.set(author, isTaken ? nowMs : (takenMs ?? 0));
    const list: readonly unknown[] = isTaken ? statements.slice(0, MAX_STATEMENTS) : [];
    return { version, statements: list.filter(isBytes), teller };
  }

  /** Remembers a sign until the next one is due. */
  remember({ author, number, data, signed }: EphemeralMessage, nowMs: number): void {
    this.#latest.delete(author);
    const { nextMs } = fieldsOf(data);
    if (typeof nextMs === 'number' && signed !== undefined)
      this.#latest.set(author, { number, signed, untilMs: nowMs + nextMs });
    keepNewest(this.#latest, MAX_HEARTBEATS);
  }

  /** Whether we lack that sign, and know no later one. */
  isNewer({ author, number }: EphemeralMessage): boolean {
    return number > (this.#latest.get(author)?.number ?? 0);
  }

  left(device: PeerId): void {
    this.#latest.delete(device);
  }

  /** The last signs of all who are there, as many as fit a message, for somebody who has just come. */
  all(but: PeerId, nowMs: number): readonly Uint8Array[] {
    let bytes = 0;
    return [...this.#latest].reverse().flatMap(([device, { signed, untilMs }]) => {
      if (device === but || untilMs < nowMs || bytes + signed.length > PART_BYTES) return [];
      bytes += signed.length;
      return [signed];
    });
  }

  /** Whether somebody has written something since the last tick that we lack. */
  tick(): boolean {
    const claims = [...this.#claims];
    this.#claims.clear();
    const lacking = claims.filter(([author, number]) => {
      if (number > this.#log.high(author)) return number <= (this.#members.members.get(author)?.upTo ?? 0);
      return this.#searched.get(author) !== number && this.#log.lacks({ [author]: [0, number] });
    });
    for (const [author, number] of lacking) this.#searched.set(author, number);
    return lacking.length > 0;
  }
}
