/**
 * A heartbeat failure detector: decides which devices are online, and when this device's next heartbeat is due
 * (docs/protocol/ephemeral.md). Sans-I/O.
 *
 *   - Each heartbeat announces the deadline of the next. The interval grows with the number of online devices, so an
 *     idle group costs each device the same, whatever its size.
 *   - In a silent group, the interval backs off to a minute. A link that ends still shows at once.
 *   - A device whose heartbeat is overdue is asked for one, and is offline only if it does not answer. So a hidden
 *     browser tab stays online even if its timers are throttled, since messages still wake it.
 */
import type { PeerId } from '../../../base/ids.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';

/** The heartbeat interval, in ms, in a small group. */
const HEARTBEAT_MS = 10_000;
/** After this long without messages a group is silent, and its heartbeats back off to this interval (our choice). */
const SILENT_MS = 60_000;
/** The interval of a group's tick, which checks whether a heartbeat is due, in ms. */
export const TICK_MS: number = HEARTBEAT_MS / 2;
/** The mean gap between the heartbeats of all devices of a large group, in ms (our choice: 10 KB a minute). */
const APART_MS = 2_000;
/** The longest interval that a heartbeat may announce, in ms: 256 devices need 8.5 minutes. */
const MAX_NEXT_MS = 600_000;
/** The allowance for timers that fire late on a busy machine, in ms (our choice). */
const JITTER_MS = 1_000;
/** The grace period after a heartbeat's deadline, in ms. */
const LATE_MS: number = 2 * JITTER_MS;
/** The time that a probed device has to answer, in ms: a little less than one tick. */
export const ANSWER_MS = 4_500;
/** The most probes in a heartbeat. If more devices are late, this one was away, and asks a neighbour instead. */
const MAX_ASKED = 4;
/** The most devices that are tracked: more than a group has. */
const MAX_DEVICES = 1_024;

/** The scheduling fields of this device's next heartbeat. */
export interface HeartbeatPlan {
  /** The following heartbeat comes within this time, in ms. */
  readonly nextMs: number;
  /** Late devices to probe. Each answers with a heartbeat. */
  readonly asks: readonly PeerId[];
  /** True if this device does not know which devices are online. */
  readonly isNew: boolean;
  /**
   * True if the heartbeat is sent only because it is due. A device that misses it probes, so it needs no second path.
   * An answer does.
   */
  readonly isRoutine?: boolean;
  /** Present while all pages of this device are hidden. */
  readonly isPageHidden?: true;
}

interface LastHeartbeat {
  atMs: number;
  readonly status: unknown;
  readonly isPageHidden: boolean;
  /** The announced interval, in ms. */
  readonly nextMs: number;
  /** The time from which the device's next heartbeat is overdue, in ms. */
  lateMs: number;
  /** When any member probed the device, in ms. */
  askedMs: number | undefined;
}

export class FailureDetector {
  readonly #our: PeerId;
  /** The last heartbeat of each other device. */
  readonly #heartbeats = new Map<PeerId, LastHeartbeat>();
  /** When this device sent its last heartbeat, and the interval that it announced, in ms. */
  #sentMs: number | undefined;
  #nextMs: number = HEARTBEAT_MS;
  /** The next heartbeat answers a probe, or tells of a change of visibility. */
  #hasNews = false;
  #isPageHidden = false;
  #wasRoutine = false;
  #activeMs = -Infinity;
  /** The latest time that a caller gave. */
  #nowMs = -Infinity;

  constructor(our: PeerId) {
    this.#our = our;
  }

  /** Notes a device's heartbeat. @returns whether this device must answer with a heartbeat */
  receive(device: PeerId, data: unknown, nowMs: number): boolean {
    this.came(device, data, nowMs);
    const { asks } = fieldsOf(data);
    if (!Array.isArray(asks)) return false;
    const asked = asks.slice(0, MAX_ASKED) as readonly PeerId[];
    this.#ask(asked, nowMs);
    const isAnswered = !this.#wasRoutine && this.#sentMs !== undefined && Math.abs(nowMs - this.#sentMs) < JITTER_MS;
    const mustAnswer = asked.includes(this.#our) && !isAnswered;
    this.#hasNews ||= mustAnswer;
    return mustAnswer;
  }

  /** Notes a device as online, by a heartbeat that it sent or that a neighbour has forwarded. */
  came(device: PeerId, data: unknown, nowMs: number): LastHeartbeat {
    this.#followClock(nowMs);
    const { status = null, nextMs, hidden } = fieldsOf(data);
    const isPlanned = typeof nextMs === 'number' && nextMs >= HEARTBEAT_MS && nextMs <= MAX_NEXT_MS;
    const heartbeat: LastHeartbeat = {
      atMs: nowMs,
      status,
      isPageHidden: hidden === true,
      nextMs: isPlanned ? nextMs : HEARTBEAT_MS,
      lateMs: nowMs + (isPlanned ? nextMs : HEARTBEAT_MS) + LATE_MS,
      askedMs: undefined,
    };
    this.#heartbeats.delete(device);
    if (device !== this.#our) this.#heartbeats.set(device, heartbeat);
    keepNewest(this.#heartbeats, MAX_DEVICES);
    return heartbeat;
  }

  /** Notes a new neighbour as online. Its `hello` has a status, but tells neither its interval nor its visibility. */
  met(device: PeerId, status: unknown, nowMs: number): void {
    const last = this.#heartbeats.get(device);
    this.came(device, { status, nextMs: last?.nextMs ?? HEARTBEAT_MS, hidden: last?.isPageHidden }, nowMs);
  }

  /** Notes that the link to a device has ended. It may still be online, so the next heartbeat probes it. */
  lost(device: PeerId, nowMs: number): void {
    this.#followClock(nowMs);
    const heartbeat = this.#heartbeats.get(device);
    if (heartbeat !== undefined) heartbeat.lateMs = Math.min(heartbeat.lateMs, nowMs);
  }

  /** Notes that this device has lost its last link. All others go offline unless a heartbeat of theirs arrives soon. */
  alone(nowMs: number): void {
    this.#followClock(nowMs);
    this.#ask([...this.#heartbeats.keys()], nowMs);
  }

  left(device: PeerId): void {
    this.#heartbeats.delete(device);
  }

  /** Notes a message of the group, own or not, which ends its silence. */
  active(nowMs: number): void {
    this.#followClock(nowMs);
    this.#activeMs = nowMs;
  }

  /** Notes whether all pages of this device are hidden. @returns whether that has changed */
  setPageHidden(isHidden: boolean): boolean {
    if (isHidden === this.#isPageHidden) return false;
    this.#isPageHidden = isHidden;
    this.#hasNews = true;
    return true;
  }

  /** Whether this device's next heartbeat is due. */
  isDue(nowMs: number): boolean {
    this.#followClock(nowMs);
    if (this.#sentMs === undefined || this.#late(nowMs).length > 0) return true;
    return nowMs + TICK_MS > this.#sentMs + Math.min(this.#nextMs, this.#intervalMs(nowMs)) + JITTER_MS;
  }

  /** Plans this device's next heartbeat. @param isNew true if it has yet to learn which devices are online */
  next(isNew: boolean, nowMs: number): HeartbeatPlan {
    this.#followClock(nowMs);
    if (isNew) this.#activeMs = nowMs;
    const late = this.#late(nowMs);
    this.#ask(late, nowMs);
    const wasAway = late.length > MAX_ASKED;
    // After a change the interval starts short, and then doubles, since some members may have missed the change.
    const sinceMs = isNew || this.#sentMs === undefined ? 0 : nowMs - this.#sentMs;
    this.#nextMs = Math.max(HEARTBEAT_MS, Math.min(2 * sinceMs, this.#intervalMs(nowMs)));
    this.#sentMs = nowMs;
    this.#wasRoutine = sinceMs >= TICK_MS && late.length === 0 && !this.#hasNews;
    this.#hasNews = false;
    return {
      nextMs: this.#nextMs,
      asks: wasAway ? [] : late,
      isNew: isNew || wasAway,
      isRoutine: this.#wasRoutine,
      ...(this.#isPageHidden && { isPageHidden: true }),
    };
  }

  isOnline(device: PeerId, nowMs: number): boolean {
    this.#followClock(nowMs);
    const heartbeat = this.#heartbeats.get(device);
    if (heartbeat === undefined) return false;
    return heartbeat.askedMs === undefined || nowMs < heartbeat.askedMs + ANSWER_MS;
  }

  /** Whether a device is online, and has not said that its pages are hidden. */
  isWatching(device: PeerId, nowMs: number): boolean {
    return this.isOnline(device, nowMs) && this.#heartbeats.get(device)?.isPageHidden === false;
  }

  /** The latest status among a person's devices. `undefined` if all of them are offline. */
  statusOf(devices: readonly PeerId[], nowMs: number): { readonly status: unknown } | undefined {
    const heartbeats = devices
      .filter((device) => this.isOnline(device, nowMs))
      .map((device) => this.#heartbeats.get(device)!);
    return heartbeats.sort((a, b) => a.atMs - b.atMs).at(-1);
  }

  /** The longest heartbeat interval, in ms. It grows with silence and with the online devices. */
  #intervalMs(nowMs: number): number {
    const online = [...this.#heartbeats.keys()].filter((device) => this.isOnline(device, nowMs));
    return Math.max(nowMs - this.#activeMs < SILENT_MS ? HEARTBEAT_MS : SILENT_MS, APART_MS * (online.length + 1));
  }

  #ask(devices: readonly PeerId[], nowMs: number): void {
    for (const device of devices) {
      const heartbeat = this.#heartbeats.get(device);
      if (heartbeat !== undefined) heartbeat.askedMs ??= nowMs;
    }
  }

  /** The devices whose heartbeat is overdue, and that no member has probed yet. */
  #late(nowMs: number): readonly PeerId[] {
    return [...this.#heartbeats].flatMap(([device, { lateMs, askedMs }]) =>
      askedMs === undefined && nowMs >= lateMs ? [device] : [],
    );
  }

  /** When the wall clock is set back, all stored times move with it. Otherwise no timeout would end for as long. */
  #followClock(nowMs: number): void {
    const backMs = this.#nowMs - nowMs;
    this.#nowMs = nowMs;
    if (backMs <= 0) return;
    // After a jump the elapsed time is unknown, so a heartbeat is due at once, and all devices count as late.
    const isJump = backMs > JITTER_MS;
    this.#activeMs -= backMs;
    this.#sentMs = isJump || this.#sentMs === undefined ? undefined : this.#sentMs - backMs;
    for (const heartbeat of this.#heartbeats.values()) {
      heartbeat.atMs -= backMs;
      heartbeat.lateMs = isJump ? nowMs : heartbeat.lateMs - backMs;
      if (heartbeat.askedMs !== undefined) heartbeat.askedMs -= backMs;
    }
  }
}

/** The fields of a heartbeat's data. They come from a member, and are not validated. */
export function fieldsOf(data: unknown): Readonly<Record<string, unknown>> {
  return (data ?? {}) as Readonly<Record<string, unknown>>;
}

/** Whether a heartbeat says that its sender has just come online, after a restart or after losing all its links. */
export function isArrival(data: unknown): boolean {
  return typeof data === 'object' && data !== null && 'teller' in data;
}
