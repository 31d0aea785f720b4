/** I/O adapter. Connects a replica to a running app, from `node.run` until the app closes. */
import type { Observable } from 'rxjs';
import { nextTurn } from '#platform';
import type { AgentEvent, Bowl } from '../../../base/agent.ts';
import type { Clock } from '../../../base/clock.ts';
import { appClosed, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Limits } from '../../../base/limits.ts';
import type { Random } from '../../../base/random.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { hostOf, NO_HOST, type WrapperHost } from '../../../base/wrapper-host.ts';
import { utf8Length } from '../../../marks/name-validation.ts';
import { GOSSIP_CONFIG_MARK, HELD_EDITS_KEY } from '../../../marks/reserved-paths.ts';
import type { Layer, StoredCall } from '../object/layer.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';
import { byChange, Handover, idOf } from './handover.ts';
import { BACKUP_MS, HeldBackup } from './held-backup.ts';
import { CallQueue } from './call-queue.ts';
import { DroppedChanges } from './dropped-changes.ts';
import { Pacer } from './pacer.ts';
import type { Form, MayHold, Replica, ReplicaPort } from './replica.ts';
import type { Inherited, LogCall } from '../../../base/unsaved.ts';
import { CALL_OVERHEAD_BYTES, SLICE_BYTES } from './slices.ts';
import { hash } from './values.ts';

interface Watchers {
  readonly online: readonly unknown[];
}

/** A local poke that saves a replica's values. */
export const SAVE_MARK = 'gossip-layer-save';
const SAVED = '/object/layer/';
const MAX_REPORTED = 1_024;
const MAX_OWN_IDS = 16_384;

export type SavedValues = readonly (readonly [key: string, value: unknown])[];

export interface SessionPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: Limits;
  /** The app has seen all changes so far. */
  updated(events: readonly AgentEvent[]): void;
}

interface Standby {
  /** As {@link SessionPort.updated}, while no agent runs. */
  readonly updated: SessionPort['updated'];
  /** Whether a change whose write has failed so waits for the next agent. */
  keeps(error: Error): boolean;
}

interface Quota {
  readonly usedBytes: number;
  readonly maxBytes: number;
}

export interface Reach {
  readonly allowsPass: boolean;
  readonly pinsAudience: boolean;
}

export function storeNotLoaded(): HearsayError {
  const message = 'The store has not loaded its persisted data, so nothing is shared. Start its hydration first.';
  return new HearsayError('HEARSAY_TIMEOUT', { field: 'state.ready', message });
}

/** At least what a part of a change takes in the log. */
function bytesOf(data: unknown): number {
  const { text = '', files = [] } = Object(data) as { readonly text?: string; readonly files?: unknown };
  return CALL_OVERHEAD_BYTES + utf8Length(text) + utf8Length(JSON.stringify(files));
}

export class Session implements ReplicaPort {
  readonly replica: Replica;
  /** The gossip config, as text. */
  config = '';
  /** Own changes that are not on disk yet. */
  unsaved = 0;
  /** If set, the session outlives its agent. Own changes wait until the next one starts. */
  standby: Standby | undefined;
  /** In a group: the other people who are online, except those whose pages are all hidden. */
  declare watchers?: { readonly status: Watchers; readonly status$: Observable<Watchers> };
  /** Whether nobody else watches. */
  isAlone: () => boolean = () => true;
  hasUnconfirmed: () => boolean = () => false;
  /** The quota of an app in a group. */
  storage: () => Quota | undefined = () => undefined;
  /** Without the log: the {@link fill} that the tab with the node has last told. */
  toldFill = 0;
  /** With `passWaitMs`: why calls of these sizes could not all wait for their proxies. */
  refusalToWait: (sizes: readonly number[]) => Error | undefined = () => undefined;
  tellTabs: ReplicaPort['tellTabs'] = () => undefined;
  /** Called after each update, which may have changed {@link hasUnlogged}. */
  onUpdated: () => void = () => undefined;
  #port: SessionPort;
  readonly #form: Form;
  readonly #pacer = new Pacer((mayEnd) => this.update(!mayEnd && this.#mayHold));
  readonly #backup = new HeldBackup({
    isIdle: () => this.#isIdle,
    heldCount: () => this.replica.heldCount ?? 0,
    heldCalls: () => this.replica.heldCalls?.() ?? [],
    write: (calls) => this.#writeBackup(calls),
  });
  readonly #reach: Reach;
  readonly #queue = new CallQueue({
    refusalOf: (calls) => this.#refusalOf(calls),
    keeps: (error) => this.standby?.keeps(error) ?? false,
  });
  readonly #handover = new Handover();
  readonly #dropped = new DroppedChanges(this);
  readonly #events: AgentEvent[] = [];
  readonly #ownIds = new Set<string>();
  readonly #unwritten = new Map<string, unknown>();
  #reported = new Set<string>();
  #inherited: Inherited | undefined;
  /** The ids of the stashed calls that the adopted data may include, until they are saved. */
  #adoptedIds: string[] = [];
  #poke: Parameters<CallQueue['open']>[0] | undefined;
  #bowl: Pick<Bowl, 'saved' | 'group'> | undefined;
  #host: WrapperHost = NO_HOST;
  /** Reads the log of the running agent. */
  #calls: Parameters<Layer['start']>[1] | undefined;
  #phase: 'starting' | 'checked' | 'attached' | 'closed' = 'starting';
  #isDue = false;
  #isUpdating = false;
  #isFinishing = false;
  #isTelling = false;
  /** Only a subscriber of the last update has asked for the next one. */
  #isEcho = false;
  /** Why the latest own change was refused, until `saved` has said so. */
  #refusal: Error | undefined;
  /** Whether the latest change, or a backup since, was refused. The app must then hear soon of the next refusal. */
  #isFailing = false;

  constructor(form: Form, reach: Reach, port: SessionPort) {
    this.#port = port;
    this.#form = form;
    this.#reach = reach;
    this.replica = form.open(this);
  }

  get maxTextBytes(): number {
    return this.#port.limits.maxPayloadBytes - CALL_OVERHEAD_BYTES;
  }

  get hasLog(): boolean {
    return this.#calls !== undefined;
  }

  get isAttached(): boolean {
    return this.#phase === 'attached';
  }

  /** Whether own changes wait for an agent: to be logged, or for their backup in a long interval. */
  get needsLog(): boolean {
    if (this.unsaved > 0) return true;
    if (!this.#mayBackUp || !this.replica.heldCount) return false;
    return this.#pacer.leftMs(this.now()) > BACKUP_MS || (!this.hasLog && this.#mayHold === 'typing');
  }

  /** Whether own changes are held, or on their way to the log. */
  get hasUnlogged(): boolean {
    return this.unsaved > 0 || (this.replica.heldCount ?? 0) > 0;
  }

  /** Like {@link saved}, but it leaves a refusal for the app to hear, and does not wait for a stalled write. */
  async logNow(): Promise<void> {
    await Promise.resolve(); // The caller may be inside an action.
    this.update();
    if (!this.#queue.isHeld) await this.#queue.settled;
  }

  /** @param calls all own calls that the log is known to have dropped */
  dropped(calls: readonly LogCall[]): void {
    this.#dropped.note(calls);
    if (calls.length > 0) this.schedule();
  }

  /** Under `pass`, the disk must not tell which calls are ours. */
  get #mayBackUp(): boolean {
    return !this.#reach.allowsPass;
  }

  get #isIdle(): boolean {
    return this.hasLog && this.unsaved === 0 && !this.#queue.isHeld;
  }

  /** Typing waits longer than other edits only while a crash cannot take it. */
  get #mayHold(): MayHold {
    if (this.#isFinishing) return false;
    if (this.#pacer.leftMs(this.now()) > 0) return true;
    // A tab without the node has no backup yet, so only the few seconds of watched typing wait there.
    const mayWait = this.#mayBackUp && !this.#isFailing && (this.hasLog ? this.#isIdle : !this.isAlone());
    return mayWait && this.#pacer.leftMs(this.now(), this.#typingMs) > 0 && 'typing';
  }

  get #typingMs(): number {
    return this.#form.typingMs?.(this.isAlone(), this.fill) ?? 0;
  }

  /** The used share of the log, from 0 to 1. */
  get fill(): number {
    if (!this.hasLog) return this.toldFill;
    const { usedBytes, maxBytes } = this.#quota;
    return usedBytes / maxBytes;
  }

  get #quota(): Quota {
    return this.storage() ?? { usedBytes: this.#host.logBytes(), maxBytes: this.#port.limits.maxLogBytes };
  }

  /** The calls of own changes that the log has not confirmed. */
  get unwritten(): readonly LogCall[] {
    return this.#handover.ownOf(this.#unconfirmed);
  }

  get #unconfirmed(): readonly LogCall[] {
    const calls = this.isAttached ? this.#queue.unwritten : (this.replica.earlyCalls ?? []);
    return calls.filter(([mark]) => this.#form.schemas.has(mark));
  }

  /** A write has failed, and its change waits. */
  get isStalled(): boolean {
    return this.#queue.isStalled;
  }

  /** Makes these changes own ones at the next `attach`. */
  inherit(changes: Inherited): void {
    const edits = this.isAttached ? changes.edits : (this.replica.missing?.(changes.edits) ?? []);
    this.#inherited = { ...changes, edits };
    this.#handover.begin(this.unwritten, changes.calls);
  }

  /** An object's earlier data may have the effects of stashed calls, which must therefore never be made again. */
  adopt(): readonly LogCall[] {
    const early = this.replica.earlyCalls ?? [];
    const calls = this.replica.adopt();
    if (calls.length === 0 || this.replica.missing !== undefined) return calls;
    this.#adoptedIds = [...early, ...(this.#inherited?.calls ?? [])].map(idOf);
    this.#handBackAdopted(this.#adoptedIds);
    return calls;
  }

  /** The stash outlasts the commit of the adopted data, so that commit must name the stashed calls. */
  takeAdopted(): SavedValues {
    const ids = this.#adoptedIds.splice(0);
    return ids.length === 0 ? [] : [[SAVED + 'adopted', ids]];
  }

  #handBackAdopted(ids: readonly string[]): void {
    const inherited = this.#inherited;
    const adopted = inherited?.calls.filter((call) => ids.includes(idOf(call))) ?? [];
    if (inherited === undefined || adopted.length === 0) return;
    const taken = (): void => {
      this.replica.handBack(byChange(adopted), 'adopted');
      inherited.taken();
    };
    this.inherit({ ...inherited, calls: inherited.calls.filter((call) => !adopted.includes(call)), taken });
  }

  /** Another tab saves these own calls. */
  disown(calls: readonly LogCall[]): void {
    this.#handover.disown(calls);
  }

  replayed(data: unknown): void {
    this.#handover.replayed(data);
  }

  /** Continues with another agent, whose start replays the log. */
  resume(port: SessionPort): void {
    this.#port = port;
    if (this.isAttached) this.replica.rewind();
  }

  start(bowl: Bowl, calls: Parameters<Layer['start']>[1]): void {
    const { saved, group } = bowl;
    this.#calls = calls;
    this.#bowl = { saved, ...(group && { group }) };
    this.#host = hostOf(bowl);
    this.#reported = new Set(this.read('reported') as string[] | undefined);
    this.#handBackAdopted((this.read('adopted') ?? []) as string[]);
    const backup = (saved.get(HELD_EDITS_KEY) ?? []) as readonly LogCall[];
    // An agent that restarts after a failed write finds the session's own backup, and no `attach` follows.
    if (backup.length === 0 || (this.isAttached && this.#inherited === undefined)) return;
    this.#handover.recover(backup);
    this.#backup.found();
  }

  /** @returns the values to save with the start */
  settle(): SavedValues {
    this.replica.log.settle();
    if (this.#calls !== undefined) this.#handover.search(this.#calls, this.isStalled);
    if (this.isAttached) this.#handover.reconcile(this.#unconfirmed, this.replica);
    this.schedule();
    if (this.#phase !== 'starting') return [];
    this.replica.check?.();
    this.#phase = 'checked';
    return this.#takeWrites();
  }

  attach(poke: (...call: LogCall) => Promise<unknown>): void {
    this.expectOpen();
    const [inherited, { done, adopted }] = [this.#inherited, this.#handover.end(this.#unconfirmed)];
    [this.#inherited, this.#poke] = [undefined, poke];
    this.#queue.skip(done);
    this.#queue.open(poke);
    for (const calls of adopted) this.#adopt(calls);
    if (!this.isAttached) this.replica.attach(new Set(done.map(idOf)));
    if (inherited?.edits.length) this.replica.redo?.(inherited.edits);
    [this.#phase, this.#isFinishing] = ['attached', false];
    this.update();
    if (inherited?.loss !== undefined)
      this.report({ name: 'call-rejected', reason: 'not-saved', error: inherited.loss });
    inherited?.taken();
  }

  /** Makes the calls of another page's change an own change. */
  #adopt(calls: readonly LogCall[]): void {
    const [{ log }, change] = [this.replica, this.replica.changeOf(calls)];
    if (change !== undefined) log.propose(change);
    this.send(calls, (error) => {
      if (error === undefined) return;
      if (change !== undefined) log.withdraw(change);
      this.refuse({ reason: 'not-saved', error, ...(this.replica.copy && { previous: this.replica.copy() }) });
    });
  }

  /** Lets the session end with its agent, which first gets the changes that wait. */
  leaveStandby(): void {
    this.standby = undefined;
    if (this.#calls !== undefined) this.#queue.open(this.#poke!);
  }

  update(mayHold: MayHold = false, isScheduled = false): void {
    if (this.#phase !== 'attached' || this.#isUpdating) return;
    const [isEcho, { history }] = [this.#isEcho, this.replica.log.tip];
    [this.#isDue, this.#isUpdating, this.#isEcho] = [false, true, false];
    try {
      this.replica.update(mayHold, isScheduled);
      this.#dropped.handBack(this.replica);
    } catch (thrown) {
      this.#refusal = errorOf(thrown);
      this.report({ name: 'failed', error: this.#refusal });
    }
    this.#isUpdating = false;
    if (!mayHold || !this.replica.heldCount) this.#pacer.cancel();
    else this.#pacer.wait(this.#port.clock, mayHold === 'typing' ? this.#typingMs : undefined);
    if (this.#mayBackUp) this.#backup.review(this.#port.clock);
    if (this.#unwritten.size > 0 && !this.#queue.isHeld) this.#queue.add('upkeep', [[SAVE_MARK, this.#takeWrites()]]);
    this.onUpdated();
    // A subscriber that writes an unshared field would otherwise be called without end.
    if (isEcho && this.#events.length === 0 && this.replica.log.tip.history === history) return;
    this.#isTelling = true;
    this.#port.updated(this.#events.splice(0));
    this.#isTelling = false;
  }

  act(action: () => boolean): boolean {
    this.update();
    if (!this.isAttached || this.#isUpdating) return false;
    try {
      return action();
    } finally {
      this.update();
    }
  }

  async *storedCalls(): AsyncGenerator<StoredCall> {
    await Promise.resolve(); // The caller may be inside an action.
    this.update();
    await this.#queue.drained;
    const calls = this.#calls;
    if (calls === undefined) throw appClosed();
    let read = 0;
    for (const call of calls()) {
      if (call !== undefined) yield call;
      read += bytesOf(call?.[0]);
      if (read >= SLICE_BYTES) read = await new Promise<0>((resume) => nextTurn(() => resume(0)));
      if (this.#calls !== calls) throw appClosed();
    }
  }

  calls(): Iterable<StoredCall | undefined> {
    if (this.#calls === undefined) throw appClosed();
    return this.#calls();
  }

  async pause(): Promise<void> {
    const calls = this.#calls;
    await new Promise<void>((resume) => nextTurn(resume));
    if (calls === undefined || this.#calls !== calls) throw appClosed();
  }

  /** Queues behind the changes so far, so that each goes to the audience under which it was made. */
  configure(change: unknown): Promise<void> {
    this.update();
    this.config = this.newId();
    return new Promise((resolve, reject) =>
      this.#queue.add('upkeep', [[GOSSIP_CONFIG_MARK, change]], (error) => (error ? reject(error) : resolve())),
    );
  }

  expectOpen(): void {
    if (this.#phase === 'closed') throw appClosed();
  }

  async saved(): Promise<void> {
    this.expectOpen();
    await Promise.resolve(); // The caller may be inside an action, or a subscriber of one.
    this.update();
    const refusal = this.#refusal;
    const error = (await this.#drain()) ?? refusal;
    if (error === this.#refusal) this.#refusal = undefined;
    if (error !== undefined) throw error;
  }

  /** Saves what is unsaved, and gives up only if nothing moves for `limits.closeTimeoutMs`. */
  async finish(): Promise<void> {
    const { clock, limits } = this.#port;
    await Promise.resolve();
    this.#isFinishing = true;
    this.update();
    if (this.standby && this.#queue.isHeld) return;
    const drained = (this.standby ? this.#queue.settled : this.#drain()).then(() => true);
    if (this.standby) this.#queue.hold();
    for (let before = -1; this.#phase === 'attached' && before !== this.#queue.progress;) {
      before = this.#queue.progress;
      let cancel = (): void => undefined;
      const isDone = await Promise.race([
        drained,
        new Promise<void>((end) => (cancel = clock.after(limits.closeTimeoutMs, end))),
      ]);
      cancel();
      if (isDone === true) break;
    }
    if (this.standby === undefined) this.close();
  }

  /** The agent has stopped. @returns whether the session has ended with it */
  release(): boolean {
    if (this.standby === undefined) return (this.close(), true);
    this.#calls = undefined;
    this.#queue.hold();
    this.#port = { ...this.#port, updated: this.standby.updated };
    return false;
  }

  close(): void {
    if (this.#phase === 'closed') return;
    [this.#phase, this.#calls] = ['closed', undefined];
    this.#pacer.cancel();
    this.#backup.stop();
    this.replica.detach();
    if (this.#queue.isHeld) this.#queue.open(() => Promise.reject(appClosed()));
  }

  me(): PeerId {
    return this.#bowl?.group?.me() ?? this.#port.our;
  }

  audience(): string {
    return this.#reach.pinsAudience ? this.newId() : this.#port.our + this.config;
  }

  newId(): string {
    const word = (): number => this.#port.random.below(2 ** 32);
    const id = hash(`${word()},${word()},${word()}`);
    if (this.#reach.allowsPass) keepNewest(this.#ownIds.add(id), MAX_OWN_IDS);
    return id;
  }

  now(): number {
    return this.#port.clock.now();
  }

  isOwn(id: string): boolean {
    return this.#ownIds.has(id);
  }

  expectRoom(): void {
    this.#queue.expectRoom();
  }

  releasing(calls: readonly LogCall[]): void {
    this.#backup.sending(calls);
  }

  send(calls: readonly LogCall[], done: (error?: Error) => void): void {
    this.#refusal = undefined;
    this.unsaved += 1;
    this.#pacer.sent(this.now(), this.#form.intervalMs?.(this.isAlone) ?? 0);
    this.#queue.add('change', calls, (error) => {
      this.unsaved -= 1;
      this.#isFailing = error !== undefined;
      done(error);
      if (this.unsaved === 0) this.schedule();
    });
  }

  refuse(event: Parameters<ReplicaPort['refuse']>[0]): void {
    this.#refusal = event.error;
    this.report({ name: 'call-rejected', ...event });
  }

  report(event: AgentEvent, key?: string): void {
    if (key !== undefined) {
      const known = hash(`${event.name} ${key}`);
      if (this.#reported.has(known)) return;
      keepNewest(this.#reported.add(known), MAX_REPORTED);
      this.writeTelling('reported', this.#reported);
    }
    if (this.#events.length < MAX_REPORTED) this.#events.push(event);
    if (!this.#isUpdating) this.schedule();
  }

  noticed(): void {
    const isEcho = this.#isTelling && (this.#isEcho || !this.#isDue);
    this.schedule();
    this.#isEcho = isEcho;
  }

  schedule(): void {
    this.#isEcho = false;
    if (this.#isDue) return;
    this.#isDue = true;
    queueMicrotask(() => this.flush());
  }

  /** Runs a scheduled update now. */
  flush(): void {
    if (this.#isDue) this.update(this.#mayHold, true);
  }

  read(key: string): unknown {
    return this.#bowl?.saved.get(SAVED + key);
  }

  write(key: string, value: unknown): void {
    this.#unwritten.set(SAVED + key, value);
    if (!this.#isUpdating) this.schedule();
  }

  writeTelling(key: string, value: unknown): void {
    if (!this.#reach.allowsPass) this.write(key, value);
  }

  cache(key: string, value: unknown): void {
    // Not at once: the agent may be in the middle of an event.
    Promise.resolve()
      .then(() => this.#poke?.(SAVE_MARK, [[SAVED + key, value]]))
      .catch(() => undefined);
  }

  #writeBackup(calls: readonly LogCall[]): void {
    this.#queue.add('upkeep', [[SAVE_MARK, [[HELD_EDITS_KEY, calls]]]], (error) => {
      if (error === undefined) return;
      this.#isFailing = true;
      this.schedule();
    });
  }

  #refusalOf(calls: readonly LogCall[]): Error | undefined {
    if (this.#calls === undefined) return undefined; // The write fails with a better reason.
    const { usedBytes, maxBytes } = this.#quota;
    const sizes = calls.map(([, data]) => bytesOf(data));
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    if (usedBytes + bytes <= maxBytes) return this.#reach.allowsPass ? this.refusalToWait(sizes) : undefined;
    const message = `The change takes about ${bytes} bytes, and the log has ${Math.max(0, maxBytes - usedBytes)} left. Make a smaller one, or raise limits.maxLogBytes.`;
    return new HearsayError('HEARSAY_TOO_LARGE', { field: 'state', message, value: bytes });
  }

  #takeWrites(): SavedValues {
    const values = Array.from(
      this.#unwritten,
      ([key, value]) => [key, value instanceof Set ? [...value] : value] as const,
    );
    this.#unwritten.clear();
    return values;
  }

  /** Waits for the changes so far, and then for the values that record them as applied. */
  async #drain(): Promise<Error | undefined> {
    const error = await this.#queue.drained;
    this.flush();
    await this.#queue.drained;
    return error;
  }
}
