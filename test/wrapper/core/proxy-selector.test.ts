/** The memory for proxies is bounded, because under `anybody` strangers can be proxies and pass us rumors. */
import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { gossipConfig } from '../../../src/wrapper/config.ts';
import { GossipContext } from '../../../src/wrapper/core/gossip-context.ts';
import type { HeldRumor } from '../../../src/wrapper/core/held-rumors.ts';
import { MAX_FAILURES, MAX_REMEMBERED, ProxySelector } from '../../../src/wrapper/core/proxy-selector.ts';
import { ANN, BOB, NOW, peerOf, rumorOf } from './names.ts';

const STRANGERS: readonly PeerId[] = Array.from({ length: MAX_REMEMBERED + 1 }, (_, n) => peerOf(1_000 + n));

function rumorFrom(from: PeerId): HeldRumor<string> {
  return {
    id: rumorOf(1),
    body: 'news',
    bytes: 4,
    deadlineMs: NOW,
    hops: 1,
    from,
    successor: undefined,
    tried: new Set(),
    delivered: false,
    isToPass: true,
    isUnanswered: false,
    isUnsent: true,
  };
}

/** @param seed one in whose first epoch we are not a diffuser */
function proxiesAmong(peers: readonly PeerId[], seed: number | string = 1): ProxySelector<string> {
  const given = gossipConfig({ hops: 3, hear: 'anybody', tell: 'anybody', pass: 'stem' }, 15);
  const context = new GossipContext<string>({ our: ANN, maxHops: 15, given, random: seededRandom(seed) }, given);
  context.nowMs = NOW;
  for (const peer of peers) {
    context.peers.applyNeighbor('up', peer);
    context.subscribers.set(peer, 1);
  }
  return new ProxySelector(context);
}

describe('proxies', () => {
  test('1,000 refusals are remembered, and the oldest is forgotten first', () => {
    const proxies = proxiesAmong([BOB]);
    proxies.missed(BOB);
    for (const peer of STRANGERS.slice(0, MAX_REMEMBERED - 1)) proxies.missed(peer);
    expect(proxies.next(rumorFrom(ANN))).toBeUndefined();
    for (const peer of STRANGERS.slice(-2)) proxies.missed(peer);
    expect(proxies.next(rumorFrom(ANN))).toBe(BOB);
  });

  test('1,000 failures are remembered, and the oldest is forgotten first', () => {
    const proxies = proxiesAmong([BOB]);
    for (let n = 0; n < MAX_FAILURES; n += 1) proxies.failed(BOB);
    for (const peer of STRANGERS.slice(0, MAX_REMEMBERED - 1)) proxies.failed(peer);
    expect(proxies.next(rumorFrom(ANN))).toBeUndefined();
    for (const peer of STRANGERS.slice(-2)) proxies.failed(peer);
    expect(proxies.next(rumorFrom(ANN))).toBe(BOB);
  });

  test('a peer that refuses again is no longer the oldest', () => {
    const proxies = proxiesAmong([BOB]);
    proxies.missed(BOB);
    for (const peer of STRANGERS.slice(0, MAX_REMEMBERED - 1)) proxies.missed(peer);
    proxies.missed(BOB);
    proxies.missed(STRANGERS[MAX_REMEMBERED] as PeerId);
    expect(proxies.next(rumorFrom(ANN))).toBeUndefined();
  });

  test('1,000 peers have a fixed successor in an epoch, and more of them do not take ours away', () => {
    const others = Array.from({ length: 50 }, (_, n) => peerOf(100 + n));
    const proxies = proxiesAmong(others);
    const of = (from: PeerId): Set<PeerId | undefined> =>
      new Set(Array.from({ length: 20 }, () => proxies.next(rumorFrom(from))));
    const ours = of(ANN);
    expect(ours.size).toBe(1);
    for (const peer of STRANGERS.slice(0, MAX_REMEMBERED - 1)) expect(of(peer).size).toBe(1);
    for (const peer of STRANGERS.slice(-2)) expect(of(peer).size).toBeGreaterThan(1);
    expect(of(ANN)).toEqual(ours);
    expect(of(STRANGERS[0] as PeerId).size).toBe(1);
  });
});
