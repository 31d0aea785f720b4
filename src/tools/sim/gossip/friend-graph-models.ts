/**
 * Friend graphs: random models of social networks (Watts and Strogatz 1998; Holme and Kim 2002), random regular graphs,
 * and a parser of edge lists. Sans-I/O.
 */
import { expectText } from '../../../base/argument-checks.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { Random } from '../../../base/random.ts';
import { isColumnName, withoutHeader, type Edge } from './edge-list-header.ts';

/** An undirected graph as adjacency lists: the indexes of each node's friends. @beta */
export type FriendGraph = readonly (readonly number[])[];

/** The kinds of generated graph. @beta */
export const GRAPH_NAMES = [
  /** Friends of friends mostly know each other. */
  'small-world',
  /** Some people have many friends. */
  'holme-kim',
  /** A random graph in which everybody has equally many friends. */
  'regular',
  /** No friends, only the neighbours in a HyParView overlay. */
  'overlay',
] as const;
/** A kind of generated friend graph: see docs/extensions/command/simulating.md#graphname. @beta */
export type GraphName = (typeof GRAPH_NAMES)[number];

/** Share of the edges of a Watts-Strogatz graph that are rewired to a random node (our choice). */
const REWIRED_SHARE = 0.1;
/**
 * The probability of triad formation in the Holme-Kim model (our choice: the clustering is then 0.16, near the 0.15 of
 * Facebook in New Orleans, KONECT).
 */
const TRIAD_SHARE = 0.5;
/** Random switches per edge of a regular graph. After about ten, nothing of the ring is left. */
const SWITCHES_PER_EDGE = 10;

/**
 * Watts and Strogatz: a ring in which each node knows its `degree` nearest, with one edge in ten moved to a random
 * node. `degree` is even.
 */
export function smallWorld(nodes: number, degree: number, random: Random): FriendGraph {
  const friends = sets(nodes);
  for (let step = 1; step <= degree / 2; step += 1)
    for (let node = 0; node < nodes; node += 1) join(friends, node, (node + step) % nodes);
  for (let step = 1; step <= degree / 2; step += 1) {
    for (let node = 0; node < nodes; node += 1) {
      const mine = friends[node] as Set<number>;
      if (!happens(REWIRED_SHARE, random) || mine.size >= nodes - 1) continue;
      let other = random.below(nodes);
      while (other === node || mine.has(other)) other = random.below(nodes);
      part(friends, node, (node + step) % nodes);
      join(friends, node, other);
    }
  }
  return lists(friends);
}

/**
 * Holme and Kim: preferential attachment with triad formation. Each new node makes `degree` / 2 friends. `degree` is
 * even.
 */
export function holmeKim(nodes: number, degree: number, random: Random): FriendGraph {
  const each = degree / 2;
  const friends = sets(nodes);
  // `ends` lists each node once for each of its edges, so a random pick from it prefers popular nodes.
  const ends: number[] = Array.from({ length: each }, (_, node) => node);
  for (let node = each; node < nodes; node += 1) {
    const mine = friends[node] as Set<number>;
    let last: number | undefined;
    while (mine.size < each) {
      const closing: readonly number[] =
        last !== undefined && happens(TRIAD_SHARE, random)
          ? [...(friends[last] as Set<number>)].filter((other) => other !== node && !mine.has(other))
          : [];
      const chosen =
        closing.length > 0
          ? (closing[random.below(closing.length)] as number)
          : (ends[random.below(ends.length)] as number);
      if (mine.has(chosen)) continue;
      if (closing.length === 0) last = chosen;
      join(friends, node, chosen);
    }
    for (const other of mine) ends.push(other, node);
  }
  return lists(friends);
}

/** A random regular graph, made from a ring by random edge switches. `degree` is even. */
export function randomRegular(nodes: number, degree: number, random: Random): FriendGraph {
  const friends = sets(nodes);
  const edges: [number, number][] = [];
  for (let step = 1; step <= degree / 2; step += 1) {
    for (let node = 0; node < nodes; node += 1) {
      const other = (node + step) % nodes;
      if (join(friends, node, other)) edges.push([node, other]);
    }
  }
  for (let i = 0; i < edges.length * SWITCHES_PER_EDGE; i += 1) {
    const one = edges[random.below(edges.length)] as [number, number];
    const other = edges[random.below(edges.length)] as [number, number];
    if (random.below(2) === 0) other.reverse();
    const [[a, b], [c, d]] = [one, other];
    if (a === d || c === b || friends[a]?.has(d) === true || friends[c]?.has(b) === true) continue;
    part(friends, a, b);
    part(friends, c, d);
    join(friends, a, d);
    join(friends, c, b);
    one[1] = d;
    other[1] = b;
  }
  return lists(friends);
}

/** Matches two numeric ids, as in most published lists. Some separate them by a space, and further columns by a tab. */
const TWO_NUMBERS = /^\s*(\d+)[\s,;]+(\d+)(?![^\s,;])/;
const QUOTED = /"[^"]*"/g;
/** Column separators for names with spaces, each with the pattern of a cell. */
const CELLS: readonly (readonly [string, RegExp])[] = [
  ['\t', /(?:"[^"]*"|[^\t])+/g],
  [';', /(?:"[^"]*"|[^;])+/g],
  [',', /(?:"[^"]*"|[^,])+/g],
];
const WORDS = /(?:"[^"]*"|\S)+/g;
/** A line with this many words and no separator is ambiguous: probably two full names, not two names and a remark. */
const TOO_MANY_WORDS = 4;
/** Limits of an edge list (our choices). Twice as many edges exhaust the heap, and longer lines the regex stack. */
const MAX_EDGES = 2_000_000;
const MAX_LINE_LENGTH = 100_000;
const TWO_NAMES =
  'to have two names on each line, with a comma between them if they have spaces, and # before any other text';

/**
 * Parses a `FriendGraph` from an edge list, as SNAP and KONECT publish them: two names on each line. Names with spaces
 * need quotes, or a comma, semicolon or tab between them. A line with an empty cell in place of a name is refused.
 * Below a header with usual column names, a line that contains the header's separator is split only there. Without such
 * a header, a cell that contains a tab or a semicolon needs quotes. It ignores further columns, a header (usual column
 * names, or words above numeric ids) with up to two titles above it, and lines that start with `#` or `%`, but refuses
 * an ambiguous line: four or more words with only spaces between them, or `Ann Lee,5`. Names that differ only in case
 * are two people, and `hearsay sim` warns of them. Nodes are numbered in the order of their first appearance. Throws
 * `HEARSAY_BAD_CONFIG` with the line, also past its limits.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` naming the line, also past 2,000,000 edges or 100,000 characters in a line
 * @beta
 */
export function readEdgeList(text: string): FriendGraph {
  return readNamedEdgeList(text).graph;
}

/** As {@link readEdgeList}, with the name of each node. */
export function readNamedEdgeList(text: string): { readonly graph: FriendGraph; readonly names: readonly string[] } {
  expectText('text', text);
  // An edge takes at least four characters.
  if (text.length > 4 * MAX_EDGES) expectFewEdges(text);
  const numbers = new Map<string, number>();
  const friends: Set<number>[] = [];
  const numberOf = (name: string): number => {
    const known = numbers.get(name);
    if (known !== undefined) return known;
    friends.push(new Set());
    numbers.set(name, friends.length - 1);
    return friends.length - 1;
  };
  for (const [one, other, line] of withoutHeader(edgesIn(text))) {
    if (other === '') throw badLine(line, TWO_NAMES);
    join(friends, numberOf(one), numberOf(other));
  }
  return { graph: lists(friends), names: [...numbers.keys()] };
}

/** Counts distinct edges by their hashes, outside the heap, which the graph itself would exhaust first. */
function expectFewEdges(text: string): void {
  const table = new Float64Array(2 * MAX_EDGES + 1);
  let edges = 0;
  for (const [one, other, number] of edgesIn(text)) {
    const hash = hashOf(one < other ? `${one}\n${other}` : `${other}\n${one}`);
    let slot = hash % table.length;
    while (table[slot] !== 0 && table[slot] !== hash) slot = (slot + 1) % table.length;
    if (table[slot] === 0) edges += 1;
    table[slot] = hash;
    if (edges > MAX_EDGES) throw badLine(number, `to have at most ${MAX_EDGES} edges`);
  }
}

/** A positive hash of 52 bits, from FNV-1a with two multipliers. */
function hashOf(text: string): number {
  let [low, high] = [0x811c9dc5, 0x811c9dc5];
  for (let i = 0; i < text.length; i += 1) {
    low = Math.imul(low ^ text.charCodeAt(i), 0x01000193);
    high = Math.imul(high ^ text.charCodeAt(i), 0x9e3779b1);
  }
  return (high >>> 12) * 2 ** 32 + (low >>> 0) + 1;
}

function badLine(number: number, rule: string): HearsayError {
  return new HearsayError('HEARSAY_BAD_CONFIG', { field: 'graph', rule, value: `line ${number}` });
}

function* edgesIn(text: string): Generator<Edge> {
  let number = 0;
  let separators = CELLS;
  let firstColumn: number | undefined;
  const expect = (holds: boolean, rule: string): void => {
    if (!holds) throw badLine(number, rule);
  };
  for (const [, line = ''] of text.matchAll(/([^\r\n]*)(?:\r\n?|\n|$)/g)) {
    number += 1;
    if (/^[\s,;"]*([#%]|sep=.$|$)/.test(line)) continue;
    expect(line.length <= MAX_LINE_LENGTH, `to have at most ${MAX_LINE_LENGTH} characters in a line`);
    expect(!/[\0\ufffd]/.test(line), 'to be saved as UTF-8');
    expect(!line.replace(QUOTED, '').includes('"'), 'to have both quotes of a name on one line');
    const row = line.normalize('NFKC').trim();
    const bare = row.replace(QUOTED, '');
    const separator = separators.find(([character]) => bare.includes(character));
    const [one = '', other = ''] = namesIn(row, separator?.[1]);
    // A spreadsheet quotes only the cells that contain its own separator, which its header shows.
    if (separator !== undefined && [one, other].every(isColumnName)) separators = [separator, ...CELLS];
    const column = separator === undefined ? 0 : columnOfNames(line.normalize('NFKC'), separator[0]);
    if (other !== '') firstColumn ??= column;
    yield [one, column !== undefined && column === firstColumn ? other : '', number];
  }
}

/** @returns the column of the first name; `undefined` if the cell for the second is empty */
function columnOfNames(line: string, separator: string): number | undefined {
  const bare = line.replace(QUOTED, (quoted) => quoted.slice(1, -1).replaceAll(separator, '_'));
  const cells = bare.split(separator).map((cell) => cell.trim());
  const first = cells.findIndex((cell) => cell !== '');
  const second = cells.slice(first + 1).find((cell) => cell !== '');
  // Several tabs may only align two names. A number behind them may be a weight.
  const isAligned = separator === '\t' && Number.isNaN(Number(second));
  return second === undefined || cells[first + 1] !== '' || isAligned ? first : undefined;
}

/** @returns the names in a line; none if their boundaries are ambiguous */
function namesIn(line: string, cells: RegExp | undefined): readonly string[] {
  const numbers = TWO_NUMBERS.exec(line);
  if (numbers !== null) return numbers.slice(1);
  const names = (line.match(cells ?? WORDS) ?? [])
    .map((name) => name.replaceAll('"', '').replace(/\s+/g, ' ').trim())
    .filter((name) => name !== '');
  const isUnclear =
    cells === undefined
      ? names.filter((name) => /^\p{L}/u.test(name)).length >= TOO_MANY_WORDS
      : // A decimal comma is no separator, as in `ann bob 1,5`.
        / /.test(names[0] ?? '') && /^[\d.]+$/.test(names[1] ?? '');
  return isUnclear ? [] : names;
}

/** Returns the union of two graphs of the same size. */
export function combined(one: FriendGraph, other: FriendGraph): FriendGraph {
  return one.map((friends, node) => [...new Set([...friends, ...(other[node] ?? [])])]);
}

function happens(share: number, random: Random): boolean {
  return random.below(1_000_000) < share * 1_000_000;
}

function sets(nodes: number): Set<number>[] {
  return Array.from({ length: nodes }, () => new Set<number>());
}

function lists(friends: readonly ReadonlySet<number>[]): FriendGraph {
  return friends.map((mine) => [...mine]);
}

function join(friends: readonly Set<number>[], one: number, other: number): boolean {
  const mine = friends[one] as Set<number>;
  if (one === other || mine.has(other)) return false;
  mine.add(other);
  friends[other]?.add(one);
  return true;
}

function part(friends: readonly Set<number>[], one: number, other: number): void {
  friends[one]?.delete(other);
  friends[other]?.delete(one);
}
