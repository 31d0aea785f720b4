/**
 * When a group replaces one in which the user wrote alone, `copy-group.ts` copies the old messages
 * over. This file signs and sends them in the new group, since a signature is valid in only one group.
 */
import type { PeerId } from '../../../base/ids.ts';
import { copyData, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { PendingMessage } from './history.ts';
import { pendingCopiesIn } from './pending-copies.ts';
import { isFinal } from '../messages/change-index.ts';
import { discardFiles } from '../attachments/discard-files.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Entry } from '../messages/message-log.ts';
import { isSame } from '../sync/summaries.ts';

/** The most messages to sign in one event (our choice: a hundredth of a second). */
const MAX_AT_ONCE = 50;
const MAX_BYTES_AT_ONCE: number = 256 * 1024;

/** Sends all pending copies. Each is sent and deleted in one commit, so it is sent exactly once. */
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
      copies ??= copiesIn(core, our, [...next, ...waiting]);
      for (const { key, data, origin, changes, editedBy } of next) {
        const said = { data: copyData(data), changes, origin };
        const copy = copies.get(origin);
        if (origin === undefined || copy === undefined) core.append(said);
        // The device that sent the copy had not received this device's edit.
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

/** The copy that a device of the user has sent already, or else its take-back, by the hash of the original. */
function copiesIn(
  { snapshot: all, members: { members } }: GroupCore,
  our: PeerId,
  pending: readonly PendingMessage[],
): ReadonlyMap<string | undefined, Entry> {
  const entries = all.type === 'all' ? all.entries : [];
  const ours = entries.filter(({ author }) => members.get(author)?.person === members.get(our)?.person);
  const takeBacks = ours.flatMap((entry) =>
    entry.changes?.isTakenBack === true ? [[entry.changes.id, entry] as const] : [],
  );
  // Only a holder of the private group can make the first such copy, even if it shows as another person here.
  const wanted = new Map(pending.map(({ origin, data }) => [origin, data]));
  const same = entries.filter(({ origin, data }) => origin !== undefined && isSame(data, wanted.get(origin)));
  return new Map([...[...same, ...ours].map((entry) => [entry.origin, entry] as const), ...takeBacks]);
}
