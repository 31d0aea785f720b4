/**
 * Decides which claims count, when some exclude others, and perhaps each other. Pure.
 *
 * A claim counts if no claim that counts excludes it. Where that leaves a circle, its first claim counts.
 */

export interface Claim {
  readonly id: string;
  /** An earlier claim. This one only counts if that one does. */
  readonly needs?: string;
  readonly excludes: ReadonlySet<string>;
}

interface Case extends Claim {
  readonly needing: Case[];
  readonly excluding: Case[];
  /** How many claims may still exclude it. */
  threats: number;
  counts?: boolean;
}

/**
 * @param claims the winner of a circle comes first
 * @param pick finds the next winner among the undecided claims, in place of the first
 * @returns the ids of those that count
 */
export function resolveConflicts(
  claims: readonly Claim[],
  pick?: (undecided: readonly Claim[]) => Claim,
): ReadonlySet<string> {
  const cases = new Map<string, Case>(
    claims.map((claim) => [claim.id, { ...claim, needing: [], excluding: [], threats: 0 }]),
  );
  for (const one of cases.values()) {
    if (one.needs !== undefined) cases.get(one.needs)?.needing.push(one);
    for (const id of one.excludes) cases.get(id)?.excluding.push(one);
  }
  const isCarried = ({ needs }: Case): boolean => needs === undefined || cases.get(needs)?.counts === true;
  const decided: Case[] = [];
  const decide = (one: Case, counts: boolean): void => {
    if (one.counts !== undefined) return;
    one.counts = counts;
    decided.push(one);
  };
  const decideIfSafe = (one: Case): void => {
    if (one.threats === 0 && isCarried(one)) decide(one, true);
  };
  const follow = ({ counts = false, needing, excludes }: Case): void => {
    for (const one of needing) {
      if (counts) decideIfSafe(one);
      else decide(one, false);
    }
    for (const id of excludes) {
      const one = cases.get(id);
      if (one === undefined) continue;
      if (counts) decide(one, false);
      else {
        one.threats -= 1;
        decideIfSafe(one);
      }
    }
  };
  for (const one of cases.values()) one.threats = one.excluding.length;
  for (const one of cases.values()) decideIfSafe(one);
  for (let open = [...cases.values()]; ;) {
    for (let next = decided.pop(); next !== undefined; next = decided.pop()) follow(next);
    open = open.filter(({ counts }) => counts === undefined);
    const first = open.length > 0 && pick ? cases.get(pick(open).id) : open.find(isCarried);
    if (first === undefined) break;
    for (const one of first.excluding) decide(one, false);
    decide(first, true);
  }
  return new Set([...cases.values()].flatMap(({ id, counts }) => (counts === true ? [id] : [])));
}
