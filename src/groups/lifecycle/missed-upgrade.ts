/**
 * Reports members who have missed an upgrade to a device that was admitted after it. Such a device is not in the
 * group's previous topic, where those members still are, so it can neither reach them nor tell them of the upgrade
 * (docs/protocol/appendix-upgrades.md, "The earlier topic").
 */
import { takeWhile } from 'rxjs';
import type { PeerId } from '../../base/ids.ts';
import type { AnyHandle } from './open-group-registry.ts';

const REASON =
  'a device of this person has missed the upgrade of the group, and exchanges no messages with this one until it follows. It follows once it reaches a member from before the upgrade or a keeper, or accepts a new invite link';

/** Emits `not-upgraded` once for each such person, until the group closes or is upgraded again. */
export function reportMissedUpgrades(handle: AnyHandle): void {
  const shell = handle.shell!;
  const reported = new Set<PeerId>();
  // A device without any profile is a newcomer or the spare key of a backup, and is not in the previous topic.
  const isBehind = (device: PeerId): boolean =>
    shell.members.hasProfile(device) && shell.members.isBehind?.(device) === true;
  handle.people$.pipe(takeWhile(() => handle.shell === shell)).subscribe((people) => {
    if (!people.some(({ me }) => me)) return;
    for (const { id, devices } of people) {
      if (reported.has(id) || !devices.some((device) => device !== shell.our && isBehind(device))) continue;
      reported.add(id);
      handle.warn({ name: 'not-upgraded', person: id, reason: REASON });
    }
  });
}
