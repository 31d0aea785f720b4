/**
 * Edits and take-backs of those messages of the user that `group.history` does not list because they are too old, or
 * that still wait to be copied into the log from a replaced private group.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import { pendingCopiesIn } from './pending-copies.ts';
import { discardFiles } from '../attachments/discard-files.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { idOf, isTakeBack, type MessageChange, type Entry } from '../messages/message-log.ts';
import { hashOfMessage } from '../keys/keyring.ts';

/** Deletes a pending message and its files. It is in no log yet, so no take-back would erase it. */
export function dropPending(core: GroupCore, group: Pick<GroupShell, 'saved'>, origin: string): void {
  const all = pendingCopiesIn(group);
  const dropped = all.filter((one) => one.origin === origin);
  const others = all.filter((one) => one.origin !== origin);
  core.save(Object.fromEntries(dropped.map(({ key }) => [key, undefined])));
  discardFiles(core, dropped, others);
  core.purge();
}

/**
 * Builds the edit or take-back of a message of this user that is older than the visible history. A take-back may also
 * name a pruned entry, whose id is accepted unchecked if it left no tombstone.
 * @returns `undefined` for any other id, and for a message that is taken back already
 */
export function changeOutsideHistory(
  core: GroupCore,
  our: PeerId,
  id: string,
  isTakenBack: boolean,
): MessageChange | undefined {
  const { log, members } = core;
  const devices = [...members.members.values()];
  const author = devices.find(({ device }) => typeof id === 'string' && id.startsWith(device));
  if (author === undefined || author.person !== members.members.get(our)?.person) return undefined;
  const number = Number(id.split('/')[1]);
  if (!Number.isSafeInteger(number) || number < 1 || id !== idOf(author.device, number)) return undefined;
  const entry = log.get(author.device, number);
  const tombstones = core.messageStore.tombstones.entries;
  if (tombstones.some((one) => one.author === author.device && one.number === number)) return undefined;
  const isItsTakeBack = (one: Entry): boolean =>
    isTakeBack(one) &&
    [id, entry?.origin].includes(one.changes!.id) &&
    members.members.get(one.author)?.person === author.person;
  // Only the author's own devices can take the message back, so the messages of other people need not be decoded.
  const own = devices.filter(({ person }) => person === author.person).map(({ device }) => log.messagesBy(device));
  if ([tombstones, ...own].some((entries) => entries.some(isItsTakeBack))) return undefined;
  if (entry === undefined) return isTakenBack && number <= log.floor(author.device) ? { id, isTakenBack } : undefined;
  const { changes, takeBack, origin, signed } = entry;
  if (changes !== undefined || takeBack !== undefined || isOfApp(entry)) return undefined;
  return { id, isTakenBack, hash: hashOfMessage(signed), ...(origin !== undefined && { origin }) };
}
