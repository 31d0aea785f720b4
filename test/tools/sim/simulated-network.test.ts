/** The simulated network: its links, and whether runs can be repeated. */
import { describe, expect, test } from '@jest/globals';
import { DEFAULT_OVERLAY_CONFIG } from '../../../src/network/hyparview/config.ts';
import type { OverlayInput } from '../../../src/network/hyparview/messages.ts';
import { seededRandom } from '../../../src/base/random.ts';
import type { SimulatedNode } from '../../../src/tools/sim/overlay-node-types.ts';
import { componentSizes } from '../../../src/tools/sim/graph-stats.ts';
import { simulate } from '../../../src/tools/sim/index.ts';
import { OverlayLatencyModel } from '../../../src/tools/sim/overlay-latency-model.ts';
import { addHonest } from '../../../src/tools/sim/honest-node.ts';
import { SimulatedNetwork, type SimulatedNetworkOptions } from '../../../src/tools/sim/simulated-network.ts';

function network(given: Partial<SimulatedNetworkOptions> = {}): SimulatedNetwork {
  return new SimulatedNetwork({
    seed: 1,
    config: DEFAULT_OVERLAY_CONFIG,
    latencyMs: [10, 10],
    jitterShare: 0,
    lossShare: 0,
    ...given,
  });
}

/** Two nodes that only record their inputs. */
function pair(given: Partial<SimulatedNetworkOptions> = {}) {
  const net = network(given);
  const heard: [number, string, string][] = [];
  const nodes: SimulatedNode[] = [];
  for (const name of ['a', 'b']) {
    net.addActor((node) => {
      nodes.push(node);
      return {
        neighbors: [],
        wake: () => undefined,
        input: (input: OverlayInput) =>
          heard.push([net.nowMs, name, input.type === 'MessageReceived' ? input.message.type : input.type]),
      };
    });
  }
  return { net, heard, a: nodes[0] as SimulatedNode, b: nodes[1] as SimulatedNode };
}

const hello = { type: 'Join', generation: 1, leaf: false, record: undefined } as const;

describe('links', () => {
  test('a dial takes an extra round trip, then messages arrive in order, and the close after them', () => {
    const { net, heard, a, b } = pair();
    net.send(a, b.contact.peer, hello);
    net.connect(a, b.contact.peer, hello);
    net.runUntil(30);
    net.send(b, a.contact.peer, { type: 'ForwardJoin', joiner: a.contact, ttlHops: 1 });
    net.close(b, a.contact.peer);
    net.send(b, a.contact.peer, hello);
    net.runUntil(100);
    expect(heard).toEqual([
      [30, 'b', 'Join'],
      [40, 'a', 'ForwardJoin'],
      [40, 'a', 'LinkLost'],
    ]);
  });

  test('a message does not arrive if its receiver closes the link first', () => {
    const { net, heard, a, b } = pair();
    net.connect(a, b.contact.peer, hello);
    net.runUntil(30);
    net.send(b, a.contact.peer, hello);
    net.close(a, b.contact.peer);
    net.runUntil(100);
    expect(heard).toEqual([
      [30, 'b', 'Join'],
      [40, 'b', 'LinkLost'],
    ]);
  });

  test('a dead node gets no inputs', () => {
    const { net, heard, b } = pair();
    net.setTimer(b, 'repair', 10);
    net.crash(1);
    net.input(1, { type: 'LeaveRequested' });
    net.runUntil(100);
    expect(heard).toEqual([]);
  });

  test('neighbours of a dead node notice one latency later, and dials to it fail at once', () => {
    const { net, heard, a, b } = pair();
    net.connect(a, b.contact.peer, hello);
    net.runUntil(30);
    net.crash(1);
    net.runUntil(40);
    net.connect(a, b.contact.peer, hello);
    net.runUntil(100);
    expect(heard).toEqual([
      [30, 'b', 'Join'],
      [40, 'a', 'LinkLost'],
      [70, 'a', 'ConnectFailed'],
    ]);
  });

  test('across a cut no message arrives, links end within 30 s, and dials fail after 5 s', () => {
    const { net, heard, a, b } = pair();
    net.connect(a, b.contact.peer, hello);
    net.runUntil(30);
    net.partition((node) => node);
    net.send(a, b.contact.peer, hello);
    net.runUntil(30_030);
    net.connect(a, b.contact.peer, hello);
    net.runUntil(40_000);
    net.mend();
    net.connect(a, b.contact.peer, hello);
    net.runUntil(40_030);
    expect(heard.map(([, name, what]) => `${name} ${what}`).sort()).toEqual([
      'a ConnectFailed',
      'a LinkLost',
      'b Join',
      'b Join',
      'b LinkLost',
    ]);
    expect(heard.find(([, , what]) => what === 'ConnectFailed')?.[0]).toBe(35_060);
  });

  test('`lossShare` is the share of messages that are lost', () => {
    const { net, heard, a, b } = pair({ lossShare: 0.3 });
    net.connect(a, b.contact.peer, hello);
    net.runUntil(30);
    for (let i = 0; i < 1_000; i += 1) net.send(a, b.contact.peer, hello);
    net.runUntil(100);
    expect(heard.length).toBeGreaterThan(650);
    expect(heard.length).toBeLessThan(750);
  });

  test('a link has a latency from the range, always the same both ways', () => {
    const latencies = new OverlayLatencyModel({ latencyMs: [20, 100], jitterShare: 0 }, seededRandom(1));
    const all = Array.from({ length: 500 }, (_, node) => latencies.ofLink(0, node + 1));
    expect(Math.min(...all)).toBeGreaterThanOrEqual(20);
    expect(Math.max(...all)).toBeLessThanOrEqual(100);
    expect(new Set(all).size).toBeGreaterThan(70);
    expect(Array.from({ length: 500 }, (_, node) => latencies.ofMessage(node + 1, 0))).toEqual(all);
  });

  test('with jitter a message is late by up to that share, but messages and the close stay in order', () => {
    const { net, heard, a, b } = pair({ latencyMs: [100, 100], jitterShare: 0.5 });
    net.connect(a, b.contact.peer, hello);
    net.runUntil(300);
    heard.length = 0;
    for (let ttlHops = 0; ttlHops < 50; ttlHops += 1) {
      net.runUntil(300 + ttlHops);
      net.send(b, a.contact.peer, { type: 'ForwardJoin', joiner: a.contact, ttlHops });
    }
    net.close(b, a.contact.peer);
    net.runUntil(1_000);
    expect(heard.map(([, , what]) => what)).toEqual([...Array<string>(50).fill('ForwardJoin'), 'LinkLost']);
    const times = heard.map(([atMs]) => atMs);
    expect(times).toEqual([...times].sort((x, y) => x - y));
    expect(times[0]).toBeGreaterThan(400);
    expect(times.at(-1)).toBeGreaterThan(450);
    expect(times.at(-1)).toBeLessThan(500);
  });
});

describe('runs', () => {
  test('the same seed gives the same trace and figures, another seed does not', () => {
    const run = (seed: number) => {
      const {
        elapsedMs: _elapsedMs,
        rssBytes: _rssBytes,
        ...rest
      } = simulate('churn', { nodes: 30, seed, messages: 10 });
      return rest;
    };
    const first = run(5);
    expect(run(5)).toEqual(first);
    expect(run(6).traceHash).not.toBe(first.traceHash);
  });

  test('a crash must leave at least two nodes', () => {
    expect(() => simulate('crash', { nodes: 20, shares: [0.95] })).toThrow(
      expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', field: 'shares' }),
    );
  });

  test('an overlay stays in one piece although one message in fifty is lost', () => {
    const net = network({ lossShare: 0.02 });
    for (let node = 0; node < 100; node += 1) {
      net.runUntil(node * 10);
      addHonest(net);
      if (node > 0) net.input(node, { type: 'JoinRequested', contacts: [net.contactOf(0)] });
    }
    net.runUntil(300_000);
    expect(componentSizes(net.graph().graph)).toEqual([100]);
  });

  test('a node that restarts loses its neighbours, and returns through its address book', () => {
    const net = network();
    for (let node = 0; node < 10; node += 1) {
      net.runUntil(node * 100);
      addHonest(net, node === 9 ? 'leaf' : 'member');
      if (node > 0) net.input(node, { type: 'JoinRequested', contacts: [net.contactOf(0)] });
    }
    net.runUntil(60_000);
    for (const node of [0, 9]) net.restart(node);
    expect([net.allNeighborsOf(0), net.allNeighborsOf(9)]).toEqual([[], []]);
    net.runUntil(90_000);
    expect(net.neighborsOf(0).length).toBeGreaterThanOrEqual(3);
    const host = net.neighborsOf(9)[0]!;
    expect([net.neighborsOf(host).includes(9), net.allNeighborsOf(host).includes(9)]).toEqual([false, true]);
  });

  test('leaves have neighbours but are in no active view', () => {
    const net = network();
    for (let node = 0; node < 40; node += 1) {
      net.runUntil(node * 100);
      addHonest(net, node % 4 === 3 ? 'leaf' : 'member');
      if (node > 0) net.input(node, { type: 'JoinRequested', contacts: [net.contactOf(0)] });
    }
    net.runUntil(120_000);
    const named = new Set(Array.from({ length: 40 }, (_, node) => net.neighborsOf(node)).flat());
    for (let node = 3; node < 40; node += 4) {
      expect(named.has(node)).toBe(false);
      expect(net.neighborsOf(node).length).toBeGreaterThanOrEqual(4);
    }
  });
});
