/** `hearsay sim`: runs a scenario of the simulator and prints its figures. */
import { readFileSync, statSync } from 'node:fs';
import { Argument, InvalidArgumentError, Option, type Command } from 'commander';
import {
  DEFAULT_SIMULATE_OPTIONS,
  GRAPH_NAMES,
  PASS_NAMES,
  RELAY_NAMES,
  SCENARIO_NAMES,
  simulate,
  type Scenario,
  type SimulateOptions,
  type SimulationResult,
} from '../../sim/index.ts';
import { readNamedEdgeList } from '../../sim/gossip/friend-graph-models.ts';
import { reportLines } from '../../sim/report.ts';
import { jsonOption, parseNumber, parseNumbers } from '../shared-command-options.ts';
import { note, print, showsColours, type Terminal } from '../terminal-output.ts';
import { decodeText } from '../input-text-decoding.ts';
import { parsePath } from '../parse-path.ts';

/** Runs a scenario, in this thread or another. */
export type Simulator = (scenario: Scenario, options: SimulateOptions) => SimulationResult | Promise<SimulationResult>;

const MODEL = `
A scenario runs state machines of real nodes, such as HyParView or the gossip
rules, over a model of the network. It runs no handshake, dialer or relay
server, and only doors has nodes that cannot be dialled. So its figures do not
show whether pages, or nodes behind routers, find each other.`;

export function addSim(program: Command, terminal: Terminal, run: Simulator = simulate): void {
  const { nodes, seed, messages, shares, cycles, attackers, churn, latencyMs, jitter, loss } = DEFAULT_SIMULATE_OPTIONS;
  const sim = program
    .command('sim')
    .description('simulate the protocol cores of thousands of nodes, on a virtual clock')
    .addHelpText('after', MODEL)
    .addArgument(new Argument('<scenario>', 'what happens to them').choices(SCENARIO_NAMES))
    .option('--nodes <count>', 'honest nodes at the start', parseNumber, nodes)
    .option('--seed <number>', 'equal seeds give equal runs', parseNumber, seed)
    .option('--messages <count>', 'messages to measure with', parseNumber, messages)
    .option('--shares <share,…>', 'crash: shares of the nodes that crash, one run each', parseNumbers, shares)
    .option(
      '--cycles <count>',
      'partition: how long the halves are apart, in minutes; sybils: how long to look',
      parseNumber,
      cycles,
    )
    .option('--attackers <share>', 'eclipse, sybils: attackers for each honest node', parseNumber, attackers)
    .option('--targets <count>', 'eclipse: how many nodes they attack (default: all)', parseNumber)
    .option('--churn <share>', 'churn: share of the nodes that are replaced each minute', parseNumber, churn)
    .option('--latency-ms <from,to>', 'range of the one-way latencies; each link has its own', parseNumbers, latencyMs)
    .option('--jitter <share>', 'largest extra delay of a message, as a share of its latency', parseNumber, jitter)
    .option('--loss <share>', 'share of the messages that are lost', parseNumber, loss)
    .addOption(jsonOption());
  addPeople(sim, terminal);
  sim.action(async (scenario: Scenario, { json, ...options }: SimulateOptions & { readonly json?: true }) => {
    const result = await run(scenario, { ...options, ...progress(terminal) });
    print(terminal, json, result, reportLines({ ...result }));
  });
}

/** Adds the options of the scenarios that run on a friend graph. */
function addPeople(sim: Command, terminal: Terminal): void {
  const { degree, relay, pass, spies, blackHoles, linked, away, dialable } = DEFAULT_SIMULATE_OPTIONS;
  sim
    .option(
      '--graph <name|file>',
      `reach, pass, absence, doors: the graph of pals: ${GRAPH_NAMES.join(', ')}, or a file with two names on each line (default: small-world, but overlay for pass)`,
      (given) => parseGraph(given, terminal),
    )
    .option('--degree <count>', 'reach, pass, absence, doors: pals per node', parseNumber, degree)
    .option('--overlay', "reach, pass, absence: connect nodes to their overlay's neighbours too")
    .option(
      '--hops <count>',
      'reach, pass, absence, doors: `hops` of every node (default: 5, 10 for pass, 2 for doors)',
      parseNumber,
    )
    .addOption(
      new Option('--relay <how>', 'reach: which copies to relay: also later ones that reach farther, or as Urbit does')
        .choices(RELAY_NAMES)
        .default(relay),
    )
    .addOption(
      new Option('--pass <how>', 'pass: `pass` of every node (coin is true, off is false), or as Urbit does')
        .choices(PASS_NAMES)
        .default(pass),
    )
    .option('--spies <share>', 'pass: share of the nodes that spy', parseNumber, spies)
    .option(
      '--black-holes <share>',
      'pass: share of the nodes that drop what they should pass on',
      parseNumber,
      blackHoles,
    )
    .option('--linked <count>', 'pass: messages that spies know to have the same author', parseNumber, linked)
    .option(
      '--away <share>',
      'absence: share of the nodes that are away at any time; doors: of those who carry links and leave',
      parseNumber,
      away,
    )
    .option('--dialable <share>', 'doors: share of the nodes that others can dial', parseNumber, dialable);
}

/** The largest edge list file (our choice: 64 bytes for each edge that a graph may have). */
const MAX_GRAPH_BYTES: number = 128 * 2 ** 20;

function differingInCase(names: readonly string[]): readonly string[] | undefined {
  const spellings = new Map<string, string>();
  for (const name of names) {
    const earlier = spellings.get(name.toLowerCase());
    if (earlier !== undefined) return [earlier, name];
    spellings.set(name.toLowerCase(), name);
  }
  return undefined;
}

function parseGraph(given: string, terminal: Terminal): SimulateOptions['graph'] {
  const name = GRAPH_NAMES.find((known) => known === given);
  if (name !== undefined) return name;
  try {
    const path = parsePath(given);
    if (statSync(path).size > MAX_GRAPH_BYTES) throw new Error('This file is larger than 128 MiB.');
    const { graph, names } = readNamedEdgeList(decodeText(readFileSync(path)));
    if (graph.length === 0) throw new Error('This file has no names.');
    const isApart = graph.length > 2 && graph[0]?.length === 1 && graph[1]?.length === 1 && graph[0][0] === 1;
    if (isApart)
      note(
        terminal,
        `In ${given}, the first two people know nobody else. If their line is a title or a header, put # before it.`,
        'yellow',
      );
    const alike = differingInCase(names)
      ?.map((one) => JSON.stringify(one))
      .join(' and ');
    if (alike !== undefined)
      note(terminal, `In ${given}, ${alike} differ only in case, and count as two people.`, 'yellow');
    return graph;
  } catch (error) {
    throw new InvalidArgumentError(
      `Expected one of ${GRAPH_NAMES.join(', ')}, or a file of edges. ${error instanceof Error ? error.message : ''}`,
    );
  }
}

/** Shows progress on a single line, if standard error is a terminal. */
function progress({ errors }: Terminal): SimulateOptions {
  return showsColours(errors) ? { progress: (text) => void errors.write(`\r\u001b[K${text}\r`) } : {};
}
