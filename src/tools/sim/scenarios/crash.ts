/**
 * `crash`: a share of the nodes fails at once, as in the HyParView paper's section 5.3 and figures 2 to 4. Sans-I/O.
 */
import { sample } from '../../../network/hyparview/random-choice.ts';
import { flood, giantShare } from '../graph-stats.ts';
import type { SimulatedNetwork } from '../simulated-network.ts';
import { TraceHash } from '../trace-hash.ts';
import { cycleMs, grownNetwork, type ScenarioOutcome, type ScenarioOptions } from './scenario-setup.ts';

/** The results of the scenario `crash` for one share of crashed nodes. @beta */
export interface Crash {
  /** The share of nodes that crashed, from 0 to 1. */
  readonly share: number;
  /** Mean share of the surviving nodes that a message reaches, over the messages sent 5 to 15 s after the crash. */
  readonly reliabilityMean: number;
  /** Share of the surviving nodes that the first message after the crash reaches. */
  readonly reliabilityFirst: number;
  /**
   * The time after the crash, in HyParView shuffle intervals, until 99.99 % of the surviving nodes are connected again.
   * It is 0 if they already are when the first test message is sent, 5 s after the crash, and `null` if they still are
   * not after 50 intervals.
   */
  readonly cyclesToHeal: number | null;
}

/** The results of the scenario `crash`. @beta */
export interface CrashFigures {
  /** One `Crash` for each entry of `shares`. */
  readonly crashes: readonly Crash[];
}

/** The cycles before the crash, as in the HyParView paper. */
const SETTLE_CYCLES = 50;
/** The wait after the crash. Nodes notice it within 0.1 s, and may then try a whole passive view of dead peers. */
const FIRST_MESSAGE_MS = 5_000;
/** All messages are sent within this time: far less than a cycle, as in the HyParView paper. */
const MESSAGES_MS = 10_000;
const MAX_HEAL_CYCLES = 50;
const HEALED_SHARE = 0.9999;

export function runCrash(options: ScenarioOptions): ScenarioOutcome<CrashFigures> {
  const trace = new TraceHash();
  const crashes: Crash[] = [];
  for (const share of options.shares) {
    const progress = (text: string): void => options.progress(`${share * 100} %: ${text}`);
    // The same seed gives the same overlay for each share of crashed nodes.
    const network = grownNetwork({ ...options, progress }, SETTLE_CYCLES);
    crashes.push(crashOf(network, share, options.messages, progress));
    trace.addHash(network.trace);
  }
  return { traceHash: trace.toString(), figures: { crashes } };
}

function crashOf(network: SimulatedNetwork, share: number, messages: number, progress: (text: string) => void): Crash {
  const crashMs = network.nowMs;
  const nodes = Array.from({ length: network.size }, (_, node) => node);
  for (const node of sample(nodes, Math.round(share * network.size), network.random.fork('crash'))) network.crash(node);
  network.runUntil(crashMs + FIRST_MESSAGE_MS);
  const random = network.random.fork('measure');
  const isHealedAtOnce = isHealed(network);
  let first = 0;
  let sum = 0;
  for (let i = 0; i < messages; i += 1) {
    network.runUntil(crashMs + FIRST_MESSAGE_MS + (i * MESSAGES_MS) / messages);
    const { graph } = network.graph();
    const reliability = flood(graph, random.below(graph.size)).nodes.length / graph.size;
    if (i === 0) first = reliability;
    sum += reliability;
    if (i % 100 === 99) progress(`${i + 1} of ${messages} messages`);
  }
  const cyclesToHeal = isHealedAtOnce ? 0 : cyclesUntilHealed(network, crashMs, progress);
  return { share, reliabilityMean: sum / messages, reliabilityFirst: first, cyclesToHeal };
}

function cyclesUntilHealed(
  network: SimulatedNetwork,
  crashMs: number,
  progress: (text: string) => void,
): number | null {
  for (let cycle = 1; cycle <= MAX_HEAL_CYCLES; cycle += 1) {
    network.runUntil(crashMs + cycle * cycleMs(network));
    progress(`healing, cycle ${cycle}`);
    if (isHealed(network)) return cycle;
  }
  return null;
}

function isHealed(network: SimulatedNetwork): boolean {
  return giantShare(network.graph().graph) >= HEALED_SHARE;
}
