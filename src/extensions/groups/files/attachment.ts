/**
 * Attachments: the plain data that describe a file in messages and documents (docs/protocol/files.md). They come from
 * members, so names and media types are sanitised. Sans-I/O.
 */
import { isBytes } from '../../../base/util/is-bytes.ts';

/**
 * A file in a message, a document or a schema. `group.attach` makes it, and `group.file` turns it into the content.
 * @beta
 */
export interface Attachment {
  /** The content address: the hash of the hashes of the file's chunks, and its size. */
  readonly file: string;
  /** The file's size in bytes. */
  readonly size: number;
  /** The file name that the sender chose, which `attach` sanitises. */
  readonly name: string;
  /**
   * The media type that the sender chose, such as `image/jpeg`. `attach` sanitises it too, so HTML has
   * `application/octet-stream`.
   */
  readonly type: string;
  /** The key that encrypts the file at keepers, which are not in the group. */
  readonly key: string;
}

/** The largest file that can be attached to a message, in bytes (our choice). An hour of video fits. */
export const MAX_FILE_BYTES: number = 4 * 2 ** 30;
/** The most files of one message that download automatically (our choice). Others do when the app asks for them. */
export const MAX_IN_MESSAGE = 32;
const MAX_NAME_CHARACTERS = 80;
/** The longest file name, in UTF-8. File systems allow 255 bytes, and an app may add a number such as " (99)". */
const MAX_NAME_BYTES = 240;
/** The most UTF-16 units of a file name or a media type that sanitising examines. A member may send a million. */
const MAX_READ = 512;

const HASH_DIGITS = 64;
const FILE = /^[0-9a-f]{64}-[1-9]\d{0,9}$/;
/** The content address of an empty file, which every device can make for itself. */
const EMPTY_FILE = 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855-0';
/** The start of an attachment in JSON text, however often that is quoted. */
const FILE_IN_JSON = /"file\\*":\s*\\*"[0-9a-f]{64}-/;
/** The form of an attachment's key: 32 bytes in base64url. */
const KEY = /^[\w-]{43}$/;
/** Media types that run no scripts in the page's origin. SVG is absent, since it does in a tab of its own. */
const SHOWN =
  /^(image\/(avif|bmp|gif|heic|heif|jpeg|png|webp)|(audio|video)\/[a-z0-9][a-z0-9.+-]{0,60}|text\/plain|application\/pdf)$/;
/** Characters that some file system forbids in names, and those that reverse the direction of text. */
const NOT_IN_NAMES = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\\/:*?"<>|]/gu;
/** File names that Windows reserves for devices. */
const RESERVED = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i;
/** Characters that hide a file at the start of its name, or that are lost at the end. */
const NOT_AT_ENDS = /[.\s]/;

/** Sanitises a file name for display and for saving: no folders, and no control characters. */
export function safeName(name: string): string {
  const short = endOf(name);
  return short === '' || RESERVED.test(short) ? `file_${endOf(short, 'file_'.length)}` : short;
}

/** The longest valid end of a name, which keeps the extension. @param room characters to leave free */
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

/** Sanitises a media type. Any type that could run code in a browser becomes one that it only downloads. */
export function safeType(type: string): string {
  const bare = type.slice(0, MAX_READ).toLowerCase().replace(/;.*/s, '').trim();
  return SHOWN.test(bare) ? bare : 'application/octet-stream';
}

/** Whether the value is a content address. The size is part of it, so a wrong size names a file that nobody has. */
export function isFile(file: unknown): file is string {
  return typeof file === 'string' && (FILE.test(file) || file === EMPTY_FILE) && sizeOf(file) <= MAX_FILE_BYTES;
}

export function sizeOf(file: string): number {
  return Number(file.slice(HASH_DIGITS + 1));
}

/** Parses and sanitises an attachment. @returns `undefined` if the data are no attachment */
export function attachmentOf(data: unknown): Attachment | undefined {
  const { file, name, type, key } = (data ?? {}) as Readonly<Record<string, unknown>>;
  if (!isFile(file) || typeof name !== 'string' || typeof type !== 'string') return undefined;
  if (typeof key !== 'string' || !KEY.test(key)) return undefined;
  return { file, size: sizeOf(file), name: safeName(name), type: safeType(type), key };
}

/** The attachments whose content has to travel and to be kept. */
export function attachmentsIn(data: unknown): readonly Attachment[] {
  return allAttachmentsIn(data).filter(({ size }) => size > 0);
}

/** All attachments at any depth of a message's data, also inside JSON text, in the sender's order. */
export function allAttachmentsIn(data: unknown): readonly Attachment[] {
  const found: Attachment[] = [];
  const rest: unknown[] = [data];
  while (rest.length > 0) {
    const next = rest.pop();
    if (typeof next === 'string' && FILE_IN_JSON.test(next)) rest.push(parsed(next));
    if (typeof next !== 'object' || next === null || isBytes(next)) continue;
    const isList = Array.isArray(next);
    const attachment = isList ? undefined : attachmentOf(next);
    const members: readonly unknown[] = isList ? next : attachment === undefined ? Object.values(next) : [];
    if (attachment !== undefined) found.push(attachment);
    for (let at = members.length - 1; at >= 0; at -= 1) if (mayHoldOne(members[at])) rest.push(members[at]);
  }
  return found;
}

function mayHoldOne(value: unknown): boolean {
  return typeof value === 'object' || (typeof value === 'string' && value.length > HASH_DIGITS);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Whether a message has attachments, and has just arrived instead of being part of the earlier history. */
export function bringsFiles({ data, isNew }: { readonly data: unknown; readonly isNew: boolean }): boolean {
  return isNew && attachmentsIn(data).length > 0;
}
