/** The two pokes by which objects catch up. docs/protocol/topics.md specifies them. */

/** From a subscriber: where its last catch-up ended. */
export const RESUME = 'gossip-resume';
/** To a subscriber: `null` before the pages of a long log, and a {@link Position} after the last page of any log. */
export const CURSOR = 'gossip-cursor';

const MAX_CURSOR_LENGTH = 512;

export interface Position {
  /** The subscriber's random name for its subscription. A poke can outlive the link for which it was meant. */
  readonly round: number;
  /** Opaque to the subscriber. Empty for none. */
  readonly cursor: string;
}

export function isPosition(data: unknown): data is Position {
  const { round, cursor } = (data ?? {}) as Partial<Position>;
  return Number.isSafeInteger(round) && typeof cursor === 'string' && cursor.length <= MAX_CURSOR_LENGTH;
}
