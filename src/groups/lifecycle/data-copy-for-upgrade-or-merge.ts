/**
 * Copies a group's data into the group that replaces it in a protocol upgrade or a merge. In a merge, the messages are
 * saved in the new group unsigned, and `send-pending-copies.ts` later signs them as entries of that group's log.
 */
import { firstValueFrom } from 'rxjs';
import { PENDING_COPY_PREFIX, pendingCopiesIn } from './pending-copies.ts';
import { ChangeIndex, isFinal } from '../messages/change-index.ts';
import { discardFiles } from '../attachments/files-orphaned-by-merge.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { idOf } from '../history/history.ts';
import type { PendingMessage } from '../history/history.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { protocolOf } from '../protocol-versions.ts';
import { hashOfMessage } from '../keys/group-crypto.ts';

/**
 * In an upgrade or a merge, a group's data are copied into the group that replaces it. Under this storage key, the new
 * group saves the topic name of the old one, in the same commit as the copied data, so that they are never copied
 * twice.
 */
const COPIED = 'copied';

/**
 * Copies a group's messages and other saved values into the group that replaces it after an upgrade or a merge. The
 * copy is made exactly once, even if the node crashes meanwhile.
 */
export async function copyGroup(from: GroupShell, to: GroupShell): Promise<void> {
  const note = { [COPIED]: from.name };
  const isCopied = to.saved(COPIED)[COPIED] === from.name;
  if (to.succeeds(from)) {
    if (!isCopied) await to.adopt(from, note);
    if (!protocolOf(from).isUpgradable) return;
    // Stop sharing documents in the topics from before the upgrade. A document that is open in both would carry changes
    // between the old topics and the upgraded group, bypassing the removals and roles of v3.
    await Promise.all([from.command((core) => core.unshareAll()), from.commandEarlier((core) => core.unshareAll())]);
  }
  if (isCopied || to.succeeds(from)) return;
  const news = (await firstValueFrom(from.updates$)) as Extract<GroupUpdate, { type: 'all' }>;
  // Decode the messages again from their signed bytes. The decoded objects in memory were handed to the app, which may
  // have mutated them.
  const stored = news.entries.map(({ signed }) => protocolOf(from).messages.entryOf(signed)!);
  const entries = stored.sort((a, b) => a.order - b.order || a.at - b.at || a.number - b.number);
  const changes = new ChangeIndex();
  for (const entry of entries) changes.add(entry);
  const texts = entries.flatMap<Omit<PendingMessage, 'key'>>(
    ({ author, number, data, at, changes: changed, signed, takeBack, origin = hashOfMessage(signed) }) => {
      const last = changes.latest([idOf(author, number), origin], () => true);
      if (changed !== undefined) return [];
      // A deleted message is carried into the new group as a take-back. Another device, or a restored backup, may not
      // know of the deletion, and would otherwise bring the message back when it copies the group.
      if (takeBack !== undefined || (last !== undefined && isFinal(last)))
        return protocolOf(to).hasEdits ? [{ data: null, at, changes: { id: origin, isTakenBack: true } }] : [];
      return [{ data: last === undefined ? data : last.data, at, origin, editedBy: last?.author }];
    },
  );
  // The group that is being copied may itself have replaced an earlier group, and still hold messages from that group
  // that wait to be signed again. Copy those into the new group, too.
  const waiting = pendingCopiesIn(from);
  // A copied chat message carries the hash of its original, so that receivers can skip a duplicate copy. A copied app
  // entry needs no such hash: it already has a unique id, stored in its field `changes`, which serves the same purpose.
  const calls = from.apps.log.entries.map(({ data, at, changes: id }) => ({ data, at, changes: id }));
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
