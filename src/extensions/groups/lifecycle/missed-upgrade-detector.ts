/**
 * Raises the event `not-upgraded` for members who have not followed a group's upgrade, and so are still in its previous
 * topic (docs/protocol/appendix-upgrades.md, "The earlier topic").
 */
import { merge, takeWhile } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { isDetached } from '../keys/keyring.ts';
import type { AnyHandle } from './open-group-registry.ts';

/**
 * How long a neighbour in the previous topic may take to follow an upgrade, in ms, before it is taken for an earlier
 * release (our choice: a round of anti-entropy and a copy of the history).
 */
const FOLLOW_MS = 60_000;

const UNREACHABLE =
  'a device of this person has missed the upgrade of the group, and exchanges no messages with this one until it follows. It follows once it has updated hearsay and reaches a member from before the upgrade or a keeper, or accepts a new invite link';
const OUTDATED =
  'a device of this person is online and does not follow the upgrade of the group, so it needs an update of hearsay. Until then it must remove no person or device: that would revoke all their messages, invites and changes of roles since the upgrade';

/** Emits `not-upgraded` once for each person concerned, until the group closes or is upgraded again. */
export function reportMissedUpgrades(handle: AnyHandle, clock: Clock): void {
  const shell = handle.shell;
  const reported = new Set<PeerId>();
  const report = (person: PeerId, reason: string): void => {
    if (reported.has(person)) return;
    reported.add(person);
    handle.warn({ name: 'not-upgraded', person, reason });
  };
  if (shell.earlier === undefined) findUnreachable(handle, (person) => report(person, UNREACHABLE));
  else findOutdated(handle, clock, (person) => report(person, OUTDATED));
}

/** A device that was admitted after the upgrade is not in the previous topic, so it can reach nobody who is behind. */
function findUnreachable(handle: AnyHandle, found: (person: PeerId) => void): void {
  const shell = handle.shell;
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
      else if (!isJoining && !exempt.has(device) && isBehind(shell, device)) found(person);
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

/**
 * Finds the devices that stay behind although they are neighbours in a previous topic. Such a device sees nothing that
 * is signed under the new version, so a removal by it keeps none of that. The check runs at each update of the group,
 * and needs no timer: the risk grows only when somebody writes.
 */
function findOutdated(handle: AnyHandle, clock: Clock, found: (person: PeerId) => void): void {
  const shell = handle.shell;
  let sinceMs = new Map<PeerId, number>();
  const check = (): void => {
    const nowMs = clock.now();
    // Members rightly ignore the upgrade of a device that they have removed.
    const neighbours = shell.members.isIn(shell.our) ? earlierNeighboursOf(shell) : [];
    const behind = neighbours.filter((device) => isBehind(shell, device));
    sinceMs = new Map(behind.map((device) => [device, sinceMs.get(device) ?? nowMs]));
    for (const [device, ms] of sinceMs) if (nowMs - ms >= FOLLOW_MS) found(shell.members.members.get(device)!.person);
  };
  // The group's handle reports a failure of the shell.
  merge(shell.updates$, shell.earlier!.updates$)
    .pipe(takeWhile(() => handle.shell === shell))
    .subscribe({ next: check, error: () => undefined });
}

function earlierNeighboursOf({ earlier }: GroupShell): readonly PeerId[] {
  return earlier === undefined ? [] : [...earlier.topic.neighbours, ...earlierNeighboursOf(earlier)];
}

/** A device without any profile is a newcomer or the spare key of a backup, and is not in the previous topic. */
function isBehind({ our, members }: GroupShell, device: PeerId): boolean {
  const hasRun = members.hasProfile(device) || members.wasInV1(device);
  return device !== our && members.isIn(device) && hasRun && members.isBehind?.(device) === true;
}
