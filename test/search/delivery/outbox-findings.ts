/** For each mutant of `outbox-mutants.ts`, a short history that breaks a promise only with it. */
import type { History, Step } from './history.ts';
import type { PromiseName } from './model/ledger.ts';
import { STEMS } from './sweep.ts';
import {
  ADMITTING_BETWEEN_DEVICES,
  admittingLate,
  alone,
  BLOCKING_AFTER_POST,
  BLOCKING_AFTER_WITHDRAWAL,
  GONE_LATE,
  holdingUp,
  longerReach,
  losingBody,
  losingUntaken,
  overflowing,
  SMALL_WINDOW,
  WRITING_BEFORE_NEWS,
} from './tables/outbox.ts';

const found = (promise: PromiseName, settings: History['settings'], ...steps: readonly Step[]) => ({
  promise,
  seed: 1,
  settings: { core: true as const, apart: true as const, asleep: true as const, hops: 1 as const, ...settings },
  steps,
});

const withItems = (promise: PromiseName, steps: readonly Step[], settings?: History['settings']) => ({
  promise,
  seed: 1,
  settings: { apart: true as const, ...settings },
  steps,
});

const SAYS = alone('Ann', { do: 'say' });
const OVERFLOWS = alone('Ann', { do: 'say', atOnce: 30, count: 3 });
const BLOCKS: Step = { do: 'changeClosed', by: 'Ann', whom: 'Bob', change: 'blocked', andBack: true };
const REFUSES = { onWatchOfAnn: 'refuses' } as const;

const FORWARDS = { hops: 2 } as const;
const REACH = longerReach(0);

export const OUTBOX_FINDINGS = {
  'verdict-lasts-for-good': found('audience', { ...REFUSES, formOfAnn: 'offering' }, { do: 'laterRefusal', by: 'Ann' }),
  'own-line-expires-early': found('no-needless-loss', {}, { do: 'longAbsence', by: 'Ann', whom: 'Bob' }),
  'sibling-ignores-readers': withItems('audience', ADMITTING_BETWEEN_DEVICES, { twoDevices: true }),
  'linked-device-inherits-nothing': withItems('arrives', WRITING_BEFORE_NEWS),
  'block-takes-heads': withItems('closing', BLOCKING_AFTER_WITHDRAWAL),
  'block-leaves-items': withItems('audience', BLOCKING_AFTER_POST),
  'take-back-is-final': found('closing', {}, SAYS, BLOCKS),
  'take-back-uncounted': found('closing', { MAX_RUMORS: 64 }, ...overflowing('Ann'), BLOCKS),
  'bar-forgets-outbox': found(
    'accounted',
    { maxPayloadWindowBytes: 65_536 },
    alone('Ann', { do: 'say', bytes: 7_000 }),
    { do: 'otherApp', by: 'Ann', kiB: 300 },
    { do: 'block', by: 'Ann', whom: 'Bob' },
  ),
  'bypassed-loss-uncounted': found('closing', { ...REFUSES, MAX_RUMORS: 64 }, OVERFLOWS, SAYS),
  'new-outbox-skips-old': found('closing', { outboxLater: true }, SAYS, { do: 'wait', by: 'Ann', days: 40 }),
  'drop-before-outbox-uncounted': found('closing', { outboxLater: true, MAX_RUMORS: 64 }, OVERFLOWS),
  'refusal-ignored': found('audience', REFUSES, SAYS, alone('Bob')),
  'refusal-is-final': found('closes', REFUSES, SAYS, alone('Ann', { do: 'approve' })),
  'exception-allows-closing': found(
    'closing',
    { graph: 'triangle', onWatchOfAnn: 'throws' },
    { do: 'visit', by: 'Cat', stays: true },
    { ...SAYS, hasty: true },
    alone('Bob'),
  ),
  'closed-app-writes': found('audience', {}, { do: 'closeInUpload', by: 'Ann', whom: 'Bob' }, alone('Bob')),
  'reading-outruns-handler': found(
    'no-needless-loss',
    { handlerOfBob: 'slow', formOfBob: 'handlers', MAX_RUMORS: 64 },
    ...overflowing('Ann', { bytes: 2_000 }),
    alone('Bob'),
  ),
  'withdrawn-lines-pause-reading': found(
    'arrives',
    { formOfBob: 'handlers', writeMsOfBob: 30, eventsPerTurn: 2, MAX_RUMORS: 64 },
    { do: 'visit', by: 'Bob', burst: 40, failWrite: 2 },
    SAYS,
  ),
  'wait-not-shown': found(
    'closing',
    { hops: 2 },
    alone('Ann', { do: 'say', bytes: 2_000 }),
    alone('Bob'),
    { do: 'relayWiped', by: 'Ann' },
    alone('Bob', { do: 'say', bytes: 2_000 }),
    alone('Cat'),
  ),
  'taken-back-stays-confirmed': found('accounted', {}, alone('Ann', { do: 'block', whom: 'Bob' }), {
    do: 'refusedInvite',
    by: 'Ann',
  }),
  'exception-is-consent': found(
    'arrives',
    { byContent: true, formOfAnn: 'offering', onWatchOfAnn: 'throws' },
    ...admittingLate('Ann', 'Bob'),
  ),
  'close-asks-nobody': found('closing', REFUSES, SAYS, { do: 'approveAndQuit', by: 'Ann' }, alone('Bob')),
  'close-asks-in-each-round': found('rests', REFUSES, { do: 'say', by: 'Ann' }),
  'link-refusal-keeps-consent': found('audience', REFUSES, { do: 'secondVerdict', by: 'Ann', verdict: 'refuses' }),
  'link-exception-ends-consent': found('closes', REFUSES, { do: 'secondVerdict', by: 'Ann', verdict: 'throws' }),
  'script-leaves-quietly': found('closing', {}, { do: 'script', by: 'Ann' }, alone('Bob')),
  'apps-share-a-pass': found('closes', {}, { do: 'stuck', by: 'Bob' }),
  'round-waits-for-agent': found('closes', { onWatchOfBob: 'refuses' }, { do: 'stuck', by: 'Bob' }),
  'status-misses-longer-reach': found('closing', { ...FORWARDS, ...REACH.settings }, ...REACH.steps),
  'gone-is-not-said': found('closing', SMALL_WINDOW, ...losingBody('Ann', 'Bob')),
  'gone-counted-twice': found('accounted', { ...FORWARDS, ...SMALL_WINDOW }, ...GONE_LATE),
  'erased-outbox-holds-up': found('closing', FORWARDS, ...holdingUp(), { do: 'outboxOff', by: 'Bob' }, alone('Cat')),
  'unblock-drops-held-lines': found('accounted', FORWARDS, ...holdingUp(), { ...BLOCKS, by: 'Cat' }),
  'refused-friend-is-proxy': { promise: 'audience' as const, ...STEMS },
  'unblock-delivers-stems': { promise: 'audience' as const, ...STEMS },
  'loss-counted-twice': found('accounted', SMALL_WINDOW, ...losingUntaken('Ann', 'Bob')),
  'addressed-loss-counted-twice': found(
    'accounted',
    { ...SMALL_WINDOW, addressed: 'lines' },
    ...losingUntaken('Ann', 'Bob'),
  ),
};

/** The story of the sweep in which a failed write at this person shows the fault. */
export const WRITE_FINDINGS = {
  'unsaved-poke-passed': ['an invite is redeemed through the mailbox', 'Ann'],
  'unsaved-answer-dropped': ['an item is answered and withdrawn through outboxes', 'Bob'],
} as const;
