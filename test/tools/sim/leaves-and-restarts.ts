/** The attacks of the scenarios `eclipse` and `sybils`, on a topic that has leaves and whose nodes restart. */
import type { OverlayContact } from '../../../src/network/hyparview/messages.ts';
import { sample } from '../../../src/network/hyparview/random-choice.ts';
import { EclipseAttacker } from '../../../src/tools/sim/eclipse-attacker.ts';
import { giantNodes, graphOf } from '../../../src/tools/sim/graph-stats.ts';
import { DEFAULT_SIMULATE_OPTIONS } from '../../../src/tools/sim/index.ts';
import { OverlayLatencyModel } from '../../../src/tools/sim/overlay-latency-model.ts';
import { grownNetwork, joinThrough } from '../../../src/tools/sim/scenarios/scenario-setup.ts';
import { Floods } from '../../../src/tools/sim/scenarios/sybils.ts';
import type { SimulatedNetwork } from '../../../src/tools/sim/simulated-network.ts';

/** There are as many honest leaves, and as many attackers. */
const MEMBERS = 100;
const MINUTE_MS = 60_000;
const SETTLE_MINUTES = 5;
const FLOOD_MINUTES = 40;
const SILENT_MINUTES = 20;
/** One honest node in five. */
const RESTARTS = 40;
const NEWCOMERS = 10;

/** Shares of honest nodes, 0 to 1. */
export type Figures<Name extends string> = Readonly<Record<Name, number>>;

const range = (length: number): number[] => [...Array(length).keys()];
const pass = (network: SimulatedNetwork, ms: number): void => network.runUntil(network.nowMs + ms);

/** The members are the first nodes. Each leaf joins through a random one of them. */
function topicOf(seed: number, members: number, leaves: number): SimulatedNetwork {
  const network = grownNetwork({ ...DEFAULT_SIMULATE_OPTIONS, nodes: members, seed }, SETTLE_MINUTES);
  const random = network.random.fork('leaves');
  for (let left = leaves; left > 0; left -= 1) {
    joinThrough(network, random.below(members), 'leaf');
    pass(network, 100);
  }
  pass(network, SETTLE_MINUTES * MINUTE_MS);
  return network;
}

/** The share of `nodes` in the largest component that links between honest nodes form. */
function connectedShare(network: SimulatedNetwork, honest: readonly number[], nodes: readonly number[]): number {
  const graph = graphOf(honest.map((node) => network.allNeighborsOf(node).map((other) => honest.indexOf(other))));
  const giant = new Set(giantNodes(graph).map((at) => honest[at]));
  return nodes.filter((node) => giant.has(node)).length / nodes.length;
}

/**
 * Each attacker sends a Join a minute to a random member. After 40 minutes some nodes restart, with nothing but their
 * address books, and the flood goes on. Each figure is a share that is connected to the honest overlay.
 * @param leafClaims the share of the attackers that claim to be leaves
 */
export function eclipse(
  seed: number,
  leafClaims: number,
): Figures<'members' | 'leaves' | 'newLeaves' | 'restartedAfter30s' | 'restartedAfter10min'> {
  const network = topicOf(seed, MEMBERS, MEMBERS);
  const random = network.random.fork('eclipse');
  const honest = range(2 * MEMBERS);
  const attackers: OverlayContact[] = [];
  const victim = (): OverlayContact => network.contactOf(random.below(MEMBERS));
  for (const at of range(MEMBERS))
    network.addActor((node) => {
      attackers.push(node.contact);
      return new EclipseAttacker(network, node, attackers, victim, MINUTE_MS, at < leafClaims * MEMBERS);
    });
  pass(network, FLOOD_MINUTES * MINUTE_MS);
  const members = connectedShare(network, honest, honest.slice(0, MEMBERS));
  const leaves = connectedShare(network, honest, honest.slice(MEMBERS));

  const newcomers = range(NEWCOMERS).map(() => joinThrough(network, random.below(MEMBERS), 'leaf'));
  pass(network, 10_000);
  const newLeaves = connectedShare(network, [...honest, ...newcomers], newcomers);

  const restarted = sample(honest, RESTARTS, random);
  for (const node of restarted) network.restart(node);
  pass(network, 30_000);
  const restartedAfter30s = connectedShare(network, honest, restarted);
  pass(network, 10 * MINUTE_MS - 30_000);
  const restartedAfter10min = connectedShare(network, honest, restarted);
  return { members, leaves, newLeaves, restartedAfter30s, restartedAfter10min };
}

/**
 * The attackers have joined like any node, and stop forwarding. After ten minutes some honest nodes restart. Each
 * figure is the share of the honest nodes that a message reaches in that minute.
 * @param leafClaims the share of the attackers that are leaves
 */
export function sybils(seed: number, leafClaims: number): Figures<'first' | 'afterRestart' | 'last'> {
  const hostileLeaves = leafClaims * MEMBERS;
  const members = 2 * MEMBERS - hostileLeaves;
  const network = topicOf(seed, members, MEMBERS + hostileLeaves);
  const random = network.random.fork('sybils');
  const all = range(network.size);
  const honest = [all.slice(0, members), all.slice(members)].flatMap((nodes) => sample(nodes, MEMBERS, random));
  const latencies = new OverlayLatencyModel(network.options, random.fork('latency'));
  const floods = new Floods(
    network,
    all.map((node) => honest.includes(node)),
    latencies,
  );
  const reaches = range(SILENT_MINUTES).map((minute) => {
    const reach = floods.run(random) / honest.length;
    floods.replaceSilent();
    if (minute === SILENT_MINUTES / 2 - 1) for (const node of sample(honest, RESTARTS, random)) network.restart(node);
    pass(network, MINUTE_MS);
    return reach;
  });
  return { first: reaches[0]!, afterRestart: reaches[SILENT_MINUTES / 2]!, last: reaches.at(-1)! };
}
