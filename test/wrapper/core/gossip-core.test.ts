/** The rules of the gossip core, as tables of exact effects: see test/rules.md#gossip. */
import { describe, expect, test } from '@jest/globals';
import type { Seen } from '../../../src/base/agent.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { gossipConfig, type GossipConfig } from '../../../src/wrapper/config.ts';
import { GossipCore, type CoreSetup } from '../../../src/wrapper/core/gossip-core.ts';
import type { GossipEffect, Input, Verdict } from '../../../src/wrapper/core/inputs-and-effects.ts';
import { ANN, BOB, BOUNDS, CAT, DAN, NOW, rumorOf } from './names.ts';

type In = Input<string>;
type Out = GossipEffect<string>;

interface Row {
  readonly name: string;
  readonly config?: Partial<GossipConfig>;
  readonly setup?: Partial<CoreSetup<string>>;
  readonly before?: readonly In[];
  readonly input: In;
  readonly effects: readonly Out[];
}

const ID = rumorOf(1);
const MINUTE = 60_000;

const meet = (peer: typeof BOB): In => ({ type: 'PalChanged', change: 'meet', peer });
const part = (peer: typeof BOB): In => ({ type: 'PalChanged', change: 'part', peer });
const near = (peer: typeof BOB): In => ({ type: 'PalChanged', change: 'near', peer });
const away = (peer: typeof BOB): In => ({ type: 'PalChanged', change: 'away', peer });
const asks = (peer: typeof BOB): In => ({ type: 'WatchAsked', peer });
const left = (peer: typeof BOB): In => ({ type: 'SubscriberLeft', peer });
const refused = (peer: typeof BOB): In => ({ type: 'WatchRefused', peer, reason: 'gossip-forbidden' });
const kicked = (peer: typeof BOB, reason = 'stopped'): In => ({ type: 'Kicked', peer, reason });
const retries = (peer: typeof BOB): In => ({ type: 'TimerFired', timer: { of: 'hear', peer } });
const configured = (change: Partial<GossipConfig>): In => ({ type: 'Configured', change });

const watchOf = (peer: typeof BOB): Out => ({ type: 'Watch', peer });
const leaveOf = (peer: typeof BOB): Out => ({ type: 'Leave', peer });
const kickOf = (peer: typeof BOB): Out => ({ type: 'Kick', peer, reason: 'gossip-forbidden' });
const notice = (event: Extract<Out, { type: 'Notice' }>['event']): Out => ({ type: 'Notice', event });

type Heard = Extract<In, { type: 'RumorHeard' }>;
function hears(parts: Partial<Heard> = {}): In {
  return {
    type: 'RumorHeard',
    id: ID,
    from: BOB,
    hops: 3,
    verdict: { type: 'valid' },
    body: 'news',
    bytes: 4,
    ...parts,
  };
}

function newCore({ config = {}, setup = {} }: Pick<Row, 'config' | 'setup'>): GossipCore<string> {
  const given = gossipConfig(config, 15);
  return new GossipCore({ our: ANN, maxHops: 15, given, persisted: undefined, ...BOUNDS, ...setup });
}

function rows(title: string, table: readonly Row[]): void {
  describe(title, () => {
    test.each(table)('$name', ({ before = [], input, effects, ...rest }) => {
      const core = newCore(rest);
      for (const past of before) core.step(past, NOW);
      expect(core.step(input, NOW)).toEqual(effects);
    });
  });
}

/** The effects that put a config into use. */
const uses = (config: GossipConfig, maxHops = 15): readonly Out[] => [
  {
    type: 'Relay',
    maxHops: config.hops === 0 ? 0 : maxHops - 1,
    isSilent: config.hops === 0,
    isDiscreet: config.pass !== false,
    isPublic: config.tell === 'anybody',
  },
  { type: 'ReportConfig', config },
];
const BOTH_PALS: readonly Out[] = [
  { type: 'WatchPals', list: 'targets' },
  { type: 'WatchPals', list: 'leeches' },
];
const joins = (role: 'member' | 'leaf'): Out => ({ type: 'WatchOverlay', role });
const leavesOverlay: Out = { type: 'LeaveOverlay' };
const GIVEN = gossipConfig({ hops: 2 }, 15);
const SAVED = gossipConfig({ hops: 7, hear: 'anybody' }, 15);

// test/rules.md#life-cycle
rows('life cycle', [
  {
    name: 'the first start watches pals and reports the given config',
    setup: { given: GIVEN },
    input: { type: 'Started' },
    effects: [...BOTH_PALS, ...uses(GIVEN)],
  },
  {
    name: 'saved values count more than the code, and a difference is reported',
    setup: { given: GIVEN, persisted: SAVED },
    input: { type: 'Started' },
    effects: [
      notice({
        name: 'config-differs',
        reason: 'hops: saved 7, given 2; hear: saved anybody, given mutuals',
        detail: { code: GIVEN, persisted: SAVED },
      }),
      ...BOTH_PALS,
      joins('leaf'),
      ...uses(SAVED),
    ],
  },
  {
    name: 'values that nobody changed follow the code',
    setup: { given: SAVED, persisted: { hops: 7, tell: 'targets' } },
    input: { type: 'Started' },
    effects: [
      notice({
        name: 'config-differs',
        reason: 'tell: saved targets, given mutuals',
        detail: { code: SAVED, persisted: { hops: 7, tell: 'targets' } },
      }),
      ...BOTH_PALS,
      joins('leaf'),
      ...uses({ ...SAVED, tell: 'targets' }),
    ],
  },
  {
    name: 'a saved value that newer code forbids is clamped and reported, but stays saved',
    setup: { given: GIVEN, persisted: { ...GIVEN, hops: 12 }, maxHops: 5 },
    input: { type: 'Started' },
    effects: [
      notice({
        name: 'config-differs',
        reason: 'hops: saved 12, given 2',
        detail: { code: GIVEN, persisted: { ...GIVEN, hops: 12 } },
      }),
      notice({
        name: 'config-clamped',
        reason: 'hops',
        detail: { persisted: { ...GIVEN, hops: 12 }, inEffect: { ...GIVEN, hops: 5 } },
      }),
      ...BOTH_PALS,
      ...uses({ ...GIVEN, hops: 5 }, 5),
    ],
  },
]);

const ALL_PALS = [meet(BOB), near(BOB), meet(CAT), near(DAN)]; // bob is mutual, cat a target, dan a leeche
const base = gossipConfig({}, 15);

// test/rules.md#w7
rows('changing the config', [
  {
    name: 'a wider `hear` watches each new peer once',
    before: ALL_PALS,
    input: configured({ hear: 'anybody' }),
    effects: [
      { type: 'SaveConfig', config: { hear: 'anybody' } },
      ...uses({ ...base, hear: 'anybody' }),
      joins('leaf'),
      watchOf(CAT),
      watchOf(DAN),
    ],
  },
  {
    name: 'a narrower `hear` leaves the peers outside it',
    config: { hear: 'anybody' },
    before: ALL_PALS,
    input: configured({ hear: 'targets' }),
    effects: [
      { type: 'SaveConfig', config: { hear: 'targets' } },
      ...uses({ ...base, hear: 'targets' }),
      leavesOverlay,
      leaveOf(DAN),
    ],
  },
  {
    name: 'a narrower `tell` kicks the subscribers outside it, but not those that already left',
    config: { tell: 'anybody' },
    before: [...ALL_PALS, asks(BOB), asks(CAT), asks(DAN), left(DAN)],
    input: configured({ tell: 'mutuals' }),
    effects: [{ type: 'SaveConfig', config: { tell: 'mutuals' } }, ...uses(base), leavesOverlay, kickOf(CAT)],
  },
  {
    name: 'a stranger with two subscriptions is kicked once',
    config: { tell: 'anybody' },
    before: [asks(DAN), asks(DAN), left(DAN)],
    input: configured({ tell: 'targets' }),
    effects: [
      { type: 'SaveConfig', config: { tell: 'targets' } },
      ...uses({ ...base, tell: 'targets' }),
      leavesOverlay,
      kickOf(DAN),
    ],
  },
  {
    name: 'a wider `tell` joins the overlay and reconsiders refused watches',
    before: [...ALL_PALS, asks(BOB)],
    input: configured({ tell: 'anybody' }),
    effects: [
      { type: 'SaveConfig', config: { tell: 'anybody' } },
      ...uses({ ...base, tell: 'anybody' }),
      joins('leaf'),
      { type: 'Reconsider' },
    ],
  },
  {
    name: 'a narrower `hear` cancels the retry after a kick',
    config: { hear: 'targets' },
    before: [meet(BOB), kicked(BOB)],
    input: configured({ hear: 'mutuals' }),
    effects: [
      { type: 'SaveConfig', config: { hear: 'mutuals' } },
      ...uses(base),
      { type: 'CancelTimer', timer: { of: 'hear', peer: BOB } },
    ],
  },
  // test/rules.md#refusals
  {
    name: 'any other `tell` reconsiders refused watches',
    before: [asks(BOB)],
    input: configured({ tell: 'targets' }),
    effects: [
      { type: 'SaveConfig', config: { tell: 'targets' } },
      ...uses({ ...base, tell: 'targets' }),
      { type: 'Reconsider' },
    ],
  },
  {
    name: 'setting the same value again does nothing',
    before: [configured({ hops: 3 })],
    input: configured({ hops: 3 }),
    effects: [],
  },
  {
    name: 'changing one field keeps another saved value that newer code forbids',
    setup: { persisted: { ...base, hops: 12 }, maxHops: 5 },
    input: configured({ pass: true }),
    effects: [
      { type: 'SaveConfig', config: { ...base, hops: 12, pass: true } },
      ...uses({ ...base, hops: 5, pass: true }, 5),
    ],
  },
]);

// test/rules.md#w9
rows('who may subscribe', [
  { name: 'a mutual may subscribe', before: ALL_PALS, input: asks(BOB), effects: [] },
  {
    name: 'a target may not subscribe when we tell mutuals',
    before: ALL_PALS,
    input: asks(CAT),
    effects: [{ type: 'Refuse', reason: 'gossip-forbidden' }],
  },
  {
    name: 'a target may subscribe when we tell targets',
    config: { tell: 'targets' },
    before: ALL_PALS,
    input: asks(CAT),
    effects: [],
  },
  {
    name: 'a leeche may not subscribe when we tell targets',
    config: { tell: 'targets' },
    before: ALL_PALS,
    input: asks(DAN),
    effects: [{ type: 'Refuse', reason: 'gossip-forbidden' }],
  },
  { name: 'a stranger may subscribe when we tell anybody', config: { tell: 'anybody' }, input: asks(DAN), effects: [] },
]);

const answers = (seen: Seen | undefined): In => ({ type: 'FirstAnswerGiven', to: BOB, id: ID, seen, body: 'latest' });
const remembered = (hops: number): Seen => ({ hops, delivered: true, relayed: true });

// test/rules.md#first-answers
rows('first answers', [
  {
    name: 'a first answer has one hop less than the rumor had',
    config: { hops: 9, tell: 'anybody' },
    input: answers(remembered(3)),
    effects: [{ type: 'Answer', to: BOB, id: ID, hops: 2, body: 'latest' }],
  },
  {
    name: 'with `hops: 0` there are no first answers',
    config: { hops: 0, tell: 'anybody' },
    input: answers(remembered(3)),
    effects: [],
  },
  {
    name: 'a peer that may no longer hear us gets no first answer',
    config: { hops: 3 },
    input: answers(remembered(3)),
    effects: [],
  },
  {
    name: 'a first answer of our own keeps the hops from its publication',
    config: { hops: 2, tell: 'anybody' },
    input: answers(remembered(2)),
    effects: [{ type: 'Answer', to: BOB, id: ID, hops: 1, body: 'latest' }],
  },
  {
    name: 'a rumor without hops left is not a first answer',
    config: { hops: 9, tell: 'anybody' },
    input: answers(remembered(0)),
    effects: [],
  },
  {
    name: 'a first answer that we do not remember has 0 hops',
    config: { hops: 9, tell: 'anybody' },
    input: answers(undefined),
    effects: [{ type: 'Answer', to: BOB, id: ID, hops: 0, body: 'latest', isLastHop: true }],
  },
  {
    name: 'a first answer never has more hops than `maxHops` allows',
    config: { hops: 2, tell: 'anybody' },
    setup: { maxHops: 3 },
    input: answers(remembered(14)),
    effects: [{ type: 'Answer', to: BOB, id: ID, hops: 2, body: 'latest' }],
  },
]);

// test/rules.md#w6 and #w12
rows('publishing', [
  {
    name: 'a published rumor goes to all subscribers with one hop less',
    config: { hops: 2 },
    input: { type: 'Published', id: ID, body: 'mine', bytes: 4 },
    effects: [
      { type: 'Publish', id: ID, hops: 1, body: 'mine', from: ANN, had: true, isHidden: false },
      { type: 'ReportPublished', id: ID, hops: 1, body: 'mine', passed: false, refused: [] },
    ],
  },
  {
    name: 'with `hops: 0` a published rumor is remembered and not sent',
    config: { hops: 0 },
    input: { type: 'Published', id: ID, body: 'mine', bytes: 4 },
    effects: [{ type: 'Remember', id: ID, hops: 0, delivered: true, relayed: false }],
  },
]);

describe('a publication names those that may not hear it', () => {
  test.each<{ name: string; before: readonly In[]; refused: readonly PeerId[] }>([
    { name: 'pals that asked and may not hear us', before: [meet(BOB), asks(BOB), asks(CAT)], refused: [BOB] },
    { name: 'pals that we kicked', before: [meet(BOB), near(BOB), asks(BOB), away(BOB)], refused: [BOB] },
    { name: 'not those that are no pals any more', before: [near(BOB), asks(BOB), away(BOB)], refused: [] },
    { name: 'not those that may hear us by now', before: [near(BOB), asks(BOB), meet(BOB)], refused: [] },
  ])('$name', ({ before, refused: named }) => {
    const core = newCore({});
    for (const past of before) core.step(past, NOW);
    expect(core.step({ type: 'Published', id: ID, body: 'mine', bytes: 4 }, NOW)).toContainEqual({
      type: 'ReportPublished',
      id: ID,
      hops: 0,
      body: 'mine',
      passed: false,
      refused: named,
    });
  });
});

// test/rules.md#hearing, #w15 and #w16
rows('watching peers', [
  {
    name: 'a peer that `hear` names is watched',
    config: { hear: 'targets' },
    input: meet(BOB),
    effects: [watchOf(BOB)],
  },
  {
    name: 'a peer that we added and that added us is watched once',
    config: { hear: 'anybody', tell: 'anybody' },
    before: [meet(BOB)],
    input: near(BOB),
    effects: [],
  },
  {
    name: 'a refusal is reported, and the watch stands',
    config: { hear: 'targets' },
    before: [meet(BOB)],
    input: refused(BOB),
    effects: [notice({ name: 'watch-refused', peer: BOB, reason: 'gossip-forbidden' })],
  },
  {
    name: 'after a kick we watch again in 15 seconds',
    config: { hear: 'targets' },
    before: [meet(BOB)],
    input: kicked(BOB),
    effects: [
      notice({ name: 'kicked', peer: BOB, reason: 'stopped' }),
      { type: 'SetTimer', timer: { of: 'hear', peer: BOB }, delayMs: 15_000 },
    ],
  },
  {
    name: 'after a kick by the policy of a peer, we watch again at once',
    config: { hear: 'targets' },
    before: [meet(BOB)],
    input: kicked(BOB, 'gossip-forbidden'),
    effects: [
      { type: 'Notice', event: { name: 'kicked', peer: BOB, reason: 'gossip-forbidden' } },
      { type: 'Watch', peer: BOB },
    ],
  },
  {
    name: 'after a second such kick soon after, we wait 15 seconds',
    config: { hear: 'targets' },
    before: [meet(BOB), kicked(BOB, 'gossip-forbidden')],
    input: kicked(BOB, 'gossip-forbidden'),
    effects: [
      notice({ name: 'kicked', peer: BOB, reason: 'gossip-forbidden' }),
      { type: 'SetTimer', timer: { of: 'hear', peer: BOB }, delayMs: 15_000 },
    ],
  },
  {
    name: 'when the retry timer fires, the peer is watched again',
    config: { hear: 'targets' },
    before: [meet(BOB), kicked(BOB)],
    input: retries(BOB),
    effects: [watchOf(BOB)],
  },
  {
    name: 'a retry timer does nothing for a peer that `hear` no longer names',
    config: { hear: 'targets' },
    before: [meet(BOB), kicked(BOB), part(BOB)],
    input: retries(BOB),
    effects: [],
  },
  {
    name: 'a retry timer from an earlier run does nothing for a peer that is watched',
    config: { hear: 'targets' },
    before: [meet(BOB)],
    input: retries(BOB),
    effects: [],
  },
  {
    name: 'a peer that kicked us and asks for our rumors is watched again at once',
    config: { hear: 'targets', tell: 'anybody' },
    before: [meet(BOB), kicked(BOB)],
    input: asks(BOB),
    effects: [{ type: 'CancelTimer', timer: { of: 'hear', peer: BOB } }, watchOf(BOB)],
  },
  { name: 'a refusal from a peer that we do not watch does nothing', input: refused(BOB), effects: [] },
]);

// test/rules.md#w18 and #w21
rows('rumors that arrived', [
  { name: 'a valid rumor needs nothing more from the core', input: hears(), effects: [] },
  {
    name: 'a rumor whose mark has no schema is quarantined',
    input: hears({ verdict: { type: 'unknown', what: 'mark' } }),
    effects: [{ type: 'SaveQuarantined', id: ID, order: 0, from: BOB, body: 'news' }],
  },
  {
    name: 'with pass, a quarantined rumor is saved without its sender',
    config: { hops: 2, pass: true },
    input: hears({ verdict: { type: 'unknown', what: 'mark' } }),
    effects: [{ type: 'SaveQuarantined', id: ID, order: 0, from: ANN, body: 'news' }],
  },
]);

describe('when a rumor may be relayed', () => {
  const at = (config: Partial<GossipConfig>, verdict: Verdict): unknown => newCore({ config }).relaying(ID, verdict);

  test('valid data and data of an unknown mark are relayed at once', () => {
    expect([at({}, { type: 'valid' }), at({}, { type: 'unknown', what: 'mark' })]).toEqual([
      { delayMs: 0, leastReach: 0 },
      { delayMs: 0, leastReach: 0 },
    ]);
  });

  test('invalid data and rumors of an unknown kind are never relayed', () => {
    expect([at({}, { type: 'invalid', reason: 'odd' }), at({}, { type: 'unknown', what: 'kind' })]).toEqual([
      { delayMs: Infinity, leastReach: 0 },
      { delayMs: Infinity, leastReach: 0 },
    ]);
  });

  test('with passing on, a rumor is relayed after a random wait', () => {
    expect(at({ hops: 2, pass: true }, { type: 'valid' })).toEqual({ delayMs: expect.any(Number), leastReach: 0 });
  });
});

const strange = (n: number, bytes: number): In =>
  hears({ id: rumorOf(n), verdict: { type: 'unknown', what: 'kind' }, bytes, body: `v9-${n}` });
const saved = (n: number, order: number): Out => ({
  type: 'SaveQuarantined',
  id: rumorOf(n),
  order,
  from: BOB,
  body: `v9-${n}`,
});
const TWO = { maxQuarantined: 2, maxQuarantinedBytes: 100 };

// test/rules.md#w20
rows('quarantine', [
  { name: 'a rumor of an unknown kind is quarantined', input: strange(1, 10), effects: [saved(1, 0)] },
  {
    name: 'a quarantined rumor is not quarantined again',
    before: [strange(1, 10)],
    input: strange(1, 10),
    effects: [],
  },
  {
    name: 'the order continues after a restart',
    setup: {
      quarantined: [
        { id: rumorOf(8), order: 41, bytes: 1 },
        { id: rumorOf(9), order: 7, bytes: 1 },
      ],
    },
    input: strange(1, 10),
    effects: [saved(1, 42)],
  },
  {
    name: 'past the limit the oldest rumor is dropped and counted',
    setup: TWO,
    before: [strange(1, 10), strange(2, 10)],
    input: strange(3, 10),
    effects: [
      { type: 'ForgetQuarantined', id: rumorOf(1) },
      saved(3, 2),
      notice({ name: 'quarantine-full', count: 1 }),
    ],
  },
  {
    name: 'past the limit in bytes, as many of the oldest go as necessary',
    setup: TWO,
    before: [strange(1, 40), strange(2, 40)],
    input: strange(3, 100),
    effects: [
      { type: 'ForgetQuarantined', id: rumorOf(1) },
      { type: 'ForgetQuarantined', id: rumorOf(2) },
      saved(3, 2),
      notice({ name: 'quarantine-full', count: 2 }),
    ],
  },
  {
    name: 'a rumor larger than the whole quarantine is dropped, and the others stay',
    setup: TWO,
    before: [strange(1, 10)],
    input: strange(2, 101),
    effects: [notice({ name: 'quarantine-full', count: 1 })],
  },
  {
    name: 'after a restart the oldest is still the one that was saved first',
    setup: {
      ...TWO,
      quarantined: [
        { id: rumorOf(8), order: 5, bytes: 1 },
        { id: rumorOf(9), order: 4, bytes: 1 },
      ],
    },
    input: strange(1, 10),
    effects: [
      { type: 'ForgetQuarantined', id: rumorOf(9) },
      saved(1, 6),
      notice({ name: 'quarantine-full', count: 1 }),
    ],
  },
  {
    name: 'a rumor that the agent got leaves the quarantine',
    before: [strange(1, 10)],
    input: { type: 'QuarantineRead', id: rumorOf(1) },
    effects: [{ type: 'ForgetQuarantined', id: rumorOf(1) }],
  },
]);

const palsKicked: In = { type: 'PalsKicked', list: 'targets' };
const palsRefused: In = { type: 'PalsRefused', list: 'leeches', reason: 'no-such-agent' };
const palsTimer: In = { type: 'TimerFired', timer: { of: 'pals', list: 'leeches' } };

// test/rules.md#w24
rows('watching our own pals', [
  {
    name: 'when pals refuse, that is reported and tried again after a minute',
    input: palsRefused,
    effects: [
      notice({ name: 'pals-refused', reason: 'no-such-agent' }),
      { type: 'SetTimer', timer: { of: 'pals', list: 'leeches' }, delayMs: MINUTE },
    ],
  },
  {
    name: 'after the minute, pals are watched again',
    before: [palsRefused],
    input: palsTimer,
    effects: [{ type: 'WatchPals', list: 'leeches' }],
  },
  { name: 'a pals timer from an earlier run does nothing', input: palsTimer, effects: [] },
  {
    name: 'when pals kick us, we watch again at once',
    input: palsKicked,
    effects: [{ type: 'WatchPals', list: 'targets' }],
  },
  {
    name: 'when pals kick us, we leave and kick everybody they named',
    config: { hear: 'anybody', tell: 'targets' },
    before: [meet(BOB), asks(BOB), near(CAT)],
    input: palsKicked,
    effects: [leaveOf(BOB), kickOf(BOB), { type: 'WatchPals', list: 'targets' }],
  },
]);

// test/rules.md#w25
rows('pals come and go', [
  {
    name: 'hear anybody: a new target is watched',
    config: { hear: 'anybody' },
    input: meet(BOB),
    effects: [watchOf(BOB)],
  },
  {
    name: 'hear targets: a new target is watched',
    config: { hear: 'targets' },
    input: meet(BOB),
    effects: [watchOf(BOB)],
  },
  { name: 'hear mutuals: a new target that did not add us is not watched', input: meet(BOB), effects: [] },
  {
    name: 'hear mutuals: a leeche that becomes a target is watched',
    before: [near(BOB)],
    input: meet(BOB),
    effects: [watchOf(BOB), { type: 'Reconsider', peer: BOB }],
  },
  {
    name: 'hear anybody: a new leeche is watched',
    config: { hear: 'anybody' },
    input: near(BOB),
    effects: [watchOf(BOB)],
  },
  { name: 'hear targets: a new leeche is not watched', config: { hear: 'targets' }, input: near(BOB), effects: [] },
  { name: 'hear mutuals: a new leeche that we did not add is not watched', input: near(BOB), effects: [] },
  {
    name: 'hear mutuals: a target that becomes a leeche is watched',
    before: [meet(BOB)],
    input: near(BOB),
    effects: [watchOf(BOB), { type: 'Reconsider', peer: BOB }],
  },
  {
    name: 'a mutual that hears us already was not refused',
    before: [meet(BOB), near(BOB), asks(BOB)],
    input: near(BOB),
    effects: [],
  },
  {
    name: 'hear anybody: a removed target that is still a leeche stays watched',
    config: { hear: 'anybody' },
    before: [meet(BOB), near(BOB)],
    input: part(BOB),
    effects: [],
  },
  {
    name: 'hear anybody: a removed target is left',
    config: { hear: 'anybody' },
    before: [meet(BOB)],
    input: part(BOB),
    effects: [leaveOf(BOB)],
  },
  {
    name: 'hear targets: a removed target is left, even if it is a leeche',
    config: { hear: 'targets' },
    before: [meet(BOB), near(BOB)],
    input: part(BOB),
    effects: [leaveOf(BOB)],
  },
  {
    name: 'hear and tell mutuals: a removed target is left and kicked',
    before: [meet(BOB), near(BOB), asks(BOB)],
    input: part(BOB),
    effects: [leaveOf(BOB), kickOf(BOB)],
  },
  {
    name: 'tell targets: a removed target is kicked',
    config: { tell: 'targets' },
    before: [meet(BOB), asks(BOB)],
    input: part(BOB),
    effects: [kickOf(BOB)],
  },
  {
    name: 'tell anybody: a removed target is not kicked',
    config: { tell: 'anybody' },
    before: [meet(BOB), asks(BOB)],
    input: part(BOB),
    effects: [],
  },
  {
    name: 'tell targets: a target that removed us is left and not kicked',
    config: { tell: 'targets' },
    before: [meet(BOB), near(BOB), asks(BOB)],
    input: away(BOB),
    effects: [leaveOf(BOB)],
  },
  {
    name: 'tell mutuals: a target that removed us is left and kicked',
    before: [meet(BOB), near(BOB), asks(BOB)],
    input: away(BOB),
    effects: [leaveOf(BOB), kickOf(BOB)],
  },
  {
    name: 'hear anybody: a target that removed us stays watched',
    config: { hear: 'anybody' },
    before: [meet(BOB), near(BOB)],
    input: away(BOB),
    effects: [],
  },
  {
    name: 'hear anybody: a leeche that removed us is left',
    config: { hear: 'anybody' },
    before: [near(BOB)],
    input: away(BOB),
    effects: [leaveOf(BOB)],
  },
  { name: 'our own id among the pals does nothing', config: { hear: 'anybody' }, input: meet(ANN), effects: [] },
]);

const open = { hear: 'anybody', tell: 'anybody' } as const;
const up = (peer: PeerId): In => ({ type: 'NeighborChanged', change: 'up', peer });
const down = (peer: PeerId): In => ({ type: 'NeighborChanged', change: 'down', peer });
const overlayRefused: In = { type: 'OverlayRefused', reason: 'no-such-agent' };
const overlayKicked: In = { type: 'OverlayKicked' };
const overlayTimer: In = { type: 'TimerFired', timer: { of: 'overlay' } };
const changed = (change: Partial<GossipConfig>, others: Partial<GossipConfig> = {}): readonly Out[] => [
  { type: 'SaveConfig', config: change },
  ...uses({ ...base, ...others, ...change }),
];

rows("the topic's overlay", [
  {
    name: 'an agent that hears and tells anybody joins as a member at the start',
    setup: { given: { ...base, ...open } },
    input: { type: 'Started' },
    effects: [...BOTH_PALS, joins('member'), ...uses({ ...base, ...open })],
  },
  {
    name: 'a leaf that also tells anybody becomes a member',
    config: { hear: 'anybody' },
    input: configured({ tell: 'anybody' }),
    effects: [...changed({ tell: 'anybody' }, open), joins('member'), { type: 'Reconsider' }],
  },
  {
    name: 'a member that becomes a leaf forgets its neighbours',
    config: open,
    before: [up(BOB), asks(BOB)],
    input: configured({ hear: 'mutuals' }),
    effects: [...changed({ hear: 'mutuals' }, open), leaveOf(BOB), joins('leaf')],
  },
  {
    name: 'a leaf that swaps `hear` and `tell` stays a leaf',
    config: { hear: 'anybody' },
    input: configured({ hear: 'mutuals', tell: 'anybody' }),
    effects: [...changed({ hear: 'mutuals', tell: 'anybody' }), { type: 'Reconsider' }],
  },
  {
    name: 'with neither at `anybody` we leave the overlay, and leave and kick the neighbours',
    config: open,
    before: [up(BOB), asks(BOB)],
    input: configured({ hear: 'mutuals', tell: 'mutuals' }),
    effects: [...changed({ hear: 'mutuals', tell: 'mutuals' }), leavesOverlay, leaveOf(BOB), kickOf(BOB)],
  },
  { name: 'a neighbour is watched when we hear anybody', config: open, input: up(BOB), effects: [watchOf(BOB)] },
  {
    name: 'a neighbour is not watched when we hear targets',
    config: { hear: 'targets', tell: 'anybody' },
    input: up(BOB),
    effects: [],
  },
  {
    name: 'a pal that becomes a neighbour is not watched twice',
    config: open,
    before: [near(BOB)],
    input: up(BOB),
    effects: [],
  },
  { name: 'a lost neighbour is left', config: open, before: [up(BOB)], input: down(BOB), effects: [leaveOf(BOB)] },
  {
    name: 'a lost neighbour that is a pal stays watched',
    config: open,
    before: [up(BOB), meet(BOB)],
    input: down(BOB),
    effects: [],
  },
  {
    name: 'a lost neighbour is not kicked when we tell anybody',
    config: { tell: 'anybody' },
    before: [up(BOB), asks(BOB)],
    input: down(BOB),
    effects: [],
  },
  {
    name: 'a neighbour may not subscribe when we tell mutuals',
    config: { hear: 'anybody' },
    before: [up(BOB)],
    input: asks(BOB),
    effects: [{ type: 'Refuse', reason: 'gossip-forbidden' }],
  },
  {
    name: 'when the overlay refuses, that is reported and tried again after a minute',
    config: open,
    before: [up(BOB)],
    input: overlayRefused,
    effects: [
      leaveOf(BOB),
      notice({ name: 'overlay-refused', reason: 'no-such-agent' }),
      { type: 'SetTimer', timer: { of: 'overlay' }, delayMs: MINUTE },
    ],
  },
  {
    name: 'after the minute we join the overlay again',
    config: open,
    before: [overlayRefused],
    input: overlayTimer,
    effects: [joins('member')],
  },
  { name: 'an overlay timer from an earlier run does nothing', config: open, input: overlayTimer, effects: [] },
  {
    name: 'the retry is cancelled when the policy no longer needs the overlay',
    config: open,
    before: [overlayRefused],
    input: configured({ hear: 'mutuals', tell: 'mutuals' }),
    effects: [
      ...changed({ hear: 'mutuals', tell: 'mutuals' }),
      { type: 'CancelTimer', timer: { of: 'overlay' } },
      leavesOverlay,
    ],
  },
  {
    name: 'when the overlay kicks us, we forget the neighbours and join again at once',
    config: open,
    before: [up(BOB)],
    input: overlayKicked,
    effects: [leaveOf(BOB), joins('member')],
  },
  { name: 'our own id among the neighbours does nothing', config: open, input: up(ANN), effects: [] },
]);
