/**
 * `pass`: measures how well proxy passing hides an author, and what it costs. It runs one topology twice: with spies,
 * who look for the authors, and with black holes, which drop every rumor that they get as a proxy. Sans-I/O.
 */
import { sample } from '../../../network/hyparview/random-choice.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import type { GossipConfig } from '../../../wrapper/config.ts';
import { EPOCH_MIN_MS, EPOCH_SPREAD_MS } from '../../../wrapper/core/proxy-selector.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { flood, graphOf } from '../graph-stats.ts';
import {
  firstSuspect,
  honestSuspects,
  mostSuspected,
  predecessorIsOrigin,
  qualityOf,
  suspects,
  type Adversary,
} from '../gossip/first-spy-estimator.ts';
import type { SimulatedRumor } from '../gossip/simulated-rumor.ts';
import type { GossipNetwork, GossipNetworkOptions } from '../gossip/gossip-network.ts';
import { TraceHash } from '../trace-hash.ts';
import type { ScenarioOutcome, ScenarioOptions } from './scenario-setup.ts';
import { topologyOf, gossipNetworkOf, type Topology } from './gossip-setup.ts';

/** The results of the scenario `pass`. @beta */
export interface PassFigures {
  /**
   * Share of the rumors whose author is identified by spies (colluding nodes) who know the topology and see one rumor
   * at a time. `precision`, as in Dandelion++, is lower if the spies also blame that author for the rumors of others.
   */
  readonly recall: number;
  readonly precision: number;
  /**
   * The share of rumors whose author is guessed correctly by colluding nodes (spies) that know the topology. For each
   * rumor, the spies list the nodes that could have written it, strike out all spies, and pick one of the rest at
   * random. The next field, `sharperPrecision`, is the precision of the same guesses: it is lower if the spies also
   * blame an author for the rumors of others.
   */
  readonly sharperRecall: number;
  readonly sharperPrecision: number;
  /**
   * Share of the rumors whose author the colluding nodes (spies) identify if they only know when they got a rumor, and
   * from whom. `timingPrecision` is the precision of those guesses.
   */
  readonly timingRecall: number;
  readonly timingPrecision: number;
  /**
   * Among the rumors whose random walk before the flood visited a colluding node (a spy), the share that the first spy
   * received directly from the author.
   */
  readonly predecessorIsOrigin: number;
  /**
   * Share of the authors that the colluding nodes (spies) identify from a series of rumors known to have the same
   * author. The option `linked` sets the length of the series. Its rumors are twelve minutes apart, so that under
   * `'stem'` each falls into another epoch. The spies rule out each other as authors.
   */
  readonly identifiedAfter: number;
  /** The same for a series whose rumors are a second apart. Under `'stem'`, they usually share one route. */
  readonly identifiedAfterBurst: number;
  /** Share of an author's direct peers, pals or overlay neighbours, that get the author's rumor. */
  readonly ownPalsShareReached: number;
  /** With black holes (proxies that drop rumors): share of the rumors that are never flooded. */
  readonly lossShare: number;
  /**
   * With black holes (proxies that drop rumors): share of the nodes that get a rumor, among those within `hops` of the
   * node that first flooded it.
   */
  readonly heardShare: number;
  /**
   * With black holes (proxies that drop rumors): share of the rumors that the author floods itself, whether or not
   * another node did so first.
   */
  readonly originPublishedShare: number;
  /**
   * With black holes (proxies that drop rumors): the median delay until a node gets a rumor. One late rumor is late for
   * all nodes, so with few rumors `delayP99Ms` is noisy.
   */
  readonly delayP50Ms: number;
  readonly delayP99Ms: number;
}

/**
 * Enough hops for 10,000 nodes. A rumor published at the end of its stem has to reach its origin (see
 * bench/RESULTS.md).
 */
const DEFAULT_HOPS = 10;
/** The interval between two rumors that nothing links. */
const APART_MS = 10_000;
/** Longer than any epoch, so that each linked rumor takes a route of its own, as a pseudonym's posts do. */
const LINKED_APART_MS = EPOCH_MIN_MS + 2 * EPOCH_SPREAD_MS;
const BURST_APART_MS = 1_000;
/** The time for a batch to finish spreading: twice the longest embargo. */
const SETTLE_MS = 240_000;
/** Rumors per batch. The network frees them after each batch. */
const BATCH = 1_000;
/** The number of origins of linked rumors. With this many, a figure of 0.14 is accurate to 0.05. */
const LINKED_ORIGINS = 200;

export function runPass(options: ScenarioOptions): ScenarioOutcome<PassFigures> {
  const random = seededRandom(options.seed);
  const people = topologyOf(options, options.graph ?? 'overlay', random.fork('friends'));
  const trace = new TraceHash();
  const spied = withSpies(options, people, random, trace);
  const figures = { ...spied, ...withBlackHoles(options, people, random, trace) };
  return { traceHash: trace.toString(), figures };
}

type Spied = Pick<
  PassFigures,
  | 'recall'
  | 'precision'
  | 'sharperRecall'
  | 'sharperPrecision'
  | 'timingRecall'
  | 'timingPrecision'
  | 'predecessorIsOrigin'
  | 'identifiedAfter'
  | 'identifiedAfterBurst'
  | 'ownPalsShareReached'
>;

function withSpies(options: ScenarioOptions, people: Topology, random: Random, trace: TraceHash): Spied {
  const { links } = people;
  const { chosen: spies, others } = drawn(links.length, options.spies, random.fork('spies'));
  const network = passing(options, people, random, { spies });
  const adversary: Adversary = { spies, links, stems: options.pass === 'stem' };
  const guesses = random.fork('guesses');
  const rumors: SimulatedRumor[] = [];
  let [reached, pals] = [0, 0];
  for (const rumor of publishAll(network, roundsOf(others, options.messages), APART_MS, options.progress)) {
    rumors.push(rumor);
    pals += (links[rumor.origin] ?? []).length;
    reached += (links[rumor.origin] ?? []).filter((pal) => rumor.isWith(pal)).length;
  }
  const { recall, precision } = qualityOf(rumors, others.length, (rumor) => suspects(rumor, adversary), guesses);
  const sharper = qualityOf(rumors, others.length, (rumor) => honestSuspects(rumor, adversary), guesses);
  const timing = qualityOf(rumors, others.length, firstSuspect, guesses);
  const origins = sample(others, Math.min(LINKED_ORIGINS, others.length), random.fork('linked'));
  const identifiedShare = (apartMs: number): number => {
    const found = origins.filter((origin) => {
      const series = publishAll(network, Array<NodeIndex>(options.linked).fill(origin), apartMs, options.progress);
      return mostSuspected([...series], adversary, guesses) === origin;
    });
    return found.length / origins.length;
  };
  const identifiedAfterBurst = identifiedShare(BURST_APART_MS);
  const identifiedAfter = identifiedShare(LINKED_APART_MS);
  trace.addHash(network.trace);
  return {
    recall,
    precision,
    sharperRecall: sharper.recall,
    sharperPrecision: sharper.precision,
    timingRecall: timing.recall,
    timingPrecision: timing.precision,
    predecessorIsOrigin: predecessorIsOrigin(rumors, spies),
    identifiedAfter,
    identifiedAfterBurst,
    ownPalsShareReached: pals === 0 ? 1 : reached / pals,
  };
}

function withBlackHoles(
  options: ScenarioOptions,
  people: Topology,
  random: Random,
  trace: TraceHash,
): Omit<PassFigures, keyof Spied> {
  const { links } = people;
  const graph = graphOf(links);
  const { chosen: blackHoles, others } = drawn(links.length, options.blackHoles, random.fork('black holes'));
  const network = passing(options, people, random, { blackHoles });
  const delays: number[] = [];
  let [published, lost, byOrigin, inBall, heard] = [0, 0, 0, 0, 0];
  for (const rumor of publishAll(network, roundsOf(others, options.messages), APART_MS, options.progress)) {
    const [publisher] = rumor.publishers;
    published += 1;
    if (rumor.publishers.includes(rumor.origin)) byOrigin += 1;
    if (publisher === undefined) lost += 1;
    else {
      const ball = flood(graph, publisher, options.hops ?? DEFAULT_HOPS).nodes.subarray(1);
      inBall += ball.length;
      heard += ball.filter((node) => rumor.isWith(node)).length;
    }
    for (let node = 0; node < network.size; node += 1)
      if (node !== rumor.origin && rumor.isWith(node)) delays.push(rumor.delayMs(node));
  }
  trace.addHash(network.trace);
  delays.sort((a, b) => a - b);
  return {
    lossShare: lost / published,
    heardShare: inBall === 0 ? 1 : heard / inBall,
    originPublishedShare: byOrigin / published,
    delayP50Ms: quantile(delays, 0.5),
    delayP99Ms: quantile(delays, 0.99),
  };
}

/** Picks a random share of the nodes. Returns the chosen nodes and the remaining ones. */
function drawn(
  nodes: number,
  share: number,
  random: Random,
): { readonly chosen: ReadonlySet<NodeIndex>; readonly others: readonly NodeIndex[] } {
  const all = Array.from({ length: nodes }, (_, node) => node);
  const chosen = new Set(sample(all, Math.round(share * nodes), random));
  return { chosen, others: all.filter((node) => !chosen.has(node)) };
}

function passing(
  { pass, hops = DEFAULT_HOPS }: ScenarioOptions,
  people: Topology,
  random: Random,
  who: Pick<GossipNetworkOptions, 'spies' | 'blackHoles'>,
): GossipNetwork {
  return gossipNetworkOf(people, { hops, pass: PASS[pass] }, random, { ...who, isReference: pass === 'reference' });
}

const PASS: Readonly<Record<ScenarioOptions['pass'], GossipConfig['pass']>> = {
  coin: true,
  stem: 'stem',
  off: false,
  reference: true,
};

/** Lists each origin once per round, for as many rounds as `messages` rumors need. */
function roundsOf(people: readonly NodeIndex[], messages: number): NodeIndex[] {
  return Array<readonly NodeIndex[]>(Math.ceil(messages / people.length))
    .fill(people)
    .flat();
}

/** Publishes one rumor from each origin in turn. Yields the rumors once none is in flight. */
function* publishAll(
  network: GossipNetwork,
  origins: readonly NodeIndex[],
  apartMs: number,
  progress: (text: string) => void,
): Generator<SimulatedRumor> {
  for (let from = 0; from < origins.length; from += BATCH) {
    const batch: SimulatedRumor[] = [];
    for (const origin of origins.slice(from, from + BATCH)) {
      batch.push(network.publish(origin));
      network.runFor(apartMs);
      if (batch.length % 100 === 0) progress(`${from + batch.length} of ${origins.length} messages`);
    }
    network.runFor(SETTLE_MS);
    network.forget();
    yield* batch;
  }
}

function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0;
}
