/** The seam by which `withGossip` makes a rumor wait in the log for an earlier one of its author. */
import type { RumorId } from './ids.ts';

/** Under `tell: 'anybody'`, a new subscriber also receives the rumors of this recent period (our choice). */
export const RECENT_SECONDS = 600;

/** A rumor's place among those of its author. */
export interface Place {
  readonly author: string;
  readonly count: number;
}

/** When a rumor was published at the latest, by this node's clock. */
export interface Birth {
  readonly atMs: number;
  /** `false` if a node on the way has not added its time, so that the rumor can be much older. */
  readonly isComplete: boolean;
}

/** The log's reader asks before each delivery. No method changes anything. */
export interface DeliveryOrder<Rumor> {
  /** `undefined` for a rumor that never waits. */
  placeOf(rumor: Rumor): Place | undefined;
  /** Whether the rumor gains by waiting, since another rumor or copy may still come. */
  waits(place: Place, birth: Birth, nowMs: number): boolean;
  /** Whether the rumor was published before the app's start. */
  isPast(birth: Birth): boolean;
}

export interface OrderHost {
  /** The time of `node.run`. A restart after a failed write leaves it. */
  readonly startedMs: number;
  /** `undefined` for a rumor that the log does not have. */
  birthOf(id: RumorId): Birth | undefined;
  /** Replaces the order of an earlier run. */
  setOrder(order: DeliveryOrder<unknown>): void;
}
