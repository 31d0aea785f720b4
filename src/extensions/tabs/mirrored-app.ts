/**
 * An app of `tabNode` with `state` or `inPlace`. Its session outlives the node. While another tab has the node, the
 * session takes that tab's steps of the call log, and its own changes wait on top of them, as they do for the disk. A
 * change waits until the log has it: a failed start or write only stops the agent, and the next start goes on.
 */
import { firstValueFrom, merge, mergeMap, Subject, throwError } from 'rxjs';
import type { AgentEvent } from '../../base/agent.ts';
import { systemClock } from '../../base/clock.ts';
import { appClosed, HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { DEFAULT_LIMITS } from '../../base/limits.ts';
import { seededRandom } from '../../base/random.ts';
import type { LayeredObject, LogStep } from '../replicas/layer/layered-object.ts';
import type { Unsaved } from '../../base/unsaved.ts';
import { storeNotLoaded, type Session, type SessionPort } from '../replicas/layer/session.ts';
import type { StateHistory } from '../replicas/layer/state-history.ts';
import { errorOf } from '../../wrapper/effects/event-effects.ts';
import { owners } from '../replicas/object/object-owners.ts';
import type { StateApp } from '../replicas/state/state-types.ts';
import type { GossipNode } from '../../node/api/gossip-node.ts';
import type { AppStatus } from '../status/app-status.ts';
import { LifeCycle } from '../../tabs/life-cycle.ts';
import {
  isAtRest,
  statusBeforeStart,
  type AppNews,
  type AppSpec,
  type Holder,
  type RovingApp,
} from '../../tabs/roving-app.ts';
import { isPassing, startError } from '../../tabs/setback.ts';
import type { LockState, Stash, CoreTabApp, CoreTabStatus } from '../../tabs/tab-types.ts';

interface LogNews extends AppNews {
  /** The used share of the app's log, which paces typing. */
  readonly fill?: number;
  /** `after`: the history that the steps continue. `format` differs if the tabs read the log differently. */
  readonly log?: { readonly format: string; readonly after: string; readonly steps: readonly LogStep[] };
}

export class MirroredApp implements RovingApp {
  readonly key: string;
  readonly facade: CoreTabApp;
  readonly #layered: LayeredObject;
  readonly #holder: Holder;
  readonly #stash: Stash | undefined;
  readonly #name: string;
  readonly #format: string;
  readonly #start: (node: GossipNode) => Promise<unknown>;
  readonly #life: LifeCycle;
  readonly #failures = new Subject<Error>();
  #session: Session | undefined;
  /** The app on this tab's node. */
  #running: StateApp | undefined;
  /** Set until the store has loaded its own storage. An edit before that cannot be shared. */
  #loading: { isEdited: boolean } | undefined;
  /** After a failed write. That stop may need the database, so it must not hold up the node. */
  #isStopping = false;
  #isStarting = false;
  /** The status in the tab that has the node. */
  #told: AppStatus;
  #steps: LogStep[] = [];
  #stopWatching: (() => void) | undefined;

  constructor(spec: AppSpec, layered: LayeredObject, holder: Holder) {
    this.key = spec.key;
    this.#name = spec.name;
    this.#layered = layered;
    this.#holder = holder;
    this.#told = statusBeforeStart(spec, holder);
    this.#stash = holder.stashOf(this.key);
    this.#format = JSON.stringify([layered.form.version, ...layered.form.schemas.keys()]);
    this.#start = (node) => holder.parts.startApp(node, spec);
    this.#life = new LifeCycle(holder, {
      readStatus: () => this.#readStatus(),
      review: () => this.#review(),
      close: () => this.close(),
      release: () => this.#release(),
    });
    const history = layered.form.methods === undefined ? this.#history() : {};
    this.facade = this.#life.facade(Object.assign(history, { saved: () => this.#saved() }));
  }

  get object(): object {
    return this.#layered.object;
  }

  get needsNode(): boolean {
    if (this.#loading !== undefined || this.#life.setback !== undefined) return false;
    return this.#life.phase === 'closing' || this.#session?.isAttached !== true || this.#session.needsLog;
  }

  get isSettled(): boolean {
    const hasStarted = this.#session?.isAttached === true && this.#life.phase === 'open' && !this.#isStarting;
    return hasStarted && !this.isFailing && isAtRest(this.#readStatus());
  }

  get isFailing(): boolean {
    return this.#life.setback !== undefined;
  }

  open(onEnd: () => void): void {
    this.#life.onEnd = onEnd;
    // `inPlace` must catch the calls that come before the node does.
    if (this.#layered.form.methods !== undefined && !owners.has(this.object)) this.#openSession();
    this.#stopWatching = this.#layered.form.early?.subscribe(() => {
      if (this.#loading !== undefined) this.#loading.isEdited = true;
      queueMicrotask(() => this.#review()); // The store may be inside an action.
    });
    this.#whenLoaded(() => this.#life.requestStart());
  }

  /** A store may load late, as after a login. It must neither hold up the node nor miss its start. */
  #whenLoaded(start: () => void): void {
    const { ready } = this.#layered.form;
    if (ready === undefined) return start();
    this.#loading = { isEdited: false };
    const patienceMs = this.#holder.options.limits?.handlerTimeoutMs ?? DEFAULT_LIMITS.handlerTimeoutMs;
    const cancel = systemClock.after(patienceMs, () => this.#life.late(storeNotLoaded()));
    const loaded = (): void => {
      cancel();
      this.#loading = undefined;
      this.#life.status.review();
      if (this.#life.phase === 'open') start();
    };
    ready.then(loaded, (error: unknown) => (cancel(), this.end(errorOf(error))));
  }

  async sync(node: GossipNode, isDropped: () => boolean): Promise<void> {
    if (this.#loading !== undefined) return;
    if (this.#isStopping) return this.#life.phase === 'closing' ? this.end(notSaved()) : undefined;
    try {
      if (this.#life.phase !== 'ended' && this.#running === undefined) await this.#run(node);
    } catch (error) {
      if (!isDropped()) this.failed(startError(error));
    }
    if (this.#life.phase === 'closing' && this.#running !== undefined) await this.#closeRunning(this.#running);
  }

  failed(error: Error): void {
    this.#life.failed(error);
    if (this.#life.phase === 'open') this.#failures.next(error);
  }

  tick(lock: LockState): boolean {
    const isDue = this.#life.tick(lock, this.#running === undefined && !this.#isStarting && !this.#isStopping);
    if (this.#isStopping && this.#life.setback?.needsReload === true) this.#failures.next(this.#life.setback.error);
    return isDue;
  }

  expectStop(): void {
    this.#life.isStopExpected = true;
  }

  follow({ fill, key, status, log }: LogNews): void {
    const session = this.#session;
    if (key !== this.key || session?.isAttached !== true) return;
    this.#told = status ?? this.#told;
    if (this.#session !== undefined && fill !== undefined) this.#session.toldFill = fill;
    this.#life.status.review();
    if (log?.format !== this.#format) return;
    if (log.steps[0]?.[0] === 'rebuilt') return session.replica.rebuilt?.(log.steps[0][1]);
    // This tab has missed steps. Its own start replays the log.
    if (log.steps[0]![0] !== 'rewind' && log.after !== session.replica.log.staged.history) return this.#holder.need();
    for (const step of log.steps) {
      if (step[0] === 'rewind') session.replica.rewind(step[1]);
      else if (step[0] === 'append') session.replica.append(step[1], step[2], step[3]);
      else session.settle();
    }
  }

  close(): Promise<void> {
    return this.#life.close(() => {
      this.#session?.update();
      return this.#running !== undefined || this.#isStarting || this.#waitingCount > 0;
    });
  }

  protect(): void {
    if (this.#isAtRisk) this.#session?.update();
    this.#review();
  }

  end(error?: Error): void {
    this.#life.end(error);
  }

  #release(): void {
    const session = this.#session;
    this.#stopWatching?.();
    if (session === undefined && this.#layered.session === undefined) this.#layered.onStep = undefined;
    if (session !== undefined) {
      session.standby = this.#layered.onStep = this.#layered.resumable = undefined;
      this.#layered.release(session);
    }
  }

  /** Undo is this tab's own. Only the tab with the node can read the log. */
  #history(): StateHistory {
    const own = (): StateHistory | undefined => this.#session?.replica.history;
    const withLog = async <T>(read: (history: StateHistory) => Promise<T>): Promise<T> => {
      if (this.#loading !== undefined) await this.facade.ready;
      if (this.#life.phase === 'ended') throw appClosed();
      return this.#holder.use(() => (this.#running === undefined ? Promise.reject(appClosed()) : read(own()!)));
    };
    return {
      undo: () => own()?.undo() ?? false,
      redo: () => own()?.redo() ?? false,
      get canUndo() {
        return own()?.canUndo ?? false;
      },
      get canRedo() {
        return own()?.canRedo ?? false;
      },
      history: (options) => withLog((log) => log.history(options)),
      stateBefore: (id) => withLog((log) => log.stateBefore(id)),
      revert: (id) => withLog((log) => log.revert(id)),
    };
  }

  async #run(node: GossipNode): Promise<void> {
    [this.#isStarting, this.#life.isStopExpected] = [true, false];
    if (this.#layered.form.methods !== undefined && this.#session === undefined) this.#openSession();
    this.#layered.resumable = this.#session;
    this.#disownTaken();
    const inherited = this.#stash!.read();
    const taken = (): void => {
      // They stay stashed, now as this page's own.
      if (inherited.calls.length + inherited.edits.length > 0) this.#stashUnsaved();
      inherited.taken();
    };
    this.#layered.inherited = { ...inherited, taken };
    if (this.#layered.session === this.#session) this.#layered.onStep = (step) => this.#tell(step);
    const app = (await this.#start(node).finally(() => (this.#isStarting = false))) as StateApp;
    this.#running = app;
    this.#stopWatching?.();
    this.#stopWatching = undefined;
    this.#keep(this.#layered.session!);
    app.events$.subscribe((event) => this.#emit(event));
    app.status$.subscribe((status) => this.#tellStatus(status));
    app.changed$.subscribe({ next: () => this.#updated(), complete: () => this.#stopped() });
    this.#updated();
    this.#life.started();
  }

  /** Changes that cannot be saved stay stashed for the next start. */
  async #closeRunning(app: StateApp): Promise<void> {
    const session = this.#session!;
    this.#life.isStopExpected = true;
    await session.finish();
    if (session.isStalled) {
      this.#stashUnsaved();
      this.end(notSaved());
    } else session.leaveStandby();
    await this.#life.endWith(app);
  }

  /** Stops the agent, so that no later change overtakes the one that failed. @returns whether to keep the change */
  #stall(error: Error): boolean {
    if (!isPassing(error)) return false;
    const app = this.#running;
    if (app === undefined || this.#life.isStopExpected) return true;
    const stopped = (): void => void (this.#isStopping = false);
    this.#life.isStopExpected = this.#isStopping = true;
    app.close().then(stopped, stopped);
    this.failed(error);
    return true;
  }

  get #isAtRisk(): boolean {
    return this.#holder.mayEnd || this.#life.setback !== undefined || this.#stash?.isEmpty === false;
  }

  #emit(event: AgentEvent): void {
    this.#life.events.emit(event);
    // A failure to close is on `events$`.
    if (event.name === 'reset') this.close().catch(() => undefined);
  }

  #updated(): void {
    this.#review();
    this.#life.changed.next();
  }

  #review(): void {
    if (this.#life.phase === 'ended') return;
    if (this.#running !== undefined && this.#session!.unsaved === 0 && !this.#life.isStopExpected)
      this.#life.setback = undefined;
    if (this.#holder.mayEnd && this.#session?.replica.heldCount) this.#session.update();
    if (this.#isAtRisk) this.#stashUnsaved();
    this.#life.status.review();
  }

  #stashUnsaved(): void {
    this.#disownTaken();
    this.#stash?.put(this.#unsaved);
  }

  #disownTaken(): void {
    const taken = this.#stash?.taken();
    for (const edit of taken?.edits ?? []) this.#layered.form.early!.disown(edit);
    if (taken !== undefined) this.#session?.disown(taken.calls);
  }

  #stopped(): void {
    this.#running = undefined;
    const unconfirmed = Math.max(0, this.#told.unconfirmed - this.#waitingCount);
    this.#tellStatus({ ...this.#told, connection: 'connecting', online: [], unconfirmed });
    this.#life.stopped();
  }

  #openSession(): void {
    const random = seededRandom(crypto.getRandomValues(new Uint32Array(4)).join());
    // The node replaces all of these when it starts the app.
    const port: SessionPort = { our: '' as PeerId, clock: systemClock, random, limits: DEFAULT_LIMITS, updated() {} };
    this.#keep(this.#layered.open(this.#name, port));
  }

  #keep(session: Session): void {
    this.#session = session;
    // The tab with the node may have built on them.
    session.hasUnconfirmed = () => this.#holder.isHolding && this.#readStatus().unconfirmed > 0;
    session.isAlone = () => ((this.#running && session.watchers?.status) ?? this.#told).online.length === 0;
    session.standby = {
      updated: (events) => {
        for (const event of events) this.#emit(event);
        this.#updated();
        if (session.needsLog && this.needsNode) this.#holder.need();
      },
      keeps: (error) => this.#stall(error),
    };
  }

  #tell(step: LogStep): void {
    if (step[0] === 'rebuilt')
      return this.#holder.post({ key: this.key, log: { format: this.#format, after: '', steps: [step] } });
    if (step[0] === 'rewind') this.#steps = [];
    this.#steps.push(step);
    if (step[0] !== 'settle') return;
    const after = this.#layered.session!.replica.log.ordered.history;
    this.#holder.post({ key: this.key, log: { format: this.#format, after, steps: this.#steps.splice(0) } });
  }

  #tellStatus(status: AppStatus): void {
    this.#told = status;
    this.#life.status.review();
    const fill = this.#session?.fill ?? 0;
    if (this.#session !== undefined) this.#session.toldFill = fill;
    this.#holder.post({ key: this.key, status, fill });
  }

  #readStatus(): CoreTabStatus {
    const setback = this.#life.setback?.status;
    // The session reports `outdated` once, and outlives the running app.
    const outdated = this.#life.events.status.isOutdated && { isOutdated: true as const };
    if (this.#running !== undefined) return { ...this.#running.status, ...outdated, ...setback };
    const waiting = this.#loading?.isEdited === true ? 1 : this.#waitingCount;
    return { ...this.#told, unconfirmed: this.#told.unconfirmed + waiting, ...this.#life.events.status, ...setback };
  }

  /** A store's edits before the start count as one change. */
  get #waitingCount(): number {
    if (this.#life.phase === 'ended') return 0;
    if (this.#session?.isAttached === true) return this.#session.unsaved + (this.#session.replica.heldCount ?? 0);
    const { edits, calls } = this.#unsaved;
    return edits.length + calls.length;
  }

  get #unsaved(): Unsaved {
    const { form, session } = this.#layered;
    const edit = session?.isAttached === true ? undefined : form.early?.edit();
    const calls = (this.#session ?? (this.#isStarting ? session : undefined))?.unwritten ?? [];
    return { edits: edit === undefined ? [] : [edit], calls };
  }

  async #saved(): Promise<void> {
    await Promise.resolve(); // The caller may be inside an action.
    if (this.#loading !== undefined) await this.facade.ready;
    this.#session?.update();
    const failure$ = this.#failures.pipe(mergeMap((error) => throwError(() => error)));
    await firstValueFrom(merge(failure$, this.#write()));
  }

  async #write(): Promise<void> {
    const isWaiting = this.#life.setback !== undefined || (this.#running === undefined && this.needsNode);
    if (this.#life.phase !== 'ended' && isWaiting) await this.#holder.use(() => undefined);
    if (this.#life.phase === 'ended' || this.#session === undefined) throw appClosed();
    await this.#session.saved();
  }
}

function notSaved(): HearsayError {
  const message = 'The last changes could not be saved. The next start of the app saves them.';
  return new HearsayError('HEARSAY_STORE_FAILED', { field: 'app', message });
}
