/**
 * Chooses the key of a list's new item, which decides whether a friend's new item is the same one: two items with one
 * key merge.
 */
import { hash, idOf, membersOf, textOf } from '../layer/values.ts';
import { countOf, IdOrigin, isCounted, isWithinReach } from './counted-ids.ts';
import { lineOf, nameOf, type TreeNode } from './tree-node.ts';

export interface Arrival {
  /** Whether it is existing data, or comes with its list. */
  readonly isBrought: boolean;
  /** Whether no other item enters its list. */
  readonly isAlone: boolean;
  readonly wasEmpty: boolean;
  /** Whether equal items are one, although they have no id. */
  readonly isUnique: boolean;
  readonly origin: IdOrigin | undefined;
  readonly newKey: () => string;
}

export function newItemName(list: TreeNode, item: unknown, arrival: Arrival): string {
  const { isBrought, isAlone, wasEmpty, isUnique, origin, newKey } = arrival;
  const id = idOf(item);
  const { length } = list.kids ?? [];
  const content = (): string => hash(textOf(isBrought ? headingOf(item) : item));
  // An app may give each empty store the same first item. Later ones are two people's, even while both are blank.
  const mayBeDefault = wasEmpty && isCounted(id) && countOf(id) <= 1 && hasText(item);
  if (origin !== undefined && !mayBeDefault) return origin + newKey();
  if (origin === IdOrigin.lists && lineOf(list).some(({ parent }) => parent?.kind === 'list'))
    return `${origin}=${content()}`;
  // Two people may take one "next id".
  const mayBeNext = isCounted(id) && (isBrought || !isAlone || isWithinReach(id, length));
  if (typeof id === 'number' || mayBeNext) return `${nameOf(item)}=${content()}`;
  const areDefaults = !isAlone && wasEmpty && hasText(item);
  return isBrought || isUnique || areDefaults || id !== undefined ? nameOf(item) : `~${newKey()}`;
}

/** An item with a text, without its lists. Two people's columns of one id and title merge, whatever their cards. */
function headingOf(item: unknown): unknown {
  const fields = membersOf(item).filter(([, field]) => !Array.isArray(field));
  return fields.some(([key, field]) => key !== 'id' && typeof field === 'string') ? Object.fromEntries(fields) : item;
}

function hasText(item: unknown): boolean {
  return membersOf(item).some(([key, field]) => key !== 'id' && typeof field === 'string' && field !== '');
}
