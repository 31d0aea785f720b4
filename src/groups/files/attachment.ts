/**
 * What describes a file in messages and documents: plain data. A member may have written anything there, so we read it
 * with care. Pure.
 */
import { isBytes } from '../../base/util/is-bytes.ts';

/**
 * A file in a message, a document or a schema. `group.attach` makes it, and `group.file` turns it into the content.
 */
export interface Attachment {
  /** Names the content: the hash of the hashes of its chunks, and its size. */
  readonly file: string;
  /** In bytes. */
  readonly size: number;
  readonly name: string;
  /** The media type, such as `image/jpeg`. */
  readonly type: string;
  /** Seals the file wherever somebody keeps it who is not in the group. */
  readonly key: string;
}

/** Our choice: an hour of film. */
export const MAX_FILE_BYTES: number = 4 * 2 ** 30;
/** Files of one message that load by themselves (our choice). Others load when the app asks for them. */
export const MAX_IN_MESSAGE = 32;
const MAX_NAME_CHARACTERS = 80;
/** In UTF-8. File systems allow 255, and an app may add a number such as " (99)". */
const MAX_NAME_BYTES = 240;
/** The part of a name or a type that we look at, in UTF-16 units. A member may send a million. */
const MAX_READ = 512;

const HASH_DIGITS = 64;
const FILE = /^[0-9a-f]{64}-[1-9]\d{0,9}$/;
/** 32 bytes in base64url. */
const KEY = /^[\w-]{43}$/;
/** Browsers show these, and run no script in them. SVG they do run, in a tab of its own. */
const SHOWN = /^(image\/(avif|bmp|gif|heic|heif|jpeg|png|webp)|(audio|video)\/[a-z0-9][a-z0-9.+-]{0,60}|text\/plain)$/;
/** Characters that a file name cannot have somewhere, and those that turn others around. */
const NOT_IN_NAMES = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\\/:*?"<>|]/gu;
/** Windows opens a device for these. */
const RESERVED = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;
/** Hides a file at the start of its name, and is lost at the end. */
const NOT_AT_ENDS = /[.\s]/;

/** A name to show, and to save a file under: without folders, and without control characters. */
export function safeName(name: string): string {
  const short = endOf(name);
  return short === '' || RESERVED.test(short) ? `file_${endOf(short, 'file_'.length)}` : short;
}

/** The end of a name, which has the extension. @param room characters to leave free */
function endOf(name: string, room: number = 0): string {
  const characters = [...name.slice(-MAX_READ).replace(NOT_IN_NAMES, '_')];
  const to = characters.findLastIndex((one) => !NOT_AT_ENDS.test(one)) + 1;
  let from = to;
  for (let bytes = room; from > 0 && to - from + room < MAX_NAME_CHARACTERS; from -= 1) {
    const code = characters[from - 1]!.codePointAt(0)!;
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x1_0000 ? 3 : 4;
    if (bytes > MAX_NAME_BYTES) break;
  }
  while (from < to && NOT_AT_ENDS.test(characters[from]!)) from += 1;
  return characters.slice(from, to).join('');
}

/** A type that a browser opens without running anything. All others become one that it only saves. */
export function safeType(type: string): string {
  const bare = type.slice(0, MAX_READ).toLowerCase().replace(/;.*/s, '').trim();
  return SHOWN.test(bare) ? bare : 'application/octet-stream';
}

/** The size is part of the name, so a wrong one names a file that nobody has. */
export function isFile(file: unknown): file is string {
  return typeof file === 'string' && FILE.test(file) && sizeOf(file) <= MAX_FILE_BYTES;
}

export function sizeOf(file: string): number {
  return Number(file.slice(HASH_DIGITS + 1));
}

/** @returns `undefined` if it is no attachment */
export function attachmentOf(data: unknown): Attachment | undefined {
  const { file, name, type, key } = (data ?? {}) as Readonly<Record<string, unknown>>;
  if (!isFile(file) || typeof name !== 'string' || typeof type !== 'string') return undefined;
  if (typeof key !== 'string' || !KEY.test(key)) return undefined;
  return { file, size: sizeOf(file), name: safeName(name), type: safeType(type), key };
}

/** All those in a message, in the sender's order. */
export function attachmentsIn(data: unknown): readonly Attachment[] {
  const found: Attachment[] = [];
  const rest: unknown[] = [data];
  while (rest.length > 0) {
    const next = rest.pop();
    if (typeof next !== 'object' || next === null || isBytes(next)) continue;
    const isList = Array.isArray(next);
    const attachment = isList ? undefined : attachmentOf(next);
    const members: readonly unknown[] = isList ? next : attachment === undefined ? Object.values(next) : [];
    if (attachment !== undefined) found.push(attachment);
    for (let at = members.length - 1; at >= 0; at -= 1) if (typeof members[at] === 'object') rest.push(members[at]);
  }
  return found;
}

/** Whether a message has just come with files. */
export function bringsFiles({ data, isNew }: { readonly data: unknown; readonly isNew: boolean }): boolean {
  return isNew && attachmentsIn(data).length > 0;
}
