/** An adapter that is given names reads `initial` from the store, which may have read its user's data into it. */
import { build, isBranch, kindOf, membersOf, type Member } from '../layer/values.ts';
import { identityOf } from './identity-of.ts';

/**
 * `initial` without the items that may be a user's own. The cells of a game board or a tuple stay, unless they have
 * text. So does an item whose id is a word, such as a fixed column. A reference to an item shares its fate.
 */
export function withoutItems(initial: unknown): unknown {
  const ids = new Set<unknown>([undefined]);
  const findIds = (value: unknown): void => {
    ids.add(identityOf(value));
    for (const [, member] of membersOf(value)) findIds(member);
  };
  const stays = (item: unknown): boolean => {
    if (Array.isArray(item)) return item.every(stays);
    const id = kindOf(item) === 'scalar' ? item : identityOf(item);
    return ids.has(id) ? typeof id === 'string' && /^[a-z][a-z_-]*$/.test(id) : typeof id !== 'string' || id === '';
  };
  const prune = (value: unknown): unknown => {
    const kind = kindOf(value);
    const keeps = ([key, member]: Member): boolean =>
      (kind === 'object' && String(identityOf(member)) !== key) || stays(kind === 'set' ? key : member);
    if (!isBranch(kind)) return value;
    const kept = membersOf(value).filter(keeps);
    return build(
      kind,
      kept.map(([key, member]) => [key, prune(member)]),
    );
  };
  findIds(initial);
  return prune(initial);
}
