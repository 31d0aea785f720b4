/** Lists: labels by which the user groups friends, such as `work`. They never leave the node. Sans-I/O. */
import { isName } from '../../marks/name-validation.ts';

/** The most labels for one pal (our choice). */
export const MAX_LISTS_PER_PAL = 64;

/** Returns the first invalid label, if any. Labels follow the same rule as other names: 1 to 64 bytes. */
export function badList(lists: readonly string[]): string | undefined {
  return lists.find((list) => !isName(list));
}

/** The sorted union of two sets of labels. */
export function mergeLists(some: readonly string[], others: readonly string[]): readonly string[] {
  return [...new Set([...some, ...others])].sort();
}
