/**
 * Presence, for a group's handle: sends this device's heartbeats with its user's status, reads the heartbeats of other
 * devices, and keeps the app's lists of people and online devices current. `failure-detector.ts` decides when to send a
 * heartbeat, and which devices count as online.
 */
import { firstValueFrom, type Observable } from 'rxjs';
import type { PeerId } from '../../base/ids.ts';
import { PeopleList, type PresenceSnapshot } from '../presence/people-list.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { HandlePort } from './group-handle-ports.ts';
import { OwnStatus } from '../presence/own-status.ts';
import { ANSWER_MS, isArrival, FailureDetector } from '../presence/failure-detector.ts';
import type { MemberAndSyncState } from './member-and-sync-state.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';

/**
 * The kinds that affect presence. A device broadcasts `here` and `gone`. The receiver makes `hello` from a neighbour's
 * greeting, and `told` from a forwarded heartbeat.
 */
export const PRESENCE_KINDS: ReadonlySet<string> = new Set(['here', 'gone', 'hello', 'told']);

/** The methods and fields of the app's `Group` object that heartbeats need. */
export interface HeartbeatsHost {
  readonly isClosed: boolean;
  readonly shell: { readonly outbox: Pick<GroupCore['outbox'], 'files'> } | undefined;
  readonly personal: { readonly muted: ReadonlySet<PeerId> };
  command(run: (core: GroupCore) => void): Promise<void>;
  after(delayMs: number): Observable<void>;
}

export class PresenceDriver {
  readonly peopleList: PeopleList = new PeopleList();
  readonly presence: FailureDetector;
  readonly status: OwnStatus;
  isHidden = false;
  readonly #group: HeartbeatsHost;
  readonly #port: Pick<HandlePort, 'our' | 'clock'>;
  readonly #reported: MemberAndSyncState;

  constructor(group: HeartbeatsHost, port: Pick<HandlePort, 'our' | 'clock'>, reported: MemberAndSyncState) {
    this.#group = group;
    this.#port = port;
    this.#reported = reported;
    this.presence = new FailureDetector(port.our);
    this.status = new OwnStatus({
      clock: port.clock,
      send: (isLate) => (isLate && group.isClosed ? undefined : this.#send(false)),
      changed: () => this.listPeople(),
    });
  }

  /** Sends a heartbeat, and ignores a failure. @param isNew true if this device has yet to learn which are online */
  beat(isNew: boolean = false): void {
    // Members before 0.4 download only from a device that is online.
    if (this.isHidden && this.#group.shell?.outbox.files.all.size === 0) return;
    this.#send(isNew).catch(() => undefined);
  }

  appear(): void {
    if (!this.isHidden) return;
    this.isHidden = false;
    this.beat(true);
  }

  isDue(nowMs: number): boolean {
    return this.#reported.hasNeighbours && this.presence.isDue(nowMs);
  }

  /** Notes a heartbeat, a greeting or a goodbye: one of {@link PRESENCE_KINDS}. */
  receive({ author, kind, data }: EphemeralMessage, nowMs: number): void {
    const { presence } = this;
    if (kind === 'here') {
      // The author has restarted, or had lost all links. Listing it as offline for a moment resets its cursors.
      if (isArrival(data)) this.#listOnline(author);
      if (presence.receive(author, data, nowMs)) this.beat();
    } else if (kind === 'hello') presence.met(author, (data as { readonly status: unknown }).status, nowMs);
    else if (kind === 'told') presence.came(author, data, nowMs);
    else presence.left(author);
    this.listPeople();
  }

  /** Call it when this device has got its first neighbour, or lost its last one. */
  linksChanged(hasNeighbours: boolean): void {
    if (hasNeighbours) this.beat(true);
    else this.presence.alone(this.#port.clock.now());
    this.#listOnline();
    void firstValueFrom(this.#group.after(ANSWER_MS)).then(() => this.listPeople());
  }

  listPeople(): void {
    this.peopleList.list(this.#reported.people, this.#group.personal.muted, this.status.shown, this.#snapshot);
  }

  #send(isNew: boolean): Promise<void> {
    const plan = this.presence.next(isNew, this.#port.clock.now());
    const sent = this.#group.command((core) => core.sendHeartbeat(this.status.current, plan));
    // Members now forget this device's ephemeral state. Listing it as offline for a moment makes documents resend it.
    if (plan.isNew) for (const but of [this.#port.our, undefined]) this.#listOnline(but);
    return sent;
  }

  #listOnline(but?: PeerId): void {
    this.peopleList.listOnline(this.#snapshot, but);
  }

  get #snapshot(): PresenceSnapshot {
    const { our, clock } = this.#port;
    return { our, nowMs: clock.now(), presence: this.presence, hasNeighbours: this.#reported.hasNeighbours };
  }
}
