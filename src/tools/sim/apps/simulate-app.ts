/**
 * `simulateApp`: deterministic simulation of a user's app on many real nodes. See
 * docs/extensions/command/simulating.md.
 */
import { expectOptions } from '../../../base/argument-checks.ts';
import { expect, HearsayError } from '../../../base/errors.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { expectOneOf, expectInteger } from '../option-checks.ts';
import { GRAPH_NAMES, type FriendGraph } from '../gossip/friend-graph-models.ts';
import { palsOf } from '../scenarios/gossip-setup.ts';
import type { MessageSource } from './delivery-log.ts';
import type { SimulateAppOptions, Simulation } from './simulation-types.ts';

const DEFAULT_PEOPLE = 100;
const DEFAULT_FRIENDS = 8;
const MAX_PEOPLE = 10_000;

/**
 * Runs your app for many people on a virtual clock. Their nodes are real ones, with a database in memory and without
 * encryption between them. It needs the package `memory-level`.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_NOT_SUPPORTED` without `memory-level`, and any error of your
 *   `run`
 * @beta
 * @example
 * await using simulation = await simulateApp({ people: 1_000, run: (node) => node.run('notes', notes) });
 * simulation.away(0.5);
 * await simulation.apps[0]?.poke('write', 'hello');
 * await simulation.pass(60_000);
 * console.log(simulation.heard('hello').length);
 */
export async function simulateApp<App extends MessageSource>(
  options: SimulateAppOptions<App>,
): Promise<Simulation<App>> {
  expectOptions(options, ['run', 'people', 'friends', 'graph', 'seed']);
  const { run, seed = 1 } = options;
  expect(typeof run === 'function', 'run', 'to be a function that starts your app on a node', run);
  expectInteger('seed', seed, 0, 2 ** 32 - 1);
  const random = seededRandom(seed);
  const friends = friendsOf(options, random.fork('friends'));
  await import('memory-level').catch((cause: unknown) => {
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
      field: 'simulateApp',
      message:
        'simulateApp keeps its databases in memory. Install the package for that: npm install --save-dev memory-level',
      cause,
    });
  });
  // Loaded on demand, so that the scenarios of `simulate` do not load the node's code.
  const { AppSimulation } = await import('./app-simulation.ts');
  const simulation = new AppSimulation<App>(random);
  try {
    await simulation.open(friends, run);
    return simulation;
  } catch (error) {
    await simulation.close();
    throw error;
  }
}

function friendsOf(
  {
    people = DEFAULT_PEOPLE,
    friends,
    graph = 'small-world',
  }: Pick<SimulateAppOptions<MessageSource>, 'people' | 'friends' | 'graph'>,
  random: Random,
): FriendGraph {
  if (typeof graph === 'object') {
    expect([graph].every(Array.isArray), 'graph', 'to be a name, or a list of friends for each person', graph);
    const isClosed = graph.flat().every((friend) => graph[friend] !== undefined);
    expect(isClosed, 'graph', 'to name only people from 0 to its length less one', graph);
    expectInteger('graph.length', graph.length, 2, MAX_PEOPLE);
    return graph;
  }
  expectOneOf(
    'graph',
    graph,
    GRAPH_NAMES.filter((name) => name !== 'overlay'),
  );
  expectInteger('people', people, 3, MAX_PEOPLE);
  const degree = friends ?? Math.min(DEFAULT_FRIENDS, 2 * Math.floor((people - 1) / 2));
  expectInteger('friends', degree, 2, people - 1);
  expect(degree % 2 === 0, 'friends', 'to be even', degree);
  return palsOf({ nodes: people, degree }, graph, random);
}
