/** The app's lists of a group's people and of the online devices. Each emits only when it has changed. */
import { BehaviorSubject } from 'rxjs';
import type { PeerId } from '../../base/ids.ts';
import type { Person } from '../group-types.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import type { FailureDetector } from './failure-detector.ts';

export interface PresenceSnapshot {
  readonly our: PeerId;
  readonly nowMs: number;
  readonly presence: FailureDetector;
  /**
   * Whether this device has at least one neighbour in the group. Only then does it list itself among the online
   * devices.
   */
  readonly hasNeighbours: boolean;
}

export class PeopleList {
  readonly people$: BehaviorSubject<readonly Person[]> = new BehaviorSubject<readonly Person[]>([]);
  /** The devices that are online. */
  readonly online$: BehaviorSubject<ReadonlySet<PeerId>> = new BehaviorSubject<ReadonlySet<PeerId>>(new Set());

  /**
   * Recomputes the group's list of people (`people$`) and its set of online devices (`online$`).
   * @param status the value that this device's user shows to the other members, as set by `Group.show`
   */
  list(known: readonly KnownPerson[], muted: ReadonlySet<PeerId>, status: unknown, now: PresenceSnapshot): void {
    const { our, nowMs, presence } = now;
    const people = known
      .filter(({ isIn }) => isIn)
      .map(({ id, name, role = 'member', inside: devices }): Person => {
        const me = devices.includes(our);
        const heartbeat = me ? { status } : presence.statusOf(devices, nowMs);
        const online = heartbeat !== undefined;
        return { id, name, me, role, devices, online, muted: muted.has(id), status: heartbeat?.status ?? null };
      });
    const before = this.people$.value;
    const isSame =
      people.length === before.length &&
      people.every((person, i) =>
        Object.entries(person).every(([field, value]) => before[i]![field as keyof Person] === value),
      );
    if (!isSame) this.people$.next(people);
    this.listOnline(now);
  }

  /**
   * Rebuilds the set of online devices.
   * @param but a device that has just restarted or reconnected. It is listed as offline until the next call, so that
   *   collaborative (Yjs) documents discard the editor cursor positions that the device had shared before
   */
  listOnline({ our, nowMs, presence, hasNeighbours }: PresenceSnapshot, but?: PeerId): void {
    const devices = this.people$.value.flatMap((person) => person.devices);
    const online = devices.filter((device) => (device === our ? hasNeighbours : presence.isOnline(device, nowMs)));
    const [before, now] = [this.online$.value, new Set(online.filter((device) => device !== but))];
    if (now.size !== before.size || [...now].some((device) => !before.has(device))) this.online$.next(now);
  }
}
