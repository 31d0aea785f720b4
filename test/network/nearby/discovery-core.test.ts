import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import {
  DiscoveryCore,
  ROTATE_MS,
  type NearbyEffect,
  type NearbyInput,
} from '../../../src/network/nearby/discovery-core.ts';

const BOB = 'b'.repeat(64) as PeerId;
const HOST = '192.168.1.7';
/** As far as these tests go, a disguise is its salt and the first digits of the peer. */
const disguise = (peer: PeerId, salt = 1): string => salt.toString(16).padStart(16, '0') + peer.slice(0, 16);
const id = (n: number): string => n.toString(16).padStart(16, '0');

function neighbourhood(
  missing: readonly PeerId[] = [BOB],
  lonely: readonly string[] = [],
): {
  step: (input: NearbyInput, atMs?: number) => readonly NearbyEffect[];
  compared: () => number;
} {
  let compared = 0;
  const core = new DiscoveryCore({
    missing: () => missing,
    lonely: () => lonely,
    isMember: (_host, { members = [] }, topic) => members.includes(topic),
    isDisguise: (shown, peer) => {
      compared += 1;
      return shown.endsWith(peer.slice(0, 16));
    },
  });
  return { step: (input, atMs = 0) => core.step(input, atMs), compared: () => compared };
}

const told = (
  n: number,
  given: { readonly disguise?: string; readonly name?: string } = {},
  host = HOST,
  isGone = false,
): NearbyInput => ({ type: 'AnnouncementReceived', host, announcement: { id: id(n), port: 7_700, ...given }, isGone });
const only = (effects: readonly NearbyEffect[], type: NearbyEffect['type']): readonly NearbyEffect[] =>
  effects.filter((effect) => effect.type === type);
const names = (effects: readonly NearbyEffect[]): readonly string[] | undefined =>
  effects.flatMap((effect) => (effect.type === 'Show' ? [effect.people.map(({ name }) => name)] : [])).at(-1);

describe('announcements of this node', () => {
  test('a new name is announced twice, a second apart, and lasts 15 minutes', () => {
    const { step } = neighbourhood();
    expect(step({ type: 'Rotated', id: id(1) })).toEqual([{ type: 'Announce' }, { type: 'SetTimer', delayMs: 1_000 }]);
    expect(step({ type: 'TimerFired' }, 1_000)).toEqual([
      { type: 'Announce' },
      { type: 'SetTimer', delayMs: ROTATE_MS - 1_000 },
    ]);
    expect(step({ type: 'TimerFired' }, ROTATE_MS)).toEqual([{ type: 'Rotate' }]);
  });

  test('a flood of questions gets four answers a second', () => {
    const { step } = neighbourhood();
    step({ type: 'Rotated', id: id(1) });
    const answers = Array.from({ length: 10_000 }, (_, i) => step({ type: 'QueryReceived' }, 2_000 + i / 10));
    expect(answers.flatMap((effects) => only(effects, 'Announce'))).toHaveLength(4);
  });

  test('a question gets no answer while we have nothing to announce', () => {
    expect(neighbourhood().step({ type: 'QueryReceived' })).toEqual([]);
  });
});

describe('pals', () => {
  test.each([
    [[BOB], [2, 4, 8, 16, 32, 64, 124, 184]],
    [[], []],
  ])('while %j are missing, a failed dial each second repeats the query after %j s', (missing, expected) => {
    const { step } = neighbourhood(missing);
    step({ type: 'Missed' });
    step({ type: 'TimerFired' }, 1_000);
    const seconds = Array.from({ length: 200 }, (_, at) => at + 2);
    const asks = (second: number): boolean => only(step({ type: 'DialFailed' }, 1_000 * second), 'Query').length > 0;
    expect(seconds.filter(asks)).toEqual(expected);
  });

  test('a pal is dialled where it announces itself, and again after five seconds', () => {
    const { step } = neighbourhood();
    const announced = told(2, { disguise: disguise(BOB) });
    const meet = {
      type: 'Meet',
      peer: BOB,
      host: HOST,
      announcement: { id: id(2), port: 7_700, disguise: disguise(BOB) },
    };
    expect(step(announced)).toEqual([meet]);
    expect(step(announced, 4_999)).toEqual([]);
    expect(step(announced, 5_000)).toEqual([meet]);
  });

  test.each<{ name: string; missing: readonly PeerId[]; inputs: readonly NearbyInput[] }>([
    {
      name: 'a stranger is left alone',
      missing: [BOB],
      inputs: [told(2, { disguise: disguise('c'.repeat(64) as PeerId) })],
    },
    { name: 'a pal with a link is left alone', missing: [], inputs: [told(2, { disguise: disguise(BOB) })] },
    {
      name: 'a pal that takes its announcement back is left alone',
      missing: [BOB],
      inputs: [told(2, { disguise: disguise(BOB) }, HOST, true)],
    },
    {
      name: 'our own announcement means nothing to us',
      missing: [BOB],
      inputs: [{ type: 'Rotated', id: id(2) }, told(2, { disguise: disguise(BOB) })],
    },
  ])('$name', ({ missing, inputs }) => {
    const { step } = neighbourhood(missing);
    expect(
      only(
        inputs.flatMap((input) => step(input)),
        'Meet',
      ),
    ).toEqual([]);
  });

  test('when a pal goes missing, we ask twice, and look again at what we did not recognise', () => {
    const missing: PeerId[] = [];
    const { step } = neighbourhood(missing);
    step(told(2, { disguise: disguise(BOB) }));
    missing.push(BOB);
    expect(only(step(told(2, { disguise: disguise(BOB) })), 'Meet')).toEqual([]);
    expect(step({ type: 'Missed' })).toEqual([{ type: 'Query' }, { type: 'SetTimer', delayMs: 1_000 }]);
    expect(only(step(told(2, { disguise: disguise(BOB) })), 'Meet')).toHaveLength(1);
    expect(step({ type: 'TimerFired' }, 1_000)).toEqual([{ type: 'Query' }]);
  });

  test('when nobody is missing, we ask nobody', () => {
    expect(neighbourhood([]).step({ type: 'Missed' })).toEqual([]);
  });
});

describe('members of our topics', () => {
  const members = { disguise: disguise('c'.repeat(64) as PeerId), members: ['news', 'noise'] };

  test('one is visited once, where it announces itself, if we have no neighbour in its topic', () => {
    const { step } = neighbourhood([], ['news', 'chess']);
    const visit = {
      type: 'Visit',
      topic: 'news',
      host: HOST,
      announcement: { id: id(2), port: 7_700, ...members },
    };
    expect(step(told(2, members))).toEqual([visit]);
    expect(step(told(2, members), 60_000)).toEqual([]);
    expect(neighbourhood([], []).step(told(2, members))).toEqual([]);
  });

  test('a host that announces a node from two addresses has other tags at each', () => {
    const { step } = neighbourhood([], ['news']);
    const elsewhere = { ...members, members: ['noise'] };
    expect(step(told(2, elsewhere))).toEqual([]);
    expect(only(step(told(2, members)), 'Visit')).toHaveLength(1);
  });

  test('when we open a topic, we announce ourselves anew within a second, and ask who is there', () => {
    const { step } = neighbourhood([], ['news']);
    step({ type: 'Rotated', id: id(1) });
    step(told(2, members));
    step({ type: 'TimerFired' }, 1_000);
    expect(step({ type: 'TopicOpened' }, 5_000)).toContainEqual({ type: 'Query' });
    expect(only(step(told(2, members), 5_500), 'Visit')).toHaveLength(1);
    expect(only(step({ type: 'TimerFired' }, 6_000), 'Rotate')).toHaveLength(1);
  });
});

describe('floods', () => {
  test('one host makes us compare 16 announcements a minute, and does not keep out a pal at another one', () => {
    const { step, compared } = neighbourhood();
    for (let n = 10; n < 10_000; n += 1)
      step(told(n, { disguise: disguise('c'.repeat(64) as PeerId, n) }, '192.168.1.66'));
    expect(compared()).toBe(16);
    expect(only(step(told(2, { disguise: disguise(BOB) })), 'Meet')).toHaveLength(1);
  });

  test('all hosts together make us compare 256 a minute', () => {
    const { step, compared } = neighbourhood();
    for (let n = 0; n < 10_000; n += 1)
      step(told(n + 10, { disguise: disguise('c'.repeat(64) as PeerId, n) }, `10.0.${n >> 8}.${n & 255}`));
    expect(compared()).toBe(256);
    expect(only(step(told(2, { disguise: disguise(BOB) }), 60_000), 'Meet')).toHaveLength(1);
  });

  test('a host that makes people up takes no slot of others', () => {
    const { step } = neighbourhood();
    step({ type: 'LookChanged', isLooking: true });
    step(told(1, { name: 'Ann' }, '192.168.1.1'));
    let shown: readonly string[] | undefined;
    for (let n = 10; n < 1_000; n += 1) shown = names(step(told(n, { name: `Fake ${n}` }, '192.168.1.66')));
    expect(shown).toHaveLength(64);
    expect(shown).toContain('Ann');
  });
});

describe('people', () => {
  test('they are shown only while our user looks for them, under a new name of ours', () => {
    const { step } = neighbourhood();
    expect(names(step(told(2, { name: 'Bob' })))).toBeUndefined();
    expect(step({ type: 'LookChanged', isLooking: true })).toEqual([
      { type: 'Rotate' },
      { type: 'Query' },
      { type: 'SetTimer', delayMs: 1_000 },
    ]);
    expect(step(told(2, { name: 'Bob' }))).toContainEqual({
      type: 'Show',
      people: [{ id: id(2), name: 'Bob', host: HOST, port: 7_700 }],
    });
    expect(only(step({ type: 'LookChanged', isLooking: false }), 'Rotate')).toHaveLength(1);
    expect(names(step(told(3, { name: 'Cat' })))).toBeUndefined();
  });

  test('a person who takes back the announcement is gone, but nobody can do that for another host', () => {
    const { step } = neighbourhood();
    step({ type: 'LookChanged', isLooking: true });
    step(told(2, { name: 'Bob' }));
    expect(names(step(told(2, { name: 'Bob' }, '192.168.1.66', true)))).toBeUndefined();
    expect(names(step(told(2, { name: 'Bob' }, HOST, true)))).toEqual([]);
  });

  test('a person who does not answer for 35 seconds is gone', () => {
    const { step } = neighbourhood();
    step({ type: 'LookChanged', isLooking: true });
    step(told(2, { name: 'Bob' }));
    step({ type: 'TimerFired' }, 1_000);
    for (const atMs of [11_000, 21_000, 31_000])
      expect(step({ type: 'TimerFired' }, atMs)).toEqual([{ type: 'Query' }, { type: 'SetTimer', delayMs: 10_000 }]);
    expect(names(step({ type: 'TimerFired' }, 41_000))).toEqual([]);
  });
});
