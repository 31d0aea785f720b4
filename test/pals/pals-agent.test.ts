import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { fact, poke, refuse, save, wait, watch, type Bowl, type Effect } from '../../src/base/agent.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { nodeLimits } from '../../src/base/limits.ts';
import { tokenHash } from '../../src/pals/invite-table.ts';
import { PalsAgent } from '../../src/pals/pals-agent.ts';
import { ANN, BOB, CAT, DAN, kept, leeche, incarnationOf, NOW, steady, target } from './friends.ts';
import { bowl as anyBowl } from './tiny-host.ts';

const make = (): PalsAgent => new PalsAgent({ incarnation: incarnationOf(1), random: steady, limits: nodeLimits() });
const bowl = (src: PeerId, saved: ReadonlyMap<string, unknown> = new Map(), run: object = saved): Bowl =>
  anyBowl(ANN, src, { saved, run });
const gesture = (kind: 'hey' | 'bye', seq: number): unknown => ({ kind, seq, incarnation: incarnationOf(2) });
const saved = new Map<string, unknown>([
  [`/pal/${DAN}`, { ...target(1, ['work']), theirs: { kind: 'hey', seq: 1 } }],
  [`/pal/${BOB}`, target(1, ['a/b', 'work'])],
  [`/pal/${CAT}`, leeche(1)],
  [`/invite/${'0'.repeat(64)}`, { expiresMs: NOW, used: false }],
]);
const fileOf = (peer: PeerId, record: object): Effect => {
  const effect = kept(peer, record);
  return effect.type === 'Save' ? save(`/pal/${peer}`, effect.record) : refuse('');
};

// test/rules.md#p5
describe('watches', () => {
  test('a local subscriber to /targets first gets the current targets', () => {
    expect(make().onWatch('/targets', bowl(ANN, saved))).toEqual(
      [BOB, DAN].map((peer) => fact([], 'pals-effect', { type: 'meet', peer })),
    );
  });

  test('a local subscriber to /leeches first gets the current leeches', () => {
    expect(make().onWatch('/leeches', bowl(ANN, saved))).toEqual(
      [CAT, DAN].map((peer) => fact([], 'pals-effect', { type: 'near', peer })),
    );
  });

  test('local subscribers get each change', () => {
    const agent = make();
    expect(
      agent.onPoke({ mark: 'pals-command', data: { type: 'part', peer: BOB, lists: [] } }, bowl(ANN, saved)),
    ).toContainEqual(fact(['/targets'], 'pals-effect', { type: 'part', peer: BOB }));
    expect(agent.onPoke({ mark: 'pals-gesture', data: gesture('bye', 2) }, bowl(CAT, saved))).toContainEqual(
      fact(['/leeches'], 'pals-effect', { type: 'away', peer: CAT }),
    );
  });

  test.each(['/targets', '/leeches', '/redeems'])('a peer cannot watch %s', (path) => {
    expect(make().onWatch(path, bowl(BOB, saved))).toEqual([refuse('forbidden')]);
  });

  test('peers can only poke, and an unknown path is refused', () => {
    expect(make().open).toEqual({ pokes: ['pals-gesture', 'pals-hello', 'pals-name', 'pals-redeem'] });
    expect(make().onWatch('/else', bowl(ANN, saved))).toEqual([refuse('no-such-path')]);
  });
});

// test/rules.md#p6
describe('reads', () => {
  test.each<[string, unknown]>([
    ['/targets', [BOB, DAN]],
    ['/targets/a/b', [BOB]],
    ['/targets/golf', []],
    ['/leeches', [CAT, DAN]],
    ['/mutuals', [DAN]],
    ['/mutuals/work', [DAN]],
    ['/lists', ['a/b', 'work']],
    [
      '/receipts',
      new Map([
        [DAN, true],
        [BOB, true],
      ]),
    ],
    ['/else', undefined],
  ])('%s is read, sorted', (path, value) => expect(make().onPeek(path, bowl(ANN, saved))).toEqual(value));
});

describe('the pals agent', () => {
  test('meet saves one key for the peer, pokes it and sets a timer', () => {
    expect(
      make().onPoke({ mark: 'pals-command', data: { type: 'meet', peer: BOB, lists: ['chess'] } }, bowl(ANN)),
    ).toEqual([
      fact(['/targets'], 'pals-effect', { type: 'meet', peer: BOB }),
      poke(`/gesture/${NOW}`, BOB, 'pals', 'pals-gesture', {
        kind: 'hey',
        seq: NOW,
        incarnation: incarnationOf(1),
      }),
      wait(`/retry/${BOB}`, 2_000),
      fileOf(BOB, { lists: ['chess'], mine: { kind: 'hey', seq: NOW, acked: false } }),
    ]);
  });

  test('an event reports that a peer added us', () => {
    expect(make().onPoke({ mark: 'pals-gesture', data: gesture('hey', 1) }, bowl(BOB))).toContainEqual({
      type: 'report',
      report: { type: 'event', event: { name: 'pal:added', peer: BOB } },
    });
  });

  test('answers, timers and links reach the friend graph', () => {
    const agent = make();
    const context = bowl(
      ANN,
      new Map([[`/pal/${BOB}`, { ...target(NOW), receipt: null, mine: { kind: 'hey', seq: NOW, acked: false } }]]),
    );
    expect(agent.onWake(`/retry/${BOB}`, context)).toContainEqual(wait(`/retry/${BOB}`, 2_000));
    const hello = { incarnation: incarnationOf(1), mine: { kind: 'hey', seq: NOW }, held: null };
    expect(agent.onAgent('/links', { type: 'fact', mark: 'link', data: { type: 'up', peer: BOB } }, context)).toEqual([
      poke('/hello', BOB, 'pals', 'pals-hello', hello),
    ]);
    expect(agent.onAgent('/hello', { type: 'poke-ack' }, { ...context, src: BOB })).toEqual([]);
    expect(agent.onAgent(`/gesture/${NOW}`, { type: 'poke-ack', refused: 'full' }, { ...context, src: BOB })).toEqual([
      save(`/pal/${BOB}`, { ...target(NOW), receipt: false, mine: { kind: 'hey', seq: NOW, acked: false } }),
    ]);
    expect(agent.onAgent(`/gesture/${NOW}`, { type: 'poke-ack' }, { ...context, src: BOB })).toEqual([
      save(`/pal/${BOB}`, target(NOW)),
    ]);
  });

  test('the agent watches the links again after a kick, and a minute after a refusal', () => {
    const agent = make();
    const asked = watch('/links', ANN, 'links', '/peers');
    expect(agent.onInit(bowl(ANN))).toEqual([asked]);
    expect(agent.onLoad(bowl(ANN))).toEqual([asked]);
    expect(agent.onAgent('/links', { type: 'kick', reason: '' }, bowl(ANN))).toEqual([asked]);
    expect(agent.onAgent('/links', { type: 'watch-ack' }, bowl(ANN))).toEqual([]);
    expect(agent.onAgent('/links', { type: 'watch-ack', refused: 'overloaded' }, bowl(ANN))).toEqual([
      wait('/links', 60_000),
    ]);
    expect(agent.onWake('/links', bowl(ANN))).toEqual([asked]);
  });

  test('a new run starts from the saved records', () => {
    const agent = make();
    void agent.onPoke({ mark: 'pals-command', data: { type: 'meet', peer: BOB, lists: [] } }, bowl(ANN, new Map(), {}));
    expect(agent.onPeek('/targets', bowl(ANN, new Map(), {}))).toEqual([]);
  });

  test('after a failed event the agent starts from the saved records, and watches the links again', () => {
    const agent = make();
    const context = bowl(ANN);
    void agent.onPoke({ mark: 'pals-command', data: { type: 'meet', peer: BOB, lists: [] } }, context);
    expect(agent.onFail(new Error('too large'), context).map(({ type }) => type)).toEqual(['leave', 'watch']);
    expect(agent.onPeek('/targets', context)).toEqual([]);
  });
});

describe('pokes of peers', () => {
  test.each<[string, string, unknown]>([
    ['a gesture with a seq below 0', 'pals-gesture', gesture('hey', -1)],
    ['a gesture with a fraction as its seq', 'pals-gesture', gesture('hey', 1.5)],
    [
      'a gesture with an unsafe integer as its seq',
      'pals-gesture',
      { kind: 'hey', seq: 2n ** 60n, incarnation: incarnationOf(2) },
    ],
    ['a gesture of unknown kind', 'pals-gesture', { kind: 'wave', seq: 1, incarnation: incarnationOf(2) }],
    ['a gesture without incarnation', 'pals-gesture', { kind: 'hey', seq: 1 }],
    ['null in place of a gesture', 'pals-gesture', null],
    ['a hello with an invalid incarnation', 'pals-hello', { incarnation: 'x', mine: null, held: null }],
    [
      'a hello with an incomplete gesture',
      'pals-hello',
      { incarnation: incarnationOf(2), mine: { kind: 'hey' }, held: null },
    ],
    ['a hello with NaN for a seq', 'pals-hello', { incarnation: incarnationOf(2), mine: null, held: Number.NaN }],
    ['a token of 15 bytes', 'pals-redeem', { token: new Uint8Array(15) }],
    ['a token of text', 'pals-redeem', { token: 'x'.repeat(16) }],
  ])('%s is refused', (_name, mark, data) =>
    expect(make().onPoke({ mark, data }, bowl(BOB))).toEqual([refuse('bad-form')]),
  );

  test('a gesture with fields that we do not know counts', () => {
    const data = { ...(gesture('hey', 1) as object), more: 1 };
    expect(make().onPoke({ mark: 'pals-gesture', data }, bowl(BOB))).toEqual(
      make().onPoke({ mark: 'pals-gesture', data: gesture('hey', 1) }, bowl(BOB)),
    );
  });

  // test/rules.md#gestures
  test('a gesture needs no signature, and counts for the peer of its link whomever it names', () => {
    const data = { ...(gesture('hey', 1) as object), peer: CAT, src: CAT };
    const effects = make().onPoke({ mark: 'pals-gesture', data }, bowl(BOB));
    expect(effects).toContainEqual(fact(['/leeches'], 'pals-effect', { type: 'near', peer: BOB }));
    expect(JSON.stringify(effects)).not.toContain(CAT);
  });

  test('only our own process can send commands', () => {
    expect(make().onPoke({ mark: 'pals-command', data: { type: 'meet', peer: CAT, lists: [] } }, bowl(BOB))).toEqual([
      refuse('forbidden'),
    ]);
    expect(
      make().onPoke({ mark: 'pals-command', data: { type: 'meet', peer: 'nobody', lists: [] } }, bowl(ANN)),
    ).toEqual([refuse('bad-form')]);
    expect(make().onPoke({ mark: 'else', data: 1 }, bowl(BOB))).toEqual([refuse('not-open')]);
  });

  test('no poke makes the agent throw, and a refusal has no other effects', async () => {
    const agent = make();
    const context = bowl(BOB);
    const data = fc.oneof(
      fc.anything(),
      fc.record({
        kind: fc.constantFrom('hey', 'bye'),
        seq: fc.maxSafeNat(),
        incarnation: fc.constantFrom(incarnationOf(2), incarnationOf(3)),
      }),
      fc.record({ token: fc.uint8Array({ minLength: 16, maxLength: 16 }) }),
    );
    await fc.assert(
      fc.property(
        fc.constantFrom('pals-gesture', 'pals-hello', 'pals-redeem', 'pals-command', ''),
        data,
        (mark, said) => {
          const effects = agent.onPoke({ mark, data: said }, context) as readonly Effect[];
          return effects.length <= 1 || effects.every(({ type }) => type !== 'refuse');
        },
      ),
      { numRuns: 1_000 },
    );
  });
});

test.each([
  ['a plain invite', false, CAT, false],
  ['an offer of friendship, if already a friend', true, BOB, false],
  ['an offer of friendship, if not yet a friend', true, CAT, true],
])('a member of the group who redeems %s uses it up only for a gain', async (_, makesFriends, peer, isUsed) => {
  const token = new Uint8Array(16).fill(7);
  const key = `/invite/${tokenHash(token)}`;
  const invite = { group: 'club', makesFriends, isGuest: !makesFriends, expiresMs: NOW + 1, people: 1, by: [] };
  const verdict = async () => ({ refused: undefined, isMember: true });
  const agent = new PalsAgent({ incarnation: incarnationOf(1), random: steady, limits: nodeLimits(), verdict });
  const context = bowl(peer, new Map([...saved, [key, invite]]));
  const effects = await agent.onPoke({ mark: 'pals-redeem', data: { token } }, context);
  expect(effects).toEqual(isUsed ? expect.arrayContaining([expect.objectContaining({ type: 'save', key })]) : []);
});
