/** Lets only the first of several tabs found a group. The caller holds the lock that they share. */
import { HearsayError } from '../../../base/errors.ts';
import { shownGroupOf } from '../../../extensions/groups/api/group-internals.ts';
import type { HearsayNode } from '../../../full/hearsay-node.ts';

export interface MovingTab<T> {
  use<Result>(work: (node: HearsayNode) => Promise<Result>): Promise<Result>;
  /** Whether any tab has left the group. */
  hasLeft(): boolean;
  caughtUp(): Promise<void>;
  found(node: HearsayNode): Promise<T>;
}

/** @returns `undefined` if another tab has moved the group */
export async function moveOnce<T>(from: string, tab: MovingTab<T>): Promise<T | undefined> {
  if (!tab.hasLeft()) await tab.caughtUp();
  return tab.use(async (node) => {
    if (!tab.hasLeft()) return tab.found(node);
    if (shownGroupOf(await node.group(from)).movers.some(({ me }) => me)) return undefined;
    const message = 'The page has switched to another group meanwhile.';
    throw new HearsayError('HEARSAY_CLOSED', { field: 'startAfresh', message });
  });
}
