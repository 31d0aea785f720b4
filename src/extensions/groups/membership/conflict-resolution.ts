/**
 * Resolves conflicts between membership statements, such as mutual removals (docs/protocol/membership.md, "A turn",
 * step 2). Each statement is reduced to a `Claim`: the statement that it depends on, and those that it would
 * invalidate. A statement counts if no statement that counts invalidates it. If statements invalidate each other in a
 * cycle, the first of them in the caller's order of priority counts. Sans-I/O.
 */

export interface Claim {
  readonly id: string;
  /** The id of an earlier statement, without which this one does not count. */
  readonly needs?: string;
  readonly excludes: ReadonlySet<string>;
}

interface Case extends Claim {
  readonly needing: Case[];
  readonly excluding: Case[];
  /** The number of claims that exclude this one and have not been rejected. */
  threats: number;
  counts?: boolean;
}

/**
 * Returns the ids of the conflicting statements that count.
 * @param claims in order of priority
 * @param pick breaks a cycle by choosing among the undecided. By default the first wins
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
  const isSupported = ({ needs }: Case): boolean => needs === undefined || cases.get(needs)?.counts === true;
  const decided: Case[] = [];
  const decide = (one: Case, counts: boolean): void => {
    if (one.counts !== undefined) return;
    one.counts = counts;
    decided.push(one);
  };
  const decideIfSafe = (one: Case): void => {
    if (one.threats === 0 && isSupported(one)) decide(one, true);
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
    const first = open.length > 0 && pick ? cases.get(pick(open).id) : open.find(isSupported);
    if (first === undefined) break;
    for (const one of first.excluding) decide(one, false);
    decide(first, true);
  }
  return new Set([...cases.values()].flatMap(({ id, counts }) => (counts === true ? [id] : [])));
}
