/**
 * The state machine of one member's copy of a group (docs/protocol/groups.md). It runs one event at a time, hands it to
 * the part that it concerns (`core-components.ts`), and returns the effects: writes, broadcasts and updates for
 * the app. It is synchronous, and can be rebuilt from the saved values, so a failed event loses only its own changes.
 */
import type { PeerId } from '../../../base/ids.ts';
import { isOfApp } from '../messages/app-entry-log.ts';
import { APP_HOLES } from '../messages/app-entry-manager.ts';
import { CoreComponents } from './core-components.ts';
import { directReceipt } from '../messages/direct-receipts.ts';
import type { Retention } from '../messages/retention.ts';
import { isTakeBack, type Entry, type MessageFields } from '../messages/message-log.ts';
import type { GroupUpdate } from './group-update-types.ts';
import type { EventOutcome } from './event-outcome.ts';
import { peopleIn } from '../membership/devices-by-person.ts';
import type { RoleEnforcement } from '../roles/role-enforcement.ts';
import { APP_VALUES, isAdopted } from './group-storage.ts';

/** The interval at which shared data are polled for changes, in ms (our choice: a little less than one tick). */
const POLL_INTERVAL_MS = 4_000;

export class GroupCore extends CoreComponents {
  /** `undefined` if the group's protocol version has no roles. */
  readonly roles: RoleEnforcement | undefined = this.protocol.roles && new this.protocol.roles.RoleEnforcement(this);
  #polledAtMs = 0;

  /** Runs one event. Call every method that changes something from within `run`. */
  during(nowMs: number, run: () => void): EventOutcome {
    const { event, forks, neighbours, messageStore } = this;
    event.begin(nowMs);
    run();
    this.roles?.review();
    if (this.membership.isIn) forks.act();
    neighbours.admit();
    // A refused event has no effects, so its sync state must not count as reported.
    if (event.outcome.refused === undefined) {
      neighbours.report();
      this.membership.review();
      this.unconfirmedData.review();
    }
    messageStore.flush();
    this.roles?.voids.filter(event.outcome.updates);
    this.membership.readmissions.review();
    neighbours.flush();
    if (!this.isEmbargoed()) return event.outcome;
    return { ...event.outcome, published: event.outcome.published.filter(([mark]) => mark !== 'said') };
  }

  /**
   * Runs the periodic work. Call it every few seconds.
   * @param maySign `false` in a topic that this device has left by an upgrade
   */
  tick(maySign: boolean = true): void {
    const { event, ring, messageStore, replicas, neighbours, sync, ephemeral } = this;
    const { nowMs } = event;
    // A stale key must rotate before the keepers' tick encrypts anything with it.
    if (maySign) this.membership.rotateIfStale();
    neighbours.catchUp(ephemeral.heartbeats.tick());
    if (ring.current === undefined) sync.missed(['secrets'], nowMs);
    if (this.apps.isRepairDue(sync)) sync.missed([APP_HOLES], nowMs);
    neighbours.tick();
    messageStore.reviewQuota();
    // A broadcast change may have missed a member. Rate-limited, since each poll summarises all replicas, and an app
    // that opens a hundred documents ticks a hundred times.
    if (Math.abs(nowMs - this.#polledAtMs) >= POLL_INTERVAL_MS) {
      this.#polledAtMs = nowMs;
      if (replicas.names.size > 0) sync.changed();
      this.keepers.run((keeperSync) => keeperSync.tick(nowMs));
      this.unconfirmedData.tick();
      messageStore.blocks.join();
    }
    if (maySign) this.documents.tick();
    if (maySign) this.membership.tick();
  }

  /** The wall-clock time of the current event, in ms since 1970. */
  get nowMs(): number {
    return this.event.nowMs;
  }

  /** Whether the last event changed anything that has to be on disk. */
  get hasChanged(): boolean {
    return this.event.outcome.saves.length > 0 || this.messageStore.blocks.hasUnsaved;
  }

  /** The first update for a group's handle: all entries, people and map values, and the progress of anti-entropy. */
  get snapshot(): GroupUpdate {
    const { messageStore, neighbours } = this;
    const { entries } = messageStore;
    return {
      type: 'all',
      entries: this.roles?.voids.visible(entries) ?? entries,
      voids: this.roles?.voids.hidden(entries) ?? [],
      people: peopleIn(this.members),
      map: this.map.values,
      keepers: this.keepers.reported,
      hasMoved: this.members.isUpgraded === true,
      ...neighbours.state,
    };
  }

  /** Asks these neighbours for messages until each has answered that it has no more. */
  poll(peers: readonly PeerId[]): void {
    this.sync.missed(['log'], this.nowMs, peers);
  }

  append(fields: MessageFields): void {
    if (this.roles?.refusesToWrite(fields) === true) return;
    if (this.messageStore.isAtQuota && !isOfApp(fields) && !isTakeBack(fields)) return this.event.refuse('chat-full');
    this.author.append(fields);
  }

  sendEphemeral(kind: string, data: unknown): number | undefined {
    if (kind === 'message' && this.roles?.refusesToWrite()) return undefined;
    return this.author.sendEphemeral(kind, data);
  }

  directReceipt(author: PeerId): readonly number[] | undefined {
    return directReceipt(this, author);
  }

  /** Tells the members that the group has been upgraded from group protocol v2 to v3. */
  announceUpgrade(): void {
    if (this.members.isUpgraded !== false) return;
    if (!this.membership.isIn) return this.event.refuse('not-a-member');
    this.membership.announceUpgrade();
  }

  /** Saves values for the app and the group's handle, on this device only. A value of `undefined` deletes its key. */
  save(values: Readonly<Record<string, unknown>>): void {
    for (const [key, value] of Object.entries(values)) {
      this.event.save(APP_VALUES + key, value);
      this.unconfirmedData.saved(APP_VALUES + key, value);
    }
  }

  /** Requests a purge: values that this event or an earlier one has deleted also leave the database's files. */
  purge(): void {
    this.event.outcome.isErasure = true;
  }

  /**
   * Deletes the saved values with this prefix, by default all, and the member-hosted stores.
   * @param keepsStore true after an upgrade: the upgraded group goes on reading documents from those stores
   */
  wipe(prefix: string = '', keepsStore: boolean = false): void {
    const { saved, event } = this;
    for (const key of saved.keys()) if (key.startsWith(prefix)) event.save(key, undefined);
    this.purge();
    if (!keepsStore) this.keepers.wipe();
  }

  /** At a protocol upgrade, copies the values that the group had saved under the previous version's topic. */
  adopt(saved: ReadonlyMap<string, unknown>): void {
    for (const [key, value] of saved) if (isAdopted(key)) this.event.save(key, value);
    // Damage may have undone an earlier copy, and the store then has restored these two, with the removals since.
    for (const key of ['roll', 'secrets'].filter((one) => this.saved.has(one) && saved.has(one)))
      this.event.save(key, [saved.get(key), this.saved.get(key)].flat());
  }

  /** Merges statements and messages from elsewhere, mostly from the previous topic after an upgrade. */
  bring(statements: readonly Uint8Array[], messages: readonly Entry[]): void {
    const { log, messageStore, sync } = this;
    const isChanged = statements.length > 0 && this.membership.merge(statements);
    const lacking = messages.filter(({ author, number }) => log.get(author, number) === undefined);
    const added = lacking.filter(({ signed }) =>
      messageStore.take(this.protocol.messages.entryOf(signed)!, this.nowMs),
    );
    if (isChanged || added.length > 0) sync.changed();
  }

  /** Merges entries of the shared map that arrived in the previous protocol version's topic, or from its keepers. */
  bringMap(delta: Uint8Array): void {
    if (this.map.replica.merge(delta)) this.sync.changed();
  }

  setRetention(retention: Retention): void {
    const { messageStore, messageReplica, neighbours, sync, keepers } = this;
    const wasFull = messageStore.retention.isFull === true;
    messageStore.retention = retention;
    if (retention.isFull === true) for (const each of [sync, keepers]) each.remove('log');
    else if (wasFull) {
      sync.add('log', messageReplica);
      keepers.add('log', this.keptLog);
      sync.missed(['log'], this.nowMs);
    }
    neighbours.report();
  }

  /**
   * Lowers the retention after messages of others did not fit. If there is nearly nothing to drop, this device stops
   * storing theirs, and only shows those that arrive while it runs.
   */
  makeRoom(): void {
    this.setRetention(this.messageStore.shrink());
  }
}
