/** Graph metrics: shortest paths, flooding, clustering, degrees and connected components. Sans-I/O. */
import { sample } from '../../network/hyparview/random-choice.ts';
import type { Random } from '../../base/random.ts';

/**
 * A directed graph in compressed sparse row form, with nodes from 0 to `size` - 1. The arcs of node i are
 * `targets[starts[i]]` to `targets[starts[i + 1] - 1]`.
 */
export interface Graph {
  readonly size: number;
  readonly starts: Int32Array;
  readonly targets: Int32Array;
}

/** Builds a graph from adjacency lists. Arcs to nodes outside the graph are dropped. */
export function graphOf(arcs: readonly (readonly number[])[]): Graph {
  const size = arcs.length;
  const starts = new Int32Array(size + 1);
  const targets: number[] = [];
  for (const [node, outs] of arcs.entries()) {
    for (const target of outs) if (target >= 0 && target < size) targets.push(target);
    starts[node + 1] = targets.length;
  }
  return { size, starts, targets: Int32Array.from(targets) };
}

/** Out-degree of a node. */
export function degree({ starts }: Graph, node: number): number {
  return (starts[node + 1] as number) - (starts[node] as number);
}

/** Share of the nodes whose out-degree is at least `full`. 1 for an empty graph. */
export function fullDegreeShare(graph: Graph, full: number): number {
  let count = 0;
  for (let node = 0; node < graph.size; node += 1) if (degree(graph, node) >= full) count += 1;
  return graph.size === 0 ? 1 : count / graph.size;
}

/** Counts the arcs that have no reverse arc. */
export function asymmetricArcs(graph: Graph): number {
  let count = 0;
  for (let node = 0; node < graph.size; node += 1) {
    for (const target of arcsOf(graph, node)) if (!arcsOf(graph, target).includes(node)) count += 1;
  }
  return count;
}

/** Sizes of the connected components, largest first. Arcs count both ways. */
export function componentSizes(graph: Graph): number[] {
  return components(graph).map(({ length }) => length);
}

/** The nodes of the largest component. */
export function giantNodes(graph: Graph): readonly number[] {
  return components(graph)[0] ?? [];
}

/** The largest component's share of all nodes. 1 for an empty graph. */
export function giantShare(graph: Graph): number {
  return graph.size === 0 ? 1 : giantNodes(graph).length / graph.size;
}

function components(graph: Graph): number[][] {
  const root = Int32Array.from({ length: graph.size }, (_, node) => node);
  const find = (node: number): number => {
    let at = node;
    while (root[at] !== at) {
      root[at] = root[root[at] as number] as number;
      at = root[at] as number;
    }
    return at;
  };
  for (let node = 0; node < graph.size; node += 1)
    for (const target of arcsOf(graph, node)) root[find(target)] = find(node);
  const parts = new Map<number, number[]>();
  for (let node = 0; node < graph.size; node += 1) {
    const part = parts.get(find(node));
    if (part === undefined) parts.set(find(node), [node]);
    else part.push(node);
  }
  return [...parts.values()].sort((a, b) => b.length - a.length);
}

/**
 * Mean share of a node's neighbours that are neighbours of each other (Watts and Strogatz). Arcs count both ways. A
 * node with fewer than two neighbours counts as 0.
 */
export function clusteringCoefficient(graph: Graph): number {
  const neighbors = bothWays(graph);
  let sum = 0;
  for (const mine of neighbors) {
    let closed = 0;
    for (const a of mine) for (const b of neighbors[a] as Set<number>) if (mine.has(b)) closed += 1;
    if (mine.size > 1) sum += closed / (mine.size * (mine.size - 1));
  }
  return graph.size === 0 ? 0 : sum / graph.size;
}

/** Mean length of the shortest paths from `sources` random nodes to all nodes they reach. */
export function averageShortestPath(graph: Graph, sources: number, random: Random): number {
  const all = Array.from({ length: graph.size }, (_, node) => node);
  let sum = 0;
  let paths = 0;
  for (const source of sources >= graph.size ? all : sample(all, sources, random)) {
    const { nodes, hops } = flood(graph, source);
    for (const node of nodes) sum += hops[node] as number;
    paths += nodes.length - 1;
  }
  return paths === 0 ? 0 : sum / paths;
}

/** The result of flooding one message: each node forwards it to all neighbours but the sender. */
export interface Flood {
  /** The nodes that were reached, nearest first. The first is the source. */
  readonly nodes: Int32Array;
  /** Each node's distance from the source; -1 if it was not reached. */
  readonly hops: Int32Array;
  /** The number of copies received, including duplicates. */
  readonly copies: number;
}

/**
 * Floods by breadth-first search. All links are equally slow, as in the HyParView paper's simulator, so every first
 * copy takes a shortest path.
 * @param maxHops 1 reaches the neighbours of the source only
 */
export function flood({ size, starts, targets }: Graph, source: number, maxHops: number = Infinity): Flood {
  const hops = new Int32Array(size).fill(-1);
  const from = new Int32Array(size).fill(-1);
  const queue = new Int32Array(size);
  hops[source] = 0;
  queue[0] = source;
  let reached = 1;
  let copies = 0;
  for (let i = 0; i < reached; i += 1) {
    const node = queue[i] as number;
    const further = (hops[node] as number) + 1;
    if (further > maxHops) break;
    const end = starts[node + 1] as number;
    for (let arc = starts[node] as number; arc < end; arc += 1) {
      const target = targets[arc] as number;
      if (target === from[node]) continue;
      copies += 1;
      if (hops[target] !== -1) continue;
      hops[target] = further;
      from[target] = node;
      queue[reached] = target;
      reached += 1;
    }
  }
  return { nodes: queue.subarray(0, reached), hops, copies };
}

function arcsOf({ starts, targets }: Graph, node: number): Int32Array {
  return targets.subarray(starts[node], starts[node + 1]);
}

function bothWays(graph: Graph): Set<number>[] {
  const neighbors = Array.from({ length: graph.size }, () => new Set<number>());
  for (let node = 0; node < graph.size; node += 1) {
    for (const target of arcsOf(graph, node)) {
      if (target === node) continue;
      neighbors[node]?.add(target);
      neighbors[target]?.add(node);
    }
  }
  return neighbors;
}
