/**
 * The state machine of one member's copy of a group (docs/protocol/groups.md). It runs one event at a time, hands it to
 * the part that it concerns (`core-components.ts`), and returns the effects: writes, broadcasts and updates for
 * the app. It is synchronous, and can be rebuilt from the saved values, so a failed event loses only its own changes.
 */
import type { PeerId } from '../../base/ids.ts';
import { APP_HOLES, type AppEntryManager } from '../messages/app-entry-manager.ts';
import type { BroadcastReceiver } from './broadcast-receiver.ts';
import { CoreComponents } from './core-components.ts';
import type { KeeperSelection } from '../keepers/client/keeper-selection.ts';
import type { SharedMapWiring } from '../sync/shared-map-wiring.ts';
import type { MembershipWriter } from '../membership/membership-writer.ts';
import { directReceipt } from '../messages/direct-receipts.ts';
import type { Retention } from '../messages/message-store.ts';
import type { Entry, MessageLog, MessageFields } from '../messages/message-log.ts';
import type { Tombstones } from '../messages/tombstones.ts';
import type { MembershipLog, PastMembership } from '../membership/membership-log.ts';
import { UPGRADE_TEXT, UPGRADE_NOTICE } from '../messages/upgrade-notice.ts';
import type { LogProgress } from '../sync/log-progress.ts';
import type { Outbox } from '../sync/outbox.ts';
import type { NeighbourSync } from '../sync/neighbour-sync.ts';
import type { GroupUpdate } from './group-update-types.ts';
import type { GossipMark, EventOutcome } from './event-outcome.ts';
import { peopleIn } from '../membership/devices-by-person.ts';
import type { HeartbeatPlan } from '../presence/failure-detector.ts';
import type { GroupProtocol } from '../protocol-versions.ts';
import type { RoleEnforcement } from '../roles/role-enforcement.ts';
import { APP_VALUES } from './group-storage.ts';
import { SHARED } from '../sync/replica-names.ts';
import type { Replica } from '../sync/anti-entropy.ts';

/** The interval at which shared data are polled for changes, in ms (our choice: a little less than one tick). */
const POLL_INTERVAL_MS = 4_000;
/**
 * The keys that an upgrade does not copy: keepers' state, which is valid for one version. The lists of earlier stores
 * and former keepers are copied, since they may lead to the only copy of a document.
 */
const NOT_ADOPTED = /^keeper(?!-retired|-former)/;

export class GroupCore {
  readonly protocol: GroupProtocol;
  /** The membership log, for queries. Change it through {@link membership}. */
  readonly members: MembershipLog;
  readonly membership: MembershipWriter;
  readonly keepers: KeeperSelection;
  readonly log: Pick<MessageLog, 'get' | 'floor' | 'lineOf' | 'messagesBy'>;
  readonly tombstones: Pick<Tombstones, 'entries'>;
  readonly map: SharedMapWiring;
  readonly apps: AppEntryManager;
  readonly logProgress: LogProgress;
  readonly outbox: Outbox;
  readonly broadcasts: BroadcastReceiver;
  /** `undefined` if the group's protocol version has no roles. */
  readonly roles: RoleEnforcement | undefined;
  readonly #parts: CoreComponents;
  #polledAtMs = 0;

  constructor(...given: ConstructorParameters<typeof CoreComponents>) {
    const parts = (this.#parts = new CoreComponents(...given));
    this.protocol = parts.protocol;
    this.members = parts.members;
    this.membership = parts.membership;
    this.keepers = parts.keepers;
    this.log = parts.log;
    this.tombstones = parts.kept.tombstones;
    this.map = parts.map;
    this.apps = parts.kept.apps;
    this.logProgress = parts.logProgress;
    this.outbox = parts.outbox;
    this.broadcasts = parts.broadcasts;
    this.roles = parts.protocol.roles && new parts.protocol.roles.RoleEnforcement(parts);
  }

  /** Runs one event. Call every method that changes something from within `run`. */
  during(nowMs: number, run: () => void): EventOutcome {
    const { event, forks, neighbours, kept } = this.#parts;
    event.begin(nowMs);
    run();
    this.roles?.review();
    if (this.membership.isIn) forks.act();
    neighbours.admit();
    // A refused event has no effects, so its sync state must not count as reported.
    if (event.outcome.refused === undefined) {
      neighbours.report();
      this.outbox.review();
    }
    kept.flush();
    this.roles?.voids.filter(event.outcome.updates);
    neighbours.flush();
    return event.outcome;
  }

  /**
   * Runs the periodic work. Call it every few seconds.
   * @param maySign `false` in a topic that this device has left by an upgrade
   */
  tick(maySign: boolean = true): void {
    const { event, ring, kept, shared, neighbours, sync, ephemeral } = this.#parts;
    const { nowMs } = event;
    // A stale key must rotate before the keepers' tick encrypts anything with it.
    if (maySign) this.membership.rotateIfStale();
    neighbours.catchUp(ephemeral.heartbeats.tick());
    if (ring.current === undefined) sync.missed(['secrets'], nowMs);
    if (this.apps.isRepairDue(sync)) sync.missed([APP_HOLES], nowMs);
    neighbours.tick();
    // A broadcast change may have missed a member. Rate-limited, since each poll summarises all replicas, and an app
    // that opens a hundred documents ticks a hundred times.
    if (Math.abs(nowMs - this.#polledAtMs) >= POLL_INTERVAL_MS) {
      this.#polledAtMs = nowMs;
      if (shared.names.size > 0) sync.changed();
      this.keepers.run((keeperSync) => keeperSync.tick(nowMs));
      this.outbox.tick();
      kept.blocks.join();
    }
    if (maySign) this.membership.tick();
  }

  /** The wall-clock time of the current event, in ms since 1970. */
  get nowMs(): number {
    return this.#parts.event.nowMs;
  }

  set nowMs(nowMs: number) {
    this.#parts.event.nowMs = nowMs;
  }

  /** Whether the last event changed anything that has to be on disk. */
  get hasChanged(): boolean {
    return this.#parts.event.outcome.saves.length > 0 || this.#parts.kept.blocks.hasUnsaved;
  }

  /** The first update for a group's handle: all entries, people and map values, and the progress of anti-entropy. */
  get snapshot(): GroupUpdate {
    const { log, kept, neighbours } = this.#parts;
    const { entries } = kept;
    return {
      type: 'all',
      entries: this.roles?.voids.visible(entries) ?? entries,
      voids: this.roles?.voids.hidden(entries) ?? [],
      people: peopleIn(this.members),
      map: this.map.values,
      hasMoved:
        this.members.isUpgraded ?? (this.protocol.isSuperseded && log.last.some(({ data }) => data === UPGRADE_TEXT)),
      ...neighbours.state,
    };
  }

  // The methods below handle neighbours and incoming broadcasts, by delegating to the core's components.

  get isCaughtUp(): boolean {
    return this.#parts.neighbours.state.isCaughtUp;
  }

  get goodbye(): NeighbourSync['goodbye'] {
    return this.#parts.neighbours.goodbye;
  }

  met(peer: PeerId): void {
    this.#parts.sync.met(peer);
  }

  left(peer: PeerId): void {
    this.#parts.neighbours.left(peer);
  }

  refused(peer: PeerId): void {
    this.#parts.neighbours.refused(peer);
  }

  delivered(peer: PeerId): void {
    this.#parts.neighbours.delivered(peer);
  }

  /** Asks these neighbours for messages until each has answered that it has no more. */
  poll(peers: readonly PeerId[]): void {
    this.#parts.sync.missed(['log'], this.nowMs, peers);
  }

  received(from: PeerId, sealed: Uint8Array): void {
    this.#parts.neighbours.received(from, sealed);
  }

  receiveReceipt(from: PeerId, line: unknown): void {
    this.#parts.neighbours.receiveReceipt(from, line);
  }

  receiveBroadcast(mark: GossipMark, sealed: Uint8Array, from?: PeerId): boolean {
    return this.broadcasts.receive(mark, sealed, from);
  }

  // The methods below write this device's own messages, by delegating to `local-author.ts`.

  get past(): PastMembership {
    return this.#parts.author.past;
  }

  append(fields: MessageFields): void {
    if (this.roles?.refusesToWrite(fields) !== true) this.#parts.author.append(fields);
  }

  sendEphemeral(kind: string, data: unknown): number | undefined {
    if (kind === 'message' && this.roles?.refusesToWrite()) return undefined;
    return this.#parts.author.sendEphemeral(kind, data);
  }

  sendHeartbeat(status: unknown, plan?: HeartbeatPlan): void {
    this.#parts.author.sendHeartbeat(status, plan);
  }

  sendReceipts(authors: readonly PeerId[]): void {
    this.#parts.author.sendReceipts(authors);
  }

  directReceipt(author: PeerId): readonly number[] | undefined {
    return this.protocol.hasReceipts ? directReceipt(this.#parts, author) : undefined;
  }

  restored(): void {
    this.#parts.author.restored();
  }

  // The methods below query and change the membership. `membership-writer.ts` signs the changes.

  isMember(peer: PeerId): boolean {
    return this.members.mayRead(peer);
  }

  letIn(device: PeerId, isOwn: boolean, name: string): void {
    this.membership.admit(device, isOwn, name);
  }

  readonly mayRemove = (devices: readonly PeerId[]): boolean => this.membership.refusalToRemove(devices) === undefined;

  remove(devices: readonly PeerId[], unseen: readonly string[] = []): void {
    this.membership.remove(devices, unseen);
  }

  /** Tells the members that the group has been upgraded from group protocol v2 to v3. */
  announceUpgrade(): void {
    if (this.members.isUpgraded !== false) return;
    this.append(UPGRADE_NOTICE);
    this.membership.announceUpgrade();
  }

  // The methods below manage the replicas that the app shares, such as Yjs documents, through `app-replicas.ts`.

  share(replicas: ReadonlyMap<string, Replica>): void {
    this.#parts.shared.share(replicas);
  }

  summaryAt(peer: PeerId, name: string): unknown {
    return this.#parts.sync.summaryAt(peer, name);
  }

  unshare(name: string): void {
    this.#parts.shared.unshare(name);
  }

  unshareAll(): void {
    const { shared } = this.#parts;
    for (const name of shared.names) shared.unshare(name.slice(SHARED.length));
  }

  changed(name?: string): void {
    this.#parts.shared.changed(name);
  }

  // The methods below manage what the group saves on this device.

  /** Saves values for the app and the group's handle, on this device only. A value of `undefined` deletes its key. */
  save(values: Readonly<Record<string, unknown>>): void {
    for (const [key, value] of Object.entries(values)) {
      this.#parts.event.save(APP_VALUES + key, value);
      this.outbox.saved(APP_VALUES + key, value);
    }
  }

  /** Requests a purge: values that this event or an earlier one has deleted also leave the database's files. */
  purge(): void {
    this.#parts.event.outcome.isErasure = true;
  }

  /**
   * Deletes the saved values with this prefix, by default all, and the member-hosted stores.
   * @param keepsStore true after an upgrade: the upgraded group goes on reading documents from those stores
   */
  wipe(prefix: string = '', keepsStore: boolean = false): void {
    const { saved, event } = this.#parts;
    for (const key of saved.keys()) if (key.startsWith(prefix)) event.save(key, undefined);
    this.purge();
    if (!keepsStore) this.keepers.wipe();
  }

  /** At a protocol upgrade, copies the values that the group had saved under the previous version's topic. */
  adopt(saved: ReadonlyMap<string, unknown>): void {
    for (const [key, value] of saved) if (!NOT_ADOPTED.test(key)) this.#parts.event.save(key, value);
  }

  /** Merges statements and messages from elsewhere, mostly from the previous topic after an upgrade. */
  bring(statements: readonly Uint8Array[], messages: readonly Entry[]): void {
    const { log, kept, sync } = this.#parts;
    const isChanged = statements.length > 0 && this.membership.merge(statements);
    const lacking = messages.filter(({ author, number }) => log.get(author, number) === undefined);
    const added = lacking.filter(({ signed }) => kept.take(this.protocol.messages.entryOf(signed)!, this.nowMs));
    if (isChanged || added.length > 0) sync.changed();
  }

  /** Merges entries of the shared map that arrived in the previous protocol version's topic, or from its keepers. */
  bringMap(delta: Uint8Array): void {
    if (this.map.replica.merge(delta)) this.#parts.sync.changed();
  }

  /** The limits on stored messages that are in force. {@link makeRoom} lowers them. */
  get retention(): Retention {
    return this.#parts.kept.retention;
  }

  setRetention(retention: Retention): void {
    const { kept, messages, neighbours, sync, keepers } = this.#parts;
    const wasFull = kept.retention.isFull === true;
    kept.retention = retention;
    if (retention.isFull === true) for (const each of [sync, keepers]) each.remove('log');
    else if (wasFull) {
      for (const each of [sync, keepers]) each.add('log', messages);
      sync.missed(['log'], this.nowMs);
    }
    neighbours.report();
  }

  /**
   * Lowers the retention after messages of others did not fit. If there is nearly nothing to drop, this device stops
   * storing theirs, and only shows those that arrive while it runs.
   */
  makeRoom(): void {
    this.setRetention(this.#parts.kept.shrink());
  }
}
