/** For each mutant of `outbox-mutants.ts`, a short history that breaks a promise only with it. */
import type { History, Step } from './history.ts';
import type { PromiseName } from './model/ledger.ts';
import { alone, overflowing } from './tables/outbox.ts';

const found = (promise: PromiseName, settings: History['settings'], ...steps: readonly Step[]) => ({
  promise,
  seed: 1,
  settings: { core: true as const, apart: true as const, asleep: true as const, hops: 1 as const, ...settings },
  steps,
});

const SAYS = alone('Ann', { do: 'say' });
const OVERFLOWS = alone('Ann', { do: 'say', atOnce: 30, count: 3 });
const BLOCKS: Step = { do: 'changeClosed', by: 'Ann', whom: 'Bob', change: 'blocked', andBack: true };
const REFUSES = { onWatchOfAnn: 'refuses' } as const;

export const OUTBOX_FINDINGS = {
  'take-back-is-final': found('closing', {}, SAYS, BLOCKS),
  'take-back-uncounted': found('closing', { MAX_RUMORS: 64 }, ...overflowing('Ann'), BLOCKS),
  'bypassed-loss-uncounted': found('closing', { ...REFUSES, MAX_RUMORS: 64 }, OVERFLOWS, SAYS),
  'new-outbox-skips-old': found('closing', { outboxLater: true }, SAYS, { do: 'wait', by: 'Ann', days: 40 }),
  'drop-before-outbox-uncounted': found('closing', { outboxLater: true, MAX_RUMORS: 64 }, OVERFLOWS),
  'refusal-ignored': found('audience', REFUSES, SAYS, alone('Bob')),
  'refusal-is-final': found('closes', REFUSES, SAYS, alone('Ann', { do: 'approve' })),
  'exception-allows-closing': found(
    'closing',
    { graph: 'triangle', onWatchOfAnn: 'throws', closeTimeoutMsOfAnn: 50, writeMsOfAnn: 500 },
    { do: 'say', by: 'Cat', stays: true },
    { do: 'closeAtLine', by: 'Ann', hasty: true },
    { do: 'say', by: 'Cat' },
    SAYS,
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
};

/** The story of the sweep in which a failed write at this person shows the fault. */
export const WRITE_FINDINGS = {
  'unsaved-poke-passed': ['an invite is redeemed through the mailbox', 'Ann'],
  'unsaved-answer-dropped': ['an item is answered and withdrawn through outboxes', 'Bob'],
} as const;
