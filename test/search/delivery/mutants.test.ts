/** Puts in one fault at a time. Most histories are what the search made of a seed that found it. */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { CORE_FINDINGS } from './core-findings.ts';
import type { History } from './history.ts';
import type { PromiseName } from './model/ledger.ts';
import { mutantChanges } from './mutants.ts';
import { OUTBOX_FINDINGS, WRITE_FINDINGS } from './outbox-findings.ts';
import { POWER_FINDINGS } from './power-findings.ts';
import { QUEUE_FINDINGS, READ_FINDINGS } from './queue-findings.ts';
import { openSearch, type SearchPool } from './search-pool.ts';
import { faultsOf, OUTBOX_STORIES, STORIES } from './sweep.ts';

type Found = History & { readonly promise: PromiseName };

const RESTORE = { do: 'restore', by: 'Ann' } as const;
const restoreAfter = (change: 'block' | 'label'): Found => ({
  promise: 'choice-holds',
  seed: 1,
  settings: { backedUp: true },
  steps: [{ do: change, by: 'Ann' }, RESTORE],
});

const SHRUNK: Readonly<Record<string, Found>> = {
  'sheds-for-others': {
    promise: 'no-needless-loss',
    seed: 33,
    settings: { furnished: true },
    steps: [
      { do: 'relayFull', by: 'Ann' },
      { do: 'say', by: 'Ann' },
    ],
  },
  'phone-has-no-mutuals': {
    promise: 'closing',
    seed: 3293,
    settings: { apart: true },
    steps: [
      { do: 'link', by: 'Cat', device: 0 },
      { do: 'say', by: 'Cat', device: 1 },
    ],
  },
  'no-friend-addresses': { promise: 'links', seed: 7, settings: { neverMet: true }, steps: [] },
  'label-takes-nothing-back': {
    promise: 'audience',
    seed: 16,
    settings: { furnished: true },
    steps: [{ do: 'label', by: 'Ann' }],
  },
  'stem-outlives-item': {
    promise: 'audience',
    seed: 211,
    settings: { pass: 'stem' },
    steps: [
      { do: 'note', by: 'Ann' },
      { do: 'note', by: 'Ann' },
    ],
  },
  'stem-forgets-delivery': { promise: 'once', seed: 8, settings: { pass: 'stem' }, steps: [{ do: 'say', by: 'Ann' }] },
  'no-direct-copy': {
    promise: 'arrives',
    seed: 1178,
    settings: { direct: true, furnished: true },
    steps: [
      { do: 'lose', by: 'Bob' },
      { do: 'reply', by: 'Ann' },
    ],
  },
  'no-receipts': {
    promise: 'rests',
    seed: 68,
    settings: { pass: 'stem', apart: true, rests: true },
    steps: [{ do: 'post', by: 'Cat' }],
  },
  'withdrawal-gathered': {
    promise: 'closing',
    seed: 1,
    settings: { furnished: true, longOpen: true },
    steps: [
      { do: 'say', by: 'Ann' },
      { do: 'withdraw', by: 'Ann' },
      { do: 'visit', by: 'Bob', closesTab: true },
      { do: 'visit', by: 'Cat' },
    ],
  },
  'lines-overtake': {
    promise: 'order',
    seed: 59,
    settings: { noOutbox: true },
    steps: [
      { do: 'say', by: 'Ann' },
      { do: 'say', by: 'Ann', stays: true },
      { do: 'say', by: 'Bob' },
    ],
  },
  'closed-app-loses': {
    promise: 'arrives',
    seed: 1377,
    settings: { maxPayloadWindowBytes: 131072 },
    steps: [
      { do: 'say', by: 'Cat', crashBeforeWrite: 5, count: 70 },
      { do: 'otherApp', by: 'Cat', kiB: 600 },
    ],
  },
  'backlog-overwritten': {
    promise: 'arrives',
    seed: 1,
    settings: { noOutbox: true, FIRST_CAPACITY: 2, maxPayloadWindowBytes: 131072 },
    steps: [
      { do: 'say', by: 'Ann', count: 6 },
      { do: 'otherApp', by: 'Ann', kiB: 140 },
      { do: 'say', by: 'Ann' },
      { do: 'otherApp', by: 'Ann', kiB: 80 },
    ],
  },
  'loss-by-count': {
    promise: 'closing',
    seed: 464,
    settings: { apart: true, MAX_RUMORS: 64 },
    steps: [
      { do: 'relayOff', by: 'Ann' },
      { do: 'say', by: 'Cat', count: 70 },
    ],
  },
  'device-lacks-replies': {
    promise: 'arrives',
    seed: 1,
    settings: { furnished: true, MAX_BYTES_PER_PEER: 24000 },
    steps: [
      { do: 'visit', by: 'Ann', stays: true },
      { do: 'reply', by: 'Bob', count: 3, bytes: 7000 },
      { do: 'reply', by: 'Bob', count: 3, bytes: 7000 },
      { do: 'link', by: 'Ann' },
    ],
  },
  'reply-waits-for-lost-phone': {
    promise: 'arrives',
    seed: 271,
    settings: { listens: true, furnished: true, backedUp: true },
    steps: [
      { do: 'restore', by: 'Ann' },
      { do: 'reply', by: 'Cat' },
    ],
  },
  'restore-revives': {
    promise: 'stays-withdrawn',
    seed: 198,
    settings: { furnished: true },
    steps: [
      { do: 'restore', by: 'Ann' },
      { do: 'withdraw', by: 'Ann', which: 5 },
      { do: 'restore', by: 'Ann' },
    ],
  },
  'restore-orphans': {
    promise: 'can-withdraw',
    seed: 116,
    settings: { backedUp: true },
    steps: [
      { do: 'post', by: 'Ann' },
      { do: 'reply', by: 'Bob' },
      { do: 'restore', by: 'Ann' },
    ],
  },
  'restored-asker': {
    promise: 'arrives',
    seed: 1241,
    settings: { outdated: true, furnished: true, backedUp: true },
    steps: [
      { do: 'reply', by: 'Bob', which: 5 },
      { do: 'reply', by: 'Bob', which: 5 },
      { do: 'reply', by: 'Cat', which: 3 },
      { do: 'restore', by: 'Bob' },
    ],
  },
  'passed-item-stranded': {
    promise: 'arrives',
    seed: 48,
    settings: { pass: 'stem', outdated: true, operators: true, furnished: true, backedUp: true },
    steps: [{ do: 'restore', by: 'Ann' }],
  },
  'two-restores': {
    promise: 'arrives',
    seed: 47,
    settings: { backedUp: true },
    steps: [
      { do: 'restore', by: 'Cat' },
      { do: 'restore', by: 'Bob' },
      { do: 'post', by: 'Bob' },
    ],
  },
  'wrong-year-erases': {
    promise: 'arrives',
    seed: 35,
    settings: { furnished: true },
    steps: [{ do: 'visit', by: 'Cat', clockDays: 365 }],
  },
  'retired-mark': {
    promise: 'no-crash',
    seed: 4409,
    settings: { furnished: true },
    steps: [
      { do: 'update', by: 'Ann' },
      { do: 'label', by: 'Ann' },
    ],
  },
  'close-sheds-silently': {
    promise: 'arrives',
    seed: 388,
    settings: { furnished: true, apart: true, MAX_CHAIN_BYTES: 32768 },
    steps: [{ do: 'reply', by: 'Cat', count: 5, bytes: 7000 }],
  },
  'cut-read-starts-over': { promise: 'adds-up', seed: 1, settings: { cutVisits: true }, steps: [] },
  'syncs-for-absent-relay': {
    promise: 'closes',
    seed: 1,
    settings: { twoRelays: true },
    steps: [
      { do: 'relayOff', by: 'Ann' },
      { do: 'say', by: 'Ann', closesTab: true },
    ],
  },
  'full-relay-unnamed': {
    promise: 'says-why',
    seed: 1,
    settings: {},
    steps: [
      { do: 'relayFull', by: 'Ann' },
      { do: 'say', by: 'Ann', closesTab: true },
    ],
  },
  'at-any-keeper': {
    promise: 'explains',
    seed: 1,
    settings: {},
    steps: [
      { do: 'relayMoves', by: 'Ann' },
      { do: 'say', by: 'Ann' },
    ],
  },
  'peek-tells-no-stream': {
    promise: 'streams',
    seed: 30059,
    settings: { furnished: true },
    steps: [
      { do: 'say', by: 'Cat', clockDays: 90, stays: true },
      { do: 'visit', by: 'Cat', stays: true },
    ],
  },
  'restored-reply-waits': {
    promise: 'confirmed',
    seed: 40045,
    settings: { furnished: true, MAX_ROUTE_BYTES: 12288 },
    steps: [
      { do: 'relayOff', by: 'Ann' },
      { do: 'reply', by: 'Ann', count: 5, bytes: 7000 },
      { do: 'reply', by: 'Bob', count: 5, bytes: 7000 },
      { do: 'backUp', by: 'Bob' },
      { do: 'restore', by: 'Bob' },
    ],
  },
  'block-misses-device': {
    promise: 'choice-holds',
    seed: 1,
    settings: { twoDevices: true },
    steps: [
      { do: 'link', by: 'Bob' },
      { do: 'block', by: 'Bob', device: 1, whom: 'Ann' },
    ],
  },
  'unread-goes-silently': {
    promise: 'arrives',
    seed: 1,
    settings: { targets: true, maxUnread: 2 },
    steps: [{ do: 'say', by: 'Bob', count: 3 }],
  },
  'topic-misses-silently': {
    promise: 'arrives',
    seed: 1,
    settings: { maxUnread: 2 },
    steps: [{ do: 'joinLate', by: 'Bob' }],
  },
  'newcomer-gets-less': {
    promise: 'arrives',
    seed: 1,
    settings: { MAX_RECENT: 2 },
    steps: [{ do: 'joinLate', by: 'Bob' }],
  },
  'echo-is-published': { promise: 'no-echo', seed: 1, settings: { targets: true }, steps: [{ do: 'say', by: 'Ann' }] },
  'link-ignores-readers': {
    promise: 'audience',
    seed: 1,
    settings: { addressed: 'lines', noOutbox: true },
    steps: [{ do: 'say', by: 'Bob' }],
  },
  'envelope-ignores-readers': {
    promise: 'audience',
    seed: 1,
    settings: { addressed: 'lines', apart: true },
    steps: [{ do: 'say', by: 'Bob' }],
  },
  'answer-ignores-readers': { promise: 'no-crash', seed: 1, settings: { addressed: 'answers' }, steps: [] },
  'restart-forgets-readers': {
    promise: 'arrives',
    seed: 1,
    settings: { addressed: 'lines', noOutbox: true },
    steps: [{ do: 'say', by: 'Bob' }],
  },
  'envelopes-by-audience': {
    promise: 'order',
    seed: 1,
    settings: { addressed: 'lines', apart: true },
    steps: [{ do: 'say', by: 'Bob', count: 12, offline: true }],
  },
  'loop-ends-silently': {
    promise: 'call-works',
    seed: 1,
    settings: { targets: true, MAX_REPEATS: 0 },
    steps: [
      { do: 'say', by: 'Ann' },
      { do: 'quote', by: 'Bob' },
    ],
  },
  'restore-unblocks': restoreAfter('block'),
  'restore-befriends': restoreAfter('label'),
  'old-trust-untold': { ...restoreAfter('label'), settings: { backedUp: true, noOutbox: true } },
  'recovered-reply-dropped': {
    promise: 'arrives',
    seed: 1,
    settings: { backedUp: true, furnished: true, apart: true },
    steps: [{ do: 'reply', by: 'Ann' }, RESTORE, RESTORE, RESTORE],
  },
  'itemless-app-drops-pokes': {
    promise: 'closing',
    seed: 1,
    settings: { earlier: 'no-items', furnished: true, apart: true },
    steps: [
      { do: 'withdraw', by: 'Ann' },
      { do: 'visit', by: 'Bob' },
    ],
  },
  'signed-item-refused': { promise: 'arrives', seed: 1, settings: { earlier: 'unsigned', furnished: true }, steps: [] },
  'unsigned-hidden-silently': {
    promise: 'arrives',
    seed: 1,
    settings: { earlier: 'unsigned' },
    steps: [{ do: 'post', by: 'Bob' }],
  },
  'accept-holds-silently': {
    promise: 'arrives',
    seed: 1,
    settings: { operators: true, outdated: true },
    steps: [
      { do: 'say', by: 'Ann', extra: true },
      { do: 'visit', by: 'Bob' },
    ],
  },
  'removed-phone-unaware': {
    promise: 'accounted',
    seed: 1,
    settings: { backedUp: true, lostReturns: true },
    steps: [RESTORE],
  },
  'deletes-without-lag': {
    promise: 'arrives',
    seed: 1,
    settings: { itemHours: 18, furnished: true },
    steps: [{ do: 'visit', by: 'Ann', clockDays: 0.8 }],
  },
  'unanswered-is-excluded': {
    promise: 'arrives',
    seed: 1,
    settings: { saysAtOnce: true, addsById: true, noOutbox: true, hops: 1 },
    steps: [{ do: 'invite', by: 'Ann' }],
  },
  'new-phone-inherits-nothing': {
    promise: 'arrives',
    seed: 1,
    settings: { backedUp: true },
    steps: [RESTORE, { do: 'say', by: 'Bob', hasty: true }],
  },
  'skip-takes-later-lines': {
    promise: 'arrives',
    seed: 1,
    settings: { noOutbox: true },
    steps: [
      { do: 'block', by: 'Ann' },
      { do: 'block', by: 'Ann' },
      { do: 'say', by: 'Bob' },
    ],
  },
};

/** Other ids and draws, in case a change of the sources has shifted a race. */
const WORLDS = 8;

let pool: SearchPool;
beforeAll(async () => {
  pool = await openSearch(fileURLToPath(new URL('../../../', import.meta.url)), mutantChanges());
});
afterAll(() => pool.close());

test.each(
  Object.entries<Found>({ ...SHRUNK, ...CORE_FINDINGS, ...QUEUE_FINDINGS, ...OUTBOX_FINDINGS, ...POWER_FINDINGS }),
)('the search notices the fault %s', async (name, { promise, ...history }) => {
  const found: unknown[] = [];
  while (!found.includes(promise) && found.length < WORLDS)
    found.push((await pool.run({ ...history, seed: history.seed + found.length, mutants: [name] })).violation?.promise);
  expect(found).toContain(promise);
  expect((await pool.run({ ...history, seed: history.seed + found.length - 1 })).violation).toBeUndefined();
});

test.each(Object.entries(READ_FINDINGS))('the sweep notices the fault %s', async (name, title) => {
  const story = STORIES[title]!;
  const histories = faultsOf(story, { reads: (await pool.run(story)).diskCounts.reads, writes: {} });
  let violation: unknown;
  // The reads of the app follow those of the node.
  for (const history of histories.toReversed())
    violation ??= (await pool.run({ ...history, mutants: [name] })).violation;
  expect(violation).toBeDefined();
});

test.each(Object.entries(WRITE_FINDINGS))(
  'the sweep over outboxes notices the fault %s',
  async (name, [title, person]) => {
    const story = OUTBOX_STORIES[title]!;
    const { writes } = (await pool.run(story)).diskCounts;
    const histories = faultsOf(story, { reads: {}, writes: { [person]: writes[person] } });
    let violation: unknown;
    for (const history of histories.filter(({ settings }) => settings.fault === 'fails'))
      violation ??= (await pool.run({ ...history, mutants: [name] })).violation;
    expect(violation).toBeDefined();
  },
);
