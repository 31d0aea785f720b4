/**
 * The app of the runs, and a check of its state. Each node publishes the numbers 1, 2, 3 and so on, and saves its count
 * in the same event. It also saves which numbers of the other nodes it has heard, and how often.
 */
import * as z from 'zod';
import { save, type Agent } from '../../../src/base/agent.ts';
import type { NodeLimits } from '../../../src/base/limits.ts';
import { defineMarks, type Marks } from '../../../src/marks/define-marks.ts';

const number: z.ZodObject<{ from: z.ZodInt; n: z.ZodInt }> = z.object({ from: z.int(), n: z.int() });
export const marks: Marks<{ number: typeof number }> = defineMarks({ number });

/** The numbers that a node has heard from another: all up to `upTo`, those `ahead` of it, and the `repeats`. */
export interface Heard {
  readonly upTo: number;
  readonly ahead: readonly number[];
  readonly repeats: readonly number[];
}

export interface NodeState {
  /** The latest number that it published. */
  readonly last: number;
  /** By the node that published them. */
  readonly heard: Readonly<Record<string, Heard>>;
}

/**
 * Each node runs both apps. Numbers of the first go to pals only. Those of the second are also relayed, and offered
 * first.
 */
export const APPS: readonly { readonly name: string; readonly hops: number }[] = [
  { name: 'numbers', hops: 1 },
  { name: 'relayed', hops: 3 },
];
/** Makes nodes offer even the smallest rumor. */
export const OFFERS: Partial<NodeLimits> = { offerFromBytes: 1 };

const NOTHING: Heard = { upTo: 0, ahead: [], repeats: [] };
const KEY = 'heard/';

/** Adds a number. */
export function hear({ upTo, ahead, repeats }: Heard, n: number): Heard {
  if (n <= upTo || ahead.includes(n)) return { upTo, ahead, repeats: [...repeats, n] };
  const all = new Set(ahead).add(n);
  let next = upTo;
  while (all.delete(next + 1)) next += 1;
  return { upTo: next, ahead: [...all], repeats };
}

/** @param from the index of the node */
export function numbersAgent(from: number): Agent {
  return {
    onPoke: (_datum, { saved }) => {
      const n = ((saved.get('last') as number | undefined) ?? 0) + 1;
      return [save('last', n), marks.invent('number', { from, n })];
    },
    onAgent: (wire, sign, { saved }) => {
      const heard = marks.heard(wire, sign);
      if (heard?.mark !== 'number') return undefined;
      const key = `${KEY}${heard.data.from}`;
      return save(key, hear((saved.get(key) as Heard | undefined) ?? NOTHING, heard.data.n));
    },
    onPeek: (_path, { saved }): NodeState => ({
      last: (saved.get('last') as number | undefined) ?? 0,
      heard: Object.fromEntries(
        [...saved]
          .filter(([key]) => key.startsWith(KEY))
          .map(([key, value]) => [key.slice(KEY.length), value as Heard]),
      ),
    }),
  };
}

/** Describes numbers that are missing, repeated or made up. */
export function faultsOf(states: readonly NodeState[]): readonly string[] {
  return states.flatMap(({ heard }, node) =>
    states.flatMap(({ last }, from) =>
      isOwn(node, from, heard)
        ? []
        : faultsIn(heard[from] ?? NOTHING, last).map((fault) => `node ${node}, numbers of node ${from}: ${fault}`),
    ),
  );
}

/** Whether every node has heard every number so far. */
export function isSettled(states: readonly NodeState[]): boolean {
  return states.every(({ heard }, node) =>
    states.every(({ last }, from) => isOwn(node, from, heard) || (heard[from] ?? NOTHING).upTo >= last),
  );
}

/** Apps do not hear their own numbers. Groups do. */
function isOwn(node: number, from: number, heard: NodeState['heard']): boolean {
  return node === from && heard[from] === undefined;
}

function faultsIn({ upTo, ahead, repeats }: Heard, last: number): string[] {
  const faults: string[] = [];
  if (repeats.length > 0) faults.push(`the state changed again for ${repeats.join(', ')}`);
  if (upTo < last) faults.push(`heard 1 to ${upTo} and ${ahead.length} more, of ${last}`);
  if (Math.max(upTo, ...ahead) > last)
    faults.push(`heard ${Math.max(upTo, ...ahead)}, but the last committed number is ${last}`);
  return faults;
}
