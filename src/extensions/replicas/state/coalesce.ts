/** Shortens the steps of consecutive edits: a drag keeps its last position, and typed keys become one text. */
import { joinSpans, type Anchor, type Span } from './text-ids.ts';
import type { Step, Tree } from './tree.ts';

/** @param tree has had the steps */
export function coalesce(tree: Tree, steps: readonly Step[]): Step[] {
  const result: Step[] = [];
  /** The last step on each node, since the last one that changed the shape of the tree. */
  const latest = new Map<string, number>();
  for (const step of steps) {
    const target = tree.targetOf(step);
    const at = latest.get(target);
    // A step on a branch passes no other, which might have written inside it.
    const joined = at !== undefined && (at === result.length - 1 || (isOnLeaf(step) && isOnLeaf(result[at]!)));
    const both = joined ? join(result[at]!, step) : undefined;
    if (!isOnLeaf(step)) latest.clear();
    if (both === undefined) result.push(step);
    else result[at!] = both;
    latest.set(target, both === undefined ? result.length - 1 : at!);
  }
  return result;
}

function isOnLeaf([verb, , , code]: Step): boolean {
  return verb === 'set' ? !Array.isArray(code) : verb === 'type' || verb === 'cut';
}

function join(first: Step, second: Step): Step | undefined {
  const [verb, address, name, from, content, after] = first;
  if (verb !== second[0]) return undefined;
  if (verb === 'set') return second;
  if (verb === 'cut') {
    const [a, b] = [first.slice(2) as unknown as Span, second.slice(2) as unknown as Span];
    const span = joinSpans(a, b) ?? joinSpans(b, a);
    return span && [verb, address, ...span];
  }
  if (verb !== 'type') return undefined;
  const [end, anchor] = [(from as number) + (content as string).length, second[5] as Anchor];
  const continues = second[2] === name && second[3] === end && anchor[0] === name && anchor[1] === end - 1;
  return continues ? [verb, address, name, from, (content as string) + (second[4] as string), after] : undefined;
}
