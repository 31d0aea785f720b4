/** The members and the state of anti-entropy, as the core last reported them to a group's handle. */
import { BehaviorSubject } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import type { KnownPerson, SyncState } from '../core/group-update-types.ts';

export class MemberAndSyncState {
  /** All current and former members. */
  people: readonly KnownPerson[] = [];
  readonly sync$: BehaviorSubject<SyncState> = new BehaviorSubject<SyncState>({
    hasNeighbours: false,
    isCaughtUp: false,
    isDelivered: true,
  });
  readonly #our: PeerId;

  constructor(our: PeerId) {
    this.#our = our;
  }

  /** Whether this device appears in its own copy of the group's roster, as a current or a former member. */
  get isKnown(): boolean {
    return this.people.some(({ devices }) => devices.includes(this.#our));
  }

  get isIn(): boolean {
    return this.people.some(({ inside }) => inside.includes(this.#our));
  }

  /** Whether this device is a member, and has caught up with its neighbours. */
  get isUpToDate(): boolean {
    return this.isIn && this.sync$.value.isCaughtUp;
  }

  get hasNeighbours(): boolean {
    return this.sync$.value.hasNeighbours;
  }
}
