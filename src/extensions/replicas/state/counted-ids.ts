/** Recognises the ids that two people may each have taken from their own counter. */
import { idOf, membersOf, type Key } from '../layer/values.ts';

/** Such as 3, '3' and 'task-3', but no time in milliseconds. */
export function isCounted(id: unknown): id is Key {
  return (typeof id === 'number' || typeof id === 'string') && /^\D*\d{1,10}$/.test(String(id));
}

/** Whether a list at any depth has an item with such an id. */
export function holdsCounted(value: unknown): boolean {
  return membersOf(value).some(([, one]) => (Array.isArray(value) && isCounted(idOf(one))) || holdsCounted(one));
}

/** Whether an id continues the count of a list, unlike that of a film or a product. */
export function isNext(id: Key, others: readonly unknown[]): boolean {
  const count = countOf(id);
  const taken = new Set(others.map(countOf));
  return !taken.has(count) && (count <= 1 || taken.has(count - 1));
}

function countOf(id: unknown): number {
  return isCounted(id) ? Number(String(id).replace(/^\D*/, '')) : NaN;
}
