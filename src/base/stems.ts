/**
 * The interface of proxy passing to the node's close, and with `passWaitMs` to the outbox. A stem is a rumor on its way
 * to a proxy. Sans-I/O.
 */
import type { PeerId, RumorId } from './ids.ts';

/** The data of a fact on {@link STEMS_WIRE}, which lets the wrapper decide on the rumors that are due. */
export interface OutboxSurvey {
  /** The app has had all that its friends' outboxes hold, and so knows which of its rumors are published. */
  readonly isRead: boolean;
  /** The pals whose mailboxes take stems, each with the time of its last upload for this app, or 0. */
  readonly uploads: ReadonlyMap<PeerId, number>;
}

/** A held rumor waits for any survey, one with `isRead`, or a friend who can be its proxy. */
export type StemNeed = 'survey' | 'read' | 'proxy';

export interface MailedStem {
  readonly id: RumorId;
  readonly to: PeerId;
  readonly mailedMs: number;
  /** The data of the poke that a link would carry. */
  data(): Uint8Array;
}

/** The value at {@link STEMS_PEEK}. */
export interface StemsView {
  /** How many rumors that may be the user's own have yet to reach a proxy. */
  unhandedCount(): number;
  /** How many of those are known not to have left the node. */
  unsentCount(): number;
  /** Whether a proxy on a link has yet to answer. */
  awaitsProxy(): boolean;
  needs(): ReadonlySet<StemNeed>;
  mailed(): readonly MailedStem[];
  /** Why further own messages of these sizes could not all wait for their proxies. */
  refusalOf(sizes: readonly number[]): Error | undefined;
}

export const STEMS_WIRE = '/~/gossip/stems';
/** The mark of the fact on {@link STEMS_WIRE} with which a closing node hands its stems to their proxies. */
export const HAND_OVER = 'hand-over';
export const STEMS_PEEK = '/x/~/gossip/stems';

/** @param agent one under `withGossip`, or `undefined` if it is not running */
export function stemsOf(agent: { peek(path: string): unknown } | undefined): StemsView | undefined {
  return agent?.peek(STEMS_PEEK) as StemsView | undefined;
}
