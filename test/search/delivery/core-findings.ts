/** For each mutant of the core, a short history that breaks a promise only with it. */
import type { History, Person, Step } from './history.ts';
import type { PromiseName } from './model/ledger.ts';

export const found = (promise: PromiseName, settings: History['settings'], ...steps: readonly Step[]) => ({
  promise,
  seed: 1,
  settings: { core: true as const, noOutbox: true as const, ...settings },
  steps,
});
export const at = (by: Person, action: Step['do'], more?: Partial<Step>): Step => ({
  do: action,
  by,
  hasty: true,
  stays: true,
  ...more,
});
export const leaves = (by: Person): Step => ({ do: 'visit', by, hasty: true, briefMs: 1 });

const BURST = at('Ann', 'say', { atOnce: 4, briefMs: 300 });
const ARCHIVE = { byContent: true, hops: 1, formOfBob: 'offering' } as const;
const LATE_STREAM = { formOfBob: 'stream', lateOfBob: true } as const;
const WITH_BACKLOG = [leaves('Bob'), at('Ann', 'say')] as const;
const SOON = { do: 'visit', by: 'Bob', soonMs: 1_500, briefMs: 1 } as const;
const OUTDATED = { versionOfBob: 'without', acceptOfBob: 'all', handlerOfBob: 'slow' } as const;
const EXTRA = at('Ann', 'say', { extra: true, atOnce: 2, briefMs: 300 });
const killsBob = (faultWrite: number) => ({ fault: 'killedAfter', faultAt: 'Bob', faultWrite }) as const;

const ALONE = [
  { do: 'wait', by: 'Ann', days: 0.005 },
  { do: 'say', by: 'Ann' },
] as const;
const ELSEWHERE = { do: 'otherNetwork', by: 'Ann' } as const;

export const CORE_FINDINGS = {
  'batch-takes-first-readers': found('audience', {}, at('Bob', 'batch', { batching: 'spreads', whom: 'Ann' })),
  'batch-takes-first-moment': found('audience', {}, at('Bob', 'batch', { batching: 'groups', andBack: true })),
  'lone-author-publishes': found('hidden', { pass: 'stem' }, ...ALONE),
  'held-line-crosses-networks': found('audience', { open: true, pass: 'stem' }, ...ALONE, ELSEWHERE),
  'recent-line-crosses-networks': found('audience', { open: true }, ...ALONE, ELSEWHERE),
  'forwarder-skips-backlog': found('arrives', {}, leaves('Cat'), at('Ann', 'say')),
  'any-label-will-do': found('audience', { tellOfBob: 'family' }),
  'seen-before-written': found('arrives', {}, at('Ann', 'say', { othersFailWrite: 2 })),
  'id-without-rumor': found(
    'accounted',
    { writeMsOfAnn: 30, tellOfAnn: 'targets', hearOfBob: 'pals', fault: 'killedBefore', faultAt: 'Ann', faultWrite: 3 },
    at('Bob', 'part', { whom: 'Ann', briefMs: 25 }),
    at('Ann', 'say', { briefMs: 5, unawaited: true }),
    at('Ann', 'say', { unawaited: true }),
  ),
  'full-disk-repeats-handler': found(
    'once',
    { handlerOfBob: 'slow' },
    BURST,
    at('Bob', 'visit', { fullDisk: true, briefMs: 20_000 }),
  ),
  'held-delivered-early': found(
    'arrives',
    { pass: 'coin', passOfAnn: 'stem', handlerOfBob: 'slow', ...killsBob(1) },
    at('Ann', 'say'),
    at('Bob', 'visit'),
  ),
  'refusal-unreported': found(
    'arrives',
    { handlerOfBob: 'slow' },
    BURST,
    { ...leaves('Bob'), killed: true },
    { do: 'update', by: 'Bob', version: 'strict' },
    at('Bob', 'visit'),
  ),
  'held-up-unreported': found('arrives', { ...OUTDATED, ...killsBob(3) }, at('Ann', 'say', { briefMs: 300 }), EXTRA, {
    do: 'update',
    by: 'Bob',
    version: 'whole',
  }),
  'block-takes-forwards': found(
    'arrives',
    { formOfCat: 'handlers', handlerOfCat: 'slow' },
    BURST,
    at('Cat', 'block', { whom: 'Bob' }),
  ),
  'follower-not-told': found('arrives', { oneWay: 'Ann drops Bob', MAX_RUMORS: 64 }, at('Ann', 'say', { atOnce: 100 })),
  'first-reader-forgotten': found('accounted', { open: true, asleep: true }, at('Dan', 'say')),
  'failed-watch-stays': found('arrives', { onWatchOfAnn: 'throws', asleep: true }),
  'online-too-soon': found('call-works', {
    addressed: 'lines',
    greetsOfBob: true,
    durableOfBob: false,
    writeMsOfAnn: 30,
  }),
  'retry-drops-queue': found('arrives', { incomingOfBob: 'retries' }, BURST),
  'loss-unprinted': found('prints', {}, at('Ann', 'say', { failWrite: 1 })),
  'unread-unreported': found('arrives', LATE_STREAM, ...WITH_BACKLOG, SOON),
  'unread-lost-at-crash': found('arrives', LATE_STREAM, ...WITH_BACKLOG, { ...SOON, killed: true }),
  'unread-counted-late': {
    ...found(
      'arrives',
      { pass: 'coin', ...LATE_STREAM, writeMsOfBob: 30 },
      { do: 'visit', by: 'Bob' },
      { do: 'say', by: 'Cat', count: 6, stays: true },
      { ...SOON, killed: true },
    ),
    seed: 70_352,
  },
  'unread-escapes-block': found('audience', LATE_STREAM, ...WITH_BACKLOG, {
    do: 'block',
    by: 'Bob',
    whom: 'Ann',
    soonMs: 1_500,
  }),
  'stranger-escapes-block': found(
    'audience',
    { open: true, unsigned: true, hops: 1, formOfAnn: 'handlers', handlerOfAnn: 'slow' },
    { ...BURST, by: 'Dan' },
    at('Ann', 'block', { whom: 'Dan' }),
  ),
  'trust-overtakes-lines': found(
    'audience',
    { eventsPerTurn: 2, tellOfBob: 'family' },
    at('Bob', 'label', { whom: 'Cat', burst: 12 }),
  ),
  'part-overtakes-lines': found(
    'arrives',
    { eventsPerTurn: 2, addressed: 'lines' },
    at('Bob', 'label', { whom: 'Ann', burst: 12 }),
  ),
  'backlog-reaches-back': found(
    'audience',
    { hops: 1, oneWay: 'Bob drops Cat', tellOfBob: 'targets', handlerOfBob: 'slow' },
    BURST,
    at('Bob', 'say', { briefMs: 1 }),
    at('Bob', 'part', { whom: 'Cat' }),
  ),
  'audience-runs-late': found('audience', { addressed: 'lines' }, at('Bob', 'say')),
  'dropped-reader-broadcasts': found('audience', { addressed: 'lines', schemaOfBob: 'forgets' }, at('Bob', 'say')),
  'untraced-output-broadcast': found('audience', { addressed: 'lines', outgoingOfBob: 'rebuilds' }, at('Bob', 'say')),
  'named-friend-admitted-later': found(
    'audience',
    { addressed: 'lines', outgoingOfAnn: 'looksUp' },
    { do: 'block', by: 'Ann' },
    { do: 'block', by: 'Ann', burst: 6 },
  ),
  'ended-incoming-drops': found('no-crash', { incomingOfBob: 'ends' }, BURST),
  'local-line-answered': found(
    'audience',
    { addressed: 'lines', formOfAnn: 'offering', outgoingOfAnn: 'local' },
    BURST,
  ),
  'default-adds-hop': found('audience', { ...ARCHIVE, schemaOfBob: 'defaults' }),
  'narrower-schema-adds-hop': found('audience', ARCHIVE, at('Ann', 'say'), {
    do: 'update',
    by: 'Bob',
    version: 'strict',
  }),
  'volatile-answer-adds-hop': found('audience', { ...ARCHIVE, durableOfBob: false }),
  'unknown-sender-is-self': found(
    'explains',
    { pass: 'coin', passOfAnn: false, handlerOfBob: 'slow' },
    BURST,
    leaves('Bob'),
  ),
  'volatile-forgets-held': found('once', { pass: 'coin', durableOfAnn: false }, BURST),
  'delayed-line-unwritten': found('arrives', { incomingOfBob: 'delays' }, at('Ann', 'say', { othersFailWrite: 3 })),
  'forwards-past-block': found(
    'audience',
    { handlerOfBob: 'slow', incomingOfBob: 'delays' },
    { do: 'say', by: 'Ann', count: 6 },
    at('Bob', 'block', { whom: 'Cat' }),
    at('Ann', 'say'),
  ),
  'hears-past-block': found(
    'audience',
    { handlerOfBob: 'slow', incomingOfBob: 'delays' },
    { do: 'say', by: 'Ann', count: 6 },
    at('Bob', 'block', { whom: 'Cat' }),
    at('Cat', 'say'),
  ),
  'block-overtakes-calls': found(
    'arrives',
    { eventsPerTurn: 2, addressed: 'lines', schemaOfBob: 'forgets' },
    { do: 'block', by: 'Bob', burst: 6 },
  ),
  'wider-schema-adds-hop': found(
    'audience',
    { byContent: true, formOfAnn: 'offering', versionOfAnn: 'strict' },
    { do: 'setHops', by: 'Ann', hops: 0 },
    { do: 'say', by: 'Ann' },
    { do: 'setHops', by: 'Ann' },
  ),
  'last-delivery-unreported': found(
    'arrives',
    { incomingOfBob: 'delays', writeMsOfBob: 500, hops: 1 },
    at('Ann', 'say', { briefMs: 600, unawaited: true }),
    at('Ann', 'say', { briefMs: 300 }),
    at('Ann', 'tick', { briefMs: 300 }),
    at('Bob', 'closeApp'),
  ),
  'failed-block-stays': {
    ...found(
      'arrives',
      { open: true },
      { do: 'block', by: 'Bob' },
      { do: 'block', by: 'Dan' },
      at('Ann', 'block', { whom: 'Cat', offline: true, briefMs: 300, failWrite: 1 }),
    ),
    seed: 121_853,
  },
  'had-line-quarantined': {
    ...found(
      'once',
      { graph: 'triangle', pass: 'coin' },
      { do: 'say', by: 'Bob', count: 6, extra: true, briefMs: 1_500 },
      { do: 'update', by: 'Ann' },
    ),
    seed: 122_473,
  },
  'deliveries-stay-unwritten': found(
    'arrives',
    { byContent: true, durableOfCat: false, MAX_RUMORS: 64 },
    { do: 'say', by: 'Bob', stays: true, atOnce: 100 },
    { do: 'visit', by: 'Cat', killed: true },
  ),
  'bad-rumor-hides-reason': found(
    'arrives',
    { acceptOfCat: 'throws', maxPayloadBytes: 24_576 },
    { do: 'say', by: 'Bob', count: 6 },
    { do: 'say', by: 'Bob', bytes: 25_000 },
  ),
  'evicted-in-delivery-is-passed': {
    ...found(
      'once',
      { pass: 'coin', formOfCat: 'handlers', handlerOfCat: 'slow', MAX_RUMORS: 64 },
      { do: 'say', by: 'Ann', atOnce: 100 },
    ),
    seed: 71_752,
  },
  'evicted-not-withdrawn': found(
    'once',
    { MAX_RUMORS: 64 },
    { do: 'say', by: 'Cat', crashAfterWrite: 5, failWrite: 1, atOnce: 100 },
  ),
  'evicted-in-delivery-returns': found(
    'once',
    { open: true, formOfAnn: 'handlers', handlerOfAnn: 'slow', writeMsOfAnn: 500, MAX_RUMORS: 64 },
    { do: 'say', by: 'Dan', cutAfterBytes: 3_000, atOnce: 100 },
    { do: 'setHops', by: 'Dan', hasty: true },
    { do: 'visit', by: 'Ann' },
    { do: 'visit', by: 'Bob', burst: 40 },
  ),
};
