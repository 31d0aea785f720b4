/**
 * Finds proof in a store's log that the log lacks a change: a step writes into a branch that no earlier change has
 * named. A branch keeps its address as a tombstone, so an unknown address never stands for a removed one.
 */
import { decode, Invalid, isBranch, kindOf, parse } from '../layer/values.ts';
import { isDefaultsLine, linesOf } from './changes.ts';
import { addressOf, keyedMembers } from './tree-node.ts';
import type { Note, Step, Tree } from './tree.ts';

/** Every checkpoint has them (our choice). */
const MAX_UNBORN = 1_024;
const WRITING_VERBS: readonly unknown[] = ['put', 'set', 'add', 'zero'];

/**
 * `found` and `unknowable` hold for all later changes. Until then, this lists the branches that changes have named, and
 * that the tree may not know: their creation had no effect, or a leaf took their place.
 */
export type Gaps = 'found' | 'unknowable' | readonly string[];

/** @param tree has had the change, which met these problems */
export function gapsAfter(before: Gaps, tree: Tree, text: string, problems: readonly (Note | Invalid)[]): Gaps {
  const flattened = tree.flattened.splice(0);
  if (typeof before === 'string') return before;
  const isWhole = problems.length === 0 && !isDefaultsLine(text);
  if (isWhole && flattened.length === 0) return before;
  const unborn = new Set([...before, ...flattened]);
  const note = (address: string, value: unknown): void => {
    if (!isBranch(kindOf(value)) || unborn.size > MAX_UNBORN) return;
    if (!tree.nodes.has(address)) unborn.add(address);
    for (const [key, member] of keyedMembers(value)) note(addressOf(address, key), member);
  };
  const hasMissed = problems.some(({ reason }) => reason === 'gone');
  try {
    for (const step of isWhole ? [] : stepsOf(text)) {
      const [verb, address, key, code] = step;
      if (!WRITING_VERBS.includes(verb)) continue;
      const isKnown = tree.nodes.has(address);
      if (hasMissed && !isKnown && !unborn.has(address)) return 'found';
      const value = decode(code);
      note(tree.targetOf(step), value);
      // In a list, the key of `set` is an address.
      if (!isKnown && verb === 'set') note(String(key), value);
      if (unborn.size > MAX_UNBORN) return 'unknowable';
    }
  } catch (error) {
    if (!(error instanceof Invalid)) throw error;
    return 'unknowable';
  }
  return unborn.size > MAX_UNBORN ? 'unknowable' : [...unborn];
}

function stepsOf(text: string): readonly Step[] {
  const steps = linesOf(text).flatMap((line): unknown => (Object(parse(line)) as readonly unknown[])[2]);
  return steps.filter((step): step is Step => Array.isArray(step) && typeof step[1] === 'string');
}
