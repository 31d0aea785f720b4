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

export const SMALL_WINDOW = { maxPayloadWindowBytes: 65_536 } as const;
/** It ends in a close, since a crash would leave the counts of losses inexact. */
const comes = (by: Person, step?: Partial<Step>): Step => ({ do: 'visit', by, ...step });
const largeAndSmall = (by: Person): readonly Step[] => [
  comes(by, { do: 'say', bytes: 7_000 }),
  comes(by, { do: 'say' }),
];
const truncates = (by: Person): Step => ({ do: 'otherApp', by, kiB: 300 });
const WIPE: Step = { do: 'relayWiped', by: 'Ann' };

/** The relay loses Ann's large line, which Bob has forwarded, so her small one waits at Cat. */
export const holdingUp = (...atBob: readonly Step[]): readonly Step[] => [
  comes('Cat'),
  ...largeAndSmall('Ann'),
  comes('Bob'),
  ...atBob,
  WIPE,
  comes('Bob'),
  comes('Cat'),
];
/** Bob says that he has lost it too, and Cat reads that once her hour is over. */
export const GONE_LATE = [
  ...holdingUp(truncates('Bob')),
  comes('Bob'),
  { do: 'wait', by: 'Cat' },
  comes('Cat'),
] as const;
/** Both the author's journal and the relay lose a large line. */
export const losingBody = (by: Person, whom: Person): readonly Step[] => [
  comes(whom),
  ...largeAndSmall(by),
  truncates(by),
  WIPE,
  comes(by),
  comes(whom),
];
/** The journal drops lines that the outbox has yet to take. */
export const losingUntaken = (by: Person, whom: Person): readonly Step[] => [
  comes(whom),
  { do: 'relayOff', by },
  comes(by, { do: 'say', bytes: 7_000, count: 6 }),
  truncates(by),
  { do: 'relayOff', by },
  comes(by),
  comes(whom),
];
/** Cat has Ann's line through Bob, and then reads it in Ann's outbox, with a hop left. */
export const longerReach = (delayMs: number): ReturnType<Scene> => ({
  settings: { graph: 'triangle', hearOfCat: 'work' },
  steps: [comes('Cat'), comes('Ann', { do: 'say' }), comes('Bob'), { do: 'hearAll', by: 'Cat', delayMs }],
});
/** The friend is admitted while away, so the outbox is the first to ask `onWatch`. */
export const admittingLate = (by: Person, whom: Person): readonly Step[] => [
  comes(whom),
  comes(by, { do: 'tell', whos: whom === 'Cat' ? 'family' : 'work' }),
  comes(by, { do: 'say' }),
  comes(by, { do: 'tell', whos: 'mutuals' }),
];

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
  () => ({ steps: [alone('Ann', { do: 'block', whom: 'Bob' }), { do: 'refusedInvite', by: 'Ann' }] }),
  (by, whom) => ({
    settings: refusing(by),
    steps: [...waiting(by, whom), { do: 'approveAndQuit', by }, alone(whom)],
  }),
  ...(['refuses', 'throws'] as const).map((verdict): Scene => (by) => ({
    settings: refusing(by),
    steps: [{ do: 'secondVerdict', by, verdict }],
  })),
  (by, whom) => ({ settings: { ...refusing(by), [`onWatchOf${by}`]: 'throws' }, steps: admittingLate(by, whom) }),
  (by, whom) => ({ steps: [{ do: 'script', by }, alone(whom)] }),
  (by, whom) => ({
    settings: { [`formOf${whom}`]: 'offering' },
    steps: [{ do: 'stuck', by: whom, whom: by }],
  }),
  () => longerReach(0),
  () => ({ steps: [...holdingUp(), { do: 'outboxOff', by: 'Bob' }, alone('Cat')] }),
  () => ({
    steps: [...holdingUp(), { do: 'changeClosed', by: 'Cat', whom: 'Bob', change: 'blocked', andBack: true }],
  }),
  () => ({ settings: SMALL_WINDOW, steps: GONE_LATE }),
  ...[losingBody, losingUntaken].map((steps): Scene => (by, whom) => ({
    settings: SMALL_WINDOW,
    steps: steps(by, whom),
  })),
  (by) => ({ settings: refusing(by), steps: [{ do: 'laterRefusal', by }] }),
  (by, whom) => ({ steps: [{ do: 'longAbsence', by, whom }] }),
];

const says = (by: Person, device = 0): Step => comes(by, { do: 'say', device });
/** Ann writes on one device while Bob is blocked, unblocks him, and opens her other device. */
export const ADMITTING_BETWEEN_DEVICES: readonly Step[] = [
  comes('Ann', { do: 'block', whom: 'Bob', device: 0 }),
  says('Ann'),
  comes('Ann', { do: 'block', whom: 'Bob', device: 0 }),
  comes('Ann', { device: 1 }),
  comes('Bob'),
];
/** Bob writes before he has heard of Cat's further device. */
export const WRITING_BEFORE_NEWS: readonly Step[] = [
  comes('Cat'),
  says('Bob'),
  { do: 'link', by: 'Cat' },
  comes('Bob'),
  comes('Cat', { device: 1 }),
];
export const BLOCKING_AFTER_POST: readonly Step[] = [
  comes('Ann', { do: 'post', to: 'friends', device: 0 }),
  comes('Bob'),
  comes('Ann', { do: 'block', whom: 'Bob', device: 0 }),
];
export const BLOCKING_AFTER_WITHDRAWAL: readonly Step[] = [
  comes('Ann', { do: 'post', device: 0 }),
  comes('Bob'),
  comes('Cat'),
  comes('Ann', { do: 'withdraw', device: 0 }),
  comes('Ann', { do: 'block', whom: 'Bob', device: 0 }),
];
/** A full relay keeps the two new devices from seeing each other at their start, so only a friend can tell them. */
const RESTORING_BOTH: readonly Step[] = [
  comes('Ann', { do: 'backUp', device: 0 }),
  comes('Ann', { do: 'backUp', device: 1 }),
  comes('Ann', { do: 'post', device: 1, to: 'friends' }),
  { do: 'relayFull', by: 'Ann' },
  { do: 'restore', by: 'Ann' },
  { do: 'restore', by: 'Ann' },
];

/** For the seeds with second devices or `pass`, which run the app with items. */
export const WHOLE_SCENES: readonly (readonly Step[])[] = [
  ADMITTING_BETWEEN_DEVICES,
  WRITING_BEFORE_NEWS,
  BLOCKING_AFTER_POST,
  BLOCKING_AFTER_WITHDRAWAL,
  RESTORING_BOTH,
];
