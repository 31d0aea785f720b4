/**
 * A heartbeat failure detector: decides which devices are online, and when this device's next heartbeat is due
 * (docs/protocol/ephemeral.md). Sans-I/O.
 *
 *   - Each heartbeat announces the deadline of the next. The interval grows with the number of online devices, so an
 *     idle group costs each device the same, whatever its size. Release 8aa7245 expects a heartbeat every 10 s, and
 *     while such a device is online, all keep to that.
 *   - In a silent group, the interval backs off to a minute. A link that ends still shows at once.
 *   - A device whose heartbeat is overdue is asked for one, and is offline only if it does not answer. So a hidden
 *     browser tab stays online even if its timers are throttled, since messages still wake it.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';

/**
 * The shortest interval between a device's heartbeats, in ms. Large groups use a longer one, except while a device that
 * runs the old release 8aa7245 is online, since that release expects this fixed interval.
 */
const HEARTBEAT_MS = 10_000;
/** After this long without messages a group is silent, and its heartbeats back off to this interval (our choice). */
const SILENT_MS = 60_000;
/** The interval of a group's tick, which checks whether a heartbeat is due, in ms. */
export const TICK_MS: number = HEARTBEAT_MS / 2;
/** A device of release 8aa7245 is offline after this long without a heartbeat, in ms: two may get lost. */
const LEGACY_ALIVE_MS: number = 2.5 * HEARTBEAT_MS;
/**
 * In a large group, each device's heartbeat interval is this many ms times the number of online devices (our choice).
 * So the whole group sends one heartbeat every 2 s on average, about 10 KB a minute, whatever its size.
 */
const APART_MS = 2_000;
/**
 * The longest time until its next heartbeat that a device may announce, in ms. The interval grows with the number of
 * online devices, and is 8.5 minutes in a full group of 256.
 */
const MAX_NEXT_MS = 600_000;
/** The allowance for timers that fire late on a busy machine, in ms (our choice). */
const JITTER_MS = 1_000;
/**
 * Each heartbeat announces when its sender's next one is due. This is how long after that time the next heartbeat may
 * still arrive before it counts as overdue, in ms.
 */
const LATE_MS: number = 2 * JITTER_MS;
/**
 * A member whose heartbeat is overdue is asked to send one. This is the time that it has to answer before it counts as
 * offline, in ms: a little less than one tick.
 */
export const ANSWER_MS = 4_500;
/**
 * A heartbeat can name devices whose own heartbeats are overdue, to ask them for one. This is the most that it names.
 * If more are overdue, this device itself was probably offline, and asks one neighbour for their last heartbeats
 * instead.
 */
const MAX_ASKED = 4;
/**
 * When a device of release 8aa7245 comes online, every other device answers it with a heartbeat, but only in groups
 * with up to this many devices (our choice).
 */
const MAX_ANSWERS = 8;
/** The most devices that are tracked: more than a group has. */
const MAX_DEVICES = 1_024;

/**
 * The failure detector's decisions about this device's next heartbeat: the deadline that it announces for the heartbeat
 * after it, the overdue devices that it asks to answer, and whether it has to be flooded.
 */
export interface HeartbeatPlan {
  /**
   * The time within which this device promises to send its following heartbeat, in ms. The heartbeat that is being
   * planned carries this value, so that other members know when the following one is overdue.
   */
  readonly nextMs: number;
  /**
   * The devices whose heartbeats are overdue. This device lists them in its next heartbeat, and each of them that is
   * still online replies with a heartbeat of its own.
   */
  readonly asks: readonly PeerId[];
  /**
   * True if this device has yet to learn which devices are online: it has just come online, or so many heartbeats are
   * overdue that it was probably offline itself.
   */
  readonly isNew: boolean;
  /**
   * True if the heartbeat is sent only because it is due. Losing such a heartbeat is harmless, since a device that
   * misses it asks the sender for another. So it may be sent to neighbours only, without being forwarded. False for the
   * answer to such a request, and while a device of release 8aa7245 is online, which never asks.
   */
  readonly isRoutine?: boolean;
}

interface LastHeartbeat {
  atMs: number;
  readonly status: unknown;
  /**
   * The time until the device's next heartbeat, in ms, as announced in its last heartbeat. `undefined` if the device
   * runs release 8aa7245, whose heartbeats do not announce it.
   */
  readonly nextMs: number | undefined;
  /** The time from which the device's next heartbeat is overdue, in ms. */
  lateMs: number;
  /**
   * When any member first asked the device to send its overdue heartbeat, in ms. `undefined` if none has asked since
   * the device's last heartbeat.
   */
  askedMs: number | undefined;
}

export class FailureDetector {
  readonly #our: PeerId;
  /** The last heartbeat of each other device. */
  readonly #heartbeats = new Map<PeerId, LastHeartbeat>();
  /**
   * When this device sent its last heartbeat, in ms. Each heartbeat tells the other members how soon to expect the
   * following one, and the next field, `#nextMs`, holds the interval that the last heartbeat stated.
   */
  #sentMs: number | undefined;
  #nextMs: number = HEARTBEAT_MS;
  /**
   * True if a member has asked this device for a heartbeat, because the regular one did not reach it in time, and this
   * device has not sent one since.
   */
  #isAsked = false;
  #wasRoutine = false;
  #activeMs = -Infinity;
  /**
   * The wall-clock time that was last passed to this detector, in ms. An earlier time shows that the clock was set
   * back.
   */
  #nowMs = -Infinity;

  constructor(our: PeerId) {
    this.#our = our;
  }

  /** Notes a device's heartbeat. @returns whether this device must answer with a heartbeat */
  receive(device: PeerId, data: unknown, nowMs: number): boolean {
    const wasAway = !this.isOnline(device, nowMs);
    const { nextMs } = this.came(device, data, nowMs);
    // A device of release 8aa7245 cannot ask a neighbour who else is online. So when such a device comes online in a
    // small group, every other device answers its first heartbeat with a heartbeat, to show that it is online, too.
    const isWaiting = wasAway && nextMs === undefined && this.#heartbeats.size <= MAX_ANSWERS;
    const { asks } = fieldsOf(data);
    if (!Array.isArray(asks)) return isWaiting;
    const asked = asks.slice(0, MAX_ASKED) as readonly PeerId[];
    this.#ask(asked, nowMs);
    const isAnswered = !this.#wasRoutine && this.#sentMs !== undefined && Math.abs(nowMs - this.#sentMs) < JITTER_MS;
    const mustAnswer = asked.includes(this.#our) && !isAnswered;
    this.#isAsked ||= mustAnswer;
    return isWaiting || mustAnswer;
  }

  /** Notes a device as online, by a heartbeat that it sent or that a neighbour has forwarded. */
  came(device: PeerId, data: unknown, nowMs: number): LastHeartbeat {
    this.#followClock(nowMs);
    const { status = null, nextMs } = fieldsOf(data);
    const isPlanned = typeof nextMs === 'number' && nextMs >= HEARTBEAT_MS && nextMs <= MAX_NEXT_MS;
    const heartbeat: LastHeartbeat = {
      atMs: nowMs,
      status,
      nextMs: isPlanned ? nextMs : undefined,
      lateMs: nowMs + (isPlanned ? nextMs : HEARTBEAT_MS) + LATE_MS,
      askedMs: undefined,
    };
    this.#heartbeats.delete(device);
    if (device !== this.#our) this.#heartbeats.set(device, heartbeat);
    keepNewest(this.#heartbeats, MAX_DEVICES);
    return heartbeat;
  }

  /**
   * Notes a new neighbour as online. Its anti-entropy `hello` stands in for a heartbeat: it has the user's status,
   * though it does not say when the next heartbeat is due.
   */
  met(device: PeerId, status: unknown, nowMs: number): void {
    this.came(device, { status, nextMs: this.#heartbeats.get(device)?.nextMs ?? HEARTBEAT_MS }, nowMs);
  }

  /**
   * Notes that the link to a device has ended. It may still be online, so this device's next heartbeat asks it to
   * answer with a heartbeat of its own.
   */
  lost(device: PeerId, nowMs: number): void {
    this.#followClock(nowMs);
    const heartbeat = this.#heartbeats.get(device);
    if (heartbeat !== undefined) heartbeat.lateMs = Math.min(heartbeat.lateMs, nowMs);
  }

  /**
   * Call this when this device has lost its last link to another member of the group. Each other device is then
   * considered offline after a short timeout, unless a new heartbeat arrives from it first.
   */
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

  /** Whether this device's next heartbeat is due. */
  isDue(nowMs: number): boolean {
    this.#followClock(nowMs);
    if (this.#sentMs === undefined || this.#late(nowMs).length > 0) return true;
    return nowMs + TICK_MS > this.#sentMs + Math.min(this.#nextMs, this.#intervalMs(nowMs)) + JITTER_MS;
  }

  /**
   * Decides what this device's next heartbeat says, and records that heartbeat as sent.
   * @param isNew true if this device has just come online, and has yet to learn which other devices are online
   */
  next(isNew: boolean, nowMs: number): HeartbeatPlan {
    this.#followClock(nowMs);
    if (isNew) this.#activeMs = nowMs;
    const late = this.#late(nowMs);
    this.#ask(late, nowMs);
    const wasAway = late.length > MAX_ASKED;
    // After this device has come online or changed its status, the heartbeat interval starts short and then doubles,
    // since members may have missed the heartbeat that announced it.
    const sinceMs = isNew || this.#sentMs === undefined ? 0 : nowMs - this.#sentMs;
    this.#nextMs = Math.max(HEARTBEAT_MS, Math.min(2 * sinceMs, this.#intervalMs(nowMs)));
    this.#sentMs = nowMs;
    this.#wasRoutine = sinceMs >= TICK_MS && late.length === 0 && !this.#isAsked && !this.hasLegacy(nowMs);
    this.#isAsked = false;
    return { nextMs: this.#nextMs, asks: wasAway ? [] : late, isNew: isNew || wasAway, isRoutine: this.#wasRoutine };
  }

  isOnline(device: PeerId, nowMs: number): boolean {
    this.#followClock(nowMs);
    const heartbeat = this.#heartbeats.get(device);
    if (heartbeat === undefined) return false;
    if (heartbeat.nextMs === undefined) return nowMs < heartbeat.atMs + LEGACY_ALIVE_MS;
    return heartbeat.askedMs === undefined || nowMs < heartbeat.askedMs + ANSWER_MS;
  }

  /**
   * Whether any online device in the group runs release 8aa7245. That release expires a member's ephemeral state, such
   * as a cursor position, unless the member resends it periodically.
   */
  hasLegacy(nowMs: number): boolean {
    return [...this.#heartbeats].some(([device, { nextMs }]) => nextMs === undefined && this.isOnline(device, nowMs));
  }

  /**
   * A person's status (the value of `group.show`), from the latest heartbeat of any of their online devices.
   * `undefined` if all of them are offline.
   */
  statusOf(devices: readonly PeerId[], nowMs: number): { readonly status: unknown } | undefined {
    const heartbeats = devices
      .filter((device) => this.isOnline(device, nowMs))
      .map((device) => this.#heartbeats.get(device)!);
    return heartbeats.sort((a, b) => a.atMs - b.atMs).at(-1);
  }

  /**
   * The longest interval between this device's heartbeats, in ms. It grows with silence and with the number of online
   * devices, unless one of them runs release 8aa7245, which expects a fixed interval.
   */
  #intervalMs(nowMs: number): number {
    if (this.hasLegacy(nowMs)) return HEARTBEAT_MS;
    const online = [...this.#heartbeats.keys()].filter((device) => this.isOnline(device, nowMs));
    return Math.max(nowMs - this.#activeMs < SILENT_MS ? HEARTBEAT_MS : SILENT_MS, APART_MS * (online.length + 1));
  }

  #ask(devices: readonly PeerId[], nowMs: number): void {
    for (const device of devices) {
      const heartbeat = this.#heartbeats.get(device);
      if (heartbeat !== undefined) heartbeat.askedMs ??= nowMs;
    }
  }

  /**
   * The devices whose heartbeat is overdue, and that no member of the group has prompted for it yet. A device is
   * considered offline only after it has been asked for its overdue heartbeat and has not answered in time.
   */
  #late(nowMs: number): readonly PeerId[] {
    return [...this.#heartbeats].flatMap(([device, { nextMs, lateMs, askedMs }]) =>
      nextMs !== undefined && askedMs === undefined && nowMs >= lateMs ? [device] : [],
    );
  }

  /**
   * When the wall clock is set back, all stored times move with it. Otherwise every timeout would be extended by the
   * size of the step.
   */
  #followClock(nowMs: number): void {
    const backMs = this.#nowMs - nowMs;
    this.#nowMs = nowMs;
    if (backMs <= 0) return;
    // If the clock was set back by more than timer jitter can explain, the elapsed time is unknown. Then this device
    // sends a heartbeat at once, and treats the heartbeat of every other device as overdue.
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
