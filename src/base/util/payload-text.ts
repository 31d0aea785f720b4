/**
 * Turns any payload into JSON or text, for the page, the command and the control socket. Never throws for what a peer
 * can send, and takes time in proportion to its size.
 */
import { Buffer } from '#platform';
import { isBytes } from './is-bytes.ts';

/** JSON has neither, so a `bigint` becomes a string of digits, and bytes become `{ "base64": "…" }`. */
export function jsonOf(value: unknown, space?: number): string {
  // Not the second argument: a Buffer's `toJSON` has made an array of that.
  function replace(this: Readonly<Record<string, unknown>>, key: string, member: unknown): unknown {
    const given = this[key];
    if (isBytes(given)) return { base64: Buffer.from(given).toString('base64') };
    return typeof member === 'bigint' ? String(member) : member;
  }
  return JSON.stringify(value, replace, space) ?? 'null';
}

/** The text that a person wrote: the payload itself or its field `text`. `undefined` for other payloads. */
export function plainTextOf(data: unknown): string | undefined {
  const text = typeof data === 'object' && data !== null && 'text' in data ? data.text : data;
  return typeof text === 'string' ? text : undefined;
}

/** What a person wrote, or else the payload as JSON. */
export function payloadText(data: unknown): string {
  return plainTextOf(data) ?? jsonOf(data);
}
