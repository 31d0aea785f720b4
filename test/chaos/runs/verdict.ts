/** Options and verdicts of the runs `kill`, `power` and `links`. */
import { faultsOf, isSettled, type NodeState } from './numbers.ts';

export interface RunOptions {
  /** Number of kills or faults. */
  readonly count: number;
  readonly seed: string;
  readonly durability?: 'process' | 'power';
  /** Called after each of them. */
  readonly progress?: (done: number) => void;
}

export interface Verdict {
  /** Every committed number reached every node, and changed its state once. */
  readonly ok: boolean;
  readonly seed: string;
  readonly durability: 'process' | 'power';
  readonly count: number;
  /** Committed numbers. */
  readonly published: number;
  readonly seconds: number;
  /** Links that moved from a friend to a direct connection. */
  readonly moves?: number;
  readonly faults: readonly string[];
}

/** The states of each group of nodes that hear each other in one app. */
export type Groups = readonly (readonly NodeState[])[];

/**
 * How long a run waits in the end until everything is heard. Our choice: a lost link is redialled within seconds, but
 * the machine may be busy.
 */
const SETTLE_MS = 120_000;
const POLL_MS = 200;

/** Resolves with the states as soon as every node has heard everything, or when the time is up. */
export async function settled(groupsNow: () => Promise<Groups>): Promise<Groups> {
  const untilMs = Date.now() + SETTLE_MS;
  for (;;) {
    const groups = await groupsNow();
    if (groups.every(isSettled) || Date.now() > untilMs) return groups;
    await after(POLL_MS);
  }
}

export function verdictOf({ count, seed, durability = 'power' }: RunOptions, groups: Groups, beganMs: number): Verdict {
  const faults = groups.flatMap((states, group) =>
    faultsOf(states).map((fault) => (groups.length === 1 ? fault : `group ${group}, ${fault}`)),
  );
  const published = groups.flat().reduce((sum, { last }) => sum + last, 0);
  return {
    ok: faults.length === 0,
    seed,
    durability,
    count,
    published,
    seconds: (Date.now() - beganMs) / 1000,
    faults,
  };
}

export function after(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
