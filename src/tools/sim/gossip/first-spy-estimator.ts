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
  /** Whether authors never publish their own rumors first. The publisher's friends are then the suspects. */
  readonly stems: boolean;
}

export interface Quality {
  /** Share of the rumors whose author the colluding nodes (spies) guessed correctly. */
  readonly recall: number;
  /** The mean over all rumors of 0 for a wrong guess, and 1/n for a right guess of a node that was guessed n times. */
  readonly precision: number;
}

/**
 * The strongest estimator. If a spy was on the stem, it suspects the first spy's predecessor. Otherwise it suspects the
 * publisher or its friends, because hop counts and the topology reveal the publisher. All suspects are equally likely.
 * A rumor that was never published has none.
 */
export function suspects(rumor: SimulatedRumor, { spies, links, stems }: Adversary): readonly NodeIndex[] {
  const spied = rumor.stem.find(({ to }) => spies.has(to));
  if (spied !== undefined) return [spied.from];
  const [publisher] = rumor.publishers;
  if (publisher === undefined) return [];
  return stems ? (links[publisher] ?? []) : [publisher];
}

/** Like {@link suspects}, but excludes the spies themselves. */
export function honestSuspects(rumor: SimulatedRumor, adversary: Adversary): readonly NodeIndex[] {
  return suspects(rumor, adversary).filter((node) => !adversary.spies.has(node));
}

/** The timing estimator: suspects the node from which a spy first received the rumor. */
export function firstSuspect({ firstSpied }: SimulatedRumor): readonly NodeIndex[] {
  return firstSpied === undefined ? [] : [firstSpied.from];
}

/**
 * Makes one guess for each rumor, at random among its suspects.
 * @param round rumors per round, each with another origin. Precision counts the guesses within a round.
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

/** Among the rumors with a spy on their stem, the share that the first spy received from the origin itself. */
export function predecessorIsOrigin(rumors: readonly SimulatedRumor[], spies: ReadonlySet<NodeIndex>): number {
  const steps = rumors.flatMap(({ origin, stem }) =>
    stem
      .filter(({ to }) => spies.has(to))
      .slice(0, 1)
      .map(({ from }) => from === origin),
  );
  return steps.length === 0 ? 0 : steps.filter(Boolean).length / steps.length;
}

/** Guesses the common author of several rumors: each splits one vote among its honest suspects. Ties are random. */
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
  // Compare with a tolerance, because the votes are floating-point sums.
  return oneOf(
    [...votes].filter(([, sum]) => sum > most - 1e-9).map(([node]) => node),
    random,
  );
}

function oneOf(nodes: readonly NodeIndex[], random: Random): NodeIndex | undefined {
  return nodes.length === 0 ? undefined : nodes[random.below(nodes.length)];
}
