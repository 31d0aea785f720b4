/** Cuts the text of a change into parts that each fit a call, and joins them again. */
import { need } from '../layer/values.ts';
import { MAX_PART_LENGTH, MAX_PARTS, type StatePart } from './changes.ts';

/** Parts of unfinished changes that a replica retains: two changes of the greatest size. */
const MAX_WAITING_PARTS = 2 * MAX_PARTS;

export function partsOf(id: string, text: string, maxBytes: number): StatePart[] {
  const [texts, length] = [[] as string[], Math.max(2, Math.min(MAX_PART_LENGTH, Math.floor(maxBytes / 3)))];
  for (let from = 0; from < text.length; from += texts.at(-1)!.length) {
    need(texts.length < MAX_PARTS, `The change has more than ${MAX_PARTS * length} characters.`, 'too-large');
    const splitsPair = text.codePointAt(from + length - 1)! > 0xffff;
    texts.push(text.slice(from, from + length - Number(splitsPair)));
  }
  return texts.map((part, at) => ({ id, at, of: texts.length, text: part }));
}

/**
 * Adds a part to the unfinished changes, which are kept by author and id.
 * @param dropped hears of a change that has to make room, and so never applies
 * @returns the whole text, at its last part
 */
export function joinPart(
  waiting: Map<string, string[]>,
  { id, at, of, text }: StatePart,
  by = '',
  dropped?: (id: string, by: string) => void,
): string | undefined {
  if (of === 1) return text;
  const key = `${by} ${id} ${of}`;
  const texts = waiting.get(key) ?? [];
  if (at !== texts.length) return undefined;
  waiting.delete(key);
  if (texts.push(text) === of) return texts.join('');
  waiting.set(key, texts);
  let count = 0;
  for (const { length } of waiting.values()) count += length;
  if (count > MAX_WAITING_PARTS) {
    const [oldest = key] = waiting.keys();
    const [author = '', change = ''] = oldest.split(' ');
    waiting.delete(oldest);
    dropped?.(change, author);
  }
  return undefined;
}
