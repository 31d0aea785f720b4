/** The pokes by which objects catch up. docs/protocol/topics.md specifies them. */
import { isBytes } from '../../../base/util/is-bytes.ts';
import { isMark } from '../../../marks/name-validation.ts';
import { SEGMENT_CALLS } from './segments.ts';

/** From a subscriber: where its last catch-up ended. */
export const RESUME = 'gossip-resume';
/** To a subscriber: `null` before the pages of a long log, and a {@link Position} after the last page of any log. */
export const CURSOR = 'gossip-cursor';
/** To a subscriber that takes them: a {@link Page} of calls, in place of their Offers. */
export const PAGE = 'gossip-page';
/** The refusal of a first page while another sender has the turn. */
export const BUSY = 'busy';

const MAX_CURSOR_LENGTH = 512;

/** The sender's own calls that a subscriber acknowledges without logging them, since it has no room for strangers. */
export type LeftOut = 'all' | 'unsigned';

export interface Position {
  /** The subscriber's random name for its subscription. A poke can outlive the link for which it was meant. */
  readonly round: number;
  /** Opaque to the subscriber. Empty for none. */
  readonly cursor: string;
  /** From a subscriber that takes whole pages. */
  readonly pages?: boolean;
  readonly leftOut?: LeftOut;
}

export interface Page {
  readonly round: number;
  /** Page 0 has no calls. It asks whether the subscriber wants the others. */
  readonly number: number;
  /** The least number of calls in later pages. */
  readonly left: number;
  readonly calls: readonly (readonly [method: string, payload: Uint8Array, hops: number])[];
  /** Covers no more than the pages up to this one. */
  readonly cursor?: string;
}

export function isPosition(data: unknown): data is Position {
  const { round, cursor } = (data ?? {}) as Partial<Position>;
  return Number.isSafeInteger(round) && typeof cursor === 'string' && cursor.length <= MAX_CURSOR_LENGTH;
}

export function isPage(data: unknown): data is Page {
  const { round, number, left, calls, cursor = '' } = (data ?? {}) as Partial<Page>;
  const isCall = (one: unknown): boolean => Array.isArray(one) && isMark(one[0]) && isBytes(one[1]) && isCount(one[2]);
  if (!isPosition({ round, cursor }) || !isCount(number) || !isCount(left) || !Array.isArray(calls)) return false;
  return calls.length <= (number === 0 ? 0 : SEGMENT_CALLS) && calls.every(isCall);
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
