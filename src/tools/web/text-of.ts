/** Renders any app's payload as text of bounded length, for the web page. */
import { Buffer } from '#platform';
import { isBytes } from '../../base/util/is-bytes.ts';
import { payloadText, plainTextOf } from '../../base/util/payload-text.ts';

/** The most characters of one message that a page gets. */
const MAX_SHOWN = 2_000;

/** Renders a payload as text. It truncates a long text, and appends the number of omitted characters. */
export function textOf(mark: string, data: unknown): string {
  // A topic's payload is bytes, or a pair of a nonce and bytes if equal messages may repeat.
  const content = mark === 'bytes-again' && Array.isArray(data) ? (data as readonly unknown[])[1] : data;
  const text = isBytes(content) ? Buffer.from(content).toString('utf8') : payloadText(content);
  if (text.length <= MAX_SHOWN) return text;
  const start = text.slice(0, MAX_SHOWN).replace(/[\ud800-\udbff]$/, '');
  return `${start} … (${text.length - start.length} more characters)`;
}

/** Whether {@link textOf} shows a text message in full, so that an edit can replace it without loss. */
export function isEditable(data: unknown): boolean {
  return (plainTextOf(data)?.length ?? Infinity) <= MAX_SHOWN;
}
