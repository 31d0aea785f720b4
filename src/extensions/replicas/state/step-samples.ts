/**
 * Notices a corrected step by its result, since a function's text does not show what it closes over or calls. A rebuild
 * saves each step's input, and the next start runs the step on it once. That costs the data's size, not the log's.
 */
import { hash, textOf } from '../layer/values.ts';
import type { Versions } from './migrations.ts';
import { decodeTree, encodeTree } from './tree-codec.ts';
import type { Tree } from './tree.ts';

/** A step's number, the tree that it got, and a hash of what it returned. 0.12 added the records that it had copied. */
export type StepSample = readonly [from: number, tree: Uint8Array, result: string, copies?: readonly unknown[]];

export function sampleOf(from: number, tree: Tree, value: unknown): StepSample {
  return [from, encodeTree(tree), hash(textOf(value))];
}

export function hasSameResult(versions: Versions, [from, tree, result, copies = []]: StepSample): boolean {
  // Such a step now fails.
  if (copies.length > 0) return false;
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
