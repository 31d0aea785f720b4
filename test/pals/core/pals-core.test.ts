import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import type { Hello } from '../../../src/pals/core/friend-messages.ts';
import type { PalRecord, PalsEffect, PalsInput } from '../../../src/pals/core/types.ts';
import {
  ANN,
  ann,
  BOB,
  CAT,
  DAN,
  DAY,
  emitted,
  HOUR,
  kept,
  leeche,
  incarnationOf,
  notified,
  NOW,
  refused,
  sent,
  STRANGER,
  target,
  timer,
} from '../friends.ts';

interface Row {
  readonly name: string;
  readonly saved?: readonly (readonly [PeerId, PalRecord])[];
  /** Inputs before this one, all at NOW. */
  readonly before?: readonly PalsInput[];
  readonly input: PalsInput;
  readonly atMs?: number;
  readonly effects: readonly PalsEffect[];
}

const meet = (peer: PeerId, ...lists: string[]): PalsInput => ({ type: 'Meet', peer, lists });
const part = (peer: PeerId, ...lists: string[]): PalsInput => ({ type: 'Part', peer, lists });
const hey = (from: PeerId, seq: number): PalsInput => ({
  type: 'GestureReceived',
  from,
  gesture: { kind: 'hey', seq, incarnation: incarnationOf(2) },
});
const bye = (from: PeerId, seq: number): PalsInput => ({
  type: 'GestureReceived',
  from,
  gesture: { kind: 'bye', seq, incarnation: incarnationOf(2) },
});
const up = (peer: PeerId): PalsInput => ({ type: 'LinkUp', peer });
const down = (peer: PeerId): PalsInput => ({ type: 'LinkDown', peer });
const answered = (peer: PeerId, seq: number, refusal?: string): PalsInput => ({
  type: 'GestureAnswered',
  peer,
  seq,
  ...(refusal !== undefined && { refused: refusal }),
});
const hello = (from: PeerId, said: Partial<Hello> = {}): PalsInput => ({
  type: 'HelloReceived',
  from,
  hello: { incarnation: incarnationOf(2), mine: null, held: null, ...said },
});
const greeted = (to: PeerId, said: Partial<Hello> = {}): PalsEffect => ({
  type: 'SendHello',
  to,
  hello: { incarnation: incarnationOf(1), mine: null, held: null, ...said },
});
const mine = (kind: 'hey' | 'bye', seq: number, acked = false): PalRecord['mine'] => ({ kind, seq, acked });
const forced = (seq: number): PalRecord['mine'] => ({ kind: 'bye', seq, acked: false, isForced: true });

function run({ saved, before = [], input, atMs = NOW }: Row): readonly PalsEffect[] {
  const core = ann(saved);
  for (const past of before) core.step(past, NOW);
  return core.step(input, atMs);
}

// test/rules.md#p1
describe('meet', () => {
  const full = Array.from({ length: 64 }, (_, n) => `list ${n}`);
  test.each<Row>([
    {
      name: 'meet sends a hey, announces the target and saves it',
      input: meet(BOB),
      effects: [
        emitted('meet', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        kept(BOB, { lists: [], mine: mine('hey', NOW) }),
      ],
    },
    {
      name: 'labels are sorted, without duplicates',
      input: meet(BOB, 'work', 'chess', 'work'),
      effects: [
        emitted('meet', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        kept(BOB, { lists: ['chess', 'work'], mine: mine('hey', NOW) }),
      ],
    },
    {
      name: 'meeting a target again only adds the new labels',
      saved: [[BOB, target(5, ['work'])]],
      input: meet(BOB, 'chess'),
      effects: [kept(BOB, target(5, ['chess', 'work']))],
    },
    {
      name: 'meeting a target again without new labels does nothing',
      saved: [[BOB, target(5, ['work'])]],
      input: meet(BOB, 'work'),
      effects: [],
    },
    {
      name: 'meeting a peer again clears its receipt, and seq rises even if the clock stands still',
      before: [meet(BOB), answered(BOB, NOW), part(BOB)],
      input: meet(BOB),
      effects: [
        emitted('meet', BOB),
        sent(BOB, 'hey', NOW + 2),
        timer(BOB),
        kept(BOB, { lists: [], mine: mine('hey', NOW + 2) }),
      ],
    },
    {
      name: 'seq rises even if the clock went back',
      saved: [[BOB, { ...STRANGER, mine: mine('bye', NOW + HOUR, true) }]],
      input: meet(BOB),
      effects: [
        emitted('meet', BOB),
        sent(BOB, 'hey', NOW + HOUR + 1),
        timer(BOB),
        kept(BOB, { lists: [], mine: mine('hey', NOW + HOUR + 1) }),
      ],
    },
    {
      name: 'meeting a leeche makes it a mutual',
      saved: [[BOB, leeche(3)]],
      input: meet(BOB),
      effects: [
        emitted('meet', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        kept(BOB, { ...leeche(3), lists: [], mine: mine('hey', NOW) }),
      ],
    },
    { name: 'meeting ourselves does nothing', input: meet(ANN, 'me'), effects: [] },
    { name: 'an empty label is refused', input: meet(BOB, 'chess', ''), effects: [refused('bad-list')] },
    { name: 'a label of 65 bytes is refused', input: meet(BOB, `${'é'.repeat(32)}x`), effects: [refused('bad-list')] },
    { name: 'a label with half a character is refused', input: meet(BOB, '\ud800'), effects: [refused('bad-list')] },
    {
      name: 'a 65th label for one peer is refused',
      saved: [[BOB, target(5, full)]],
      input: meet(BOB, 'one more'),
      effects: [refused('too-many-lists')],
    },
  ])('$name', (row) => expect(run(row)).toEqual(row.effects));

  test('a peer can have 64 labels, each of up to 64 bytes', () => {
    const core = ann();
    core.step(meet(BOB, ...full.slice(1), '\u{1F600}'.repeat(16)), NOW);
    expect(core.friends.lists()).toHaveLength(64);
  });
});

// test/rules.md#p2
describe('part', () => {
  test.each<Row>([
    {
      name: 'part without labels drops the target, sends a bye and announces it',
      saved: [[BOB, target(5, ['work'])]],
      input: part(BOB),
      effects: [emitted('part', BOB), sent(BOB, 'bye', NOW), timer(BOB), kept(BOB, { mine: mine('bye', NOW) })],
    },
    {
      name: 'parting from a peer that is not a target does nothing',
      saved: [[BOB, leeche(5)]],
      input: part(BOB),
      effects: [],
    },
    {
      name: 'part with labels removes only those',
      saved: [[BOB, target(5, ['chess', 'work'])]],
      input: part(BOB, 'work', 'golf'),
      effects: [kept(BOB, target(5, ['chess']))],
    },
    {
      name: 'a peer without labels is still a target',
      saved: [[BOB, target(5, ['work'])]],
      input: part(BOB, 'work'),
      effects: [kept(BOB, target(5))],
    },
    {
      name: 'removing a label that the peer does not have does nothing',
      saved: [[BOB, target(5, ['work'])]],
      input: part(BOB, 'golf'),
      effects: [],
    },
  ])('$name', (row) => expect(run(row)).toEqual(row.effects));
});

// test/rules.md#p3 and #p9
describe('hey and bye', () => {
  test.each<Row>([
    {
      name: 'a hey makes the peer a leeche',
      input: hey(BOB, 7),
      effects: [emitted('near', BOB), notified('added', BOB), kept(BOB, leeche(7))],
    },
    {
      name: 'a second hey with a higher seq is saved and not announced',
      saved: [[BOB, leeche(7)]],
      input: hey(BOB, 8),
      effects: [kept(BOB, leeche(8))],
    },
    {
      name: 'a bye ends that',
      saved: [[BOB, leeche(7)]],
      input: bye(BOB, 8),
      effects: [
        emitted('away', BOB),
        notified('dropped', BOB),
        kept(BOB, { ...leeche(7), theirs: { kind: 'bye', seq: 8 } }),
      ],
    },
    { name: 'a bye from a stranger is acknowledged and not saved', input: bye(BOB, 8), effects: [] },
    {
      name: 'a repeated gesture is acknowledged and changes nothing',
      saved: [[BOB, leeche(7)]],
      input: hey(BOB, 7),
      effects: [],
    },
    {
      name: 'a gesture with a lower seq is refused',
      saved: [[BOB, leeche(7)]],
      input: bye(BOB, 6),
      effects: [refused('stale')],
    },
    {
      name: 'another kind of gesture with the same seq is refused',
      saved: [[BOB, leeche(7)]],
      input: bye(BOB, 7),
      effects: [refused('stale')],
    },
    {
      name: 'a late hey does not undo a bye',
      saved: [[BOB, { ...STRANGER, theirs: { kind: 'bye', seq: 8 } }]],
      input: hey(BOB, 7),
      effects: [refused('stale')],
    },
    { name: 'a gesture from ourselves is refused', input: hey(ANN, 7), effects: [refused('self')] },
  ])('$name', (row) => expect(run(row)).toEqual(row.effects));
});

// test/rules.md#p4
describe('receipts', () => {
  const asked: PalRecord = { ...STRANGER, lists: [], mine: mine('hey', 5) };
  test.each<Row>([
    {
      name: 'the receipt of an acknowledged hey is true',
      saved: [[BOB, asked]],
      input: answered(BOB, 5),
      effects: [kept(BOB, target(5))],
    },
    {
      name: 'the receipt of a refused hey is false',
      saved: [[BOB, asked]],
      input: answered(BOB, 5, 'full'),
      effects: [kept(BOB, { ...asked, receipt: false })],
    },
    {
      name: 'a second refusal changes nothing',
      saved: [[BOB, { ...asked, receipt: false }]],
      input: answered(BOB, 5, 'full'),
      effects: [],
    },
    {
      name: 'a refused hey can still be acknowledged later',
      saved: [[BOB, { ...asked, receipt: false }]],
      input: answered(BOB, 5),
      effects: [kept(BOB, target(5))],
    },
    {
      name: 'unreachable does not count as an answer',
      saved: [[BOB, asked]],
      input: answered(BOB, 5, 'unreachable'),
      effects: [],
    },
    {
      name: 'overloaded does not count as an answer',
      saved: [[BOB, asked]],
      input: answered(BOB, 5, 'overloaded'),
      effects: [],
    },
    { name: 'the answer to an older gesture is ignored', saved: [[BOB, asked]], input: answered(BOB, 4), effects: [] },
    {
      name: 'an acknowledged bye has no receipt',
      saved: [[BOB, { ...STRANGER, mine: mine('bye', 5) }]],
      input: answered(BOB, 5),
      effects: [kept(BOB, { mine: mine('bye', 5, true) })],
    },
    {
      name: 'a refused bye has no receipt',
      saved: [[BOB, { ...STRANGER, mine: mine('bye', 5) }]],
      input: answered(BOB, 5, 'forbidden'),
      effects: [],
    },
    {
      name: 'a refusal after an acknowledgement is ignored',
      saved: [[BOB, target(5)]],
      input: answered(BOB, 5, 'full'),
      effects: [],
    },
    { name: 'an answer from a stranger is ignored', input: answered(BOB, 5), effects: [] },
  ])('$name', (row) => expect(run(row)).toEqual(row.effects));

  test('a target that has not answered is absent from the receipts', () => {
    const core = ann([
      [BOB, target(1)],
      [CAT, { ...asked, receipt: false }],
      [DAN, asked],
    ]);
    expect(core.friends.receipts()).toEqual(
      new Map([
        [BOB, true],
        [CAT, false],
      ]),
    );
  });
});

// test/rules.md#p7
describe('a peer that lost its data', () => {
  const mutual: PalRecord = { ...target(5), theirs: { kind: 'hey', seq: 9 }, incarnation: incarnationOf(3) };
  test.each<Row>([
    {
      name: 'a mutual that lost its data is no leeche any more, and gets a new hey',
      saved: [[BOB, mutual]],
      before: [up(BOB)],
      input: hello(BOB),
      effects: [
        emitted('away', BOB),
        notified('reset', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        kept(BOB, { lists: [], mine: mine('hey', NOW), incarnation: incarnationOf(2) }),
      ],
    },
    {
      name: 'a peer that lost its data can add us again, even if its clock is behind',
      saved: [[BOB, mutual]],
      before: [up(BOB)],
      input: hello(BOB, { mine: { kind: 'hey', seq: 1 } }),
      effects: [
        emitted('away', BOB),
        notified('reset', BOB),
        emitted('near', BOB),
        notified('added', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        kept(BOB, {
          lists: [],
          mine: mine('hey', NOW),
          theirs: { kind: 'hey', seq: 1 },
          incarnation: incarnationOf(2),
        }),
      ],
    },
    {
      name: 'a leeche that lost its data is no leeche any more, and gets nothing',
      saved: [[BOB, { ...leeche(9), incarnation: incarnationOf(3) }]],
      before: [up(BOB)],
      input: hello(BOB),
      effects: [emitted('away', BOB), notified('reset', BOB), kept(BOB, { incarnation: incarnationOf(2) })],
    },
    {
      name: 'a peer that lost its data does not need our bye',
      saved: [[BOB, { ...STRANGER, mine: mine('bye', 5), incarnation: incarnationOf(3) }]],
      before: [up(BOB)],
      input: hello(BOB),
      effects: [kept(BOB, { mine: mine('bye', 5, true), incarnation: incarnationOf(2) })],
    },
    {
      name: 'a gesture can also show that a peer lost its data',
      saved: [[BOB, mutual]],
      input: hey(BOB, 1),
      effects: [
        emitted('away', BOB),
        notified('reset', BOB),
        emitted('near', BOB),
        notified('added', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        kept(BOB, { ...leeche(1), lists: [], mine: mine('hey', NOW) }),
      ],
    },
    {
      name: 'a refused gesture does not count as a sign of lost data',
      saved: [[BOB, mutual]],
      input: hey(BOB, NOW + DAY + 1),
      effects: [refused('clock-skew')],
    },
    {
      name: 'the first incarnation of a peer is not a sign of lost data',
      saved: [[BOB, target(5)]],
      before: [up(BOB)],
      input: hello(BOB, { held: 5 }),
      effects: [kept(BOB, { ...target(5), incarnation: incarnationOf(2) })],
    },
    {
      name: 'the same incarnation is not a sign of lost data',
      saved: [[BOB, leeche(9)]],
      before: [up(BOB)],
      input: hello(BOB, { mine: { kind: 'hey', seq: 9 } }),
      effects: [],
    },
  ])('$name', (row) => expect(run(row)).toEqual(row.effects));
});

describe('clocks', () => {
  test('a gesture is refused if its seq is more than 24 h ahead of our clock', () => {
    expect(ann().step(hey(BOB, NOW + DAY + 1), NOW)).toEqual([refused('clock-skew')]);
    expect(ann().step(hey(BOB, NOW + DAY), NOW)).toContainEqual(emitted('near', BOB));
  });

  test('a hello still counts if the seq of its gesture is too far ahead', () => {
    const core = ann([[BOB, { ...target(5), mine: mine('hey', 5), incarnation: incarnationOf(2), receipt: null }]]);
    core.step(up(BOB), NOW);
    expect(core.step(hello(BOB, { mine: { kind: 'hey', seq: NOW + 2 * DAY }, held: 5 }), NOW)).toEqual([
      kept(BOB, { ...target(5), incarnation: incarnationOf(2) }),
    ]);
  });

  test('a retry has a new seq once our wrong clock is corrected', () => {
    const core = ann();
    core.step(meet(BOB), NOW + 365 * DAY);
    expect(core.step(answered(BOB, NOW + 365 * DAY, 'clock-skew'), NOW + 365 * DAY)).toEqual([
      kept(BOB, { lists: [], receipt: false, mine: mine('hey', NOW + 365 * DAY) }),
    ]);
    expect(core.step({ type: 'TimerFired', peer: BOB }, NOW)).toEqual([
      sent(BOB, 'hey', NOW),
      timer(BOB),
      kept(BOB, { lists: [], mine: { kind: 'hey', seq: NOW, acked: false, highest: NOW + 365 * DAY } }),
    ]);
  });

  test('a gesture that we accepted while our clock was wrong does not block later ones', () => {
    const core = ann();
    core.step(hey(BOB, NOW + 365 * DAY), NOW + 365 * DAY);
    expect(core.step(bye(BOB, NOW), NOW)).toContainEqual(emitted('away', BOB));
  });
});

describe('retries', () => {
  test('retries wait 2 s, then twice as long each time, up to an hour, until the gesture is acknowledged', () => {
    const core = ann();
    let [, , effect] = core.step(meet(BOB), NOW);
    const delays: number[] = [];
    for (let k = 0; k < 14; k += 1) {
      if (effect?.type === 'SetTimer') delays.push(effect.delayMs);
      [, effect] = core.step({ type: 'TimerFired', peer: BOB }, NOW);
    }
    expect(delays.map((ms) => ms / 1000)).toEqual([2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 3600, 3600, 3600]);
    core.step(answered(BOB, NOW), NOW);
    expect(core.step({ type: 'TimerFired', peer: BOB }, NOW)).toEqual([]);
  });

  test('a bye is retried for 30 days', () => {
    const core = ann([[BOB, { ...STRANGER, mine: mine('bye', NOW) }]]);
    expect(core.step({ type: 'TimerFired', peer: BOB }, NOW + 30 * DAY)).toEqual([sent(BOB, 'bye', NOW), timer(BOB)]);
    expect(core.step({ type: 'TimerFired', peer: BOB }, NOW + 30 * DAY + 1)).toEqual([]);
  });

  test('the timer of a forgotten peer does nothing', () =>
    expect(ann().step({ type: 'TimerFired', peer: BOB }, NOW)).toEqual([]));
});

// test/rules.md#p8
describe('hello', () => {
  test.each<Row>([
    {
      name: 'a new link to a leeche starts with a hello',
      saved: [[BOB, leeche(7)]],
      input: up(BOB),
      effects: [greeted(BOB, { held: 7 })],
    },
    { name: 'a new link to a stranger does not', input: up(BOB), effects: [] },
    {
      name: 'each new link starts with a hello',
      saved: [[BOB, target(5)]],
      before: [up(BOB), down(BOB)],
      input: up(BOB),
      effects: [greeted(BOB, { mine: { kind: 'hey', seq: 5 } })],
    },
    {
      name: 'a hello from a stranger gets a hello back',
      before: [up(BOB)],
      input: hello(BOB),
      effects: [greeted(BOB)],
    },
    {
      name: 'a second hello on the same link gets no answer',
      before: [up(BOB), hello(BOB)],
      input: hello(BOB),
      effects: [],
    },
    { name: 'a hello that arrives before our LinkUp gets a hello back', input: hello(BOB), effects: [greeted(BOB)] },
    { name: 'a hello from ourselves is refused', input: hello(ANN), effects: [refused('self')] },
    {
      name: 'meeting a peer on an open link sends a hello',
      before: [up(BOB)],
      input: meet(BOB),
      effects: [
        emitted('meet', BOB),
        sent(BOB, 'hey', NOW),
        timer(BOB),
        greeted(BOB, { mine: { kind: 'hey', seq: NOW } }),
        kept(BOB, { lists: [], mine: mine('hey', NOW) }),
      ],
    },
    {
      name: 'a hey on an open link gets a hello back',
      before: [up(BOB)],
      input: hey(BOB, 7),
      effects: [emitted('near', BOB), notified('added', BOB), greeted(BOB, { held: 7 }), kept(BOB, leeche(7))],
    },
    {
      name: 'a hello replaces a lost gesture',
      before: [up(BOB)],
      input: hello(BOB, { mine: { kind: 'hey', seq: 7 } }),
      effects: [
        emitted('near', BOB),
        notified('added', BOB),
        greeted(BOB, { held: 7 }),
        kept(BOB, { ...leeche(7), incarnation: incarnationOf(2) }),
      ],
    },
    {
      name: 'a hello replaces a lost acknowledgement',
      saved: [[BOB, { ...STRANGER, lists: [], mine: mine('hey', 5), incarnation: incarnationOf(2) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: 5 }),
      effects: [kept(BOB, { ...target(5), incarnation: incarnationOf(2) })],
    },
    {
      name: 'if a hello shows that the peer missed our last gesture, we send it again',
      saved: [[BOB, { ...target(5), incarnation: incarnationOf(2) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: 4 }),
      effects: [
        sent(BOB, 'hey', 5),
        timer(BOB),
        kept(BOB, { ...target(5), incarnation: incarnationOf(2), receipt: null, mine: mine('hey', 5) }),
      ],
    },
    {
      // test/rules.md#p10
      name: 'if a hello shows a later gesture of ours than we remember, we say so, and drop the peer',
      saved: [[BOB, { ...target(5, ['chess']), incarnation: incarnationOf(2) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: NOW + HOUR }),
      effects: [
        emitted('part', BOB),
        notified('ahead', BOB),
        sent(BOB, 'bye', NOW + HOUR + 1),
        timer(BOB),
        kept(BOB, { mine: forced(NOW + HOUR + 1), incarnation: incarnationOf(2) }),
      ],
    },
    {
      name: 'a peer that has lost its data meanwhile shows a forgotten gesture, too',
      saved: [[BOB, { ...target(5), incarnation: incarnationOf(3) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: 6 }),
      effects: [
        notified('reset', BOB),
        emitted('part', BOB),
        notified('ahead', BOB),
        sent(BOB, 'bye', NOW),
        timer(BOB),
        kept(BOB, { mine: forced(NOW), incarnation: incarnationOf(2) }),
      ],
    },
    {
      name: 'a peer that claims ever later gestures of ours is reported only once',
      saved: [[BOB, { ...STRANGER, mine: forced(5), incarnation: incarnationOf(2) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: 6 }),
      effects: [sent(BOB, 'bye', NOW), timer(BOB), kept(BOB, { mine: forced(NOW), incarnation: incarnationOf(2) })],
    },
    {
      name: 'a peer to which we remember no gesture cannot make us report anything',
      saved: [[BOB, leeche(7)]],
      before: [up(BOB)],
      input: hello(BOB, { held: 6 }),
      effects: [sent(BOB, 'bye', NOW), timer(BOB), kept(BOB, { ...leeche(7), mine: mine('bye', NOW) })],
    },
    {
      name: 'a meeting of this run outranks a later gesture that the peer holds',
      before: [up(BOB), meet(BOB)],
      input: hello(BOB, { held: NOW + HOUR }),
      effects: [
        sent(BOB, 'hey', NOW + HOUR + 1),
        timer(BOB),
        kept(BOB, { lists: [], mine: mine('hey', NOW + HOUR + 1), incarnation: incarnationOf(2) }),
      ],
    },
    {
      name: 'a hello that claims an impossible seq of ours is not believed',
      saved: [[BOB, { ...target(5), incarnation: incarnationOf(2) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: NOW + DAY + 1 }),
      effects: [
        sent(BOB, 'hey', 5),
        timer(BOB),
        kept(BOB, { ...target(5), incarnation: incarnationOf(2), receipt: null, mine: mine('hey', 5) }),
      ],
    },
    {
      name: 'a hello that claims the highest possible seq of ours cannot push our next one past the clock',
      saved: [[BOB, { ...target(5), incarnation: incarnationOf(2) }]],
      before: [up(BOB)],
      input: hello(BOB, { held: NOW + DAY }),
      effects: [
        emitted('part', BOB),
        notified('ahead', BOB),
        sent(BOB, 'bye', NOW),
        timer(BOB),
        kept(BOB, { mine: forced(NOW), incarnation: incarnationOf(2) }),
      ],
    },
  ])('$name', (row) => expect(run(row)).toEqual(row.effects));

  test('past maxLinks the oldest link is forgotten', () => {
    const core = ann([[BOB, leeche(1)]], { maxLinks: 1 });
    core.step(up(BOB), NOW);
    core.step(up(CAT), NOW);
    expect(core.step(hello(BOB, { mine: { kind: 'hey', seq: 1 } }), NOW)).toContainEqual(greeted(BOB, { held: 1 }));
  });
});

describe('maxPals', () => {
  test('strangers can fill three quarters of maxPals, and push out neither pals nor a bye on its way', () => {
    const core = ann(
      [
        [BOB, leeche(1)],
        [CAT, target(1)],
        [DAN, { ...STRANGER, mine: mine('bye', NOW) }],
      ],
      { maxPals: 4 },
    );
    expect(core.step(hey('e'.repeat(64) as PeerId, 1), NOW)).toEqual([refused('full')]);
  });

  test('our user can fill the rest of maxPals, and is then refused', () => {
    const core = ann(
      [
        [BOB, leeche(1)],
        [CAT, leeche(1)],
        [DAN, leeche(1)],
      ],
      { maxPals: 4 },
    );
    expect(core.step(meet('e'.repeat(64) as PeerId), NOW)).toContainEqual(emitted('meet', 'e'.repeat(64) as PeerId));
    expect(core.step(meet('f'.repeat(64) as PeerId), NOW)).toEqual([refused('full')]);
    expect(core.step(meet(BOB), NOW)).toContainEqual(emitted('meet', BOB));
  });

  test('the oldest peer that neither side has added is forgotten first', () => {
    const gone = (seq: number): PalRecord => ({ ...STRANGER, theirs: { kind: 'bye', seq } });
    const core = ann(
      [
        [BOB, gone(9)],
        [CAT, gone(8)],
        [DAN, gone(10)],
      ],
      { maxPals: 4 },
    );
    const eve = 'e'.repeat(64) as PeerId;
    expect(core.step(hey(eve, 1), NOW)).toEqual([
      { type: 'Forget', peer: CAT },
      emitted('near', eve),
      notified('added', eve),
      kept(eve, leeche(1)),
    ]);
  });

  test.each<{ name: string; mine: PalRecord['mine']; forgotten: boolean }>([
    { name: 'a peer with our bye', mine: mine('bye', NOW, true), forgotten: true },
    { name: 'a peer whose bye was given up after 30 days', mine: mine('bye', NOW - 30 * DAY - 1), forgotten: true },
    { name: 'a peer whose bye is still on its way', mine: mine('bye', NOW - 30 * DAY), forgotten: false },
  ])('whether we can forget $name: $forgotten', ({ mine: register, forgotten }) => {
    const core = ann([[BOB, { ...STRANGER, mine: register }]], { maxPals: 1 });
    expect(core.step(hey(CAT, 1), NOW)[0]).toEqual(forgotten ? { type: 'Forget', peer: BOB } : refused('full'));
  });

  test('without room for a hey in a hello, we answer that we do not have it', () => {
    const core = ann([[CAT, target(1)]], { maxPals: 1 });
    expect(core.step(hello(BOB, { mine: { kind: 'hey', seq: 1 } }), NOW)).toEqual([greeted(BOB)]);
  });
});

test('a decline says bye to a stranger who has asked, and nothing to a target', () => {
  const declined = (record: PalRecord) => ann([[BOB, record]]).step({ type: 'Decline', peer: BOB }, NOW);
  expect(declined(leeche(1))).toContainEqual(sent(BOB, 'bye', NOW));
  expect(declined(target(5))).toEqual([]);
});
