/** The part of the move from protocol v1 that needs the running group. The next start repeats a failed write. */
import { filter, take, type Observable } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import { isConfirmed } from '../../../base/confirmed-clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { GroupCore } from './group-core.ts';
import { V1_LEFTOVERS, V1_SECRETS, type V1Leftovers } from './group-storage.ts';

/** The key of the time at which this device forgets the v1 store, which a keeper retains while anybody follows it. */
const UNTIL = 'keeper-retired-v1-until';
/** How long a device follows that store, in ms (our choice: three times as long as a keeper retains an unused one). */
const FOLLOWED_MS = 90 * 24 * 60 * 60 * 1000;

interface RunningGroup {
  readonly core: GroupCore;
  readonly topic: { seek(device: PeerId): unknown };
  readonly port: { readonly clock: Clock };
  readonly updates$: Observable<unknown>;
  command(work: (core: GroupCore) => void): Promise<unknown>;
}

export function resumeAfterMove(shell: RunningGroup): void {
  const { topic, core, port } = shell;
  const { our, members } = core;
  if (!core.saved.has(V1_SECRETS)) return;
  const run = (work: (core: GroupCore) => void): void => void shell.command(work).catch(() => undefined);
  // Members who are not pals know each other only from the overlay of the v1 topic.
  for (const device of members.members.keys())
    if (device !== our && members.isIn(device) && members.wasInV1(device)) topic.seek(device);
  if (core.saved.has(V1_LEFTOVERS)) run(mergeLeftovers);
  // Only a link shows that the clock is right, and that the device can reach keepers at all.
  const linked$ = shell.updates$.pipe(filter(() => isConfirmed(port.clock)));
  linked$.pipe(take(1)).subscribe({ next: () => queueMicrotask(() => run(reviewPeriod)), error: () => undefined });
}

function mergeLeftovers(core: GroupCore): void {
  const { statements, messages } = core.saved.get(V1_LEFTOVERS) as V1Leftovers;
  const entries = messages.flatMap((signed) => core.protocol.messages.entryOf(signed) ?? []);
  core.bring(statements, entries);
  core.membership.importSecrets(core.saved.get(V1_SECRETS) as readonly Uint8Array[]);
  core.event.save(V1_LEFTOVERS, undefined);
}

function reviewPeriod({ saved, event }: GroupCore): void {
  const untilMs = saved.get(UNTIL) as number | undefined;
  if (untilMs === undefined) event.save(UNTIL, event.nowMs + FOLLOWED_MS);
  else if (untilMs < event.nowMs && !saved.has(V1_LEFTOVERS))
    for (const key of [V1_SECRETS, UNTIL]) event.save(key, undefined);
}
