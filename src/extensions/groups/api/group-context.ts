/** The shared context of a group handle's parts: access to the core, and the state that it last reported. */
import {
  BehaviorSubject,
  concat,
  defer,
  endWith,
  filter,
  firstValueFrom,
  from,
  ignoreElements,
  merge,
  Subject,
  type Observable,
} from 'rxjs';
import { assert, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { closedError, refusalOf } from '../core/refusals.ts';
import type { GroupEvent, Keeper, Person } from '../group-types.ts';
import { PeopleList } from '../presence/people-list.ts';
import { protocolOf, type GroupProtocol } from '../protocol-versions.ts';
import { CHANGE_REFUSALS } from '../roles/role-change-signer.ts';
import { after } from './after.ts';
import { AppReplicaRegistry } from './app-replica-registry.ts';
import { companionOfApp, type Companion, type HandlePort } from './group-handle-ports.ts';
import { MemberAndSyncState } from './member-and-sync-state.ts';

/** The most events that are buffered for an app that has not subscribed to `events$` (our choice). */
const MAX_BUFFERED_EVENTS = 16;
/** How long a write waits for this device's admission, in ms: as long as a newcomer waits for the history. */
const ADMISSION_MS = 5_000;

/** Commands wait while the shell is being replaced (`switching`), and writes until this device is a member. */
type Stage = 'switching' | 'joining' | 'ready';

export class GroupContext {
  readonly name: string;
  readonly port: HandlePort;
  /** Unset until the handle follows its first shell. */
  shellIfAny: GroupShell | undefined;
  /** When the group was opened or last upgraded on this device. */
  openedMs = 0;
  /** Set by `close`. */
  closing: Promise<void> | undefined;
  /** Set by `leave`, until it fails. */
  leaving: Promise<void> | undefined;
  isClosed = false;
  /** Completes when the group closes. */
  readonly stage$: BehaviorSubject<Stage> = new BehaviorSubject<Stage>('ready');
  /** The updates of whichever shell the handle follows. */
  readonly updates$: Subject<GroupUpdate> = new Subject<GroupUpdate>();
  readonly reported: MemberAndSyncState;
  readonly replicas: AppReplicaRegistry = new AppReplicaRegistry((run) => this.command(run));
  /** The open documents and files that must finish before the group closes, by name. */
  readonly companions: Map<string, Companion> = new Map<string, Companion>();

  readonly peopleList: PeopleList = new PeopleList();
  readonly people$: Observable<readonly Person[]> = this.peopleList.people$.asObservable();
  /** The member devices that are online. */
  readonly online$: Observable<ReadonlySet<PeerId>> = this.peopleList.online$.asObservable();
  /** The keepers, whose `hasAll` leaves held edits aside. */
  readonly keeperList$: BehaviorSubject<readonly Keeper[]> = new BehaviorSubject<readonly Keeper[]>([]);
  readonly #keepers = new BehaviorSubject<readonly Keeper[]>([]);
  readonly keepers$: Observable<readonly Keeper[]> = this.#keepers.asObservable();
  readonly #events = new Subject<GroupEvent>();
  /** Events that came while `events$` had no subscriber. The next subscriber gets them. */
  readonly #bufferedEvents: GroupEvent[] = [];
  readonly events$: Observable<GroupEvent> = defer(() => concat(from(this.#bufferedEvents.splice(0)), this.#events));

  constructor(name: string, port: HandlePort) {
    this.name = name;
    this.port = port;
    this.reported = new MemberAndSyncState(port.our);
    this.keeperList$.subscribe({ next: () => this.reviewKeepers(), complete: () => this.#keepers.complete() });
  }

  /** An upgrade or a merge of groups replaces it. */
  get shell(): GroupShell {
    assert(this.shellIfAny !== undefined, 'a handle is used only once it follows a shell');
    return this.shellIfAny;
  }

  get protocol(): GroupProtocol {
    return protocolOf(this.shell);
  }

  get people(): readonly Person[] {
    return this.peopleList.people$.value;
  }

  get keepers(): readonly Keeper[] {
    return this.#keepers.value;
  }

  /** Call it when held edits may have begun or ended. No keeper has those. */
  reviewKeepers(): void {
    const hasHeldEdits = [...this.companions.values()].some(({ held }) => held?.hasUnlogged);
    const keepers = this.keeperList$.value.map((keeper) => ({ ...keeper, hasAll: keeper.hasAll && !hasHeldEdits }));
    if (JSON.stringify(keepers) !== JSON.stringify(this.keepers)) this.#keepers.next(keepers);
  }

  /** Has the apps write their held edits to the log. Call it before a step that covers only what the log has. */
  async logHeldEdits(): Promise<void> {
    for (const { held } of [...this.companions.values()]) if (held?.hasUnlogged === true) await held.logNow();
  }

  /** The apps that do not run, and that have crashed with held edits. Only their next run can write those. */
  async stoppedAppsWithEdits(): Promise<readonly string[]> {
    const names = (await this.shellIfAny?.appsWithHeldEdits()) ?? [];
    return names.filter((name) => !this.companions.has(companionOfApp(name)));
  }

  /** Whether this device's user has the role `reader`, and so may not write to the group. */
  get isReader(): boolean {
    return this.shell.members.roles?.roleOf(this.port.our) === 'reader';
  }

  /** Whether a write has to wait for {@link admitted}. */
  get isJoining(): boolean {
    return this.stage$.value !== 'ready' || !this.reported.isKnown;
  }

  /** Whether the group is closed, or is being closed or left. */
  get isEnding(): boolean {
    return this.isClosed || this.closing !== undefined || this.leaving !== undefined;
  }

  /**
   * Runs `run` on the group's core as one event, and resolves once its changes are on disk.
   * @param isBatched lets the command share its event with others
   */
  async command(run: (core: GroupCore) => void, isBatched?: boolean): Promise<void> {
    if (this.stage$.value === 'switching') await this.#reached('joining', 'ready');
    try {
      await this.shell.command(run, isBatched);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      if (error.code === 'HEARSAY_REFUSED') throw this.refusal(String(error.value));
      throw error.code === 'HEARSAY_CLOSED' && this.closing !== undefined ? closedError(this.name, error) : error;
    }
  }

  /** The error for a reason of refusal, in the words of the group's protocol version. */
  refusal(reason: string): HearsayError {
    return refusalOf(reason, this.name, { ...CHANGE_REFUSALS, ...this.protocol.roles?.REFUSALS });
  }

  /** Emits an event on the app's `events$`, or buffers it while that stream has no subscriber. */
  warn(event: GroupEvent): void {
    if (this.#events.observed) this.#events.next(event);
    else if (this.#bufferedEvents.push(event) > MAX_BUFFERED_EVENTS) this.#bufferedEvents.shift();
  }

  /** Emits after this time, or when the group closes, so that the timer cannot keep the process running. */
  after(delayMs: number): Observable<void> {
    return merge(after(this.port.clock, delayMs), this.stage$.pipe(ignoreElements(), endWith(undefined)));
  }

  /** Resolves once this device has learned of its admission from an online member. Rejects after a timeout. */
  async admitted(): Promise<void> {
    const { reported } = this;
    await this.#reached('ready');
    if (reported.isKnown) return;
    await firstValueFrom(merge(this.people$.pipe(filter(() => reported.isKnown)), this.after(ADMISSION_MS)));
    if (reported.isKnown) return;
    const { members, our } = this.shell;
    throw refusalOf(members.uncounted.includes(our) ? 'not-a-member' : 'not-yet', this.name);
  }

  /** Commands wait until the handle follows a shell, and writes until it has joined, or both until {@link release}. */
  hold(): void {
    this.stage$.next('switching');
  }

  release(): void {
    this.stage$.next('ready');
  }

  /** Has the open documents and files save their changes. @returns `undefined` if none are open */
  finish(): Promise<unknown> | undefined {
    if (this.companions.size === 0) return undefined;
    return Promise.all([...this.companions.values()].map((companion) => companion.finish()));
  }

  /** Resolves in one of these stages, or when the group closes. */
  async #reached(...stages: readonly Stage[]): Promise<void> {
    if (!stages.includes(this.stage$.value))
      await firstValueFrom(this.stage$.pipe(filter((stage) => stages.includes(stage))), { defaultValue: undefined });
  }

  protected completeStreams(): void {
    const { people$, online$ } = this.peopleList;
    for (const stream of [this.#events, people$, this.keeperList$, online$, this.reported.sync$, this.stage$])
      stream.complete();
  }
}
