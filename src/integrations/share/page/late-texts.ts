/** Finds the text of the changes that came too late for a fresh start. In doubt it offers too much. Sans-I/O. */
import type { PastChange } from '../../../extensions/replicas/layer/state-history.ts';
import { idOf, isBranch, kindOf, membersOf, textOf, type Member } from '../../../extensions/replicas/layer/values.ts';
import { isCounted } from '../../../extensions/replicas/state/counted-ids.ts';
import { ID_FIELDS } from '../../../extensions/replicas/state/identity-of.ts';

/** An object's own values, or one value of a list. */
interface Part {
  readonly content: string;
  readonly texts: readonly string[];
  /** The innermost `id` around it. */
  readonly id: string | undefined;
  readonly isItem: boolean;
}

/**
 * @param old the old group's data
 * @param kept states of the new group
 * @param own the user's changes in the old group
 */
export function lateTexts(old: unknown, kept: readonly unknown[], own: readonly Pick<PastChange, 'item'>[]): string[] {
  const known = kept.flatMap((data) => partsOf(data));
  const contents = new Set(known.map(({ content }) => content));
  const texts = new Set(known.flatMap((part) => part.texts));
  // An address in place of an id, or an id from a counter, may stand for any part.
  const isVague = own.some(({ item }) => item === undefined || item.id === item.address || isCounted(item.id));
  const touched = new Set(own.map(({ item }) => item?.id));
  const late = partsOf(old).filter(({ content, id }) => !contents.has(content) && (isVague || touched.has(id)));
  const found = late.flatMap((part) => {
    const missing = part.texts.filter((text) => !texts.has(text));
    // An item whose tick or number has changed is named.
    return missing.length > 0 || !part.isItem ? missing : part.texts.slice(0, 1);
  });
  return [...new Set(found)];
}

function partsOf(value: unknown, around?: string, isItem = false): Part[] {
  const id = idOf(value)?.toString() ?? around;
  const kind = kindOf(value);
  const members = membersOf(value).map(([key, member]): Member => [key, kind === 'set' ? key : member]);
  const leaves = members.filter(([, member]) => !isBranch(kindOf(member)));
  const partOf = (fields: readonly Member[]): Part => ({
    content: textOf(fields.toSorted(([a], [b]) => (a < b ? -1 : 1))),
    texts: fields.flatMap(([key, one]) =>
      typeof one === 'string' && /\S/.test(one) && !ID_FIELDS.includes(key) ? one : [],
    ),
    id,
    isItem: isItem || idOf(value) !== undefined,
  });
  const own = kind === 'object' ? [partOf(leaves)] : leaves.map(([, one]) => partOf([['', one]]));
  const inner = members.filter(([, member]) => isBranch(kindOf(member)));
  return [...own, ...inner.flatMap(([, member]) => partsOf(member, id, kind === 'list'))];
}
