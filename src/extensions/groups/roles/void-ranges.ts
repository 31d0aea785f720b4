/**
 * The ranges of message numbers that devices wrote as readers. Such void entries are stored, and count nowhere.
 * Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import type { Entry } from '../messages/message-log.ts';
import type { MembershipLog, Roles } from '../membership/membership-log.ts';
import { memoizedPerState } from './membership-keyed-cache.ts';

/** An immutable snapshot of each device's void ranges. */
export class VoidRanges {
  readonly ranges: ReturnType<Roles['voidRanges']>;

  constructor(ranges: VoidRanges['ranges']) {
    this.ranges = ranges;
  }

  covers(device: PeerId, number: number): boolean {
    return this.ranges.get(device)?.some(([after, upTo]) => number > after && number <= upTo) === true;
  }

  /** Whether all future messages of the device are void, because it is a reader now. */
  silences(device: PeerId): boolean {
    return this.ranges.get(device)?.at(-1)?.[1] === Infinity;
  }

  /** Whether the app must not see the entry. A reader can still take back a message, so a take-back is never hidden. */
  hides(entry: Entry): boolean {
    return this.covers(entry.author, entry.number) && (entry.changes?.isTakenBack !== true || isOfApp(entry));
  }

  /** A fingerprint of the device's void ranges up to this number. Empty if there are none. */
  versionUpTo(device: PeerId, number: number): string {
    const ranges = this.ranges.get(device) ?? [];
    return ranges.flatMap(([after, upTo]) => (after < number ? [after, Math.min(upTo, number)] : [])).join();
  }
}

export const voidRangesOf: (members: MembershipLog) => VoidRanges = memoizedPerState(
  ({ roles }) => new VoidRanges(roles!.voidRanges()),
);
