/**
 * First-spy estimators, which guess a rumor's author from the observations of spies: colluding nodes that follow the
 * protocol, and record who sent them each rumor. Recall and precision are defined as in Fanti et al. 2018
 * (Dandelion++). Sans-I/O.
 */
import type { Random } from '../../../base/random.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import type { FriendGraph } from './friend-graph-models.ts';
import type { SimulatedRumor } from './simulated-rumor.ts';

export interface Adversary {
  readonly spies: ReadonlySet<NodeIndex>;
  /** All links of the network. The colluding nodes that try to identify authors know them. */
  readonly links: FriendGraph;
  /**
   * True if the simulated nodes use the option `pass: 'stem'`, with which an author never floods its own rumor, but
   * always passes it to a neighbour first. Attackers that try to identify the author then suspect the neighbours of the
   * node that began the flood, instead of that node.
   */
  readonly stems: boolean;
}

export interface Quality {
  /** Share of the rumors whose author the colluding nodes (spies) guessed correctly. */
  readonly recall: number;
  /**
   * Precision as in Dandelion++: the mean of a score over all rumors. Rumors are judged in rounds, within which each
   * rumor has a different author. A rumor scores 0 if its author was guessed wrongly. Otherwise it scores 1/n, where n
   * is the number of rumors in its round that were attributed to the same node.
   */
  readonly precision: number;
}

/**
 * Lists the nodes, all equally likely, that colluding nodes (spies) who know the topology suspect of having written a
 * rumor. If a spy was on the stem (the random walk before the flood), the suspect is the node that passed the rumor to
 * the first spy. Otherwise it is the node that began the flood, which hop counts and the topology reveal. If authors
 * always hand their rumors to a proxy (`stems`), that node's neighbours are the suspects instead. A rumor that reached
 * no spy and was never flooded has no suspects.
 */
export function suspects(rumor: SimulatedRumor, { spies, links, stems }: Adversary): readonly NodeIndex[] {
  const spied = rumor.stem.find(({ to }) => spies.has(to));
  if (spied !== undefined) return [spied.from];
  const [publisher] = rumor.publishers;
  if (publisher === undefined) return [];
  return stems ? (links[publisher] ?? []) : [publisher];
}

/**
 * Lists the nodes that the colluding nodes (spies) suspect of having written a rumor. Unlike {@link suspects}, it
 * leaves out the spies themselves, who know that they wrote none.
 */
export function honestSuspects(rumor: SimulatedRumor, adversary: Adversary): readonly NodeIndex[] {
  return suspects(rumor, adversary).filter((node) => !adversary.spies.has(node));
}

/**
 * The timing estimator: guesses that a rumor's author is the node from which any of the colluding nodes (spies) first
 * received the rumor.
 */
export function firstSuspect({ firstSpied }: SimulatedRumor): readonly NodeIndex[] {
  return firstSpied === undefined ? [] : [firstSpied.from];
}

/**
 * Measures the recall and precision of a method of guessing the authors of rumors. Each author is guessed at random
 * among the candidates that `suspectsOf` lists.
 * @param round the rumors come in rounds of this many, each by another author. A correct guess adds less to the
 *   precision if other rumors of its round were attributed to the same node.
 */
export function qualityOf(
  rumors: readonly SimulatedRumor[],
  round: number,
  suspectsOf: (rumor: SimulatedRumor) => readonly NodeIndex[],
  random: Random,
): Quality {
  let [right, precise] = [0, 0];
  for (let from = 0; from < rumors.length; from += round) {
    const guesses = rumors
      .slice(from, from + round)
      .map((rumor) => ({ rumor, guess: oneOf(suspectsOf(rumor), random) }));
    const counts = new Map<NodeIndex | undefined, number>();
    for (const { guess } of guesses) counts.set(guess, (counts.get(guess) ?? 0) + 1);
    for (const { rumor, guess } of guesses) {
      if (guess !== rumor.origin) continue;
      right += 1;
      precise += 1 / (counts.get(guess) as number);
    }
  }
  return { recall: right / rumors.length, precision: precise / rumors.length };
}

/**
 * Among the rumors that passed a colluding node (a spy) on their random walk before the flood (the stem), the share
 * that the first spy received directly from the author.
 */
export function predecessorIsOrigin(rumors: readonly SimulatedRumor[], spies: ReadonlySet<NodeIndex>): number {
  const steps = rumors.flatMap(({ origin, stem }) =>
    stem
      .filter(({ to }) => spies.has(to))
      .slice(0, 1)
      .map(({ from }) => from === origin),
  );
  return steps.length === 0 ? 0 : steps.filter(Boolean).length / steps.length;
}

/**
 * Guesses the common author of several rumors by vote. Each rumor has one vote, split evenly among its possible
 * authors. The colluding nodes (spies) that make the guess are never among those. Ties are broken at random.
 */
export function mostSuspected(
  rumors: readonly SimulatedRumor[],
  adversary: Adversary,
  random: Random,
): NodeIndex | undefined {
  const votes = new Map<NodeIndex, number>();
  for (const rumor of rumors) {
    const all = honestSuspects(rumor, adversary);
    for (const node of all) votes.set(node, (votes.get(node) ?? 0) + 1 / all.length);
  }
  const most = Math.max(...votes.values());
  // Pick at random among the nodes with the most votes for being the author. Vote totals are sums of fractions, so the
  // comparison allows for floating-point error.
  return oneOf(
    [...votes].filter(([, sum]) => sum > most - 1e-9).map(([node]) => node),
    random,
  );
}

function oneOf(nodes: readonly NodeIndex[], random: Random): NodeIndex | undefined {
  return nodes.length === 0 ? undefined : nodes[random.below(nodes.length)];
}
