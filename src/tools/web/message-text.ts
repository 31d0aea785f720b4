/** Any app's data as one text of limited length. */
import { Buffer } from '#platform';
import { isBytes } from '../../base/util/is-bytes.ts';
import { payloadText, plainTextOf } from '../../base/util/payload-text.ts';

/** Characters of one message that a page gets. */
const MAX_SHOWN = 2_000;

/** A longer text is cut, and says so. */
export function textOf(mark: string, data: unknown): string {
  // Topics have bytes, with a nonce before them if the same ones can come again.
  const content = mark === 'bytes-again' && Array.isArray(data) ? (data as readonly unknown[])[1] : data;
  const text = isBytes(content) ? Buffer.from(content).toString('utf8') : payloadText(content);
  if (text.length <= MAX_SHOWN) return text;
  const start = text.slice(0, MAX_SHOWN).replace(/[\ud800-\udbff]$/, '');
  return `${start} … (${text.length - start.length} more characters)`;
}

/** Whether {@link textOf} gives all of a written text, so that a changed one can replace it without loss. */
export function isEditable(data: unknown): boolean {
  return (plainTextOf(data)?.length ?? Infinity) <= MAX_SHOWN;
}
