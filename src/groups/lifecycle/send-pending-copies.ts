/**
 * When a group replaces one in which the user wrote alone, `data-copy-for-upgrade-or-merge.ts` copies the old messages
 * over. This file signs and sends them in the new group, since a signature is valid in only one group.
 */
import type { PeerId } from '../../base/ids.ts';
import { copyData, encodePayload } from '../../marks/payload-cbor-codec.ts';
import { pendingCopiesIn } from './pending-copies.ts';
import { isFinal } from '../messages/change-index.ts';
import { discardFiles } from '../attachments/files-orphaned-by-merge.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Entry } from '../messages/message-log.ts';
import { isSame } from '../sync/summaries.ts';

/**
 * The most messages to sign in one event of the group's core (our choice). Signing this many blocks the event loop for
 * about 10 ms.
 */
const MAX_AT_ONCE = 50;
const MAX_BYTES_AT_ONCE: number = 256 * 1024;

/**
 * Signs and sends, in this group, the messages that were copied from the private group that it replaced in a merge.
 * Each is saved as a pending copy until then. One commit appends it to the log and deletes the pending copy, so it is
 * sent exactly once.
 */
export async function sendPendingCopies(group: GroupShell, our: PeerId): Promise<void> {
  const waiting = [...pendingCopiesIn(group)];
  let copies: ReadonlyMap<string | undefined, Entry> | undefined;
  while (waiting.length > 0) {
    let bytes = 0;
    const end = waiting.findIndex(({ data }, i) => {
      bytes += encodePayload(data).length;
      return i === MAX_AT_ONCE || (i > 0 && bytes > MAX_BYTES_AT_ONCE);
    });
    const next = waiting.splice(0, end === -1 ? waiting.length : end);
    await group.command((core) => {
      copies ??= copiesIn(core, our);
      for (const { key, data, origin, changes, editedBy } of next) {
        const said = { data: copyData(data), changes, origin: core.protocol.hasOrigins ? origin : undefined };
        const copy = copies.get(origin);
        if (origin === undefined || copy === undefined) core.append(said);
        // Another device of the user has already copied this message into the new group. If that copy lacks an edit
        // that this device made in the replaced group, send the edit.
        else if (editedBy === our && copy.changes === undefined && !isSame(copy.data, data))
          core.append({ data: said.data, changes: { id: origin, isTakenBack: false } });
        core.save({ [key]: undefined });
        if (copy !== undefined && isFinal(copy)) core.purge();
      }
      const skipped = next.filter(({ origin }) => origin !== undefined && copies!.has(origin));
      discardFiles(core, skipped, waiting);
    });
  }
}

/**
 * When this group replaces another one in a merge, the user's messages from the old group are sent again in this one.
 * Finds those that one of the user's devices has already sent here, so that they are not sent twice.
 * @returns a map from the hash of each original message to its copy in this group, or to the copy's take-back if there
 *   is one
 */
function copiesIn(
  { snapshot: all, members: { members } }: GroupCore,
  our: PeerId,
): ReadonlyMap<string | undefined, Entry> {
  const entries = all.type === 'all' ? all.entries : [];
  const ours = entries.filter(({ author }) => members.get(author)?.person === members.get(our)?.person);
  const takeBacks = ours.flatMap((entry) =>
    entry.changes?.isTakenBack === true ? [[entry.changes.id, entry] as const] : [],
  );
  return new Map([...ours.map((entry) => [entry.origin, entry] as const), ...takeBacks]);
}
