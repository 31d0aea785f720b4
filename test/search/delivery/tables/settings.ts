/** What holds for a whole history. Without any, Bob is the friend of Ann and Cat, with outboxes at one relay. */
import type { Choice, Drawn } from '../history.ts';

const ON = [true] as const;
export const WITH_OUTBOX = { excludes: ['noOutbox'] } as const;

export const SETTINGS = {
  noOutbox: { percent: 25, crowdedPercent: 14, values: ON },
  /** Devices with an outbox can also be dialled. Otherwise their links are circuits at the relay. */
  listens: { percent: 20, values: ON, ...WITH_OUTBOX },
  twoRelays: { percent: 15, values: ON, ...WITH_OUTBOX },
  /** The friends have never been online together. */
  neverMet: { percent: 20, values: ON, ...WITH_OUTBOX },
  /** In a triangle, Ann and Cat are friends. In a square, Dan is a friend of both. */
  graph: { percent: 25, values: ['triangle', 'triangle', 'square'] },
  /** With an outbox, a message waits a day for its proxy, unless the value ends in `-now`. */
  pass: { percent: 22, crowdedPercent: 38, values: ['coin', 'stem', 'stem', 'coin-now', 'stem-now'], isRare: true },
  unsigned: { percent: 20, crowdedPercent: 20, values: ON },
  direct: { percent: 40, crowdedPercent: 100, values: ON, excludes: ['pass', 'unsigned', 'noOutbox'] },
  hops: { percent: 25, values: [3] },
  /** Bob's app lacks the extra marks from the start. */
  outdated: { percent: 25, values: ON },
  operators: { percent: 20, values: ON },
  /** Ann has a second device from the start. */
  twoDevices: { percent: 20, values: ON },
  /** Ann and Cat have posts from the start. */
  furnished: { percent: 70, values: ON },
  backedUp: { percent: 45, values: ON },
  /** Bob's app has been open for so long that it gathers its forwards. Only a fault closes it. */
  longOpen: { percent: 15, values: ON, ...WITH_OUTBOX },
  /** At the end, each device visits alone, since a link would bring what an outbox has lost. */
  apart: { percent: 100, values: ON, ...WITH_OUTBOX },
  /** At the end, the devices must fall silent. */
  rests: { percent: 15, values: ON, ...WITH_OUTBOX },
} as const satisfies Record<string, Choice>;

/** Drawn after the steps, which do not depend on them. */
export const LAST_SETTINGS = {
  /** A post for friends names one of them. */
  byPerson: { percent: 30, values: ON, excludes: ['pass', 'maxHeld'] },
  /** Two of three lines are for one friend, or for the family. With `answers`, `onWatch` also offers one for nobody. */
  addressed: { percent: 50, crowdedPercent: 70, values: ['lines', 'lines', 'answers'], excludes: ['pass', 'maxHeld'] },
  /** Bob's app is a port and Cat's an emitter, which talk with the agents of the others. */
  targets: { percent: 12, crowdedPercent: 50, values: ON },
  /** At the end, a burst must get through visits that are cut off. */
  cutVisits: { percent: 5, crowdedPercent: 40, values: ON, excludes: ['noOutbox', 'pass', 'maxHeld'], isRare: true },
  /** Bob begins with an earlier version of the app, until an update or the end. */
  earlier: { percent: 24, values: ['no-items', 'no-items', 'unsigned', 'no-reply-mark'], excludes: ['targets'] },
  /** Items end so soon that a clock which links can be past their end. Under `pass`, they may end a day early. */
  itemHours: { percent: 12, values: [18], excludes: ['pass', 'maxHeld'] },
  /** A user writes a line in the same turn as a change of trust, or as the start of a new device. */
  saysAtOnce: { percent: 40, values: ON },
  /** In place of an invite, two strangers add each other by their ids, each at a visit of their own. */
  addsById: { percent: 40, values: ON },
  /** A phone that was lost turns up again after its removal. */
  lostReturns: { percent: 35, values: ON },
} as const satisfies Record<string, Choice>;

export type Settings = Drawn<typeof SETTINGS & typeof LAST_SETTINGS>;
