/**
 * Connects a group's core to its topic, its keepers, the disk and the app. Each input becomes one event of the core,
 * whose effects are performed after its commit. I/O adapter.
 */
import { defer, merge, of, Subject, type Observable } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import { assert, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { LazyGroupFiles } from '../files/lazy-group-files.ts';
import type { KeeperRegistry } from '../keepers/client/keeper-registry.ts';
import type { MemberHostedStores } from '../../keepers/server/member-hosted-stores.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { dataIn, encodePayload, viewBytes } from '../../../marks/payload-cbor-codec.ts';
import { HELD_EDITS_KEY } from '../../../marks/reserved-paths.ts';
import type { ValueChange } from '../../../store/store.ts';
import type { Broadcast, BroadcastMessage, BroadcastEvents } from '../broadcast/broadcast.ts';
import type { DurableValues, DurableValuesEvents } from '../broadcast/durable-values.ts';
import { loadBroadcast } from '../broadcast/load-broadcast.ts';
import type { LoadBroadcast } from '../../../runtime/host/broadcast-registry.ts';
import { CommandCommitBatcher, type CommandAnswer } from './command-commit-batcher.ts';
import { isBelow, topicOf, versionOf, type GroupCredentials } from '../keys/group-credentials.ts';
import { GroupCore } from './group-core.ts';
import type { Retention } from '../messages/retention.ts';
import type { MembershipLog, OwnProfile } from '../membership/membership-log.ts';
import type { Keeper } from '../group-types.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import { KeeperAdapter } from '../keepers/client/keeper-adapter.ts';
import type { MapEntry } from '../sync/shared-map.ts';
import type { GroupUpdate } from './group-update-types.ts';
import type { GossipMark, EventOutcome } from './event-outcome.ts';
import { distantMembers, mayBeEclipsed } from './eclipse-checks.ts';
import { ReceiptSender } from '../messages/receipt-sender.ts';
import { APP_VALUES } from './group-storage.ts';
import { resumeAfterMove } from './resume-after-move.ts';

/** The mark of anti-entropy packets between neighbours. */
const SYNC = 'sync';
/** The mark of requests for a range of a file. */
export const FILE = 'file';
/** The key prefix under which each app of the group, by its name, saves the name of its agent on this device. */
export const APP_AGENTS = 'agents/';

export interface GroupShellPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly limits: NodeLimits;
  /** Draws a random secret for a key rotation. */
  readonly newSecret: () => Uint8Array;
  readonly files: FilesContext;
  readonly keepers: KeeperRegistry;
  readonly memberStores: MemberHostedStores;
  /** Signs with this device's identity key. */
  readonly sign: (message: Uint8Array) => Uint8Array;
  /** Opens a topic, together with the values that are saved under its name. */
  open(name: string, load: LoadBroadcast<Broadcast>): Promise<Broadcast>;
  close(name: string): Promise<void>;
  /** Deletes the saved values and timers of an agent that does not run. */
  erase(agent: string): Promise<void>;
  /** Reads a saved value of an agent, which need not run. */
  read(agent: string, key: string): Promise<unknown>;
}

/** Starts a group from its saved values, and opens its topic. `isOwn` tells the user's devices. */
export async function runGroup(
  port: GroupShellPort & { readonly name: string },
  saved: GroupCredentials & Partial<Pick<OwnProfile, 'person' | 'past' | 'reign'>>,
  retention: Retention,
  isOwn: (device: PeerId) => boolean = () => false,
): Promise<GroupShell> {
  assert(versionOf(saved) > 1, 'a group of protocol v1 moves to v2 before it runs');
  const profile: OwnProfile = {
    person: saved.person ?? port.our,
    isOwn,
    past: saved.past,
    reign: saved.reign,
    // A getter, because the user may change the display name at any time.
    get name() {
      return port.name;
    },
  };
  const group = new GroupShell(port, saved, profile, retention);
  group.topic = await port.open(
    group.name,
    loadBroadcast((values) => group.begin(values)),
  );
  resumeAfterMove(group);
  group.findKeepers();
  return group;
}

export class GroupShell implements BroadcastEvents, DurableValuesEvents {
  topic!: Broadcast;
  /** The name of the group's topic. */
  readonly name: string;
  /** Called with each new neighbour. It is set once the group has been upgraded, and runs in another topic. */
  onMet: ((peer: PeerId) => void) | undefined;
  /** The shell of the previous protocol version's topic. It runs as long as a member may be reachable only there. */
  earlier: GroupShell | undefined;
  /** The component that handles the group's files. The shell passes it other members' requests for file chunks. */
  files: Pick<LazyGroupFiles, 'asked'> | undefined;
  /** Called when data become unconfirmed, before their commit, and when all are confirmed. */
  onUnsent: ((hasUnsent: boolean) => void) | undefined;
  /** The devices of each removal that waits for keepers. See `embargo.ts`. */
  readonly embargoes: Set<() => readonly PeerId[]> = new Set();
  #hasUnsent: boolean | undefined;
  readonly port: GroupShellPort;
  readonly #credentials: GroupCredentials;
  readonly #profile: OwnProfile;
  readonly #retention: Retention;
  #values!: DurableValues;
  #core!: GroupCore;
  readonly #updates = new Subject<GroupUpdate>();
  readonly #keepers: KeeperAdapter;
  #stopFindingKeepers: () => void = () => undefined;
  readonly receipts: ReceiptSender;
  readonly batcher: CommandCommitBatcher = new CommandCommitBatcher({
    tryAll: (run, answer, count) => this.#tryEvent(run, answer, count) === undefined,
    runOne: (run, answer) => this.#runEvent(run, answer),
  });

  constructor(port: GroupShellPort, credentials: GroupCredentials, profile: OwnProfile, retention: Retention) {
    this.name = topicOf(credentials);
    this.port = port;
    this.#credentials = credentials;
    this.#profile = profile;
    this.#retention = retention;
    this.receipts = new ReceiptSender({
      our: port.our,
      clock: port.clock,
      topic: () => this.topic,
      lineFor: (author) => this.#core.directReceipt(author),
      sendReceipts: (authors) => void this.command((core) => core.author.sendReceipts(authors)).catch(() => undefined),
    });
    this.#keepers = new KeeperAdapter({
      our: port.our,
      keepers: port.keepers,
      members: port.memberStores,
      // The v2 core of an upgraded group does not learn of removals in v3, so it grants no access to a hosted store.
      isMember: (peer) => !this.members.isUpgraded && this.#core.members.mayRead(peer),
      runEvent: (run) =>
        this.#runEvent((core) => core.keepers.run((keeperSync) => run(keeperSync, core.nowMs)), undefined, true),
      introduced: (keeper, addresses) => this.#core.keepers.introduced(keeper, addresses),
      posted: (keeper, refused) => this.#runEvent((core) => core.keepers.posted(keeper, refused)),
      superseded: (storeId, refused) => this.#runEvent((core) => core.keepers.superseded(storeId, refused)),
      redacted: (job, how) => this.#runEvent((core) => core.keepers.redacted(job, how)),
    });
  }

  begin(values: DurableValues): this {
    this.#values = values;
    this.#core = this.#makeCore(this.#retention);
    return this;
  }

  /** Starts to follow the user's friends, who may be keepers for the group, and this device's mailboxes at keepers. */
  findKeepers(): void {
    const { keepers } = this.port;
    const ends = [
      keepers.onFriends(() => this.#befriend()),
      keepers.onMailboxItems((...item) => this.#openMailboxItem(...item)),
    ];
    this.#befriend();
    this.#stopFindingKeepers = () => ends.forEach((end) => end());
  }

  /** Tries to decrypt a mailbox item for this group. @param took called once the item's content is on disk */
  #openMailboxItem(item: Uint8Array, took: () => void): boolean {
    let isOurs = false;
    this.#runEvent(
      (core) => void (isOurs = core.membership.receiveSealedBox(item)),
      (refused) => {
        if (isOurs && refused === undefined) took();
      },
    );
    return isOurs;
  }

  #befriend(): void {
    const { keepers } = this.port;
    this.#runEvent((core) => core.keepers.befriend(keepers.friends, [...keepers.named.keys()]));
  }

  // The methods below serve calls from the group's handle.

  /**
   * Runs a command as one event and one commit. Resolves once the commit is on disk.
   * @param isBatched lets the command wait for a microtask, and share an event with others. Then `run` may run twice
   * @throws HearsayError `HEARSAY_REFUSED`, `HEARSAY_TOO_LARGE`, `HEARSAY_OVERLOADED`, `HEARSAY_CLOSED`,
   *   `HEARSAY_STORE_FAILED`
   */
  command(run: (core: GroupCore) => void, isBatched: boolean = false): Promise<void> {
    return new Promise((resolve, reject) => {
      const answer: CommandAnswer = (refused, error) =>
        refused === undefined ? resolve() : reject(error ?? this.#refusal(refused));
      this.#values.ready(() => (isBatched ? this.batcher.add(run, answer) : this.#runEvent(run, answer)));
    });
  }

  /**
   * Resolves once each command so far is on disk, or has failed and is gone from the {@link core}.
   * @throws HearsayError `HEARSAY_STORE_FAILED` if the disk cannot be read
   */
  async reconciled(): Promise<void> {
    // Twice, since the commands that wait for a reload commit only after it.
    for (let round = 0; round < 2; round += 1) {
      this.batcher.flush();
      await this.#values.reconciled();
    }
  }

  /** Runs a {@link command} in the topic of the previous protocol version, if this device is still in it. */
  async commandEarlier(run: (core: GroupCore) => void): Promise<void> {
    await this.earlier?.command(run);
  }

  /** Ticks the core in that topic. Call it every few seconds. */
  tickEarlier(): void {
    this.commandEarlier((core) => core.tick(false)).catch(() => undefined);
  }

  #refusal(reason: string): HearsayError {
    return new HearsayError('HEARSAY_REFUSED', {
      field: this.name,
      message: `The group refused: ${reason}.`,
      value: reason,
    });
  }

  /** The id of this device. */
  get our(): PeerId {
    return this.port.our;
  }

  /** The version of the group protocol. */
  get rules(): number {
    return versionOf(this.#credentials);
  }

  /** The signed membership statements that are saved. */
  get statements(): readonly Uint8Array[] {
    return (this.#values.saved.get('roll') as readonly Uint8Array[] | undefined) ?? [];
  }

  /** The secrets from which the current group key derives, as far as this device has saved them. */
  get secrets(): readonly Uint8Array[] {
    return (this.#values.saved.get('secrets') as readonly Uint8Array[] | undefined) ?? [];
  }

  /** Whether this shell runs the same group as the given one, under a higher protocol version. */
  succeeds({ rules, name }: GroupShell): boolean {
    return isBelow({ rules }, this.rules) && name === topicOf({ ...this.#credentials, rules });
  }

  /**
   * Copies all saved state of the group's earlier shell, with its signatures.
   * @param values app values to save in the same commit
   */
  async adopt(old: GroupShell, values: Readonly<Record<string, unknown>>): Promise<void> {
    await this.command((core) => {
      core.adopt(old.#values.saved);
      core.save(values);
    });
    this.#restart(false);
    // Unread mailbox items were offered before this topic had the key for them. Subscribing anew offers them again.
    this.#stopFindingKeepers();
    this.findKeepers();
  }

  /** For queries only: changes need a {@link command}. It may be ahead of the disk, and a failed event replaces it. */
  get core(): GroupCore {
    return this.#core;
  }

  get members(): MembershipLog {
    return this.#core.members;
  }

  /** Whether a device has left by itself. It may still hold the only copy of a file that it sent. */
  isLeaver(device: PeerId): boolean {
    const { members } = this;
    return members.members.has(device) && !members.isIn(device) && !members.isRemoved(device);
  }

  /** Deletes the saved state of all apps that ever ran in this group on this device. The apps must have stopped. */
  async eraseApps(): Promise<void> {
    for (const agent of Object.values(this.saved(APP_AGENTS))) await this.port.erase(agent as string);
  }

  /** The apps whose saved state has edits that they were holding back. The log may have those, too. */
  async appsWithHeldEdits(): Promise<readonly string[]> {
    const names: string[] = [];
    for (const [key, agent] of Object.entries(this.saved(APP_AGENTS))) {
      const calls = await this.port.read(agent as string, HELD_EDITS_KEY);
      if (Array.isArray(calls) && calls.length > 0) names.push(key.slice(APP_AGENTS.length));
    }
    return names;
  }

  /** Each device's entry under a key of that map. */
  mapEntriesOf(key: string): readonly MapEntry[] {
    return this.#core.map.replica.entriesOf(key);
  }

  /** The entries of the shared map that `other` lacks, as a delta. `undefined` if there are none. */
  mapDeltaFor(other: GroupShell): Uint8Array | undefined {
    const [ours, theirs] = [this.#core.map.replica, other.#core.map.replica];
    return theirs.lacks(ours.summary()) ? ours.missing(theirs.summary(), Infinity) : undefined;
  }

  /** The app's saved values whose keys have this prefix. */
  saved(prefix: string): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this.savedKeys(prefix).map((key) => [key, this.savedValue(key)]));
  }

  savedKeys(prefix: string): readonly string[] {
    const start = APP_VALUES + prefix;
    return [...this.#values.saved.keys()]
      .filter((key) => key.startsWith(start))
      .map((key) => key.slice(APP_VALUES.length));
  }

  /** One value that the app has saved. */
  savedValue(key: string): unknown {
    return this.#values.saved.get(APP_VALUES + key);
  }

  /** Emits a snapshot, and then each update. Fails when the group can no longer be read from disk. */
  readonly updates$: Observable<GroupUpdate> = defer(() => merge(of(this.#core.snapshot), this.#updates));

  async close(): Promise<void> {
    this.batcher.flush();
    this.#updates.complete();
    this.#stopFindingKeepers();
    this.#keepers.end();
    await Promise.all([this.port.close(this.name), this.earlier?.close()]);
  }

  // The methods below receive the events of the group's topic: changes of neighbours, broadcasts and unicasts.

  neighbourUp(peer: PeerId): void {
    this.#runEvent((core) => core.sync.met(peer));
    this.onMet?.(peer);
    // A member that becomes a neighbour may displace another one, so asking again at that point would never end.
    if (this.members.isOutside(peer)) this.#escapeEclipse();
  }

  neighbourDown(peer: PeerId): void {
    this.#runEvent((core) => core.neighbours.left(peer));
    this.receipts.left(peer);
  }

  received(mark: string, payload: Uint8Array, from: PeerId): boolean {
    // A future release may broadcast other marks. They are forwarded unread.
    if (mark !== 'said' && mark !== 'now') return true;
    const sealed = viewBytes(payload);
    let isForwarded = false;
    if (sealed !== undefined)
      this.#runEvent(
        (core) => void (isForwarded = core.broadcasts.receive(mark, sealed, from)),
        undefined,
        mark === 'said',
      );
    return isForwarded && this.#mayForward;
  }

  /** Pre-verifies every ephemeral message, and the last stored message of each run: it proves the hash chain. */
  preverify(all: readonly BroadcastMessage[], from: PeerId): Promise<unknown> {
    const checks = all.flatMap(({ mark, payload }, i) => {
      const isNeeded = mark === 'now' || (mark === 'said' && all[i + 1]?.mark !== 'said');
      const sealed = isNeeded ? viewBytes(payload) : undefined;
      return sealed === undefined ? [] : this.#core.broadcasts.preverify(mark as GossipMark, sealed, from);
    });
    return Promise.all(checks);
  }

  /** Consecutive stored messages are one event and one commit. Returns whether each may be forwarded. */
  receivedAll(all: readonly BroadcastMessage[], peer: PeerId): readonly boolean[] {
    const verdicts: boolean[] = [];
    while (verdicts.length < all.length) {
      const from = verdicts.length;
      let to = from;
      while (all[to]?.mark === 'said') to += 1;
      if (to - from < 2) {
        verdicts.push(this.received(all[from]!.mark, all[from]!.payload, peer));
        continue;
      }
      const run = all.slice(from, to).map(({ payload }) => viewBytes(payload));
      let isForwarded: readonly boolean[] = [];
      this.#runEvent((core) => void (isForwarded = core.broadcasts.receiveBatch(run)), undefined, true);
      for (const i of run.keys()) verdicts.push(isForwarded[i] === true && this.#mayForward);
    }
    return verdicts;
  }

  get #mayForward(): boolean {
    return !this.#hasEmbargoOn((device) => this.topic.neighbours.includes(device));
  }

  #hasEmbargoOn(matches: (device: PeerId) => boolean): boolean {
    return this.embargoes.size > 0 && [...this.embargoes].some((devices) => devices().some(matches));
  }

  receivedReceipt(from: PeerId, content: Uint8Array): void {
    // If the receipt is lost, restart anti-entropy with the neighbour: its version vector says the same.
    const answer: CommandAnswer = (refused) => refused !== undefined && this.#core.neighbours.refused(from);
    this.#runEvent((core) => core.neighbours.receiveReceipt(from, dataIn(content)), answer);
  }

  receivedUnicast(from: PeerId, mark: string, payload: Uint8Array, answer: (refused?: string) => void): void {
    if (mark === FILE && this.files !== undefined && (this.#core.members.mayRead(from) || this.isLeaver(from)))
      return this.files.asked(from, payload, answer);
    const sealed = mark === SYNC ? viewBytes(payload) : undefined;
    if (sealed === undefined) return answer('forbidden');
    // The sender does not learn the real reason for a refusal.
    const done: CommandAnswer = (refused) => answer(refused && 'forbidden');
    this.#runEvent((core) => core.neighbours.received(from, sealed), done, true);
  }

  // Callbacks of `DurableValues`, after a failed write.

  /** Rebuilds the core from the values on disk, with the same neighbours. */
  reloaded(): void {
    this.#run(this.#makeCore(this.#core.messageStore.retention), false);
  }

  gaveUp(error: Error): void {
    this.#updates.error(error);
  }

  #makeCore(retention: Retention): GroupCore {
    const { our, limits, clock, newSecret, sign } = this.port;
    const { saved } = this.#values;
    const isEmbargoed = (): boolean => this.#hasEmbargoOn((device) => this.members.isIn(device));
    const device = { our, saved, limits, sign, isEmbargoed, storesFiles: this.port.files.dir !== undefined };
    return new GroupCore(device, clock.now(), this.#credentials, this.#profile, retention, newSecret);
  }

  /**
   * Rebuilds the core from the saved values.
   * @param isFull true if messages of others did not fit. The core then lowers its retention, or it would request them
   *   for ever
   */
  #restart(isFull: boolean): void {
    try {
      this.#run(this.#makeCore(this.#core.messageStore.retention), isFull);
    } catch (error) {
      // The log cannot be read now. No event runs on the stale core until the reload.
      this.#values.reload(error as Error);
    }
  }

  #run(next: GroupCore, isFull: boolean): void {
    this.#core = next;
    this.#keepers.end();
    this.#befriend();
    if (isFull) this.#runEvent((core) => core.makeRoom());
    for (const peer of this.topic.neighbours) this.neighbourUp(peer);
    this.#updates.next(this.#core.snapshot);
  }

  /** Runs one event, after the batched commands. @param isTaking true if the event stores messages of others */
  #runEvent(run: (core: GroupCore) => void, answer: CommandAnswer = () => undefined, isTaking = false): void {
    this.batcher.flush();
    const failure = this.#tryEvent(run, answer, 1, isTaking);
    if (failure !== undefined) answer(...failure);
  }

  /**
   * Runs one event: the core decides, its writes go to disk atomically, and then its other effects are performed.
   * @param count the number of commands that share the event
   * @returns the reason if the event failed before its commit. Then `answer` is not called
   */
  #tryEvent(
    run: (core: GroupCore) => void,
    answer: CommandAnswer,
    count: number,
    isTaking = false,
  ): Parameters<CommandAnswer> | undefined {
    let hasBegun = false;
    try {
      this.#values.expectRoom(count);
      hasBegun = true;
      const outcome = this.#core.during(this.port.clock.now(), () => run(this.#core));
      if (outcome.refused !== undefined) {
        // Nothing of a refused event is saved, so the core must not remember a part of it either.
        if (this.#core.hasChanged) this.#restart(false);
        return [outcome.refused];
      }
      this.#reportUnsent();
      const receipts = this.receipts.dueFor(outcome.updates);
      const done = (error?: Error): void => {
        if (error !== undefined) return answer('failed', error);
        answer();
        this.receipts.send(receipts);
        this.#perform(outcome);
      };
      return void this.#values.commit(this.#toWrite(outcome.saves), done, count, outcome.isErasure);
    } catch (error) {
      // Usually the app has passed a value that cannot be sent, and the core is unchanged.
      if (hasBegun && this.#core.hasChanged) this.#restart(isTaking && isOutOfSpace(error));
      return ['failed', error as Error];
    }
  }

  /** Coalesces an event's writes: the last value of each key, and no delete of a key that was never stored. */
  #toWrite(saves: EventOutcome['saves']): readonly ValueChange[] {
    const changes: ValueChange[] = [];
    for (const [key, value] of saves.length > 1 ? new Map(saves) : saves)
      if (value !== undefined) changes.push({ key, value: encodePayload(value, Infinity) });
      else if (this.#values.saved.has(key)) changes.push({ key, value });
    return changes;
  }

  #reportUnsent(): void {
    const { hasUnsent } = this.#core.unconfirmedData;
    if (hasUnsent === undefined || hasUnsent === this.#hasUnsent || this.onUnsent === undefined) return;
    this.#hasUnsent = hasUnsent;
    this.onUnsent(hasUnsent);
  }

  #named({ id, ...rest }: Keeper): Keeper {
    const name = this.port.keepers.nameOf(id);
    return { id, ...(name !== undefined && { name }), ...rest };
  }

  #perform({ updates, published, unicasts, keeperRequests }: EventOutcome): void {
    for (const one of updates) {
      if (one.type === 'people') this.#keepers.membersChanged();
      this.#updates.next(
        one.type === 'keepers' ? { ...one, keepers: one.keepers.map((each) => this.#named(each)) } : one,
      );
    }
    for (const [mark, sealed, isRoutine = false] of published)
      this.topic.publish(mark, encodePayload(sealed), isRoutine && this.#distant.length === 0 ? 0 : undefined);
    for (const { to, sealed, hasDelta } of unicasts)
      this.topic.unicast(to, SYNC, encodePayload(sealed), (refused) => {
        // A packet can also time out on a link that lasts, as across a sleep. Its neighbour is greeted again.
        if (refused === 'unreachable' && !this.topic.neighbours.includes(to)) return this.neighbourDown(to);
        if (refused !== undefined) this.#core.neighbours.refused(to);
        if (hasDelta) this.#runEvent((core) => core.neighbours.delivered(to));
      });
    if (updates.some(({ type }) => type === 'people')) this.#escapeEclipse();
    for (const request of keeperRequests) this.#keepers.perform(request);
  }

  /** The other members of the group that are not currently this device's neighbours in the group's overlay. */
  get #distant(): readonly PeerId[] {
    return distantMembers(this.members, this.our, this.topic.neighbours);
  }

  /** Asks members to become neighbours, if removed devices may be all that connects this device to them. */
  #escapeEclipse(): void {
    if (mayBeEclipsed(this.members, this.topic.neighbours)) for (const peer of this.#distant) this.topic.seek(peer);
  }
}

/** Whether an event failed because its writes exceed the group's quota on disk. */
function isOutOfSpace(error: unknown): boolean {
  return error instanceof HearsayError && error.code === 'HEARSAY_TOO_LARGE' && error.field === 'save';
}
