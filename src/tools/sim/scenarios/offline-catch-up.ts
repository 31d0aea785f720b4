/**
 * `absence`: nodes go offline and return while others publish. Measures which messages they are still missing
 * afterwards, and how many copies catching up took. Sans-I/O.
 */
import { sample } from '../../../network/hyparview/random-choice.ts';
import { seededRandom } from '../../../base/random.ts';
import { flood, graphOf } from '../graph-stats.ts';
import type { ScenarioOutcome, ScenarioOptions } from './scenario-setup.ts';
import { topologyOf, gossipNetworkOf } from './gossip-setup.ts';

/**
 * The results of the scenario `absence`, in which nodes go offline and catch up. The counts are of pairs of a message
 * and a node that should receive it, which is any node within `hops` links of the author.
 * @beta
 */
export interface AbsenceFigures {
  /** Messages that nodes missed while they were away, and got later. */
  readonly missed: number;
  /** The number of cases in which a node never received a message that should have reached it. */
  readonly missing: number;
  /** Messages that a node delivered to its agent more than once. */
  readonly repeated: number;
  /**
   * The cost of catching up: the number of copies of messages that any node received late, after the time allowed for
   * reaching all online nodes (`SPREAD_MS`), divided by the number of times that a node first got a message that late.
   */
  readonly copiesPerMissed: number;
}

const DEFAULT_HOPS = 5;
/** The time allowed for a message to reach every online node. A later arrival counts as catching up. */
const SPREAD_MS = 30_000;
/** The interval between two swaps, in which one node returns and another leaves. */
const CHANGE_MS = 2_000;
/** How long a node stays offline, measured in messages published meanwhile. */
const ABSENCE = 10;

export function runAbsence(options: ScenarioOptions): ScenarioOutcome<AbsenceFigures> {
  const { hops = DEFAULT_HOPS, graph = 'small-world', nodes, messages, progress } = options;
  const random = seededRandom(options.seed);
  const topology = topologyOf(options, graph, random.fork('friends'));
  const network = gossipNetworkOf(topology, { hops }, random);
  const audiences = graphOf(network.audiences());
  const rng = random.fork('absences');
  const present = sample(
    Array.from({ length: nodes }, (_, node) => node),
    nodes,
    rng,
  );
  const away = present.splice(0, Math.round(options.away * nodes));
  for (const node of away) network.leave(node);
  const changes = Math.ceil(away.length / ABSENCE);
  const published = Array.from({ length: messages }, (_, i) => {
    const rumor = network.publish(present[rng.below(present.length)]!);
    network.runFor(SPREAD_MS);
    const copiesAtOnce = rumor.payloads;
    for (let change = 0; change < changes; change += 1) {
      const [back, leaver] = [away.shift()!, present.shift()!];
      network.comeBack(back);
      network.leave(leaver);
      present.push(back);
      away.push(leaver);
      network.runFor(CHANGE_MS);
    }
    progress(`message ${i + 1} of ${messages}`);
    return { rumor, copiesAtOnce };
  });
  for (const node of away) network.comeBack(node);
  network.runFor(SPREAD_MS);
  let [missed, missing, copies] = [0, 0, 0];
  for (const { rumor, copiesAtOnce } of published) {
    const ball = flood(audiences, rumor.origin, hops).nodes;
    missing += ball.filter((node) => !rumor.isWith(node)).length;
    missed += ball.filter((node) => rumor.isWith(node) && rumor.delayMs(node) > SPREAD_MS).length;
    copies += rumor.payloads - copiesAtOnce;
  }
  return {
    traceHash: network.trace.toString(),
    figures: { missed, missing, repeated: network.repeats, copiesPerMissed: missed === 0 ? 0 : copies / missed },
  };
}
