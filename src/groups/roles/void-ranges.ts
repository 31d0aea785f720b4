/** The numbers of the entries that devices wrote as readers. Such entries are stored, and count nowhere. Pure. */
import type { PeerId } from '../../base/ids.ts';
import { isOfApp } from '../messages/app-log.ts';
import type { Entry } from '../messages/log.ts';
import type { MembershipLog, Roles } from '../membership/membership-log.ts';
import { memoizedPerState } from './memoized-per-state.ts';

/** A snapshot, which later changes of the members leave as it is. */
export class VoidRanges {
  readonly ranges: ReturnType<Roles['voidRanges']>;

  constructor(ranges: VoidRanges['ranges']) {
    this.ranges = ranges;
  }

  covers(device: PeerId, number: number): boolean {
    return this.ranges.get(device)?.some(([after, upTo]) => number > after && number <= upTo) === true;
  }

  /** Whether all that the device goes on to write is void. */
  silences(device: PeerId): boolean {
    return this.ranges.get(device)?.at(-1)?.[1] === Infinity;
  }

  /** A reader can still take back a message, so such an entry is never hidden. */
  hides(entry: Entry): boolean {
    return this.covers(entry.author, entry.number) && (entry.changes?.isTakenBack !== true || isOfApp(entry));
  }

  /** A text that changes whenever other entries of the device up to this number are void. Empty if none are. */
  versionUpTo(device: PeerId, number: number): string {
    const ranges = this.ranges.get(device) ?? [];
    return ranges.flatMap(([after, upTo]) => (after < number ? [after, Math.min(upTo, number)] : [])).join();
  }
}

export const voidRangesOf: (members: MembershipLog) => VoidRanges = memoizedPerState(
  ({ roles }) => new VoidRanges(roles!.voidRanges()),
);
