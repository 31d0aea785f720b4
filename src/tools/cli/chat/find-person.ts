/** Resolves a name or id prefix, as typed in the chat, to a member. */
import type { Person } from '../../../extensions/groups/group-types.ts';

/** The length of the id prefix, in hex digits, that tells apart members with the same name. */
export const ID_DIGITS = 8;

/** Finds a person by name or the start of an id, or returns a message for the user. `orMe` includes the user. */
export function findPerson(people: readonly Person[], typed: string, orMe = false): Person | string {
  const plain = (name: string): string => name.normalize('NFKC').trim().toLowerCase();
  const others = people.filter(({ me }) => orMe || !me);
  // Ids take precedence, since a member can use another member's id as a name.
  const byId = others.filter(({ id }) => typed.length >= ID_DIGITS && id.startsWith(typed));
  const found = byId.length > 0 ? byId : others.filter(({ name }) => plain(name) === plain(typed));
  if (found.length === 1) return found[0]!;
  const choice = (found.length > 0 ? found : others).map(({ id, name }) => `${name} (${id.slice(0, ID_DIGITS)})`);
  if (choice.length === 0) return 'Nobody else is in this group.';
  return `Who do you mean? Add a name, or what stands in the brackets: ${choice.join(', ')}`;
}
