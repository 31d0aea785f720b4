/**
 * Which members are online, by the signs of life that their devices send, and when the next one of ours is due. Pure.
 *
 *   - Each sign says how soon the next one comes. The more devices are online, the longer that takes, so a silent group
 *     costs each device the same, whatever its size. Members of the first version expect one every 10 s. While one of
 *     them is online, everybody keeps to that.
 *   - A device that is late is asked whether it is there. Only if it does not answer is it offline. So the browser may
 *     slow down the timers of a hidden tab: messages still wake it.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';

/** How often a device says that it is there, in ms, in a small group and among members of the first version. */
const HEARTBEAT_MS = 10_000;
/** How often to look whether a sign is due, in ms. */
export const TICK_MS: number = HEARTBEAT_MS / 2;
/** Without a sign for this long, a device with the first version counts as offline, in ms: two may get lost. */
const LEGACY_ALIVE_MS: number = 2.5 * HEARTBEAT_MS;
/** In a large group, signs come about this far apart, from all devices together, in ms (our choice: 10 KB a minute). */
const APART_MS = 2_000;
/** Nobody may count as online for longer without a sign, in ms: 256 devices take 8.5 minutes. */
const MAX_NEXT_MS = 600_000;
/** How late timers are on a busy machine, in ms (our choice). */
const JITTER_MS = 1_000;
/** A sign may be this late, in ms. */
const LATE_MS: number = 2 * JITTER_MS;
/** A device that was asked has so long to answer, in ms: a little less than two ticks are apart. */
export const ANSWER_MS = 4_500;
/** If more are late at once, it was us who were away, and a neighbour knows more than they. */
const MAX_ASKED = 4;
/** A newcomer with the first version gets an answer from everybody if there are no more devices (our choice). */
const MAX_ANSWERS = 8;
/** Devices that we remember: more than a group has. */
const MAX_DEVICES = 1_024;

/** What a sign says besides the status. */
export interface HeartbeatPlan {
  /** The next one comes within this time, in ms. */
  readonly nextMs: number;
  /** Devices that are late. Each answers with a sign. */
  readonly asks: readonly PeerId[];
  /** We do not know who is there. */
  readonly isNew: boolean;
  /**
   * It is sent only because it is due. A device that misses it asks, so it needs no second path. An answer does, and
   * so does every heartbeat while a member with group protocol v1 is online, who never asks.
   */
  readonly isRoutine?: boolean;
}

interface LastHeartbeat {
  atMs: number;
  readonly status: unknown;
  /** `undefined` if the device does not say: it has the first version. */
  readonly nextMs: number | undefined;
  /** From then on it is late. */
  lateMs: number;
  /** When somebody asked whether it is there. */
  askedMs: number | undefined;
}

export class Presence {
  readonly #our: PeerId;
  /** Of the others. */
  readonly #heartbeats = new Map<PeerId, LastHeartbeat>();
  /** When we gave the last sign, and within what time the next one has to follow. */
  #sentMs: number | undefined;
  #nextMs: number = HEARTBEAT_MS;
  /** A device has asked for our next heartbeat. */
  #isAsked = false;
  #wasRoutine = false;
  /** The latest time that a caller gave. */
  #nowMs = -Infinity;

  constructor(our: PeerId) {
    this.#our = our;
  }

  /**
   * A device gives a sign of life.
   * @returns whether to answer with one of ours
   */
  receive(device: PeerId, data: unknown, nowMs: number): boolean {
    const wasAway = !this.isOnline(device, nowMs);
    const { nextMs } = this.came(device, data, nowMs);
    // Nobody tells a newcomer with the first version who else is there.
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

  /** A device is there, as it says itself, or somebody who has its last sign. */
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

  /** A new neighbour shows this, and does not say when its next sign comes. */
  met(device: PeerId, status: unknown, nowMs: number): void {
    this.came(device, { status, nextMs: this.#heartbeats.get(device)?.nextMs ?? HEARTBEAT_MS }, nowMs);
  }

  /** The link to a device has ended. Perhaps it is still there, so the next sign asks for it. */
  lost(device: PeerId, nowMs: number): void {
    this.#followClock(nowMs);
    const heartbeat = this.#heartbeats.get(device);
    if (heartbeat !== undefined) heartbeat.lateMs = Math.min(heartbeat.lateMs, nowMs);
  }

  /** We have no link any more. Those whom we do not hear again soon are offline for us. */
  alone(nowMs: number): void {
    this.#followClock(nowMs);
    this.#ask([...this.#heartbeats.keys()], nowMs);
  }

  left(device: PeerId): void {
    this.#heartbeats.delete(device);
  }

  /** Whether it is time for our next sign. */
  isDue(nowMs: number): boolean {
    this.#followClock(nowMs);
    if (this.#sentMs === undefined || this.#late(nowMs).length > 0) return true;
    return nowMs + TICK_MS > this.#sentMs + Math.min(this.#nextMs, this.#intervalMs(nowMs)) + JITTER_MS;
  }

  /** Begins our next sign. @param isNew whether we have yet to learn who is there */
  next(isNew: boolean, nowMs: number): HeartbeatPlan {
    this.#followClock(nowMs);
    const late = this.#late(nowMs);
    this.#ask(late, nowMs);
    const wasAway = late.length > MAX_ASKED;
    // Whatever is new is said again soon, and then less and less often: some may have missed it.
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

  /** Whether a device with the first version is there. It forgets what it does not hear again and again. */
  hasLegacy(nowMs: number): boolean {
    return [...this.#heartbeats].some(([device, { nextMs }]) => nextMs === undefined && this.isOnline(device, nowMs));
  }

  /** The last status of somebody with these devices; `undefined` if all of them are offline. */
  statusOf(devices: readonly PeerId[], nowMs: number): { readonly status: unknown } | undefined {
    const heartbeats = devices
      .filter((device) => this.isOnline(device, nowMs))
      .map((device) => this.#heartbeats.get(device)!);
    return heartbeats.sort((a, b) => a.atMs - b.atMs).at(-1);
  }

  /** How long we may be silent, in ms. */
  #intervalMs(nowMs: number): number {
    if (this.hasLegacy(nowMs)) return HEARTBEAT_MS;
    const online = [...this.#heartbeats.keys()].filter((device) => this.isOnline(device, nowMs));
    return Math.max(HEARTBEAT_MS, APART_MS * (online.length + 1));
  }

  #ask(devices: readonly PeerId[], nowMs: number): void {
    for (const device of devices) {
      const heartbeat = this.#heartbeats.get(device);
      if (heartbeat !== undefined) heartbeat.askedMs ??= nowMs;
    }
  }

  /** Devices that should have given a sign, and were not asked yet. */
  #late(nowMs: number): readonly PeerId[] {
    return [...this.#heartbeats].flatMap(([device, { nextMs, lateMs, askedMs }]) =>
      nextMs !== undefined && askedMs === undefined && nowMs >= lateMs ? [device] : [],
    );
  }

  /** When the wall clock is set back, all stored times move with it. Otherwise no timeout would end for as long. */
  #followClock(nowMs: number): void {
    const backMs = this.#nowMs - nowMs;
    this.#nowMs = nowMs;
    if (backMs <= 0) return;
    // Nobody knows how much time has passed, so a sign is due, and it asks for all.
    const isJump = backMs > JITTER_MS;
    this.#sentMs = isJump || this.#sentMs === undefined ? undefined : this.#sentMs - backMs;
    for (const heartbeat of this.#heartbeats.values()) {
      heartbeat.atMs -= backMs;
      heartbeat.lateMs = isJump ? nowMs : heartbeat.lateMs - backMs;
      if (heartbeat.askedMs !== undefined) heartbeat.askedMs -= backMs;
    }
  }
}

/** What a sign of life says. A member may have said anything. */
export function fieldsOf(data: unknown): Readonly<Record<string, unknown>> {
  return (data ?? {}) as Readonly<Record<string, unknown>>;
}

/** Whether a sign of life is the first one after a time alone. */
export function isArrival(data: unknown): boolean {
  return typeof data === 'object' && data !== null && 'teller' in data;
}
