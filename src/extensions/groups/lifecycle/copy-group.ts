/**
 * Copies a group's data into the group that replaces it in a protocol upgrade or a merge. In a merge, the messages are
 * saved in the new group unsigned, and `send-pending-copies.ts` later signs them as entries of that group's log.
 */
import { firstValueFrom } from 'rxjs';
import { PENDING_COPY_PREFIX, pendingCopiesIn } from '../history/pending-copies.ts';
import { ChangeIndex, isFinal } from '../messages/change-index.ts';
import { discardFiles } from '../attachments/discard-files.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { COPIED } from '../core/group-storage.ts';
import { idOf, type PendingMessage } from '../history/history.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { protocolOf } from '../protocol-versions.ts';
import { hashOfMessage } from '../keys/keyring.ts';

/** Copies everything from one running group to another. It does so exactly once, even if the node crashes meanwhile. */
export async function copyGroup(from: GroupShell, to: GroupShell): Promise<void> {
  const note = { [COPIED]: from.name };
  const isCopied = to.saved(COPIED)[COPIED] === from.name;
  if (to.succeeds(from)) {
    if (!isCopied) await to.adopt(from, note);
    // Open documents would carry changes both ways, past the removals and roles of v3.
    return from.command((core) => core.replicas.unshareAll());
  }
  if (isCopied) return;
  const news = (await firstValueFrom(from.updates$)) as Extract<GroupUpdate, { type: 'all' }>;
  // Decode the messages anew, since the app may have changed the objects in its history.
  const stored = news.entries.map(({ signed }) => protocolOf(from).messages.entryOf(signed)!);
  const entries = stored.sort((a, b) => a.order - b.order || a.at - b.at || a.number - b.number);
  const changes = new ChangeIndex();
  for (const entry of entries) changes.add(entry);
  const texts = entries.flatMap<Omit<PendingMessage, 'key'>>(
    ({ author, number, data, at, changes: changed, signed, takeBack, origin = hashOfMessage(signed) }) => {
      const last = changes.latest([idOf(author, number), origin], () => true);
      if (changed !== undefined) return [];
      // Another device, or a restored backup, may have the message and not its take-back.
      if (takeBack !== undefined || (last !== undefined && isFinal(last)))
        return [{ data: null, at, changes: { id: origin, isTakenBack: true } }];
      return [{ data: last === undefined ? data : last.data, at, origin, editedBy: last?.author }];
    },
  );
  // The source may itself have replaced a group, whose copies are still pending.
  const waiting = pendingCopiesIn(from);
  // App entries carry their own ids, by which readers skip a second copy.
  const calls = from.core.apps.log.entries.map(({ data, at, changes: id }) => ({ data, at, changes: id }));
  const all = [...waiting.map(({ key: _key, ...rest }) => rest), ...texts, ...calls];
  const values = {
    ...from.saved(''),
    ...Object.fromEntries(waiting.map(({ key }) => [key, undefined])),
    ...Object.fromEntries(all.map((text, i) => [PENDING_COPY_PREFIX + String(i).padStart(9, '0'), text])),
    ...note,
  };
  await to.command((core) => {
    core.save(values);
    discardFiles(core, entries, all);
  });
}
