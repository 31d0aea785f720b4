/** For each mutant of `queue-mutants.ts`, a short history that breaks a promise only with it. */
import { at, found, leaves } from './core-findings.ts';
import type { Step } from './history.ts';

const SLOW_TURNS = { eventsPerTurn: 2 } as const;
const BURST = at('Ann', 'say', { atOnce: 12 });
const WAITING = at('Ann', 'say', { atOnce: 4, briefMs: 300 });
const SLOW_READER = { unsigned: true, handlerOfBob: 'slow' } as const;
const KILL: Step = { ...leaves('Bob'), killed: true };
const QUIT = at('Ann', 'quit', { atOnce: 40, turnMs: 500 });
const UPDATE: readonly Step[] = [
  at('Ann', 'say', { atOnce: 3, extra: true }),
  { do: 'update', by: 'Bob', version: 'whole' },
];
const CRASH_LOOP: Step = { do: 'crashLoop', by: 'Bob' };
const OBSERVED = [{ handlerOfBob: 'observes' }, WAITING, leaves('Bob')] as const;
const DEAL = found('same-data', {}, at('Ann', 'deal'));

export const QUEUE_FINDINGS = {
  'incoming-reordered': found('order', { ...SLOW_TURNS, incomingOfBob: 'looksUp' }, BURST),
  'outgoing-reordered': found('order', { ...SLOW_TURNS, outgoingOfAnn: 'looksUp' }, BURST),
  'target-outgoing-reordered': found(
    'order',
    { ...SLOW_TURNS, formOfAnn: 'emitter', outgoingOfAnn: 'looksUp', alsoPublishesOfAnn: true },
    BURST,
  ),
  'publish-loses-id': found('call-works', { ...SLOW_TURNS, outgoingOfAnn: 'overtakes' }, BURST),
  'pending-handler-overtakes': found(
    'order',
    { formOfAnn: 'offering', outgoingOfAnn: 'delaysOdd', onPokeOfAnn: 'slow' },
    BURST,
  ),
  'queued-output-doubled': found(
    'once',
    { formOfBob: 'handlers', handlerOfBob: 'slow', incomingOfBob: 'awaits' },
    at('Ann', 'say', { atOnce: 4, othersFailWrite: 2 }),
  ),
  'rejected-call-leaves': found('once', { outgoingOfAnn: 'overtakes' }, at('Ann', 'say', { atOnce: 3, failWrite: 1 })),
  'close-drops-emissions': found('no-needless-loss', { handlerOfBob: 'emits' }, at('Bob', 'closeAtLine')),
  'open-observable-uncounted': found('arrives', ...OBSERVED),
  'open-observable-printed': found('prints', ...OBSERVED),
  'undone-emission-uncounted': found(
    'arrives',
    { handlerOfBob: 'observes' },
    WAITING,
    at('Bob', 'visit', { failWrite: 1 }),
  ),
  'close-drops-events': found('accounted', { ...SLOW_TURNS, formOfAnn: 'emitter', closeTimeoutMsOfAnn: 50 }, QUIT),
  'close-gives-up-early': found('no-needless-loss', { ...SLOW_TURNS, formOfAnn: 'emitter' }, QUIT),
  'close-counts-outputs': found(
    'no-needless-loss',
    { ...SLOW_TURNS, formOfBob: 'emitter', alsoPublishesOfBob: true, outgoingOfBob: 'rebuilds' },
    { do: 'quit', by: 'Bob', atOnce: 40, turnMs: 2_500 },
  ),
  'stop-leaves-rumors': found(
    'arrives',
    { writeMsOfAnn: 500, closeTimeoutMsOfAnn: 50 },
    { do: 'tick', by: 'Ann', briefMs: 300 },
  ),
  'last-write-fails-silently': found(
    'accounted',
    { formOfAnn: 'emitter', writeMsOfAnn: 500, closeTimeoutMsOfAnn: 50 },
    { do: 'say', by: 'Ann', briefMs: 1, failWrite: 1 },
  ),
  'quarantine-unguarded': found('no-crash', { versionOfBob: 'without' }, ...UPDATE, CRASH_LOOP),
  'quarantine-overtaken': found(
    'order',
    { versionOfBob: 'without', handlerOfBob: 'slow' },
    ...UPDATE,
    at('Ann', 'say'),
    at('Bob', 'visit'),
  ),
  'line-overtakes-block': found('audience', {}, at('Ann', 'farewell')),
  'returned-line-overtakes-calls': found('order', {}, at('Ann', 'farewell', { inHandler: true })),
  'block-overtakes-goodbye': found('arrives', {}, at('Bob', 'farewell', { toAll: true })),
  'later-goodbyes-lost': found('arrives', {}, at('Bob', 'farewell', { toAll: true })),
  'bar-holds-up-everybody': found('arrives', SLOW_TURNS, at('Bob', 'farewell', { toAll: true })),
  'readmitted-gets-the-between': found('audience', SLOW_TURNS, at('Ann', 'farewell', { andBack: true })),
  'config-overtakes-goodbye': found('arrives', {}, at('Bob', 'farewell', { change: 'tell' })),
  'restart-forgets-sender': found(
    'audience',
    SLOW_READER,
    WAITING,
    at('Bob', 'block', { whom: 'Ann', briefMs: 1 }),
    KILL,
  ),
  'blocked-follower-forgotten': found(
    'audience',
    { ...SLOW_READER, oneWay: 'Bob drops Ann' },
    WAITING,
    at('Bob', 'block', { whom: 'Ann', briefMs: 1 }),
    KILL,
  ),
  'part-forgets-sender': found(
    'audience',
    SLOW_READER,
    WAITING,
    at('Bob', 'part', { whom: 'Ann', briefMs: 60 }),
    at('Bob', 'block', { whom: 'Ann' }),
  ),
  'failed-write-forgets-sender': found(
    'audience',
    { ...SLOW_READER, formOfBob: 'handlers', oneWay: 'Bob drops Ann', hops: 1 },
    WAITING,
    at('Bob', 'block', { whom: 'Ann', briefMs: 60 }),
    at('Bob', 'visit', { failWrite: 1 }),
  ),
  'unread-blocked-uncounted': found(
    'arrives',
    { unsigned: true, formOfBob: 'stream', lateOfBob: true },
    leaves('Bob'),
    at('Ann', 'say'),
    { do: 'block', by: 'Bob', whom: 'Ann', soonMs: 1_500, briefMs: 1 },
  ),
  'edited-line-readdressed': found('audience', { addressed: 'lines', outgoingOfBob: 'editsLater' }, at('Bob', 'say')),
  'poke-has-later-data': DEAL,
  'fact-has-later-data': DEAL,
  'local-watcher-gets-copy': DEAL,
  'observed-answer-adds-hop': found('audience', {
    byContent: true,
    formOfBob: 'offering',
    handlerOfBob: 'emits',
    durableOfBob: false,
    hops: 1,
  }),
};

/** Any change of the sources can shift the number of a read, so these name a story of the sweep. */
export const READ_FINDINGS = {
  'start-skips-failed-read': 'an author restarts before her friend returns',
  'failed-read-is-missed': 'an author restarts before her friend returns',
  'failed-counter-stalls': 'a reader is killed while a line waits for its handler',
  'truncation-skips-failed-read': 'another app fills the journal of a closed one',
};
