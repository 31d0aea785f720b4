/**
 * The documents that were unconfirmed when a device left (docs/protocol/documents.md, "Documents of a leaver").
 * Members accept no unsigned change after the goodbye, so each document goes ahead of it, as an entry of the log.
 */
import { HARD_MAX_PAYLOAD_BYTES } from '../../../../base/limits.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { encodePayload } from '../../../../marks/payload-cbor-codec.ts';
import type { GroupCore } from '../../core/group-core.ts';
import { MAX_IN_MESSAGE } from '../../files/attachment.ts';
import { APP_ENTRY } from '../../messages/app-entry-log.ts';
import type { Entry } from '../../messages/message-log.ts';
import type { Replica } from '../../sync/anti-entropy.ts';
import { documentLibrary } from '../document-library.ts';
import type { GroupContext } from '../group-context.ts';

/** An app entry that belongs to no app, so that no app and no history shows it. */
const DOCUMENT = `${APP_ENTRY}document`;
/** The most bytes of a document and its name. The rest of a message is for the header. */
const MAX_BYTES: number = HARD_MAX_PAYLOAD_BYTES - 1_024;

/** The key that records that this device has merged an entry. */
const mergedKey = (author: string, number: number): string => `merged-document/${author}/${number}`;

/** Appends the whole document to this device's log. @returns `false` if the group takes no entry of that size */
export function appendDocument(core: GroupCore, our: Entry['author'], name: string, replica: Replica): boolean {
  const { apps, unconfirmedData } = core;
  // A delta that was cut short exceeds the limit, too.
  const data = [name, replica.missing(null, 2 * MAX_BYTES)];
  const { length } = encodePayload(data, Infinity);
  if (length > Math.min(MAX_BYTES, apps.maxBytes - apps.log.bytes)) return false;
  core.append({ data, changes: { id: DOCUMENT, isTakenBack: false } });
  core.save({ [mergedKey(our, core.author.past.number)]: true });
  unconfirmedData.logged(name);
  return true;
}

/** Names the documents' unsent files in the log, since members ask a leaver only for the files of its entries. */
export function appendFilesOfDocuments(core: GroupCore): void {
  const { unconfirmedData } = core;
  const unsent = unconfirmedData.sharedFiles.all.flatMap(({ attachment, item }) =>
    item !== undefined && unconfirmedData.files.has(attachment.file) ? [attachment] : [],
  );
  while (unsent.length > 0)
    core.append({ data: [null, unsent.splice(0, MAX_IN_MESSAGE)], changes: { id: DOCUMENT, isTakenBack: false } });
}

/**
 * Merges the documents among these entries into this device's. After a failure, the group's next start tries again.
 * @param entries by default those at the end of each author's log, where a leaver has put them
 */
export function mergeDocuments(group: GroupContext, entries?: readonly Entry[]): void {
  const { merge } = documentLibrary;
  if (merge === undefined) return;
  const { shell } = group;
  const isDocument = ({ changes }: Entry): boolean => changes?.id === DOCUMENT;
  const tailOf = (line: readonly Entry[]): Entry[] => line.slice(line.findLastIndex((one) => !isDocument(one)) + 1);
  for (const entry of entries?.filter(isDocument) ?? [...shell.core.apps.log.lines.values()].flatMap(tailOf)) {
    const { author, number, data } = entry;
    const key = mergedKey(author, number);
    if (shell.savedValue(key) !== undefined || shell.members.roles?.isVoid(author, number) === true) continue;
    const [name, update] = (Array.isArray(data) ? data : []) as readonly unknown[];
    if (typeof name !== 'string' || !isBytes(update)) continue;
    merge(group, name, update)
      .then((isDone) => (isDone ? group.command((core) => core.save({ [key]: true })) : undefined))
      .catch(() => undefined);
  }
}
