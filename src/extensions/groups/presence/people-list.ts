/** The app's lists of a group's people and of the online devices. Each emits only when it has changed. */
import { BehaviorSubject } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import type { Person } from '../group-types.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import type { FailureDetector } from './failure-detector.ts';

export interface PresenceSnapshot {
  readonly our: PeerId;
  readonly nowMs: number;
  readonly detector: FailureDetector;
  /** This device counts as online if it has a neighbour. */
  readonly hasNeighbours: boolean;
}

export class PeopleList {
  readonly people$: BehaviorSubject<readonly Person[]> = new BehaviorSubject<readonly Person[]>([]);
  /** The devices that are online. */
  readonly online$: BehaviorSubject<ReadonlySet<PeerId>> = new BehaviorSubject<ReadonlySet<PeerId>>(new Set());

  /** Rebuilds both lists. @param status the status of this device's user */
  list(known: readonly KnownPerson[], muted: ReadonlySet<PeerId>, status: unknown, now: PresenceSnapshot): void {
    const { our, nowMs, detector } = now;
    const people = known
      .filter(({ isIn }) => isIn)
      .map(({ id, name, role = 'member', inside: devices, hasLink }): Person => {
        const me = devices.includes(our);
        const heartbeat = me ? { status } : detector.statusOf(devices, nowMs);
        const online = heartbeat !== undefined;
        const shown = heartbeat?.status ?? null;
        return {
          id,
          name,
          me,
          role,
          devices,
          ...(hasLink && { hasLink }),
          online,
          muted: muted.has(id),
          status: shown,
        };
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

  /** Rebuilds the set of online devices. @param but a device to omit, so that subscribers see it go and return */
  listOnline({ our, nowMs, detector, hasNeighbours }: PresenceSnapshot, but?: PeerId): void {
    const devices = this.people$.value.flatMap((person) => person.devices);
    const online = devices.filter((device) => (device === our ? hasNeighbours : detector.isOnline(device, nowMs)));
    const [before, now] = [this.online$.value, new Set(online.filter((device) => device !== but))];
    if (now.size !== before.size || [...now].some((device) => !before.has(device))) this.online$.next(now);
  }
}
