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
import { protocolOf } from '../protocol-versions.ts';
import { APP_VALUES } from '../core/storage-keys-and-loader.ts';

/**
 * Keeps an upgraded group's previous topic running for members who are offline or have yet to update, and forwards
 * their statements and messages to the upgraded group, `successor`. Resolves when the previous topic can be deleted.
 * Rejects if the upgraded group closes before.
 */
export async function bridgeToSuccessor(old: GroupShell, successor: GroupShell): Promise<void> {
  const brings = old.updates$.subscribe({ next: (news) => forward(news, old, successor), error: () => undefined });
  // Ask each neighbour in the group's previous topic to become a neighbour in the upgraded group's topic, too. Members
  // who are not pals know each other only from the previous topic's overlay, and would otherwise never connect in the
  // new one.
  old.onMet = (peer) => successor.topic.seek(peer);
  old.topic.neighbours.forEach(old.onMet);
  try {
    await firstValueFrom(successor.updates$.pipe(filter(() => hasEverybody(successor))));
    if (protocolOf(old).isUpgradable) await remainForBackups(old, successor);
  } finally {
    brings.unsubscribe();
    old.onMet = undefined;
  }
}

function forward(news: GroupUpdate, old: GroupShell, successor: GroupShell): void {
  const run = (shell: GroupShell, work: (core: GroupCore) => void): void =>
    // A failure to forward data to the upgraded group is ignored. The next time that this device opens the group, it
    // forwards all statements and messages of the previous topic again.
    void shell.command(work).catch(() => undefined);
  const hasStatements = news.type === 'all' || news.type === 'people';
  const entries = entriesIn(news, old);
  if (hasStatements || entries.length > 0)
    run(successor, (core) => core.bring(hasStatements ? old.statements : [], entries));
  const mapDelta = hasStatements || news.type === 'map' ? old.mapDeltaFor(successor) : undefined;
  if (mapDelta !== undefined) run(successor, (core) => core.bringMap(mapDelta));
  // Copy the epoch secrets from the previous topic to the upgraded group. Do so also when anti-entropy reports progress
  // (a `sync` update), because a secret may arrive later than the statement that announces its key rotation.
  if (hasStatements || news.type === 'sync') run(successor, (core) => core.membership.importSecrets(old.secrets));
  // This device has moved to the group's new topic because of an `upgrade` statement. That statement may have stopped
  // counting since, if its author was removed concurrently. This device cannot undo its move, so it signs a new
  // `upgrade` statement in the previous topic.
  if (hasStatements && old.members.isUpgraded === false) run(old, (core) => core.membership.announceUpgrade());
}

function entriesIn(news: GroupUpdate, old: GroupShell): readonly Entry[] {
  if (news.type === 'all') return [...news.entries, ...old.apps.log.entries];
  return news.type === 'messages' ? news.entries : news.type === 'apps' ? news.added : [];
}

/**
 * Whether every member has signed a profile under the group's new protocol version, and so has left the previous topic.
 */
function hasEverybody({ members }: GroupShell): boolean {
  return [...members.members.values()].every(({ device, isIn }) => !isIn || members.isBehind?.(device) !== true);
}

/**
 * Keeps an upgraded group's previous v2 topic running, with its membership statements but without its messages and app
 * data. A device that is restored from a backup made before the upgrade starts in that topic, and no member can know in
 * advance that such a backup exists. Rejects when the upgraded group, `successor`, closes.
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
