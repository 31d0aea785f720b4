/** Whoever can reach one member gets a neighbour (test/rules.md#leaves). */
import { describe, expect, test } from '@jest/globals';
import type { OverlayEffect, OverlayMessage } from '../../../src/network/hyparview/messages.ts';
import { Bench, contactOf, join, neighbor, peerOf, sent } from './peers.ts';

const [ANN, BOB, CAT, DAN, EVE] = [1, 2, 3, 4, 5] as const;
const LEAF = { leaf: true };

const replyIn = (effects: readonly OverlayEffect[]) =>
  [...sent(effects, 'JoinReply'), ...sent(effects, 'NeighborReply')][0]?.message;
const requestsIn = (effects: readonly OverlayEffect[]) => [...sent(effects, 'Join'), ...sent(effects, 'Neighbor')];

const REQUESTS: Readonly<Record<string, OverlayMessage>> = {
  Join: join(ANN, LEAF),
  high: neighbor(ANN, { ...LEAF, priority: 'high' }),
  probe: neighbor(ANN, { ...LEAF, priority: 'probe' }),
  low: neighbor(ANN, LEAF),
};

test.each([
  { role: 'member', admits: ['Join', 'high', 'probe'] },
  { role: 'leaf', admits: ['Join', 'high'] },
] as const)('a $role with all its leaves admits another that asks with $admits', ({ role, admits }) => {
  const admitted = Object.keys(REQUESTS).filter((name) => {
    const bench = new Bench({ maxLeaves: 1 }, role);
    bench.hear(BOB, join(BOB, LEAF));
    return replyIn(bench.hear(ANN, REQUESTS[name]!))?.accepted;
  });
  expect(admitted).toEqual(admits);
});

test.each(['Join', 'high', 'probe'])('only a leaf says that it is one, in its reply to %s', (name) => {
  const replies = [new Bench({}, 'leaf'), new Bench()].map((bench) => replyIn(bench.hear(ANN, REQUESTS[name]!)));
  expect(replies.map((reply) => reply?.leaf)).toEqual([true, undefined]);
});

test('a leaf that accepts a Join takes no slot, is named to nobody, and the Join goes on', () => {
  const bench = new Bench({}, 'leaf');
  const [asked] = sent(bench.step({ type: 'JoinRequested', contacts: [ANN, BOB].map(contactOf) }), 'Join');
  const { generation } = asked!.message;
  const effects = bench.hear(ANN, { type: 'JoinReply', generation, accepted: true, ...LEAF, contacts: [] });
  expect([bench.core.activeView, bench.core.leaves]).toEqual([[], [peerOf(ANN)]]);
  expect(sent(effects, 'Join').map(({ to }) => to)).toEqual([peerOf(BOB)]);
  expect(replyIn(bench.hear(CAT, join(CAT, LEAF)))).toMatchObject({ contacts: [] });
});

test.each([
  { how: 'accepts a Neighbor request', isCrossing: false },
  { how: 'asks at the same time', isCrossing: true },
])('a leaf that $how takes no slot', ({ isCrossing }) => {
  const bench = new Bench();
  const [asked] = sent(bench.step({ type: 'ProbeRequested', contact: contactOf(ANN) }), 'Neighbor');
  const { generation } = asked!.message;
  bench.hear(
    ANN,
    isCrossing ? neighbor(ANN, LEAF) : { type: 'NeighborReply', generation, accepted: true, ...LEAF, offer: null },
  );
  expect([bench.core.activeView, bench.core.leaves]).toEqual([[], [peerOf(ANN)]]);
});

test('a leaf that has no contact to offer learns of members by its Shuffle', () => {
  const bench = new Bench().befriend(BOB, CAT);
  bench.hear(ANN, join(ANN, LEAF));
  const shuffle = {
    type: 'Shuffle',
    generation: ANN,
    origin: peerOf(ANN),
    nonce: 1,
    ttlHops: 1,
    contacts: [],
  } as const;
  const [reply] = sent(bench.hear(ANN, shuffle), 'ShuffleReply');
  expect(reply?.message.contacts.map(({ peer }) => peer).sort()).toEqual([BOB, CAT].map(peerOf));
});

describe('a member that was evicted, and cannot dial the one that it was offered', () => {
  function requestsAfterFailure(others: number[], alive = true) {
    const bench = new Bench().befriend(ANN, ...others);
    bench.hear(ANN, { type: 'Disconnect', generation: ANN, alive, offer: contactOf(EVE) });
    return requestsIn(bench.step({ type: 'ConnectFailed', peer: peerOf(EVE) }));
  }

  test('it returns as a leaf, which evicts nobody', () => {
    expect(requestsAfterFailure([])).toMatchObject([{ to: peerOf(ANN), message: { leaf: true, priority: 'high' } }]);
  });

  test('it does not with three other neighbours, nor to a member that has left', () => {
    expect([requestsAfterFailure([BOB, CAT, DAN]), requestsAfterFailure([], false)]).toEqual([[], []]);
  });
});

// test/rules.md#introductions
describe('members that a relay has named', () => {
  const introduce = (bench: Bench) =>
    requestsIn(bench.step({ type: 'Introduced', contacts: [ANN, 20, 21].map(contactOf) })).map(({ to, message }) => [
      parseInt(to, 16),
      'priority' in message ? message.priority : 'Join',
    ]);

  test('a node without a neighbour joins through the first, and keeps the others', () => {
    const bench = new Bench();
    expect(introduce(bench)).toEqual([[ANN, 'Join']]);
    expect(bench.passive).toEqual([ANN, 20, 21].map(peerOf));
  });

  test('a node with too few neighbours asks all that are none', () => {
    expect(introduce(new Bench().befriend(ANN))).toEqual([
      [20, 'probe'],
      [21, 'low'],
    ]);
  });

  test('a node with enough neighbours probes one, in case they are the other half of a partition', () => {
    expect(introduce(new Bench().befriend(ANN, BOB, CAT))).toEqual([[20, 'probe']]);
  });
});
