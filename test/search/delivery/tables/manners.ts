/** What can come on top of any step at a device. `world/visit.ts` applies them. */
import type { Choice, Drawn } from '../history.ts';

const ON = [true] as const;

export const MANNERS = {
  /** The size of a message. From 1 KiB on, an outbox stores it apart from its envelope. */
  bytes: { percent: 60, values: [100, 2_000, 7_000] },
  /** A write is repeated without a pause. */
  count: { percent: 40, values: [2, 3, 6] },
  /** A write takes the mark that an update can drop. */
  extra: { percent: 45, values: ON },
  /** The user acts before the app has caught up. */
  hasty: { percent: 50, values: ON },
  offline: { percent: 35, values: ON },
  /** The connections fall silent after this many bytes. */
  cutAfterBytes: { percent: 15, values: [300, 3_000, 20_000] },
  /** A handshake accepts an error of under a day. */
  clockDays: { percent: 15, values: [365, 90, 3, -3, -365, 0.8, 0.8, -0.8], isRare: true },
  fullDisk: { percent: 15, values: ON },
  /** One write fails: the first since the action, or a later one. In the core, a rejected call is repeated. */
  failWrite: { percent: 30, values: [1, 1, 2, 3, 5] },
  crashBeforeWrite: { percent: 15, values: [1, 2, 3, 5, 8] },
  crashAfterWrite: { percent: 15, values: [1, 2, 3, 5] },
  /** An event of any device throws after this many calls that change a core. */
  throwOnce: { percent: 20, values: [0, 1, 2, 3, 5, 8, 13, 21], isRare: true },
  /** The visit ends this soon after the action. */
  briefMs: { percent: 35, values: [1, 60, 300] },
  /** The user closes the tab as soon as the status allows it. */
  closesTab: { percent: 30, values: ON, excludes: ['noOutbox'] },
  killed: { percent: 30, values: ON },
  /** The device stays online during the next steps. */
  stays: { percent: 60, values: ON },
} as const satisfies Record<string, Choice>;

export type Manners = Drawn<typeof MANNERS>;
