/**
 * Raises the event `not-upgraded` for members who have not followed a group's upgrade, and so are still in its previous
 * topic (docs/protocol/appendix-upgrades.md, "The earlier topic").
 */
import { merge, takeWhile } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { isDetached } from '../keys/group-crypto.ts';
import type { AnyHandle } from './group-handle-registry.ts';

/**
 * After a group's upgrade, a neighbour in the previous topic has this long to move to the new topic, in ms
 * (our choice). Then it is assumed to run a release that cannot upgrade. The time allows for a round of anti-entropy,
 * and for copying the history.
 */
const FOLLOW_MS = 60_000;

const UNREACHABLE =
  'a device of this person has missed the upgrade of the group, and exchanges no messages with this one until it follows. It follows once it reaches a member from before the upgrade or a keeper, or accepts a new invite link';
const OUTDATED =
  'a device of this person is online and does not follow the upgrade of the group, so it needs an update of hearsay. Until then it must remove no person or device: that would revoke all their messages, invites and changes of roles since the upgrade';

/**
 * Emits the warning `not-upgraded` once for each person with a device that has not followed the group's protocol
 * upgrade. It stops when the group closes or is upgraded again.
 */
export function reportMissedUpgrades(handle: AnyHandle, clock: Clock): void {
  const shell = handle.shell!;
  const reported = new Set<PeerId>();
  const report = (person: PeerId, reason: string): void => {
    if (reported.has(person)) return;
    reported.add(person);
    handle.warn({ name: 'not-upgraded', person, reason });
  };
  if (shell.earlier === undefined) findUnreachable(handle, (person) => report(person, UNREACHABLE));
  else findOutdated(handle, clock, (person) => report(person, OUTDATED));
}

/**
 * Finds the people with a device that has not followed the group's upgrade. Call it if this device was admitted after
 * the upgrade: it is then not in the previous topic, and cannot reach those devices.
 */
function findUnreachable(handle: AnyHandle, found: (person: PeerId) => void): void {
  const shell = handle.shell!;
  // True while this device is joining the group and has not finished its first sync. Nobody is reported as having
  // missed the upgrade until then, because the membership log arrives before the messages, and a message may show that
  // its author has upgraded.
  let isJoining = !shell.members.isIn(shell.our);
  // A device normally counts as having missed the upgrade if its profile was signed under the old protocol version.
  // This set has the devices for which that test is unreliable. One kind is a former member, which has not yet signed a
  // new profile when it is readmitted. The other is the author of a message in the v3 format: it has upgraded, but may
  // have gone offline before its new profile was delivered.
  const exempt = new Set<PeerId>();
  const check = (): void => {
    if (handle.shell !== shell || !shell.members.isIn(shell.our)) return;
    isJoining &&= !shell.isCaughtUp;
    for (const { device, person, isIn } of shell.members.members.values())
      if (!isIn) exempt.add(device);
      else if (!isJoining && !exempt.has(device) && isBehind(shell, device)) found(person);
  };
  const next = (news: GroupUpdate): void => {
    if (news.type === 'all' || news.type === 'messages')
      for (const entry of news.entries)
        if (isBehind(shell, entry.author) && isDetached(entry.signed)) exempt.add(entry.author);
    // When the group's core handles an event, it emits the new messages after its other updates, such as membership
    // changes. A message may show that its author has upgraded, so defer the check to a microtask, by which time the
    // messages have been emitted, too.
    if (['all', 'people', 'sync'].includes(news.type)) void Promise.resolve().then(check);
  };
  // Errors of the group's update stream are ignored here, since the group's handle already reports them to the app.
  shell.updates$.pipe(takeWhile(() => handle.shell === shell)).subscribe({ next, error: () => undefined });
}

/**
 * Calls `found` for each person with a device that has been a neighbour in one of the group's previous topics for a
 * minute, without moving to the new protocol version. Such a device sees nothing that is signed under the new version.
 * A removal preserves only the messages and statements that its author has seen, so if that device removes a member,
 * everything that the member has signed since the upgrade stops counting. The check runs at each update of the group
 * and needs no timer, because there is more to lose only after somebody writes.
 */
function findOutdated(handle: AnyHandle, clock: Clock, found: (person: PeerId) => void): void {
  const shell = handle.shell!;
  let sinceMs = new Map<PeerId, number>();
  const check = (): void => {
    const nowMs = clock.now();
    // If this device is no longer a member of the group, report nobody as having missed the protocol upgrade. Members
    // are right to ignore an upgrade by a device that they have removed.
    const neighbours = shell.members.isIn(shell.our) ? earlierNeighboursOf(shell) : [];
    const behind = neighbours.filter((device) => isBehind(shell, device));
    sinceMs = new Map(behind.map((device) => [device, sinceMs.get(device) ?? nowMs]));
    for (const [device, ms] of sinceMs) if (nowMs - ms >= FOLLOW_MS) found(shell.members.members.get(device)!.person);
  };
  // Repeat the check for members that have not upgraded at each update of the group, in its current or its previous
  // topic. Errors of the two update streams are ignored here, since the group's handle reports them to the app.
  merge(shell.updates$, shell.earlier!.updates$)
    .pipe(takeWhile(() => handle.shell === shell))
    .subscribe({ next: check, error: () => undefined });
}

function earlierNeighboursOf({ earlier }: GroupShell): readonly PeerId[] {
  return earlier === undefined ? [] : [...earlier.topic.neighbours, ...earlierNeighboursOf(earlier)];
}

/**
 * Whether another member has yet to move to the group's new protocol version, which it shows by signing a profile
 * there. A device that never signed any profile is a newcomer or the spare key of a backup, and is not counted.
 */
function isBehind({ our, members }: GroupShell, device: PeerId): boolean {
  return device !== our && members.isIn(device) && members.hasProfile(device) && members.isBehind?.(device) === true;
}
