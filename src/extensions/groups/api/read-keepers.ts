/** Fetches what a group's keepers hold before a removal, which revokes the messages that no member has. I/O adapter. */
import { firstValueFrom } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import { KeeperBacklog } from '../keepers/client/keeper-backlog.ts';
import type { GroupContext } from './group-context.ts';

/** The longest that a removal waits for keepers, in ms (our choice). */
const READ_KEEPERS_MS = 60_000;
/** It gives up after this long without an item, in ms: the timeout of a request to a keeper. */
const STALLED_MS = 10_000;
/** How long after the group's opening a keeper may still be connecting, in ms (our choice). */
const CONNECTING_MS = 5_000;
/** The same for a keeper that the app names, which should be online: a dial and a handshake on a slow line. */
const NAMED_CONNECTING_MS = 15_000;
const POLL_MS = 100;

/**
 * Reads the keepers for as long as that makes progress.
 * @param devices those about to be removed or demoted
 * @param onWait called before each pause
 * @returns the keepers that may hold messages of theirs which this device lacks, by id, or by address if never met
 */
export async function readKeepers(
  group: GroupContext,
  devices: () => readonly PeerId[],
  onWait?: () => void,
): Promise<readonly string[]> {
  const backlog = new KeeperBacklog();
  const openMs = Math.abs(group.port.clock.now() - group.openedMs);
  let last = { progress: '', atMs: 0 };
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const { keepers, membership } = group.shell.core;
    const { sending, unreadable, progress } = backlog.review(keepers, devices(), membership.mayLackKey);
    const { unmet, named } = group.port.keepers;
    // The group hears of a keeper in an event of its own.
    const unknown = [...unmet, ...[...named.keys()].filter((keeper) => !keepers.named.includes(keeper))];
    // A device that is online hands its messages over itself.
    const isOnline = devices().every((device) => group.peopleList.online$.value.has(device));
    // A run without the option `keepers` has no address of the relay that holds the last changes of these devices.
    const unasked = named.size + unmet.length === 0 ? keepers.unaskedOf(devices()) : [];
    const missed = isOnline ? [] : [...unreadable, ...unknown, ...unasked];
    if (progress !== last.progress) last = { progress, atMs: waitedMs };
    const isSending = sending.length > 0 && waitedMs - last.atMs < STALLED_MS;
    const isNamed = unknown.length > 0 || unreadable.some((keeper) => named.has(keeper));
    const mayConnect = missed.length > 0 && openMs + waitedMs < (isNamed ? NAMED_CONNECTING_MS : CONNECTING_MS);
    if (!(isSending || mayConnect) || waitedMs >= READ_KEEPERS_MS || group.isClosed)
      return [...new Set([...sending, ...missed])];
    onWait?.();
    // Reading would otherwise wait for the next tick. If the group takes no command, the removal reports why.
    if (isSending)
      await group.command((core) => core.keepers.run((sync) => sync.readNow(core.nowMs))).catch(() => undefined);
    await firstValueFrom(group.after(POLL_MS));
  }
}
