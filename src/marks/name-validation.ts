/** Validation and sanitising of names: of topics, agents, marks, people, and labels for friends. Sans-I/O. */

/** Longest name, in bytes of UTF-8. Part of the protocol: all nodes must agree. */
export const MAX_NAME_BYTES = 64;

/** Marks with this prefix belong to `withGossip`. Apps cannot define them. */
export const RESERVED_MARKS = 'gossip-';

/** The mark under which an app gets messages that it cannot read. */
export const GOSSIP_UNKNOWN = 'gossip-unknown';

/** The mark under which an app in a group learns that a message no longer counts, because its author was removed. */
export const GOSSIP_REVOKED = 'gossip-revoked';

/** The mark under which an agent learns that an item is gone. */
export const GOSSIP_ENDED = 'gossip-ended';

/** Whether `name` is 1 to 64 bytes of well-formed text. Fast for input of any length. */
export function isName(name: unknown): name is string {
  // The check of `length` rejects long input early: text never has more UTF-16 units than UTF-8 bytes.
  return typeof name === 'string' && name !== '' && name.length <= MAX_NAME_BYTES && utf8Length(name) <= MAX_NAME_BYTES;
}

/**
 * Control characters, lone surrogates, line separators, and bidirectional controls. The latter two are listed by code
 * point, since engines support different Unicode versions, and all members must agree.
 */
const UNSAFE = /[\p{Cc}\p{Cs}\u2028-\u202e\u2066-\u2069]/u;
const ALL_UNSAFE = new RegExp(UNSAFE, 'gu');
/** Matches text that has only invisible characters, such as spaces and joiners. */
const INVISIBLE = /^[\s\u00ad\u061c\u180e\u200b-\u200f\u2060-\u2064\ufeff]*$/;

/** Whether `value` is a valid display name: 1 to 64 bytes on one line, with at least one visible character. */
export function isPersonName(value: unknown): value is string {
  return isName(value) && !UNSAFE.test(value) && !INVISIBLE.test(value);
}

/** Replaces characters that could control a terminal or reorder adjacent text. Valid display names stay unchanged. */
export function oneLine(text: string, instead: string): string {
  return text.replace(ALL_UNSAFE, instead);
}

/** Whether an app may define this mark. */
export function isMark(mark: string): boolean {
  return isName(mark) && !mark.startsWith(RESERVED_MARKS);
}

/** The length of `text` in UTF-8. `Infinity` if it has a lone surrogate, which UTF-8 cannot encode. */
export function utf8Length(text: string): number {
  let bytes = 0;
  for (let i = 0; i < text.length; i += 1) {
    const point = text.codePointAt(i)!;
    if (point >= 0xd800 && point <= 0xdfff) return Infinity;
    bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x1_0000 ? 3 : 4;
    if (point >= 0x1_0000) i += 1;
  }
  return bytes;
}
