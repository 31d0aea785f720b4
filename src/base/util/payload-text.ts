/**
 * Turns any message payload into JSON or text, for the web page, the `hearsay` command and the node's control socket.
 * Never throws for data that a peer can send, and takes linear time.
 */
import { Buffer } from '#platform';
import { isBytes } from './is-bytes.ts';

/** Serialises a payload as JSON. A `bigint` becomes a string of digits, and bytes become `{ "base64": "…" }`. */
export function jsonOf(value: unknown, space?: number): string {
  // Reads `this[key]` instead of `member`, because a Buffer's `toJSON` has already converted the latter.
  function replace(this: Readonly<Record<string, unknown>>, key: string, member: unknown): unknown {
    const given = this[key];
    if (isBytes(given)) return { base64: Buffer.from(given).toString('base64') };
    return typeof member === 'bigint' ? String(member) : member;
  }
  return JSON.stringify(value, replace, space) ?? 'null';
}

/** The payload if it is a string, or else its string field `text`. `undefined` for other payloads. */
export function plainTextOf(data: unknown): string | undefined {
  const text = typeof data === 'object' && data !== null && 'text' in data ? data.text : data;
  return typeof text === 'string' ? text : undefined;
}

/** The plain text of a payload if it has one, or else the payload as JSON. */
export function payloadText(data: unknown): string {
  return plainTextOf(data) ?? jsonOf(data);
}
