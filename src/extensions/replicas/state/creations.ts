/**
 * Creating never overwrites. A friend may have created the same record meanwhile, so the steps that create one travel
 * at the rank of existing data: they add only what is missing, and hand the rest back.
 */
import { isBranch, type Key } from '../layer/values.ts';
import { countHints } from './count-hints.ts';
import { addressOf, agrees, hasOnlySamples, isAlive, lineOf, pathOf, Rank, type TreeNode } from './tree-node.ts';
import { Hint, type Step, type Tree } from './tree.ts';

/** Nobody else makes an item with such a key. */
const RANDOM_KEY = /^\d+(~|\+|\^+[^^=])/;

type Patterns = readonly (readonly string[])[];

/** The steps of an edit. Each creation among them has the addresses from the root to its target. */
export interface Edit {
  readonly steps: readonly Step[];
  readonly creations: ReadonlyMap<Step, readonly string[]>;
}

/** A branch that exists, or that the edit creates. */
interface Place {
  readonly line: readonly string[];
  readonly path: readonly string[];
  readonly isList: boolean;
}

export function withoutCreations(steps: readonly Step[]): Edit {
  return { steps, creations: new Map() };
}

/**
 * Finds the creations among the steps of one edit. The first value of a counter becomes an increment.
 * @param tree has not had the steps
 * @param hidden the addresses of the data that the store has been given, and does not show
 */
export function withCreations(
  tree: Tree,
  given: readonly Step[],
  counters: Patterns,
  hidden: ReadonlySet<string>,
): Edit {
  if (!given.some(([verb]) => verb === 'put')) return withoutCreations(given);
  const steps = withHintsIfReused(tree, given);
  const found = newPlaces(tree, steps, hidden);
  const codes = Array.from(found.keys(), ([, , , code]) => code);
  if (!codes.some(isBranchCode)) return withoutCreations(steps);
  const records = codes.reduce<number>((sum, code) => sum + recordsIn(code), 0);
  // So an app fills a store that it finds empty.
  const areSamples = records > 1 && tree.root !== undefined && hasOnlySamples(tree.root);
  const counting = counters.length === 0 ? [] : [...found];
  const counted = new Map(counting.map(([step, place]) => [step, withoutCounts(step, place, counters)]));
  // A sample's 12 likes are nobody's votes.
  const addsUp = !areSamples || [...counted.values()].every(([, ...adds]) => adds.every((add) => add[3] === 1));
  const hintsOf = countHints(tree, steps, areSamples ? 'samples' : 'edit');
  const creations = new Map<Step, readonly string[]>();
  const all = steps.flatMap((step): readonly Step[] => {
    const line = found.get(step)?.line ?? (areSamples ? lineOfDefault(tree, step) : undefined);
    if (line === undefined) return [step];
    const [[verb, address, key, code, after = 'end'] = step, ...adds] = (addsUp && counted.get(step)) || [];
    const creation: Step = [verb, address, key, code, after, ...(areSamples ? [Hint.sample] : []), ...hintsOf(step)];
    creations.set(creation, line);
    return [creation, ...adds];
  });
  return { steps: all, creations };
}

/**
 * The creations, and the other steps, which apply after them. A creation stays among those if it depends on one.
 * @param tree tells the steps' targets
 */
export function byRank(tree: Tree, { steps, creations }: Edit): { created: Step[]; edited: Step[] } {
  const created: Step[] = [];
  const edited: Step[] = [];
  const touched = new Set<string>();
  const reordered = new Set<unknown>();
  for (const step of steps) {
    const [verb, address, key, , after] = step;
    const line = creations.get(step);
    if (line === undefined || line.some((one) => touched.has(one))) {
      edited.push(step);
      if (creations.size === 0) continue;
      touched.add(tree.targetOf(step));
      if (verb === 'move' || verb === 'put' || verb === 'add') reordered.add(verb === 'move' ? key : address);
      continue;
    }
    created.push(step);
    if (verb === 'put' && reordered.has(address)) edited.push(['move', tree.targetOf(step), address, after]);
  }
  return { created, edited };
}

/** The puts at an address that a friend can make, too, and at which this device has seen no data. */
function newPlaces(tree: Tree, steps: readonly Step[], hidden: ReadonlySet<string>): Map<Step, Place> {
  const found = new Map<Step, Place>();
  const created = new Map<string, Place>();
  for (const step of steps) {
    const [verb, address, key, code] = step;
    const parent = verb === 'put' ? (created.get(address) ?? placeOf(tree.nodes.get(address))) : undefined;
    if (parent === undefined || (parent.isList && RANDOM_KEY.test(String(key)))) continue;
    const target = addressOf(address, key as Key);
    const old = tree.nodes.get(target);
    // An edit of an older copy may not have seen what the tree has.
    if (old !== undefined && (!isAlive(old) || hidden.has(target))) continue;
    const path = [...parent.path, parent.isList ? '*' : String(key)];
    const place = { line: [...parent.line, target], path, isList: Array.isArray(code) && code[0] === 'list' };
    found.set(step, place);
    created.set(target, place);
  }
  return found;
}

/** Only an edit can reuse the id of a removed record, as `max + 1` does. */
function withHintsIfReused(tree: Tree, steps: readonly Step[]): Step[] {
  const hintsOf = countHints(tree, steps, 'edit');
  return steps.map((step) => {
    const hints = hintsOf(step);
    const old = hints.length > 0 ? tree.nodes.get(tree.targetOf(step)) : undefined;
    return old === undefined || isAlive(old) ? step : [...step, ...hints];
  });
}

function placeOf(node: TreeNode | undefined): Place | undefined {
  if (node?.kids === undefined || !isAlive(node)) return undefined;
  return { line: lineOf(node).map(({ address }) => address), path: pathOf(node), isList: node.kind === 'list' };
}

/** For a step that replaces a default value. */
function lineOfDefault(tree: Tree, step: Step): readonly string[] | undefined {
  const node = step[0] === 'set' ? tree.nodes.get(tree.targetOf(step)) : undefined;
  return node && isDefaultLeaf(node) ? lineOf(node).map(({ address }) => address) : undefined;
}

function isDefaultLeaf(node: TreeNode): boolean {
  return node.kids === undefined && node.rank === Rank.default && node.added === 0 && isAlive(node);
}

function isBranchCode(code: unknown): code is readonly unknown[] {
  return Array.isArray(code) && isBranch(code[0]);
}

/** The number of objects with a leaf in a value's code. */
function recordsIn(code: unknown): number {
  if (!isBranchCode(code)) return 0;
  const members = code.filter((_, at) => at > 0 && (code[0] === 'list' || at % 2 === 0));
  const isRecord = code[0] === 'object' && !members.every(isBranchCode);
  return members.reduce<number>((sum, member) => sum + recordsIn(member), Number(isRecord));
}

/** A put with 0 for each counter, and their increments. An inner list stays, since its keys show its content. */
function withoutCounts([verb, parent, key, value, after]: Step, place: Place, counters: Patterns): Step[] {
  const adds: Step[] = [];
  const clear = (code: unknown, address: string, name: Key, path: readonly string[]): unknown => {
    const patterns = counters.filter((pattern) => pattern.length >= path.length && agrees(pattern, path));
    if (patterns.length === 0) return code;
    if (typeof code === 'number' && code !== 0 && patterns.some(({ length }) => length === path.length)) {
      adds.push(['add', address, name, code, 'end']);
      return 0;
    }
    if (!isBranchCode(code) || code[0] === 'list') return code;
    const own = addressOf(address, name);
    return code.map((part, at) =>
      at > 0 && at % 2 === 0 ? clear(part, own, code[at - 1] as Key, [...path, String(code[at - 1])]) : part,
    );
  };
  const isListedNumber = typeof value === 'number' && place.path.at(-1) === '*';
  return [[verb, parent, key, isListedNumber ? value : clear(value, parent, key as Key, place.path), after], ...adds];
}
