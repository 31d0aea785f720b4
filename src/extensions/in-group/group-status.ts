/** Derives the status of an app in a group from presence, receipts, anti-entropy and keepers. I/O adapter. */
import { Subscription } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { GroupHandle } from '../groups/api/group-handle.ts';
import { PRESENCE_KINDS } from '../groups/api/presence-driver.ts';
import { notKeptFields } from '../groups/attachments/keeper-files.ts';
import type { GroupUpdate } from '../groups/core/group-update-types.ts';
import { isKeeperAway } from '../groups/keepers/client/named-keeper-state.ts';
import { TICK_MS } from '../groups/presence/failure-detector.ts';
import type { Connectivity } from '../../network/peers/connectivity.ts';
import type { AppStart } from '../../node/root/extensions-part.ts';
import type { AppEvents } from '../../node/handles/app-events.ts';
import { StatusStream, storageFlags } from '../../node/status/status-stream.ts';
import type { AppStatus } from '../status/app-status.ts';
import type { OnlineStatus } from '../../node/api/status-types.ts';
import { AppLogStatus } from './app-log-status.ts';
import type { InGroupAppHost } from './in-group-app-host.ts';
import { UnconfirmedEntries } from './unconfirmed-entries.ts';

export class GroupStatus {
  readonly stream: StatusStream<AppStatus> = new StatusStream(() => this.#read());
  /** The people in `online` who have a device that is not a hidden page. */
  readonly watchers: StatusStream<OnlineStatus> = new StatusStream(() => this.#readWatchers());
  readonly #group: GroupHandle;
  readonly #app: string;
  readonly #host: InGroupAppHost;
  readonly #clock: Clock;
  readonly #connectivity: Connectivity;
  readonly #startedMs: number;
  readonly #events: AppEvents;
  readonly #subscription = new Subscription();
  #entries: UnconfirmedEntries;
  /** Set once the group has all that a peer had, and unset when it turns out to lack something. */
  #fetched: { isApplied: boolean } | undefined;
  #cancelTick = (): void => undefined;

  constructor(
    group: GroupHandle,
    app: string,
    host: InGroupAppHost,
    { clock, connectivity }: Pick<AppStart, 'clock' | 'connectivity'>,
    events: AppEvents,
  ) {
    [this.#group, this.#app, this.#host, this.#clock] = [group, app, host, clock];
    this.#events = events;
    this.#connectivity = connectivity;
    this.#startedMs = connectivity.now();
    this.#entries = new UnconfirmedEntries(group, app);
  }

  /** Resolves once the status reflects what the group has now. */
  start(): Promise<void> {
    if (this.#subscription.closed) return Promise.resolve();
    const group = this.#group;
    this.#subscription.add(group.updates$.subscribe((update) => this.#onUpdate(update)));
    this.#subscription.add(group.people$.subscribe(() => this.stream.review()));
    this.#subscription.add(group.online$.subscribe(() => this.watchers.review()));
    this.#subscription.add(group.files.unsentChanged$.subscribe(() => this.stream.review()));
    this.#subscription.add(this.#connectivity.changes$.subscribe(() => this.stream.review()));
    return this.#tick();
  }

  end(): void {
    this.#cancelTick();
    this.stream.end();
    this.watchers.end();
    this.#subscription.unsubscribe();
  }

  #readWatchers(): OnlineStatus {
    const { people, presence } = this.#group;
    const nowMs = this.#clock.now();
    const watching = people.filter(
      ({ me, devices }) => !me && devices.some((device) => presence.detector.isWatching(device, nowMs)),
    );
    return { online: watching.map(({ id, name }) => ({ id, name })) };
  }

  #read(): AppStatus {
    const { people, shell, isJoining } = this.#group;
    const isAlone = people.every(({ me, devices }) => me && devices.length === 1);
    const hasAll = (isAlone || this.#fetched?.isApplied === true) && shell.core.apps.isComplete;
    const { awaited, refused } = this.#group.files.unsentOf(this.#app);
    const isIncomplete = shell.core.logProgress.isIncomplete || shell.core.documents.missing.length > 0;
    const hasFetched = hasAll && !isIncomplete && !isJoining && people.some(({ me }) => me);
    const isCaughtUp = hasFetched && !this.#events.status.isOutdated;
    const progress = hasFetched ? undefined : shell.core.logProgress.fetched;
    const online = people.filter(({ me, online }) => online && !me).map(({ id, name }) => ({ id, name }));
    return {
      ...new AppLogStatus(this.#group).fields,
      ...notKeptFields(refused),
      connection: online.length > 0 ? 'online' : this.#solitude,
      online,
      unconfirmed: this.#entries.count + this.#host.unlogged + awaited,
      isCaughtUp,
      ...(progress !== undefined && { progress }),
      ...(shell.core.keepers.reported.some(({ isFull }) => isFull) && { isKeeperFull: true }),
      ...(shell.core.keepers.reported.some(({ isNearlyFull }) => isNearlyFull) && { isKeeperNearlyFull: true }),
      ...(isIncomplete && { isIncomplete }),
      ...(this.#isRemoved && { isRemoved: true }),
      ...(this.#group.isReader && { isReadOnly: true }),
      ...(isKeeperAway(shell) && { isKeeperAway: true }),
      ...(isKeeperAway(shell) && shell.port.keepers.hasClockSkew && { hasClockSkew: true }),
      ...this.#host.flags,
      ...this.#events.status,
      ...storageFlags(),
    };
  }

  get #solitude(): AppStatus['connection'] {
    return this.#subscription.closed ? 'offline' : this.#connectivity.amongFriends(this.#startedMs);
  }

  get #isRemoved(): boolean {
    const { members, membership, our } = this.#group.shell.core;
    // A newcomer is no member either until its grant arrives, and one whose grant stopped counting is unlisted.
    return !membership.isIn && !members.hasLeft && (members.members.has(our) || members.uncounted.includes(our));
  }

  #onUpdate(update: GroupUpdate): void {
    if (update.type === 'now' && PRESENCE_KINDS.has(update.message.kind)) this.watchers.review();
    if (update.type === 'now' && update.message.kind !== 'got') return;
    if (update.type === 'all') this.#fetched = undefined;
    if (update.type === 'all' || (update.type === 'apps' && update.revoked.length > 0))
      this.#entries = new UnconfirmedEntries(this.#group, this.#app);
    void this.#review();
  }

  #tick(): Promise<void> {
    this.#cancelTick = this.#clock.after(TICK_MS, () => void this.#tick());
    return this.#review();
  }

  async #review(): Promise<void> {
    const { logProgress, apps } = this.#group.shell.core;
    this.stream.review();
    if (!apps.isComplete || logProgress.isFetching) this.#fetched = undefined;
    else if (this.#fetched === undefined && logProgress.hasFetched) await this.#apply();
  }

  async #apply(): Promise<void> {
    const fetched = { isApplied: false };
    this.#fetched = fetched;
    // The core is ahead of its updates, which wait for the disk. A failed write restarts it, with the update `all`.
    await this.#group.command(() => undefined, true).catch(() => undefined);
    await this.#host.caughtUp();
    fetched.isApplied = !this.#host.isSuspended;
    this.stream.review();
  }
}
