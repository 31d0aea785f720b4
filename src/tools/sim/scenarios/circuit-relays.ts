/**
 * The scenario `doors`, which simulates NAT traversal by circuit relay. Few nodes can be dialled, and they relay for
 * their friends. Measures how many friendships get a link, and the relays' traffic. Sans-I/O.
 */
import { sample } from '../../../network/hyparview/random-choice.ts';
import { seededRandom } from '../../../base/random.ts';
import type { NodeIndex } from '../overlay-node-types.ts';
import { CircuitRelayNetwork } from '../gossip/circuit-relay-network.ts';
import type { ScenarioOutcome, ScenarioOptions } from './scenario-setup.ts';
import { topologyOf, gossipNetworkOf } from './gossip-setup.ts';

/** The results of the scenario `doors`. @beta */
export interface DoorsFigures {
  /** The fraction of all pairs of friends that have a direct link, one that does not go through a circuit relay. */
  readonly directShare: number;
  /** Share of the friendships that have a direct or a relayed link. */
  readonly linkedShare: number;
  /**
   * Share of the pairs of friends that are linked, directly or through a relay, just after some relays left for good.
   * `linkedShareHealed` is that share an hour later. Both count only friendships among the remaining nodes.
   */
  readonly linkedShareAfterLoss: number;
  readonly linkedShareHealed: number;
  /**
   * The traffic that a circuit relay forwards in a day, in MiB, if each simulated user sends 100 chat messages a day.
   * This is the median over all relays, and `mebibytesADayBusiest` is the maximum.
   */
  readonly mebibytesADayMedian: number;
  readonly mebibytesADayBusiest: number;
}

const DEFAULT_HOPS = 2;
/** The time after which all nodes have asked their friends for relay reservations. */
const SETTLED_MS = 60_000;
const HOUR_MS = 3_600_000;
/** The interval between two messages, long enough that they do not overlap. */
const APART_MS = 10_000;
const LINES_A_DAY = 100;
/** The overhead of encryption and WebSocket framing on each frame. */
const FRAME_BYTES = 40;
/** The daily heartbeat traffic of one link: a ping and its answer every 15 s. */
const PINGS_A_DAY_BYTES = 2 * 30 * 4 * 60 * 24;

export function runRelays(options: ScenarioOptions): ScenarioOutcome<DoorsFigures> {
  const { graph = 'small-world', nodes } = options;
  const random = seededRandom(options.seed);
  const friends = topologyOf(options, graph, random.fork('friends')).targets;
  const rng = random.fork('doors');
  const all = friends.map((_, node) => node);
  const relayNetwork = new CircuitRelayNetwork(
    friends,
    new Set(sample(all, Math.round(options.dialable * nodes), rng)),
  );
  const before = linkedShare(relayNetwork, false);
  relayNetwork.runFor(SETTLED_MS);
  const linked = linkedShare(relayNetwork);
  const { traceHash, bytes } = relayedBytes(options, relayNetwork, friends.length);
  const { relays } = relayNetwork;
  const mebibytes = relays.map((node) => (bytes.get(node) ?? 0) / 2 ** 20).sort((a, b) => a - b);
  relayNetwork.leave(sample(relays, Math.round(options.away * relays.length), rng));
  const afterLoss = linkedShare(relayNetwork);
  relayNetwork.runFor(HOUR_MS);
  return {
    traceHash,
    figures: {
      directShare: before,
      linkedShare: linked,
      linkedShareAfterLoss: afterLoss,
      linkedShareHealed: linkedShare(relayNetwork),
      mebibytesADayMedian: mebibytes[mebibytes.length >> 1] ?? 0,
      mebibytesADayBusiest: mebibytes.at(-1) ?? 0,
    },
  };
}

function linkedShare(relayNetwork: CircuitRelayNetwork, countsRelayed = true): number {
  const friendships = relayNetwork.friendships();
  return (
    friendships.filter(({ relay }) => relay === undefined || (countsRelayed && relay !== null)).length /
    Math.max(1, friendships.length)
  );
}

/** Publishes sample messages, and counts the traffic through each relay. @returns the bytes, scaled to one day */
function relayedBytes(
  { seed, hops = DEFAULT_HOPS, messages, progress }: ScenarioOptions,
  relayNetwork: CircuitRelayNetwork,
  size: number,
): { readonly traceHash: string; readonly bytes: ReadonlyMap<NodeIndex, number> } {
  const random = seededRandom(seed).fork('talk');
  const links: NodeIndex[][] = Array.from({ length: size }, () => []);
  const relays = new Map<number, NodeIndex>();
  const bytes = new Map<NodeIndex, number>();
  const keyOf = (one: NodeIndex, other: NodeIndex): number => Math.min(one, other) * size + Math.max(one, other);
  for (const {
    pair: [one, other],
    relay,
  } of relayNetwork.friendships()) {
    if (relay === null) continue;
    links[one]!.push(other);
    links[other]!.push(one);
    if (relay === undefined) continue;
    relays.set(keyOf(one, other), relay);
    bytes.set(relay, (bytes.get(relay) ?? 0) + PINGS_A_DAY_BYTES);
  }
  let isTalking = false;
  const onFrame = (from: NodeIndex, to: NodeIndex, length: number): void => {
    const relay = isTalking ? relays.get(keyOf(from, to)) : undefined;
    if (relay !== undefined)
      bytes.set(relay, bytes.get(relay)! + ((length + FRAME_BYTES) * LINES_A_DAY * size) / messages);
  };
  const network = gossipNetworkOf({ targets: links, whos: 'mutuals' }, { hops }, random, { onFrame });
  isTalking = true;
  for (let sent = 1; sent <= messages; sent += 1) {
    network.publish(random.below(size));
    network.runFor(APART_MS);
    progress(`message ${sent} of ${messages}`);
  }
  return { traceHash: network.trace.toString(), bytes };
}
