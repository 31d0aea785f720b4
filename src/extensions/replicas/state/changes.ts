/** The text of a change: how it is written, checked and applied. See docs/protocol/state.md. */
import { checkedFiles } from '../layer/named-files.ts';
import { build, encode, hash, idOf, isBranch, kindOf, need, parse, type Member } from '../layer/values.ts';
import type { StateSchemas } from './state-schemas.ts';
import { addressOf, digestOf, isAlive, keyedMembers, Rank } from './tree-node.ts';
import type { Note, Step, Tree } from './tree.ts';

export const STATE_MARK = '~state';
/** Rises with each new step, since a checkpoint of an earlier release has skipped such changes. */
export const CHANGE_FORMAT = 2;
export const MAX_PARTS = 2_048;
/** In UTF-16 code units. */
export const MAX_PART_LENGTH = 8_000;

/** A change of a store, or a part of a large one, as the streams of rumors show it. @beta */
export interface StatePart {
  /** The same for all parts of a change. */
  readonly id: string;
  /** The part's number, from 0. */
  readonly at: number;
  /** The number of parts. */
  readonly of: number;
  /** This part of the encoded change. */
  readonly text: string;
}

export function changeText(rank: Rank, steps: readonly Step[]): string {
  return JSON.stringify([1, rank, steps]);
}

/** Marks each line with the version of the app's data. */
export function stamped(text: string, version: number): string {
  return version === 0 ? text : text.replace(/(^|\n)\[1,/g, `$1[[1,${version}],`);
}

export function versionOf(text: string): number {
  return text[1] === '[' ? Number(/^\[\[1,([1-9]\d{0,14})\],/.exec(text)?.[1] ?? 0) : 0;
}

/** The one or two changes of a text. @throws Invalid */
export function linesOf(text: string): string[] {
  const lines = text.split('\n', 3);
  need(lines.length <= 2, 'The call has more than two changes.', 'unknown-format');
  need(versionOf(lines[1] ?? text) === versionOf(text), 'The call has changes of two versions.', 'unknown-format');
  return lines;
}

export function isDefaultsLine(line: string): boolean {
  return /^\[(1|\[1,\d+\]),0,/.test(line);
}

/** Lets each removal of a branch or a string name what its author saw, on the tree that `seen` returns. */
export function withDigests(steps: readonly Step[], seen: () => Tree): readonly Step[] {
  if (!steps.some(([verb]) => verb === 'remove')) return steps;
  const tree = seen();
  tree.begin(Rank.edit);
  return steps.map((step): Step => {
    const node = step[0] === 'remove' ? tree.nodes.get(step[1]) : undefined;
    const digest = isAlive(node) && (node!.kids || typeof node!.value === 'string') ? [digestOf(node!)] : [];
    tree.step(step);
    return [...step, ...digest];
  });
}

/** Applies a change whole, or throws and leaves the tree as it was. */
export function applyChange(
  tree: Tree,
  schemas: StateSchemas | undefined,
  text: string,
  apply = (step: Step): void => tree.step(step),
): readonly Note[] {
  const mark = tree.journal.length;
  try {
    const change = parse(text);
    const isKnown = Array.isArray(change) && (change[0] === 1 || versionOf(text) > 0);
    need(isKnown, 'The change has an unknown version.', 'unknown-format');
    const [, rank, steps] = change as [1, Rank, unknown];
    need(Object.values(Rank).includes(rank) && Array.isArray(steps), 'The change is malformed.');
    tree.begin(rank);
    for (const step of steps) apply(step as Step);
    schemas?.check(tree, tree.writes);
    return tree.notes;
  } catch (error) {
    tree.undo(mark);
    throw error;
  }
}

export interface Defaults {
  readonly text: string;
  /** A hash of the addresses. */
  readonly shape: string;
  readonly hasDroppedItems: boolean;
  /** Whether they are more than empty collections. */
  readonly hasValues: boolean;
}

/** `initial` as a change. It adds no item or entity to a collection that the tree has already. */
export function defaultsFor({ nodes }: Tree, initial: unknown): Defaults {
  const addresses: string[] = [];
  let hasDroppedItems = false;
  let hasValues = false;
  const prune = (value: unknown, address: string): unknown => {
    addresses.push(address);
    hasValues ||= !isBranch(kindOf(value));
    if (!isBranch(kindOf(value))) return value;
    const kept = keyedMembers(value).flatMap(([key, member]): Member[] => {
      const [below, isItem] = [
        addressOf(address, key),
        Array.isArray(value) || idOf(member)?.toString() === String(key),
      ];
      if (!isItem || !nodes.has(address) || nodes.has(below)) return [[key, prune(member, below)]];
      hasDroppedItems = true;
      return [];
    });
    return build(kindOf(value), kept);
  };
  const text = changeText(Rank.default, [['put', '', 'state', encode(prune(initial, addressOf('', 'state'))), 'end']]);
  return { text, shape: hash(addresses.join()), hasDroppedItems, hasValues };
}

export function checkPart(data: unknown): StatePart {
  const { id, at, of, text } = Object(data) as StatePart;
  const isNumbered = Number.isInteger(at) && Number.isInteger(of) && at >= 0 && at < of && of <= MAX_PARTS;
  const isText = typeof text === 'string' && text.length <= MAX_PART_LENGTH;
  need(isNumbered && isText && typeof id === 'string' && /^\S{1,32}$/.test(id), 'not a part of a change');
  return { id, at, of, text, ...checkedFiles(data) };
}
