/**
 * Builds and reads the content of heartbeats: the user's status, the sequence number of the device's last message, and
 * the version of anti-entropy that the device speaks. Sans-I/O.
 *
 * Nodes of release 8aa7245 (group protocol v1) do not forward membership statements that they cannot parse, but they do
 * forward heartbeats. So in a v1 group, a device also puts its newest such statements in its heartbeats, which reach
 * all online members.
 *
 * A device that comes online asks one neighbour for the latest heartbeat of every online device.
 */
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { fieldsOf } from './failure-detector.ts';
import type { HeartbeatPlan } from './failure-detector.ts';
import { PART_BYTES } from '../sync/summaries.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import { SYNC_VERSION } from '../sync/anti-entropy.ts';

/**
 * The most membership statements in one heartbeat (our choice). Even at 4 KiB each, this many leave room for the user's
 * status, which the heartbeat also carries.
 */
const MAX_STATEMENTS = 4;
/**
 * The least interval at which membership statements are accepted from one member's heartbeats, in ms (our choice). The
 * rate is limited because merging a statement takes as much work as adding a member.
 */
const STATEMENTS_EVERY_MS = 5_000;
/**
 * The most devices whose latest heartbeat is retained, to pass on to a device that comes online. It equals the maximum
 * number of devices in a group of protocol v1 or v2.
 */
const MAX_HEARTBEATS = 256;

interface StoredHeartbeat {
  readonly number: number;
  readonly signed: Uint8Array;
  /** The time by which the device's next heartbeat is due, in ms. */
  readonly untilMs: number;
}

export class HeartbeatPayloads {
  readonly #log: MessageLog;
  readonly #members: Pick<MembershipLog, 'members' | 'newest'>;
  /**
   * For each member that has sent a heartbeat since the last tick, the sequence number of its newest message, according
   * to that heartbeat. The next tick checks whether this device lacks any of those messages.
   */
  readonly #claims = new Map<PeerId, number>();
  /**
   * For each member, when this device last accepted membership statements from one of its heartbeats, in ms, or 0 if it
   * never has. A member is absent from the map until its first heartbeat arrives. This device then repeats its own
   * newest membership statements (only in group protocol v1) in its next heartbeat, in case that member has missed
   * them.
   */
  readonly #statementsTakenMs = new Map<PeerId, number>();
  /**
   * A heartbeat names the sequence number of its author's last message, and this device requests any messages that it
   * lacks up to there. This map has the number that last caused such a request, by member. Without it, numbers that a
   * member skipped after restoring a backup would be requested again at every heartbeat.
   */
  readonly #searched = new Map<PeerId, number>();
  /** The last heartbeat of each device, this one included. */
  readonly #latest = new Map<PeerId, StoredHeartbeat>();
  #hasUnsentStatements = true;

  constructor(log: MessageLog, members: Pick<MembershipLog, 'members' | 'newest'>) {
    this.#log = log;
    this.#members = members;
  }

  /**
   * The data of this device's next heartbeat.
   * @param neighbours if this device has just come online, it asks the first neighbour for the last heartbeats of the
   *   online devices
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

  /**
   * Call it once a heartbeat has been sent, so that the following one does not repeat the membership statements that it
   * carried.
   */
  sent(): void {
    this.#hasUnsentStatements = false;
  }

  /**
   * Call it when this device has signed a membership statement, so that the device's next heartbeat includes that
   * statement.
   */
  statementSigned(): void {
    this.#hasUnsentStatements = true;
  }

  /**
   * Records a member's heartbeat.
   * @returns three fields of the heartbeat. `version` is the version of anti-entropy that the member speaks.
   *   `statements` are the membership statements that the heartbeat carries, or none if statements from this member
   *   were accepted within the last few seconds. `teller` is set if the member has just come online: it is the id of
   *   the neighbour that the member asks for the latest heartbeats of all online devices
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

  /**
   * Stores a heartbeat as the latest from its author, so that it can be passed on to devices that come online. It is
   * passed on only until the author's next heartbeat is due.
   */
  remember({ author, number, data, signed }: EphemeralMessage, nowMs: number): void {
    this.#latest.delete(author);
    const { nextMs } = fieldsOf(data);
    if (typeof nextMs === 'number' && signed !== undefined)
      this.#latest.set(author, { number, signed, untilMs: nowMs + nextMs });
    keepNewest(this.#latest, MAX_HEARTBEATS);
  }

  /**
   * Whether this heartbeat has a higher sequence number than the latest one that this device has cached from the same
   * author. Also true if none is cached.
   */
  isNewer({ author, number }: EphemeralMessage): boolean {
    return number > (this.#latest.get(author)?.number ?? 0);
  }

  left(device: PeerId): void {
    this.#latest.delete(device);
  }

  /**
   * Returns the latest heartbeat of each device, to be forwarded to the device `but`, which has just come online. It
   * leaves out that device's own heartbeat, and those of devices that have missed the time that they announced for
   * their next one. The result is limited to the size of one anti-entropy message.
   */
  all(but: PeerId, nowMs: number): readonly Uint8Array[] {
    let bytes = 0;
    return [...this.#latest].reverse().flatMap(([device, { signed, untilMs }]) => {
      if (device === but || untilMs < nowMs || bytes + signed.length > PART_BYTES) return [];
      bytes += signed.length;
      return [signed];
    });
  }

  /**
   * Returns whether the heartbeats received since the last tick show that this device is missing messages. Each
   * heartbeat states the sequence number of its sender's newest message.
   */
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
