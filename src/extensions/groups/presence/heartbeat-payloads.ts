/**
 * Builds and reads the content of heartbeats: the user's status, the sequence number of the device's last message, and
 * the version of anti-entropy that the device speaks. Sans-I/O.
 *
 * A device that comes online asks one neighbour for the latest heartbeat of every online device.
 */
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import type { MessageLog } from '../messages/message-log.ts';
import type { MembershipLog } from '../membership/membership-log.ts';
import { fieldsOf, type HeartbeatPlan } from './failure-detector.ts';
import { PART_BYTES } from '../sync/summaries.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import { SYNC_VERSION } from '../sync/anti-entropy.ts';

/** The most heartbeats that are retained: as many as a v2 group has devices. */
const MAX_HEARTBEATS = 256;

interface StoredHeartbeat {
  readonly number: number;
  readonly signed: Uint8Array;
  /** The time by which the device's next heartbeat is due, in ms. */
  readonly untilMs: number;
}

export class HeartbeatPayloads {
  readonly #log: MessageLog;
  readonly #members: Pick<MembershipLog, 'members'>;
  /** The last message numbers that members have claimed in heartbeats since the last tick. */
  readonly #claims = new Map<PeerId, number>();
  /** The claimed number for which each member's gaps were last requested. Numbers that a restore skipped stay a gap. */
  readonly #searched = new Map<PeerId, number>();
  /** The last heartbeat of each device, this one included. */
  readonly #latest = new Map<PeerId, StoredHeartbeat>();

  constructor(log: MessageLog, members: Pick<MembershipLog, 'members'>) {
    this.#log = log;
    this.#members = members;
  }

  /**
   * The data of this device's next heartbeat.
   * @param neighbours if this device has just come online, it asks the first one for the online devices
   */
  next(
    our: PeerId,
    status: unknown,
    plan?: HeartbeatPlan,
    neighbours: readonly PeerId[] = [],
  ): Readonly<Record<string, unknown>> {
    return {
      status,
      high: this.#log.high(our),
      version: SYNC_VERSION,
      ...(plan && { nextMs: plan.nextMs }),
      ...(plan && plan.asks.length > 0 && { asks: plan.asks }),
      ...(plan?.isNew === true && neighbours.length > 0 && { teller: neighbours[0] }),
      ...(plan?.isPageHidden && { hidden: true }),
    };
  }

  /** Notes a member's heartbeat. @returns the neighbour that it asks for the online devices */
  receive(heartbeat: EphemeralMessage, nowMs: number): unknown {
    const { high, teller } = fieldsOf(heartbeat.data);
    this.remember(heartbeat, nowMs);
    if (typeof high === 'number') this.#claims.set(heartbeat.author, high);
    return teller;
  }

  /** Retains a heartbeat until the device's next one is due. */
  remember({ author, number, data, signed }: EphemeralMessage, nowMs: number): void {
    this.#latest.delete(author);
    const { nextMs } = fieldsOf(data);
    if (typeof nextMs === 'number' && signed !== undefined)
      this.#latest.set(author, { number, signed, untilMs: nowMs + nextMs });
    keepNewest(this.#latest, MAX_HEARTBEATS);
  }

  /** Whether a heartbeat is newer than the one that is retained for its author. */
  isNewer({ author, number }: EphemeralMessage): boolean {
    return number > (this.#latest.get(author)?.number ?? 0);
  }

  left(device: PeerId): void {
    this.#latest.delete(device);
  }

  /** The heartbeats that are not overdue, as many as fit one sync message, for a device that has just come online. */
  all(but: PeerId, nowMs: number): readonly Uint8Array[] {
    let bytes = 0;
    return [...this.#latest].reverse().flatMap(([device, { signed, untilMs }]) => {
      if (device === but || untilMs < nowMs || bytes + signed.length > PART_BYTES) return [];
      bytes += signed.length;
      return [signed];
    });
  }

  /** Whether a heartbeat since the last tick has named a message that this device lacks. */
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
