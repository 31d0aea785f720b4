/**
 * An upgrade of a group's protocol version moves the group to a new topic (docs/protocol/appendix-upgrades.md). Every
 * member can derive the new topic's name from the group's credentials, so nobody needs a new invite. This file copies
 * the statements, messages and shared-map entries that still arrive in the previous topic into the new one. None are
 * copied in the other direction.
 */
import { filter, firstValueFrom, ignoreElements } from 'rxjs';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { Entry } from '../messages/message-log.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { APP_VALUES } from '../core/group-storage.ts';

/**
 * Stays in the previous topic for members who have yet to follow, and forwards their statements and
 * messages. Resolves when that topic can be deleted. Rejects if the successor closes before.
 */
export async function bridgeToSuccessor(old: GroupShell, successor: GroupShell): Promise<void> {
  const brings = old.updates$.subscribe({ next: (news) => forward(news, old, successor), error: () => undefined });
  // Members who are not pals know each other only from the previous topic's overlay, and would never meet otherwise.
  old.onMet = (peer) => successor.topic.seek(peer);
  old.topic.neighbours.forEach(old.onMet);
  try {
    await firstValueFrom(successor.updates$.pipe(filter(() => hasEverybody(successor))));
    await remainForBackups(old, successor);
  } finally {
    brings.unsubscribe();
    old.onMet = undefined;
  }
}

function forward(news: GroupUpdate, old: GroupShell, successor: GroupShell): void {
  const run = (shell: GroupShell, work: (core: GroupCore) => void): void =>
    // After a failure, the next start forwards everything again.
    void shell.command(work).catch(() => undefined);
  const hasStatements = news.type === 'all' || news.type === 'people';
  const entries = entriesIn(news, old);
  if (hasStatements || entries.length > 0)
    run(successor, (core) => core.bring(hasStatements ? old.statements : [], entries));
  const mapDelta = hasStatements || news.type === 'map' ? old.mapDeltaFor(successor) : undefined;
  if (mapDelta !== undefined) run(successor, (core) => core.bringMap(mapDelta));
  // A secret may arrive after the statement that names it.
  if (hasStatements || news.type === 'sync') run(successor, (core) => core.membership.importSecrets(old.secrets));
  // A concurrent removal may have cut the `upgrade` that this device followed. It cannot go back, so it signs another.
  if (hasStatements && old.members.isUpgraded === false) run(old, (core) => core.membership.announceUpgrade());
}

function entriesIn(news: GroupUpdate, old: GroupShell): readonly Entry[] {
  if (news.type === 'all') return [...news.entries, ...old.core.apps.log.entries];
  return news.type === 'messages' ? news.entries : news.type === 'apps' ? news.added : [];
}

/** Whether every member has signed a profile under the version of this shell. */
function hasEverybody({ members }: GroupShell): boolean {
  return [...members.members.values()].every(({ device, isIn }) => !isIn || members.isBehind?.(device) !== true);
}

/**
 * Stays in the v2 topic with the statements, and without the content. A backup from before the upgrade starts there,
 * and no member knows of it until then. Rejects when the successor closes.
 */
async function remainForBackups(old: GroupShell, successor: GroupShell): Promise<void> {
  await old
    .command((core) => {
      core.setRetention({ messages: 0, bytes: 0 });
      core.wipe(APP_VALUES, true);
    })
    .catch(() => undefined);
  await firstValueFrom(successor.updates$.pipe(ignoreElements()));
}
