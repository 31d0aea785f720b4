import type { Entry } from './log.ts';
import { bodyOf } from './seal.ts';

/**
 * What a member says when a group with the first rules moves to those of today. Nodes of today move with it, and do not
 * show this message. In a group with newer rules, the same words are ordinary text.
 */
export const MOVED = 'This group has moved. Update hearsay.';

export function hasFirstRules({ signed }: Pick<Entry, 'signed'>): boolean {
  return (bodyOf(signed) as readonly unknown[] | undefined)?.length === 4;
}
