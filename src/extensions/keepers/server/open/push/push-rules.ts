/** Decides when a device gets a push. Each rule returns its argument if nothing changes. Sans-I/O. */
import type { PeerId } from '../../../../../base/ids.ts';
import { backoff } from '../../../../../base/util/backoff.ts';
import { MUTED_ID_DIGITS, VISIBLE_MS, type PushRegistration, type PushTarget } from '../../../push-wire.ts';
import { DAY_MS } from '../../store-rules.ts';
import type { PushResult } from './push-sender.ts';

/** Ids joined by commas, since each ring parses the record. A record that release 0.8 saved has arrays. */
type MutedIds = string | readonly string[];

export interface Registered {
  readonly blocked: MutedIds;
  readonly unheard: MutedIds;
  readonly target: PushTarget;
  readonly service: string;
  /** The day since 1970 on which the device last registered. */
  readonly day: number;
  readonly isGone: boolean;
  /** Any number of requests make one push. */
  readonly isDue: boolean;
  readonly visibleUntilMs: number;
  /** The end of the pause after a push, of a back-off, or of an instance's claim. */
  readonly fromMs: number;
  /** No visit brings the next request before this time. Absent in a record that release 0.8 saved. */
  readonly floorMs?: number;
  /** The pushes that a service has taken since the last visit, and the attempts at the next one. */
  readonly sent: number;
  readonly attempts: number;
}

/** The pause after a push. It doubles until the next visit, up to a day (our choice). */
export const PAUSE_MS = 600_000;
/** After this, an attempt whose instance has died is repeated. It exceeds the sender's timeout. */
export const CLAIM_MS = 15_000;
/** Without `Retry-After`, the attempts span a day (our choice). Google advises a first wait of ten seconds. */
export const MAX_ATTEMPTS = 33;
const FIRST_RETRY_MS = 10_000;
const MAX_RETRY_MS = 3_600_000;
/** The least time between two requests for one device (our choice). */
const FLOOR_MS = 1_000;
/** A registration may mute this many devices even beyond the store's size (our choice: under 1 KiB). */
const ALWAYS_MUTED = 64;

export function dueMsOf(one: Registered | undefined): number {
  return one?.isDue === true ? Math.ceil(Math.max(one.fromMs, one.visibleUntilMs)) : Infinity;
}

/** A hidden page that reconnects is no visit, and so ends no pause. */
export function registered(
  was: Registered | undefined,
  { isVisible, hasSeen, ...given }: PushRegistration,
  service: string,
  nowMs: number,
): Registered {
  const same = was?.target.endpoint === given.target.endpoint ? was : undefined;
  const unseen = hasSeen ? undefined : same;
  const { fromMs = 0, attempts = 0, sent = 0, isDue = false } = unseen ?? {};
  const floorMs = Math.min(was?.floorMs ?? 0, nowMs + FLOOR_MS);
  return {
    target: given.target,
    blocked: given.blocked.join(),
    unheard: given.unheard.join(),
    service,
    day: Math.floor(nowMs / DAY_MS),
    isGone: same?.isGone === true,
    isDue,
    visibleUntilMs: isVisible ? nowMs + VISIBLE_MS : 0,
    fromMs: Math.max(floorMs, isVisible && attempts === 0 ? 0 : fromMs),
    floorMs,
    sent: isVisible ? 0 : sent,
    attempts,
  };
}

/** The outcome of a registration that does not fit. A new block holds in any case, if need be by ending all pushes. */
export function withoutRoom(was: Registered | undefined, next: Registered): Registered | undefined {
  if (was === undefined) return undefined;
  const isShort = idsIn(next.blocked).length + idsIn(next.unheard).length <= ALWAYS_MUTED;
  if (isShort && next.target.endpoint === was.target.endpoint) return next;
  const blocked = new Set(idsIn(was.blocked));
  return idsIn(next.blocked).every((id) => blocked.has(id)) ? was : undefined;
}

export function rung(was: Registered | undefined, by: PeerId, isRumor: boolean, nowMs: number): Registered | undefined {
  if (was === undefined || was.isDue || was.isGone) return was;
  const id = by.slice(0, MUTED_ID_DIGITS);
  if (was.blocked.includes(id) || (isRumor && was.unheard.includes(id))) return was;
  return { ...was, isDue: true, fromMs: Math.max(was.fromMs, Math.floor(nowMs)) };
}

export function claimed(was: Registered | undefined, nowMs: number): Registered | undefined {
  if (was === undefined || dueMsOf(was) > nowMs) return was;
  return { ...was, fromMs: nowMs + CLAIM_MS, floorMs: nowMs + FLOOR_MS, attempts: was.attempts + 1 };
}

/** A visit, a new subscription or another instance's claim makes the result void. */
export function answered(
  was: Registered | undefined,
  claim: Registered,
  { outcome, retryMs = 0 }: PushResult,
  nowMs: number,
): Registered | undefined {
  if (was?.fromMs !== claim.fromMs || was.attempts !== claim.attempts) return was;
  if (outcome === 'busy' && was.attempts < MAX_ATTEMPTS) {
    const waitMs = Math.max(Math.min(retryMs, DAY_MS), backoff(FIRST_RETRY_MS, was.attempts - 1, MAX_RETRY_MS));
    return { ...was, fromMs: nowMs + waitMs };
  }
  const fromMs = nowMs + backoff(PAUSE_MS, was.sent, DAY_MS);
  const sent = outcome === 'sent' ? was.sent + 1 : was.sent;
  return { ...was, isDue: false, isGone: outcome === 'gone', fromMs, sent, attempts: 0 };
}

function idsIn(ids: MutedIds): readonly string[] {
  return ids.length === 0 ? [] : String(ids).split(',');
}
