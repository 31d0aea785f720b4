/**
 * Passing in whole networks (model-net.ts): no rumor is lost, and nothing shows who wrote it.
 */
import { describe, expect, test } from '@jest/globals';
import type { RumorId } from '../../../src/base/ids.ts';
import { seededRandom, type Random } from '../../../src/base/random.ts';
import { DIFFUSERS_ONE_IN } from '../../../src/wrapper/core/proxy-selector.ts';
import { distance } from '../distance.ts';
import { ModelNet, type NetOptions, type Wire } from './model-net.ts';
import { rumorOf } from './names.ts';

/** Rumors for all networks together. For more: `RUNS=100000 npm test -- test/wrapper/core/passing-net`. */
const RUNS = Number(process.env['RUNS'] ?? 2_000);
const SEED = process.env['SEED'] ?? 'passing';

const complete = (n: number): [number, number][] =>
  Array.from({ length: n }, (_, a) => Array.from({ length: a }, (_none, b): [number, number] => [a, b])).flat();
const ring = (n: number, chords: number): [number, number][] =>
  Array.from({ length: n }, (_, a) =>
    Array.from({ length: chords }, (_none, k): [number, number] => [a, (a + k + 1) % n]),
  ).flat();

interface World extends Omit<NetOptions, 'config' | 'random'> {
  readonly name: string;
  readonly hops: number;
  readonly restarts?: boolean;
}

const WORLDS: readonly World[] = [
  // Urbit loses 12.5 % here, because it drops rumors that come back around the triangle.
  { name: 'a triangle of pals', nodes: 3, edges: complete(3), hops: 2 },
  // Urbit loses f / (1 + f), 17 % here, because the acknowledgement of a black hole counts as a publication.
  { name: 'a ring with 20 % black holes', nodes: 10, edges: ring(10, 3), hops: 8, blackHoles: [3, 8] },
  {
    name: 'a chain, whose ends have one proxy',
    nodes: 4,
    edges: [
      [0, 1],
      [1, 2],
      [2, 3],
    ],
    hops: 6,
  },
  { name: 'a triangle in which processes die', nodes: 3, edges: complete(3), hops: 4, restarts: true },
];

/**
 * Publishes `runs` rumors, some at once, from random honest nodes.
 * @returns how many an honest node missed or got twice, and how many are still held
 */
function lossOf(
  { nodes, restarts, blackHoles = [], hops, ...world }: World,
  pass: true | 'stem',
  runs: number,
): { lost: number; twice: number; left: number } {
  const random = seededRandom(`${SEED} ${world.name} ${pass}`);
  const net = new ModelNet({ ...world, nodes, blackHoles, config: { hops, pass }, random: random.fork('net') });
  const honest = net.nodes.filter(({ blackHole }) => !blackHole);
  const origins = new Map<RumorId, number>();
  for (let n = 1; n <= runs; n += 1) {
    const origin = net.nodes.indexOf(honest[random.below(honest.length)] as (typeof honest)[number]);
    origins.set(net.say(origin, n), origin);
    net.runFor(random.below(400));
    if (restarts === true && random.below(20) === 0) net.nodes[random.below(nodes)]?.restart();
  }
  net.runFor(600_000);
  let [lost, twice] = [0, 0];
  for (const [id, origin] of origins) {
    const others = honest.filter((node) => node !== net.nodes[origin]);
    const without = others.filter((node) => !node.given.has(id)).length;
    // A node that is away may miss a publication. So with restarts a rumor is lost only if nobody has it.
    lost += restarts === true ? Number(without === others.length) : without;
    // After a restart a held rumor may be our own, and is delivered to us once.
    twice += honest.filter((node) => (node.given.get(id) ?? 0) > 1).length;
  }
  return { lost, twice, left: net.nodes.reduce((sum, node) => sum + node.disk.size, 0) };
}

describe('no rumor is lost, delivered twice or held forever', () => {
  test.each(WORLDS.flatMap((world) => ([true, 'stem'] as const).map((pass) => ({ ...world, pass }))))(
    '$name, pass $pass',
    ({ pass, ...world }) => {
      expect(lossOf(world, pass, RUNS / WORLDS.length / 2)).toEqual({ lost: 0, twice: 0, left: 0 });
    },
  );
});

/** Whether a rumor goes to all subscribers. */
const isOpen = ({ type }: Wire): boolean => type === 'Rumor' || type === 'Offer';

/** A random source without diffusers. */
function withoutDiffusers(random: Random): Random {
  return {
    below: (bound) => (bound === DIFFUSERS_ONE_IN ? 1 : random.below(bound)),
    fork: (label) => withoutDiffusers(random.fork(label)),
  };
}

describe('the publisher need not be the author', () => {
  // In Urbit all timers take 30 s, so the author's always fires first.
  test('when the last proxy swallows the rumor, each of the five nodes before it publishes one time in five', () => {
    const random = withoutDiffusers(seededRandom(`${SEED} uniform`));
    const net = new ModelNet({
      nodes: 6,
      edges: [
        [0, 1],
        [1, 2],
        [2, 3],
        [3, 4],
        [4, 5],
      ],
      blackHoles: [5],
      config: { hops: 8, pass: 'stem' },
      random,
    });
    const first = [0, 0, 0, 0, 0];
    for (let n = 1; n <= 1_000; n += 1) {
      net.wires.length = 0;
      net.say(0, n);
      // After a day no proxy is avoided any more.
      net.runFor(25 * 60 * 60_000);
      const publisher = net.wires.find(isOpen)?.from;
      first[net.nodes.findIndex(({ id }) => id === publisher)]! += 1;
    }
    for (const count of first) expect(Math.abs(count / 1_000 - 0.2)).toBeLessThanOrEqual(0.06);
  });
});

describe('own and relayed rumors leave alike', () => {
  /** How long rumors stay at a node before they leave, and in what form. */
  function leaving(
    pass: true | 'stem',
    come: (net: ModelNet, n: number) => void,
  ): { delays: number[]; forms: Set<string> } {
    const net = new ModelNet({
      nodes: 4,
      edges: complete(4),
      config: { hops: 4, pass },
      random: seededRandom(`${SEED} leaving ${pass}`),
      latencyMs: [1, 1],
    });
    const node = net.nodes[0]!;
    const delays: number[] = [];
    const forms = new Set<string>();
    for (let n = 1; n <= 800; n += 1) {
      net.wires.length = 0;
      const cameMs = net.nowMs;
      come(net, n);
      net.runFor(2_500);
      const left = net.wires.find((wire) => wire.from === node.id && (isOpen(wire) || wire.type === 'Pass'))!;
      delays.push(left.atMs - cameMs);
      forms.add(`${left.type} ${left.hops}`);
      net.runFor(200_000);
    }
    return { delays, forms };
  }

  test.each([true, 'stem'] as const)(
    'timing and form on the wire do not tell own rumors from relayed ones, pass %p',
    (pass) => {
      const own = leaving(pass, (net, n) => net.say(0, n));
      const passed = leaving(pass, (net, n) => net.nodes[0]!.poked(rumorOf(n), 3, net.nodes[1]!.id));
      const relayed = leaving(pass, (net, n) => net.nodes[0]!.hears(rumorOf(n), 4, net.nodes[1]!.id));
      expect(distance(own.delays, passed.delays)).toBeLessThanOrEqual(0.09);
      expect(distance(own.delays, relayed.delays)).toBeLessThanOrEqual(0.09);
      // Under a stem our own rumors are never published at once; those of others may be.
      expect([...own.forms].every((form) => passed.forms.has(form))).toBe(true);
      expect([...relayed.forms]).toEqual(['Offer 3']);
    },
  );
});

describe('a held rumor counts as never seen', () => {
  const QUESTIONS: readonly { name: string; ask: (net: ModelNet, id: RumorId) => void }[] = [
    { name: 'a copy', ask: (net, id) => net.nodes[0]!.hears(id, 3, net.nodes[1]!.id) },
    { name: 'a copy from its proxy', ask: (net, id) => net.nodes[0]!.hears(id, 3, net.nodes[2]!.id) },
    { name: 'a copy from its proxy with few hops', ask: (net, id) => net.nodes[0]!.hears(id, 1, net.nodes[2]!.id) },
    { name: 'an offer', ask: (net, id) => net.nodes[0]!.isOffered(id, 9, net.nodes[1]!.id) },
    { name: 'a rumor to pass on', ask: (net, id) => net.nodes[0]!.poked(id, 3, net.nodes[1]!.id) },
    { name: 'a new subscriber', ask: (net) => net.nodes[0]!.asked(net.nodes[1]!.id) },
  ];
  const HOLDERS: readonly { name: string; hold: (net: ModelNet) => void }[] = [
    { name: 'its own', hold: (net) => net.say(0, 1) },
    { name: 'one passed to it', hold: (net) => net.nodes[0]!.poked(rumorOf(1), 3, net.nodes[3]!.id) },
  ];

  /** Everything that others see of node 0 within two seconds of a question: its answer, and what it publishes. */
  function seenOf(
    pass: true | 'stem',
    ask: (net: ModelNet, id: RumorId) => void,
    hold?: (net: ModelNet) => void,
  ): unknown {
    // The others swallow rumors and nobody is a diffuser, so the rumor stays held during the test.
    const random = withoutDiffusers(seededRandom(`${SEED} probe`));
    const always: Random = {
      below: (bound) => (bound === 2 ? 1 : random.below(bound)),
      fork: (label) => (label === 'node 0' || label.startsWith('run ') ? always : random.fork(label)),
    };
    const net = new ModelNet({
      nodes: 6,
      edges: [1, 2, 3, 4, 5].map((n): [number, number] => [0, n]),
      blackHoles: [1, 2, 3, 4, 5],
      config: { hops: 4, pass },
      random: always,
      latencyMs: [1, 1],
    });
    hold?.(net);
    net.runFor(2_100);
    const node = net.nodes[0]!;
    net.wires.length = 0;
    node.log = [];
    ask(net, rumorOf(1));
    net.runFor(2_100);
    const open = net.wires
      .filter(({ from, type }) => from === node.id && type !== 'Pass')
      .map(({ type, hops }) => `${type} ${hops}`);
    const passes = net.wires.filter(({ from, type }) => from === node.id && type === 'Pass').length;
    return {
      answers: node.log.filter(({ type }) => type === 'Refuse' || type === 'Answer' || type === 'Kick'),
      open,
      passes,
    };
  }

  // In Urbit a holder does not relay a copy, because it remembers the rumor. That gives it away.
  test.each(
    QUESTIONS.flatMap((question) =>
      HOLDERS.flatMap((holder) =>
        ([true, 'stem'] as const).map((pass) => ({
          question,
          holder,
          pass,
          title: `${question.name} to a holder of ${holder.name}, pass ${pass}`,
        })),
      ),
    ),
  )('$title gets the same answer as from any node', ({ question, holder, pass }) => {
    expect(seenOf(pass, question.ask, holder.hold)).toEqual(seenOf(pass, question.ask));
  });

  test.each([true, 'stem'] as const)('a held rumor is never a first answer, pass %p', (pass) => {
    const net = new ModelNet({
      nodes: 3,
      edges: [
        [0, 1],
        [0, 2],
      ],
      blackHoles: [1, 2],
      config: { hops: 4, pass },
      random: withoutDiffusers(seededRandom(SEED)),
    });
    net.say(0, 1);
    net.nodes[0]!.poked(rumorOf(2), 3, net.nodes[1]!.id);
    for (const id of [rumorOf(1), rumorOf(2)]) {
      expect(
        net.nodes[0]!.input({
          type: 'FirstAnswerGiven',
          to: net.nodes[2]!.id,
          id,
          seen: net.nodes[0]!.seenOf(id),
          body: id,
        }),
      ).toEqual([]);
    }
  });

  test.each([true, 'stem'] as const)(
    'after two minutes no record tells our own rumor from a passed one, pass %p',
    (pass) => {
      const traces = HOLDERS.map(({ hold }) => {
        const net = new ModelNet({
          nodes: 6,
          edges: complete(6),
          blackHoles: [1, 2, 3, 4, 5],
          config: { hops: 4, pass },
          random: withoutDiffusers(seededRandom(SEED)),
        });
        const node = net.nodes[0]!;
        hold(net);
        const saved = [...node.disk.values()].map((entry) => Object.keys(entry));
        net.runFor(120_000);
        return { saved, disk: [...node.disk], seen: [...node.seen] };
      });
      expect(traces[0]).toEqual(traces[1]);
      expect(traces[0]).toMatchObject({ disk: [], seen: [[rumorOf(1), { hops: 4, delivered: true, relayed: true }]] });
    },
  );

  // In Urbit, with `hops: 2`, the proxy's subscribers get it, and a third of the author's pals do not.
  test.each([true, 'stem'] as const)("all of the author's pals get a passed rumor, pass %p", (pass) => {
    const random = seededRandom(`${SEED} pals`);
    const edges = new Set<string>();
    for (let a = 0; a < 60; a += 1)
      for (let k = 0; k < 3; k += 1) edges.add([a, (a + 1 + random.below(59)) % 60].sort((x, y) => x - y).join());
    const net = new ModelNet({
      nodes: 60,
      edges: [...edges].map((edge) => edge.split(',').map(Number) as [number, number]),
      config: { hops: 2, pass },
      random,
    });
    const missed: string[] = [];
    for (let n = 1; n <= 100; n += 1) {
      const origin = net.nodes[random.below(60)]!;
      const id = net.say(net.nodes.indexOf(origin), n);
      net.runFor(200_000);
      for (const pal of origin.pals) if (!net.at(pal).given.has(id)) missed.push(`${id} ${pal}`);
    }
    expect(missed).toEqual([]);
  });
});
