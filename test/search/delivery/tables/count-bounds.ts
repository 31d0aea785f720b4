/** The bounds that only many peers, records or days reach. Each is drawn by itself, and always with its burst. */
import { DAY, type Person, type Step } from '../history.ts';
import { WITH_OUTBOX } from './settings.ts';

const online = (...people: readonly Person[]): readonly Step[] =>
  people.map((by) => ({ do: 'visit', by, stays: true }));
const blockAndUnblock = (whom: Person): readonly Step[] => Array<Step>(2).fill({ do: 'block', by: 'Bob', whom });
const restored = (by: Person): readonly Step[] => [
  { do: 'backUp', by },
  { do: 'restore', by },
];
export const MEETING = { do: 'meet', by: 'Ann' } as const;
const LINE = { do: 'say', by: 'Ann' } as const;
const POSTS = { do: 'post', by: 'Ann', count: 4, key: 'each' } as const;
const INVITE = { do: 'invite', by: 'Ann' } as const;
const COPIES = [
  INVITE,
  { do: 'wait', by: 'Ann' },
  POSTS,
  { do: 'visit', by: 'Bob' },
  ...online('Ann'),
  MEETING,
  POSTS,
] as const;
export const QUESTION = [{ do: 'post', by: 'Ann' }, MEETING] as const;
const DIRECT_REPLIES = [
  ...QUESTION,
  { do: 'wait', by: 'Ann' },
  { do: 'reply', by: 'Cat', whom: 'Ann', count: 5 },
  ...online('Ann'),
] as const;
const UNBLOCKS = [...online('Ann'), ...blockAndUnblock('Ann'), ...blockAndUnblock('Cat'), MEETING];
const TWO_SIGNERS = [
  { do: 'link', by: 'Ann' },
  MEETING,
  { do: 'post', by: 'Ann', key: 7, stays: true },
  { do: 'post', by: 'Ann', key: 7, device: 1 },
  ...(['Cat', 'Ann', 'Cat'] as const).map((by): Step => ({ do: 'reply', by, key: 7 })),
] as const;
const ABSENT_BODIES = [
  { do: 'wait', by: 'Ann' },
  { ...LINE, count: 5, bytes: 2_000 },
  { do: 'addToList', by: 'Bob', count: 2, bytes: 2_000 },
  { do: 'relayLies', by: 'Ann', lie: 'bodies' },
  { do: 'relayLies', by: 'Ann', lie: 'bodies', which: 1 },
  { do: 'visit', by: 'Cat' },
  MEETING,
] as const;
const OLD_LINE = [
  { ...LINE, offline: true },
  { do: 'wait', by: 'Ann', days: 10 },
  { do: 'visit', by: 'Bob', stays: true },
  { do: 'otherApp', by: 'Ann', kiB: 300 },
] as const;
const RESTORES = [...restored('Ann'), ...restored('Cat')];
const SECOND_DEVICE = [{ do: 'link', by: 'Cat' }] as const;
const LONG_SYNC = [
  { ...POSTS, count: 3, bytes: 600 },
  { do: 'addToList', by: 'Ann', bytes: 3_000 },
  { do: 'link', by: 'Bob' },
  { do: 'visit', by: 'Ann' },
] as const;
/** Cat gets a post through Bob, and then by a shorter way. */
const DETOUR = [
  { do: 'tell', by: 'Ann' },
  { ...POSTS, count: 2 },
  MEETING,
  INVITE,
  { do: 'tell', by: 'Ann' },
  MEETING,
] as const;
const UNHANDLED = [
  { do: 'wait', by: 'Ann' },
  { ...LINE, count: 3, stays: true },
  { do: 'hang', by: 'Bob' },
] as const;
const CALLS = [
  { do: 'addToList', by: 'Ann', count: 4, bytes: 7_000 },
  { do: 'addToList', by: 'Cat', count: 4, bytes: 7_000 },
] as const;

export const COUNT_BOUNDS = {
  maxSeen: {
    percent: 5,
    values: [32],
    load: [{ do: 'say', by: 'Ann', count: 40 }],
    gauge: ['store/seen/seen-set.ts', 'this.#ring.size === this.#maxIds'],
  },
  maxHeldBytes: {
    percent: 60,
    crowdedPercent: 100,
    requires: 'pass',
    values: [12_288],
    load: [MEETING, { do: 'say', by: 'Cat', count: 6, bytes: 7_000, offline: true }, { do: 'visit', by: 'Bob' }],
    gauge: [
      'wrapper/core/rumor-holder.ts',
      'own.reduce((sum, rumor) => sum + rumor.bytes, bytes) <= maxHeldBytes',
      '!value && Number.isInteger(bytes)',
    ],
    otherGauge: ['wrapper/core/held-rumors.ts', 'this.#bytes + bytes <= maxHeldBytes', '!value'],
  },
  MAX_SWEPT: {
    percent: 5,
    values: [1],
    load: [
      POSTS,
      { ...POSTS, count: 1, key: 5, clockDays: 90, offline: true },
      { do: 'visit', by: 'Ann', clockDays: 365, offline: true },
    ],
    gauge: ['extensions/items/core/swept-records.ts', 'this.#kept.size < MAX_SWEPT', '!value'],
  },
  MAX_SIGNERS: {
    percent: 9,
    crowdedPercent: 50,
    values: [1],
    load: TWO_SIGNERS,
    gauge: ['extensions/items/core/item-store.ts', 'signers.length < MAX_SIGNERS', '!value'],
    excludes: ['pass', 'unsigned'],
  },
  MAX_EARLY_COPIES: {
    percent: 4,
    values: [1],
    load: COPIES,
    gauge: [
      'extensions/items/core/spare-ways.ts',
      'this.#early.set(id, [...(this.#early.get(id) ?? []), ...copies].slice(-MAX_SENDERS))',
      'value.size > MAX_EARLY_COPIES',
    ],
    home: 'extensions/items/core/peer-offers.ts',
  },
  MAX_BATCH: {
    percent: 4,
    values: [1],
    load: COPIES,
    gauge: ['runtime/host/rumors/copy-reports.ts', 'senders.size < MAX_BATCH', '!value'],
  },
  MAX_PEERS: {
    percent: 12,
    values: [1],
    load: [...online('Ann', 'Cat'), { do: 'say', by: 'Bob', cutAfterBytes: 1, stays: true }, ...online('Bob')],
    gauge: ['runtime/host/rumors/disconnected-subscribers.ts', 'this.#peers.size <= MAX_PEERS', '!value'],
  },
  MAX_BLOCKED: {
    percent: 5,
    crowdedPercent: 65,
    values: [1, 2],
    load: UNBLOCKS,
    gauge: ['pals/block-list.ts', 'all.length + count - MAX_BLOCKED', 'value > 0'],
  },
  // A subscription follows its request at once, so two requests hardly ever wait together.
  MAX_SKIPS: {
    crowdedPercent: 40,
    percent: 6,
    values: [0],
    load: UNBLOCKS,
    gauge: ['runtime/host/rumors/agent-rumors.ts', 'this.#skips.size > MAX_SKIPS'],
  },
  MAX_REMEMBERED: {
    percent: 70,
    crowdedPercent: 95,
    requires: 'pass',
    values: [1],
    load: [...online('Ann', 'Cat'), { do: 'say', by: 'Bob', count: 6, cutAfterBytes: 1, briefMs: 60_000 }],
    gauge: ['wrapper/core/proxy-selector.ts', 'map.set(peer, value)', 'map.size > MAX_REMEMBERED'],
  },
  MAX_INVITES: {
    percent: 6,
    crowdedPercent: 60,
    values: [1],
    load: [INVITE],
    gauge: ['pals/invite-table.ts', 'tooMany.map(([key]) => forget(key))', 'value.length > 0'],
    excludes: ['neverMet'],
  },
  MAX_FOLLOWED: {
    percent: 7,
    values: [2],
    load: SECOND_DEVICE,
    gauge: ['extensions/outbox/core/contacts.ts', 'known.slice(0, MAX_FOLLOWED)', 'known.length > MAX_FOLLOWED'],
    home: 'extensions/keepers/outbox-wire.ts',
    ...WITH_OUTBOX,
  },
  MAX_STRANGERS: {
    percent: 10,
    crowdedPercent: 45,
    values: [1],
    load: RESTORES,
    gauge: ['extensions/outbox/core/contacts.ts', 'strangers.slice(0, -MAX_STRANGERS)', 'value.length > 0'],
    ...WITH_OUTBOX,
  },
  MAX_SENDERS: {
    percent: 45,
    crowdedPercent: 85,
    requires: 'direct',
    values: [1],
    turn: 0,
    load: [
      ...SECOND_DEVICE,
      ...QUESTION,
      { do: 'wait', by: 'Ann' },
      { do: 'reply', by: 'Cat', whom: 'Ann' },
      { do: 'reply', by: 'Cat', whom: 'Ann', device: 1 },
      ...online('Ann'),
    ],
    gauge: [
      'extensions/outbox/mailbox/mail-ledger.ts',
      'senders.filter(([peer]) => !isPal(peer))',
      'value.length > MAX_SENDERS',
    ],
  },
  MAX_MAILED: {
    percent: 45,
    crowdedPercent: 85,
    requires: 'direct',
    values: [2],
    load: DIRECT_REPLIES,
    gauge: ['extensions/outbox/mailbox/mail-writer.ts', 'records.mail.unanswered(to).length >= MAX_MAILED'],
    home: 'extensions/outbox/format/introduction.ts',
  },
  MAX_FOREIGN: {
    percent: 8,
    values: [1],
    load: [{ ...POSTS, bytes: 2_000 }],
    gauge: ['extensions/outbox/core/body-references.ts', 'this.#foreign.size > MAX_FOREIGN'],
    ...WITH_OUTBOX,
  },
  MAX_DELETIONS: {
    percent: 70,
    crowdedPercent: 95,
    requires: 'twoRelays',
    values: [1],
    load: [LINE, LINE, { do: 'relayOff', by: 'Ann' }, { do: 'wait', by: 'Ann', days: 40 }, LINE],
    gauge: ['extensions/outbox/core/own-chain.ts', 'this.#deletions.size <= MAX_DELETIONS', '!value'],
    ...WITH_OUTBOX,
  },
  MAX_WANTED: {
    percent: 3,
    crowdedPercent: 35,
    values: [1],
    load: ABSENT_BODIES,
    gauge: ['extensions/outbox/core/read-position.ts', 'byId.size - position.wanted.length', 'value > 0'],
    ...WITH_OUTBOX,
  },
  MAX_HELD: {
    percent: 3,
    crowdedPercent: 40,
    values: [1],
    load: ABSENT_BODIES,
    gauge: ['extensions/outbox/core/read-position.ts', 'rumors.length <= MAX_HELD', '!value'],
    ...WITH_OUTBOX,
  },
  MAX_ASKED: {
    percent: 3,
    crowdedPercent: 40,
    values: [1],
    load: ABSENT_BODIES,
    gauge: ['extensions/outbox/core/read-position.ts', 'wanted.slice(-MAX_ASKED)', 'wanted.length > MAX_ASKED'],
    home: 'extensions/outbox/format/entries.ts',
    ...WITH_OUTBOX,
  },
  MAX_GREETING_BYTES: {
    percent: 4,
    crowdedPercent: 40,
    values: [2_048],
    load: LONG_SYNC,
    gauge: ['extensions/outbox/writing/greeting.ts', 'this.#bytes > MAX_GREETING_BYTES'],
    ...WITH_OUTBOX,
  },
  MAX_NOTICES: {
    percent: 8,
    crowdedPercent: 50,
    values: [0],
    load: [],
    gauge: ['extensions/outbox/push/rings.ts', 'notices.all.size <= MAX_NOTICES', '!value'],
    excludes: ['noOutbox', 'pass', 'maxHeld'],
  },
  MAX_EXTENDED: {
    percent: 3,
    crowdedPercent: 40,
    values: [0],
    load: DETOUR,
    gauge: ['runtime/exchange/exchange.ts', 'numbers[slot]! > last - MAX_EXTENDED', '!value'],
  },
  MAX_FRIEND_DEVICES: {
    percent: 3,
    values: [2],
    load: SECOND_DEVICE,
    gauge: [
      'runtime/exchange/backlogs.ts',
      'peers.devices().filter(({ isPal }) => isPal).length < MAX_FRIEND_DEVICES',
      '!value',
    ],
    home: 'base/limits.ts',
  },
  MAX_KNOWN_PEERS: {
    percent: 70,
    crowdedPercent: 90,
    requires: 'MAX_FRIEND_DEVICES',
    values: [2, 3],
    load: SECOND_DEVICE,
    gauge: ['runtime/exchange/exchange.ts', 'this.#peers.longestAway()'],
    constant: 'MAX_PEERS',
  },
  RETENTION_SECONDS: {
    percent: 5,
    crowdedPercent: 40,
    values: [2 * 86_400],
    load: OLD_LINE,
    gauge: ['runtime/exchange/peer-table.ts', 'ageSeconds <= RETENTION_SECONDS', '!value'],
    requires: 'maxPayloadWindowBytes',
  },
  OUTBOX_RETENTION_SECONDS: {
    percent: 5,
    crowdedPercent: 40,
    values: [8 * 86_400],
    load: OLD_LINE,
    gauge: ['runtime/exchange/peer-table.ts', 'ageSeconds > OUTBOX_RETENTION_SECONDS'],
    requires: 'maxPayloadWindowBytes',
    ...WITH_OUTBOX,
  },
  CLAIM_MS: {
    percent: 5,
    crowdedPercent: 50,
    requires: 'maxPayloadWindowBytes',
    values: [2 * DAY],
    load: [
      ...UNHANDLED,
      { do: 'wait', by: 'Bob', days: 10 },
      ...online('Ann'),
      { do: 'otherApp', by: 'Bob', kiB: 300 },
    ],
    gauge: ['runtime/exchange/truncation-plan.ts', 'terms.nowMs - 1_000 * rumors.seconds[slot]! <= CLAIM_MS', '!value'],
  },
  RUMOR_LIFE_MS: {
    percent: 4,
    values: [9 * DAY],
    load: [LINE, { do: 'wait', by: 'Ann', days: 10 }],
    gauge: ['extensions/outbox/core/own-chain.ts', 'all.filter(({ untilMs }) => untilMs <= nowMs)', 'value.length > 0'],
    home: 'extensions/outbox/core/read-position.ts',
    ...WITH_OUTBOX,
  },
  MAX_CRASHES: {
    percent: 3,
    values: [1],
    load: UNHANDLED,
    home: 'base/loss-events.ts',
    gauge: ['runtime/host/rumors/crash-loop-guard.ts', 'crashes >= MAX_CRASHES'],
  },
  // Its burst comes before the one that fills the log.
  MAX_WAITING_PARTS: {
    percent: 2,
    crowdedPercent: 35,
    values: [0],
    load: [{ do: 'addToList', by: 'Bob', bytes: 8_000 }],
    gauge: ['extensions/replicas/state/change-parts.ts', 'count > MAX_WAITING_PARTS'],
  },
  maxLogBytes: {
    percent: 3,
    values: [40_000],
    load: CALLS,
    gauge: [
      'extensions/replicas/object/stranger-share.ts',
      'STRANGER_SHARE * (bowl.limits.maxLogBytes ?? Infinity)',
      'hostOf(bowl).logBytes() + bytes >= value',
    ],
  },
  MAX_CURSORS: {
    percent: 3,
    values: [1],
    load: CALLS,
    gauge: ['extensions/replicas/object/catch-up-receiver.ts', 'this.#cursors.size > MAX_CURSORS'],
  },
  MAX_HIDDEN_BYTES: {
    percent: 3,
    values: [512],
    load: [
      ...QUESTION,
      { do: 'reply', by: 'Bob', whom: 'Ann', count: 3 },
      { do: 'update', by: 'Ann', version: 'no-answers' },
      MEETING,
      { do: 'update', by: 'Ann', version: 'whole' },
    ],
    gauge: ['extensions/items/core/reply-room.ts', 'this.#hidden.totalOf(largest) > MAX_HIDDEN_BYTES'],
  },
  MAX_STRANGER_BYTES: {
    percent: 35,
    crowdedPercent: 85,
    values: [512],
    load: DIRECT_REPLIES,
    gauge: ['extensions/items/core/reply-room.ts', 'bytes / MAX_STRANGER_BYTES', 'value > 1'],
    requires: 'direct',
  },
  MAX_STRANGERS_BYTES: {
    percent: 35,
    crowdedPercent: 85,
    values: [512],
    load: DIRECT_REPLIES,
    gauge: [
      'extensions/items/core/reply-room.ts',
      '(this.#ofStrangers.total + addedBytes) / MAX_STRANGERS_BYTES',
      'value > 1',
    ],
    requires: 'direct',
  },
  MAX_MAILBOXES: {
    percent: 35,
    crowdedPercent: 95,
    values: [1],
    load: TWO_SIGNERS,
    gauge: [
      'extensions/items/core/own-replies.ts',
      '[...new Set([...ofReplies, ...ofItem])]',
      'value.length > MAX_MAILBOXES',
    ],
    requires: 'direct',
  },
  MAX_SPARE_WAYS: {
    percent: 3,
    crowdedPercent: 45,
    values: [0],
    load: COPIES,
    gauge: ['extensions/items/core/spare-ways.ts', 'spares.length < MAX_SPARE_WAYS', '!value && !isKnown'],
  },
  MAX_WITHDRAWALS: {
    percent: 60,
    crowdedPercent: 90,
    values: [0],
    load: [],
    gauge: ['wrapper/intercept/withdrawals.ts', 'this.#latest.size <= MAX_WITHDRAWALS', '!value'],
    requires: 'operators',
  },
  MAX_KNOWN_SUBSCRIBERS: {
    percent: 8,
    values: [1],
    load: [],
    gauge: ['wrapper/saved/known-subscribers.ts', 'known.length < MAX_KNOWN_SUBSCRIBERS', '!value'],
  },
  QUOTA_BYTES_EACH: {
    percent: 8,
    values: [2 ** 25],
    load: [{ ...LINE, count: 3 }],
    gauge: ['wrapper/saved/answer-reach.ts', 'this.#keys.size <= this.#most', '!value'],
  },
  MAX_UNBLOCKED: {
    percent: 3,
    crowdedPercent: 45,
    values: [0],
    load: [{ do: 'link', by: 'Bob' }, ...blockAndUnblock('Cat')],
    gauge: [
      'extensions/devices/trust-settings-sync.ts',
      'unblocksIn(key, registers).slice(MAX_UNBLOCKED)',
      'value.length > 0',
    ],
  },
  MAX_BACKUP_READERS: {
    percent: 4,
    crowdedPercent: 40,
    values: [0, 1],
    load: Array<Step>(2).fill({ do: 'backUp', by: 'Ann' }),
    gauge: [
      'extensions/devices/device-linking.ts',
      '[[id, reader] as const, ...this.#unrevoked]',
      'value.length > MAX_BACKUP_READERS',
    ],
    ...WITH_OUTBOX,
  },
  MAX_STATEMENTS: {
    percent: 3,
    values: [3],
    load: RESTORES,
    gauge: [
      'extensions/devices/signed-device-lists.ts',
      'statements.filter(isAboutDevices)',
      'value.length > MAX_STATEMENTS',
    ],
  },
  MAX_CACHED_BYTES: {
    percent: 2,
    crowdedPercent: 35,
    values: [512],
    load: [{ ...LINE, bytes: 600 }],
    sureLoad: [],
    gauge: ['runtime/exchange/record-cache.ts', 'this.#bytes > this.#maxBytes'],
    home: 'runtime/host/rumors/agent-rumors.ts',
    constant: 'MAX_BYTES',
  },
  maxQueuedEvents: {
    percent: 2,
    crowdedPercent: 35,
    values: [8],
    load: [{ ...LINE, atOnce: 10 }, { ...LINE, by: 'Cat', atOnce: 10 }, MEETING],
    gauge: ['runtime/host/agent/event-queue.ts', 'this.length < maxQueuedEvents', '!value'],
  },
  maxQueuedBytes: {
    percent: 2,
    crowdedPercent: 35,
    values: [12_288],
    load: [...QUESTION, { do: 'reply', by: 'Bob', whom: 'Ann', count: 4, bytes: 7_000, offline: true }, MEETING],
    gauge: ['runtime/host/agent/event-queue.ts', 'this.#bytes < maxQueuedBytes', '!value'],
  },
  TICKET_LIFE_MS: {
    percent: 6,
    crowdedPercent: 85,
    requires: 'direct',
    values: [DAY / 2],
    load: [
      ...QUESTION,
      { do: 'wait' },
      { do: 'reply', by: 'Cat', whom: 'Ann' },
      { do: 'visit' },
      { do: 'wait' },
      { do: 'visit' },
    ],
    gauge: ['extensions/outbox/mailbox/mail-ledger.ts', 'receivedMs + TICKET_LIFE_MS < nowMs'],
  },
  RENEWAL_WAIT_MS: {
    percent: 2,
    crowdedPercent: 35,
    // It outlasts the wait in the burst of `MAX_EXPIRED_BYTES`, which needs expired replies.
    values: [23 * DAY],
    load: [...QUESTION, { do: 'reply', by: 'Bob', whom: 'Ann' }, MEETING, { do: 'wait', days: 87 }],
    gauge: ['extensions/items/core/conversations.ts', 'this.own.sweep()', 'expiredLetters.nextDueMs <= nowMs'],
    home: 'extensions/items/core/item-context.ts',
  },
  MAX_FORMER_STRANGERS: {
    percent: 2,
    crowdedPercent: 35,
    values: [0],
    load: [{ ...MEETING, stranger: true }],
    gauge: ['extensions/items/core/audience.ts', 'this.#former.total <= MAX_FORMER_STRANGERS', '!value'],
  },
  // No short burst is known to cause a late answer, so most seeds draw it.
  MAX_LATE_BYTES: {
    percent: 90,
    values: [1],
    load: [],
    gauge: ['extensions/outbox/core/late-answers.ts', 'this.#bytes + body.length > MAX_LATE_BYTES'],
    // This app answers late only for an item that gains hops, which it does not offer again under `pass`.
    excludes: ['noOutbox', 'pass', 'maxHeld'],
  },
} as const;
