/**
 * Raises the event `not-upgraded` for members who have not followed a group's upgrade, and so are still in its previous
 * topic (docs/protocol/appendix-upgrades.md, "The earlier topic").
 */
import { takeWhile } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { isDetached } from '../keys/keyring.ts';
import type { AnyHandle } from './open-group-registry.ts';

const UNREACHABLE =
  'a device of this person has missed the upgrade of the group, and exchanges no messages with this one until it follows. It follows once it has updated hearsay and reaches a member from before the upgrade or a keeper, or accepts a new invite link. In a group that began under protocol v1, the two may have to be online together once';

/**
 * Emits `not-upgraded` once for each person concerned, until the group closes or is upgraded again. This device reaches
 * nobody in a topic that it is not in: that of v1, and that of v2 if it was admitted after the upgrade.
 */
export function reportMissedUpgrades(handle: AnyHandle): void {
  const shell = handle.shell;
  const oldest = shell.earlier ?? shell;
  const reported = new Set<PeerId>();
  const report = (person: PeerId): void => {
    if (reported.has(person)) return;
    reported.add(person);
    handle.warn({ name: 'not-upgraded', person, reason: UNREACHABLE });
  };
  // A joining device receives the membership log before the messages, so it waits until it has both.
  let isJoining = !shell.members.isIn(shell.our);
  // A profile from before the upgrade proves nothing about these devices. A former member who is admitted again has yet
  // to replace it, and the author of a v3 message may have gone offline before its new profile was delivered.
  const exempt = new Set<PeerId>();
  const check = (): void => {
    if (handle.shell !== shell || !shell.members.isIn(shell.our)) return;
    isJoining &&= !shell.core.neighbours.state.isCaughtUp;
    for (const { device, person, isIn } of shell.members.members.values())
      if (!isIn) exempt.add(device);
      else if (!isJoining && !exempt.has(device) && isBehind(shell, device) && isBehind(oldest, device)) report(person);
  };
  const next = (news: GroupUpdate): void => {
    if (news.type === 'all' || news.type === 'messages')
      for (const entry of news.entries)
        if (isBehind(shell, entry.author) && isDetached(entry.signed)) exempt.add(entry.author);
    // An event reports its messages after its other updates, so the check waits until all are emitted.
    if (['all', 'people', 'sync'].includes(news.type)) void Promise.resolve().then(check);
  };
  // Errors of the group's update stream are ignored here, since the group's handle already reports them to the app.
  shell.updates$.pipe(takeWhile(() => handle.shell === shell)).subscribe({ next, error: () => undefined });
}

/** A device without any profile is a newcomer or the spare key of a backup, and is not in the previous topic. */
function isBehind({ our, members }: GroupShell, device: PeerId): boolean {
  const hasRun = members.hasProfile(device) || members.wasInV1(device);
  return device !== our && members.isIn(device) && hasRun && members.isBehind?.(device) === true;
}
