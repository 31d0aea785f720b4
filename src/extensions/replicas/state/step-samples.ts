/**
 * Notices a corrected step by its result, since a function's text does not show what it closes over or calls. A rebuild
 * saves each step's input, and the next start runs the step on it once. That costs the data's size, not the log's.
 */
import { hash, textOf } from '../layer/values.ts';
import type { Copy } from './graft.ts';
import type { Versions } from './migrations.ts';
import { decodeTree, encodeTree } from './tree-codec.ts';
import type { Tree } from './tree.ts';

/** A step's number, the tree that it got, a hash of what it returned, and the copies in that. 0.8 saved no copies. */
export type StepSample = readonly [from: number, tree: Uint8Array, result: string, copies?: readonly Copy[]];

export function sampleOf(from: number, tree: Tree, value: unknown, copies: readonly Copy[]): StepSample {
  return [from, encodeTree(tree), hash(textOf(value)), copies];
}

export function hasSameResult(versions: Versions, [from, tree, result]: StepSample): boolean {
  try {
    return hash(textOf(versions.resultOf(decodeTree(tree), from))) === result;
  } catch {
    // The rebuild that follows reports a step whose result cannot be shared.
    return false;
  }
}

export function resultsOf(samples: readonly StepSample[]): string {
  return hash(samples.map(([, , result]) => result).join());
}
