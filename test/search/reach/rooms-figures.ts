/** The figures of an app of rooms, and their text. */

export interface Spread {
  readonly median: number;
  /** The 90th percentile. */
  readonly high: number;
  readonly most: number;
}

export interface RoomsFigures {
  /** From a page's start to its first neighbour, without each room's first page. `null` in place of infinity. */
  readonly waitMs: Spread;
  /** The dials of other pages that one page made. */
  readonly dials: Spread;
  readonly relayBytesPerPage: number;
  /** Signature checks a second for each page, in the second half of the time after the last arrival. */
  readonly idleChecks: number;
  /** The pages that lack the line which the first page of their room sends at the end. */
  readonly leftOut: number;
  /** The refusals, ignored messages and failed dials of all nodes, by kind. */
  readonly events: Readonly<Record<string, number>>;
}

export function spreadOf(values: readonly number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
  return { median: at(0.5), high: at(0.9), most: at(1) };
}

export function describeRooms({ waitMs, dials, relayBytesPerPage, idleChecks, leftOut, events }: RoomsFigures): string {
  const shown = ({ median, high, most }: Spread): string => [median, high, most].map((one) => one ?? '∞').join(' / ');
  return [
    `ms until a page has a neighbour (median / 90 % / most): ${shown(waitMs)}`,
    `dials of other pages, for each page: ${shown(dials)}`,
    `bytes that the relay sent, for each page: ${relayBytesPerPage}`,
    `signature checks a second at each idle page: ${idleChecks.toFixed(2)}`,
    `pages that miss their room's line at the end: ${leftOut}`,
    `events: ${JSON.stringify(events)}`,
  ].join('\n');
}
