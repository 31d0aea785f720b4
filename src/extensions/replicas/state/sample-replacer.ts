/**
 * Real data beat samples in any order. The log lets the first of two creations win, so the author of data that have
 * lost to a friend's samples writes them again, as an edit.
 */
import { encode } from '../layer/values.ts';
import { hasOnlySamples, isAlive, isRemovedSample } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

export class SampleReplacer {
  /** By address: the own values that have given way. */
  readonly #lost = new Map<string, unknown>();

  get isDue(): boolean {
    return this.#lost.size > 0;
  }

  note(address: string, value: unknown): void {
    this.#lost.set(address, value);
  }

  /** Leaves a sample that somebody has replaced or typed in since, as that edit would have replaced the data, too. */
  stepsIn({ nodes }: Tree): Step[] {
    const lost = [...this.#lost];
    this.#lost.clear();
    return lost.flatMap(([address, value]): Step[] => {
      const node = nodes.get(address);
      if (node?.parent === undefined || !isAlive(node.parent)) return [];
      if (isRemovedSample(node)) return [['put', node.parent.address, node.key, encode(value), 'end']];
      if (!isAlive(node) || !hasOnlySamples({ ...node, added: 0 })) return [];
      const slot = node.parent.kind === 'list' ? address : node.key;
      return [['set', node.parent.address, slot, encode(typeof value === 'number' ? value + node.added : value)]];
    });
  }
}
