/** Attachments in the terminal chat: lists them by name, and saves them on `/save`. */
import { chmod, constants, copyFile } from 'node:fs/promises';
import { join, parse } from 'node:path';
import { from, lastValueFrom, mergeMap } from 'rxjs';
import { allAttachmentsIn, type Attachment } from '../../../extensions/groups/files/attachment.ts';
import type { ChatGroup } from '../../../extensions/control/cli-chat-backend.ts';
import { payloadText } from '../../../base/util/payload-text.ts';
import { syncDirectoryAsync } from '../../../base/util/sync-directory.ts';
import { syncFile } from '../../../base/util/sync-file.ts';

/** Unsaved attachments retained for `/save`. `MAX_NAMES` bounds the file names tried for each (our choices). */
const MAX_FILES = 100;
const MAX_NAMES = 1_000;
/** The most concurrent downloads of `/save`. Each takes one of the control socket's 16 connections. */
const MAX_AT_ONCE = 6;
/** The longest file name that common file systems take, less room for a duplicate's suffix, such as ` (1000)`. */
const MAX_NAME_BYTES = 248;

/** Renders a message's text, followed by the names of its attachments. */
export function textOf(data: unknown): string {
  const said = payloadText(data);
  const all = allAttachmentsIn(data).map(({ name }) => name);
  const names = all.length > MAX_FILES ? [...all.slice(0, MAX_FILES), `${all.length - MAX_FILES} more`] : all;
  if (names.length === 0) return said;
  return said === names.join(', ') ? `[${said}]` : `${said} [${names.join(', ')}]`;
}

export class ReceivedFiles {
  readonly #group: ChatGroup;
  #unsaved: readonly Attachment[] = [];
  /** The number of unsaved attachments that the chat has forgotten since the last `/save`, because too many arrived. */
  #forgotten = 0;
  /** Files that a `/save` is waiting for. */
  readonly #awaited = new Set<Attachment>();

  constructor(group: ChatGroup) {
    this.#group = group;
  }

  /** Notes a message's attachments for the next `/save`. @returns whether the message has any */
  collect(data: unknown): boolean {
    const files = allAttachmentsIn(data);
    this.#forgotten += Math.max(0, this.#unsaved.length + files.length - MAX_FILES);
    this.#unsaved = [...this.#unsaved, ...files].slice(-MAX_FILES);
    return files.length > 0;
  }

  /**
   * Copies the unsaved attachments into a folder without overwriting, local ones first. The next call retries failures.
   * @param tell gets a line for the user about each file
   */
  async save(folder: string, tell: (text: string, isTrouble?: boolean) => void): Promise<void> {
    const files = this.#unsaved;
    this.#unsaved = [];
    if (files.length + this.#awaited.size === 0) return tell('There is no new file.');
    if (this.#forgotten > 0)
      tell(`/save takes the latest ${MAX_FILES} files, and leaves out ${this.#forgotten}.`, true);
    this.#forgotten = 0;
    const save = async (file: Attachment): Promise<void> => {
      try {
        tell(`Saved ${await copyTo(folder, file.name, await this.#group.find(file))}`);
      } catch (error) {
        this.#unsaved = [...this.#unsaved, file];
        tell(`Not saved: ${file.name}: ${(error as Error).message}`, true);
      }
      this.#awaited.delete(file);
    };
    const missing: Attachment[] = [];
    await forEachLimited(files, async (file) => {
      if (await this.#group.has(file).catch(() => false)) await save(file);
      else missing.push(file);
    });
    for (const file of missing) this.#awaited.add(file);
    const names = [...this.#awaited].map(({ name }) => name);
    if (names.length > 0) tell(`Waiting for ${names.join(', ')}. That takes somebody who has it, and is here.`);
    await forEachLimited(missing, save);
  }
}

async function forEachLimited(files: readonly Attachment[], work: (file: Attachment) => Promise<void>): Promise<void> {
  await lastValueFrom(from(files).pipe(mergeMap(work, MAX_AT_ONCE)), { defaultValue: undefined });
}

/** Shortens a file name from the front, which preserves its extension, and replaces leading dots and spaces. */
function safeFileName(name: string): string {
  const characters = [...name];
  while (Buffer.byteLength(characters.join('')) > MAX_NAME_BYTES) characters.shift();
  return characters.join('').replace(/^[.\s]+/, '_');
}

async function copyTo(folder: string, given: string, source: string): Promise<string> {
  const wanted = safeFileName(given);
  const { name, ext } = parse(wanted);
  for (let number = 1; ; number += 1) {
    const destination = join(folder, number === 1 ? wanted : `${name} (${number})${ext}`);
    try {
      await copyFile(source, destination, constants.COPYFILE_EXCL);
      // Make the saved file writable, since it inherits the read-only mode of the node's copy. Ignore a failure: some
      // file systems have no modes.
      await chmod(destination, 0o600).catch(() => undefined);
      await syncFile(destination);
      await syncDirectoryAsync(folder);
      return destination;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || number === MAX_NAMES) throw error;
    }
  }
}
