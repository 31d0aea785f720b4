/**
 * Presence, for a group's handle: sends this device's heartbeats with its user's status, reads the heartbeats of other
 * devices, and keeps the app's lists of people and online devices current. `failure-detector.ts` decides when to send a
 * heartbeat, and which devices count as online.
 */
import { firstValueFrom } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import { watchVisibility } from '../../../base/platform/page-visibility.ts';
import type { PresenceSnapshot } from '../presence/people-list.ts';
import { OwnStatus } from '../presence/own-status.ts';
import { ANSWER_MS, isArrival, FailureDetector } from '../presence/failure-detector.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import type { GroupContext } from './group-context.ts';
import type { PersonalStore } from '../history/personal-store.ts';

/**
 * The kinds that affect presence. A device broadcasts `here` and `gone`. The receiver makes `hello` from a neighbour's
 * greeting, and `told` from a forwarded heartbeat.
 */
export const PRESENCE_KINDS: ReadonlySet<string> = new Set(['here', 'gone', 'hello', 'told']);

export class PresenceDriver {
  readonly detector: FailureDetector;
  readonly status: OwnStatus;
  /** True while the group only replicates. This device then sends no heartbeats. */
  isHidden = false;
  readonly #group: GroupContext;
  readonly #personal: Pick<PersonalStore<unknown>, 'muted'>;

  constructor(group: GroupContext, personal: Pick<PersonalStore<unknown>, 'muted'>) {
    const { port } = group;
    [this.#group, this.#personal] = [group, personal];
    this.detector = new FailureDetector(port.our);
    this.status = new OwnStatus({
      clock: port.clock,
      send: (isLate) => (isLate && group.isClosed ? undefined : this.#send(false)),
      changed: () => this.listPeople(),
    });
  }

  /** Sends a heartbeat, and ignores a failure. @param isNew true if this device has yet to learn which are online */
  beat(isNew: boolean = false): void {
    if (this.isHidden) return;
    this.#send(isNew).catch(() => undefined);
  }

  appear(): void {
    if (!this.isHidden) return;
    this.isHidden = false;
    this.beat(true);
  }

  /** Tells the members when this device's pages hide or show. @returns a function that ends that */
  followPages(): () => void {
    const { our, clock } = this.#group.port;
    return watchVisibility(our, clock, (isHidden) => this.setPageHidden(isHidden));
  }

  setPageHidden(isHidden: boolean): void {
    if (this.detector.setPageHidden(isHidden) && this.#group.reported.hasNeighbours) this.beat();
  }

  isDue(nowMs: number): boolean {
    return this.#group.reported.hasNeighbours && this.detector.isDue(nowMs);
  }

  /** Notes a heartbeat, a greeting or a goodbye: one of {@link PRESENCE_KINDS}. */
  receive({ author, kind, data }: EphemeralMessage, nowMs: number): void {
    const { detector } = this;
    if (kind === 'here') {
      // The author has restarted, or had lost all links. Listing it as offline for a moment resets its cursors.
      if (isArrival(data)) this.#listOnline(author);
      if (detector.receive(author, data, nowMs)) this.beat();
    } else if (kind === 'hello') detector.met(author, (data as { readonly status: unknown }).status, nowMs);
    else if (kind === 'told') detector.came(author, data, nowMs);
    else detector.left(author);
    this.listPeople();
  }

  /** Call it when this device has got its first neighbour, or lost its last one. */
  linksChanged(hasNeighbours: boolean): void {
    if (hasNeighbours) this.beat(true);
    else this.detector.alone(this.#group.port.clock.now());
    this.#listOnline();
    void firstValueFrom(this.#group.after(ANSWER_MS)).then(() => this.listPeople());
  }

  listPeople(): void {
    this.#group.peopleList.list(this.#group.reported.people, this.#personal.muted, this.status.shown, this.#snapshot);
  }

  #send(isNew: boolean): Promise<void> {
    const plan = this.detector.next(isNew, this.#group.port.clock.now());
    const sent = this.#group.command((core) => core.author.sendHeartbeat(this.status.current, plan));
    // Members now forget this device's ephemeral state. Listing it as offline for a moment makes documents resend it.
    if (plan.isNew) for (const but of [this.#group.port.our, undefined]) this.#listOnline(but);
    return sent;
  }

  #listOnline(but?: PeerId): void {
    this.#group.peopleList.listOnline(this.#snapshot, but);
  }

  get #snapshot(): PresenceSnapshot {
    const { our, clock } = this.#group.port;
    return { our, nowMs: clock.now(), detector: this.detector, hasNeighbours: this.#group.reported.hasNeighbours };
  }
}
