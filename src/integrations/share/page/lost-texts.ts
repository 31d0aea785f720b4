/** Finds the user's text in the events of refused changes. In doubt it offers too much. Sans-I/O. */
import type { AgentEvent } from '../../../base/agent.ts';
import { idOf, isBranch, kindOf, membersOf } from '../../../extensions/replicas/layer/values.ts';

interface Field {
  readonly text: string;
  /** The `id` of the item around it. */
  readonly item: unknown;
}

/**
 * @param events the `call-rejected` of one update
 * @param data the store's data after that update
 * @returns the likeliest first
 */
export function lostTexts(events: readonly AgentEvent[], data: unknown): string[] {
  const present = fieldsOf(data);
  const keptTexts = new Set(present.map(({ text }) => text));
  const keptItems = new Set<unknown>(present.flatMap(({ item }) => item ?? []));
  // Superseded data are whole in `value`.
  const copies = new Set(events.filter(({ reason }) => reason !== 'superseded').map(({ previous }) => previous));
  const missing = [...copies].flatMap((copy) => fieldsOf(copy)).filter(({ text }) => !keptTexts.has(text));
  const written = events.flatMap(({ value }) => fieldsOf(value).map(({ text }) => text));
  const matchesIn = ({ text }: Field): number => written.filter((part) => text.includes(part)).length;

  // An event of a removed item has only a few typed keys, or the first field of a form. The item has the whole text.
  const removed = missing.filter(({ item }) => !keptItems.has(item));
  const edited = new Set(removed.filter((field) => matchesIn(field) > 0).map(({ item }) => item));
  const isRemoval = events.every(({ reason }) => reason === 'gone');
  const whole = (isRemoval ? removed.filter(({ item }) => edited.size === 0 || edited.has(item)) : missing)
    .map((field) => ({ text: field.text, matches: matchesIn(field) }))
    .sort((a, b) => b.matches - a.matches)
    .map(({ text }) => text);

  // A later value of the same field, or a key that was deleted again, leaves parts that no field has.
  const rest = written.filter((part) => !keptTexts.has(part) && !whole.some((text) => text.includes(part)));
  const areKeys = isRemoval && events.every(({ path }) => path === '');
  return [...new Set([...whole, ...(areKeys ? [rest.join('')] : rest)])].filter((text) => text.trim() !== '');
}

/** The data may have been refused for a cycle, or for their depth. */
function fieldsOf(data: unknown): Field[] {
  const fields: Field[] = [];
  const itemsByBranch = new Map<unknown, unknown>([[[data], undefined]]);
  for (const [branch, item] of itemsByBranch)
    for (const [key, member] of membersOf(branch))
      if (isBranch(kindOf(member))) itemsByBranch.set(member, idOf(member) ?? item);
      else if (typeof member === 'string' && member !== '' && key !== 'id') fields.push({ text: member, item });
  return fields;
}
