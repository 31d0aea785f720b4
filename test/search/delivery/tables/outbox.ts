/** What `--outbox` adds to a history of the core. */
import type { History, Person, Step } from '../history.ts';

/** The percentage of the seeds that have each. A last meeting would bring over a link what an outbox has lost. */
export const OUTBOX_SETTINGS = { apart: 100, listens: 50, twoRelays: 10, outboxLater: 8 } as const;

/** The one friend whom a person's `onWatch` refuses, if it does so, until the step `approve`. */
export const REFUSED: Readonly<Record<Person, Person>> = { Ann: 'Bob', Bob: 'Cat', Cat: 'Bob', Dan: 'Ann' };

type Scene = (lead: Person, friend: Person) => Pick<History, 'steps'> & Partial<Pick<History, 'settings'>>;

export const alone = (by: Person, step?: Partial<Step>): Step => ({ do: 'visit', by, closesTab: true, ...step });
/** The friend leaves, and the lead's lines go to the relay. */
const waiting = (lead: Person, friend: Person, more?: Partial<Step>): readonly Step[] => [
  alone(friend),
  alone(lead, { do: 'say', atOnce: 3, ...more }),
];
/** More lines than a small log holds. It takes several visits, since a full log refuses a burst. */
export const overflowing = (by: Person, more?: Partial<Step>): readonly Step[] =>
  Array.from({ length: 3 }, () => alone(by, { do: 'say', atOnce: 30, ...more }));
const refusing = (lead: Person): History['settings'] => ({
  [`onWatchOf${lead}`]: 'refuses',
  [`formOf${lead}`]: 'offering',
});

export const OUTBOX_SCENES: readonly Scene[] = [
  ...(['blocked', 'friends', 'family'] as const).map((change): Scene => (by, whom) => ({
    steps: [...waiting(by, whom), { do: 'changeClosed', by, whom, change, andBack: true }],
  })),
  (by, whom) => ({ steps: [...waiting(by, whom), { do: 'changeClosed', by, whom, change: 'blocked' }] }),
  (by, whom) => ({
    settings: { MAX_RUMORS: 64 },
    steps: [alone(whom), ...overflowing(by), { do: 'changeClosed', by, whom, change: 'blocked', andBack: true }],
  }),
  (by, whom) => ({ steps: [...waiting(by, whom), { do: 'outboxOff', by }] }),
  () => ({ steps: [{ do: 'refusedInvite', by: 'Ann' }] }),
  (by, whom) => ({
    settings: refusing(by),
    steps: [...waiting(by, whom), alone(whom), alone(by, { do: 'approve' }), alone(whom)],
  }),
  (by, whom) => ({
    settings: { ...refusing(by), MAX_RUMORS: 64 },
    steps: [alone(whom), ...overflowing(by)],
  }),
  (by, whom) => ({
    settings: { outboxLater: true },
    steps: [alone(whom, { killed: true }), { do: 'say', by }, { do: 'wait', by, days: 40 }],
  }),
  (by, whom) => ({ steps: [alone(whom), { do: 'closeInUpload', by, whom }, alone(whom)] }),
  (by, whom) => ({
    settings: { [`handlerOf${whom}`]: 'slow', [`formOf${whom}`]: 'handlers', MAX_RUMORS: 64 },
    steps: [alone(whom), ...overflowing(by, { bytes: 2_000 }), alone(whom)],
  }),
  ...(['relayOff', 'relayWiped', 'relayFull'] as const).map((fault): Scene => (by, whom) => ({
    steps: [...waiting(by, whom, { bytes: 2_000 }), { do: fault, by }, alone(by), alone(whom)],
  })),
];
