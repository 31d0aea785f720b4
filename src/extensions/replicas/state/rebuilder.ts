/**
 * Rebuilds a store's tree from the stored log, after changes of an earlier version. One rebuild runs at a time, so
 * those that arrive meanwhile share the next. Checkpoints thus hold the current version's tree, and nothing else.
 */
import type { AgentEvent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import { link, pathTo } from '../layer/change-log.ts';
import type { ReplicaPort } from '../layer/replica.ts';
import { atOnce, inSlices, type Work } from '../layer/slices.ts';
import { textOf } from '../layer/values.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';
import { decodeState, encodeState } from '../object/snapshot-codec.ts';
import { CHANGE_FORMAT, versionOf } from './changes.ts';
import { InTwoLists } from './graft.ts';
import { collisionIn } from './id-collisions.ts';
import type { LastSession } from './outside-edits.ts';
import { overriddenWrites, type OverriddenWrite } from './overridden-writes.ts';
import type { SharedStore } from './shared-store.ts';
import { hasSameResult, resultsOf, sampleOf, type StepSample } from './step-samples.ts';
import { encodeTree } from './tree-codec.ts';
import { withRefusals, type Problem, type StateChange } from './tree-follower.ts';
import type { Tree } from './tree.ts';
import {
  changeReader,
  costOf,
  MAX_LEFT_OUT,
  VersionReplay,
  type Fault,
  type LoggedChange,
  type Visitor,
} from './version-replay.ts';
import type { Rebuilt, VersionedLog } from './versioned-log.ts';

/** The cost of the changes in {@link Rebuilt.tail} (our choice: about a hundred). */
const MAX_TAIL_BYTES = 65_536;
/** Each rebuild meets all problems of the log again, and the session remembers only so many as reported. */
const MAX_PROBLEMS = 256;
/** Tells a saved rebuild from one of 0.6, which has no samples. */
const CACHE_FORMAT = '2 ';

interface Parts {
  readonly log: VersionedLog;
  readonly store: SharedStore;
  readonly port: ReplicaPort;
  readonly report: (change: StateChange, problem: Problem) => void;
}

interface Reading {
  readonly changes: readonly LoggedChange[];
  /** The history after each change. */
  readonly histories: readonly string[];
}

interface Outcome {
  readonly rebuilt: Rebuilt;
  readonly faults: readonly Fault[];
  readonly changes: readonly LoggedChange[];
  readonly samples: readonly StepSample[];
  readonly problems: readonly (readonly [LoggedChange, readonly Problem[]])[];
  readonly overridden: readonly OverriddenWrite[];
  /** The event for the first step that drops an item over its id. */
  readonly collision: AgentEvent | undefined;
}

export class Rebuilder {
  /** Set while no good state exists in this version's form. The store then keeps its own copy, and takes no edits. */
  failure: Error | undefined;
  /** Whether a step gives another result than in the last run, although its text is the same. */
  isCorrected = false;
  readonly #parts: Parts;
  #running: Promise<void> | undefined;
  #unsaved: Pick<Outcome, 'rebuilt' | 'samples'> | undefined;
  #hasRestored = false;
  #hasCollision = false;
  /** The changes whose faults the last rebuild had, and so has reported. */
  #faulty = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Settles the log before the app starts.
   * @param hasOwnCopy whether the store's data are better than those of a migration that fails on most of the log
   * @throws MigrationFailed if a new step puts one record into two lists
   */
  start(hasOwnCopy: boolean): void {
    const { log, port, store } = this.#parts;
    const { current, fingerprint } = store.versions;
    const hasStarted = current === 0 || port.read('started') === fingerprint;
    const outcome = log.needsRebuild ? atOnce(this.#rebuild()) : undefined;
    // Once the steps have run here, a friend's change must not stop the app. It is left out, as for any other fault.
    const copying = outcome?.faults.find(({ error }) => error.cause instanceof InTwoLists);
    if (copying !== undefined && !hasStarted) throw copying.error;
    if (outcome !== undefined) this.#take(outcome, hasOwnCopy);
    if (!hasStarted) port.write('started', fingerprint);
  }

  /** Goes on from an earlier run's rebuild, if it was whole and the steps still give its results. Acts only once. */
  restore(): void {
    if (this.#hasRestored) return;
    this.#hasRestored = true;
    const { log, port, store } = this.#parts;
    const [format = '', bytes, samples] = (port.read('rebuilt') ?? []) as [
      string | undefined,
      Uint8Array,
      StepSample[],
    ];
    if (format !== CACHE_FORMAT + store.format) return;
    this.isCorrected = !samples.every((sample) => hasSameResult(store.versions, sample));
    const rebuilt = decodeState(bytes) as Rebuilt;
    if (!this.isCorrected && !rebuilt.isPartial) log.resumeFrom(rebuilt);
  }

  /** Begins a rebuild that is due. In a tab without the node, the tab that has it does so. */
  update(): void {
    const { log, port, store } = this.#parts;
    if (!port.hasLog) return;
    if (this.#unsaved !== undefined) {
      const { rebuilt, samples } = this.#unsaved;
      port.cache('rebuilt', [CACHE_FORMAT + store.format, encodeState(rebuilt), samples]);
    }
    this.#unsaved = undefined;
    if (log.needsRebuild && !log.isRebuilding) this.#running = this.#run();
  }

  /** Resolves when a rebuild has had the changes so far. */
  async done(): Promise<void> {
    await this.#running;
    this.update();
    await this.#running;
  }

  /** The whole log, read at once. */
  replay(): VersionReplay {
    return new VersionReplay(this.#parts.store.versions, atOnce(this.#read()).changes);
  }

  /** Call it before the first `update`. @param history where that session left off, if the log still passes there */
  lastSession(history = ''): LastSession {
    const { port, store } = this.#parts;
    const { changes, histories } = atOnce(this.#read());
    const lengths = new Set([histories.indexOf(history) + 1 || changes.length, changes.length]);
    const [format = '', bytes] = (port.read('rebuilt') ?? []) as [string?, Uint8Array?];
    return {
      replays: Array.from(lengths, (length) => new VersionReplay(store.versions, changes.slice(0, length))),
      rebuilt: bytes !== undefined && isReadable(format) ? (decodeState(bytes) as Rebuilt) : undefined,
    };
  }

  async #run(): Promise<void> {
    const { log, port } = this.#parts;
    log.isRebuilding = true;
    try {
      this.#take(await inSlices(this.#rebuild(), port), this.failure !== undefined);
    } catch (thrown) {
      // If the agent has stopped, the replay of the next one asks again.
      const hasStopped = thrown instanceof HearsayError && thrown.code === 'HEARSAY_CLOSED';
      log.hasFailed = !hasStopped;
      if (!hasStopped) port.report({ name: 'failed', error: errorOf(thrown) });
    }
    log.isRebuilding = false;
    port.schedule();
  }

  /** Call it in the task that moves the log, so that the app gets the events with the state that they describe. */
  #report({ problems, overridden, collision, faults }: Outcome): void {
    const { port, report } = this.#parts;
    for (const [change, own] of problems) for (const problem of own) report(change, problem);
    for (const { address, path, value } of overridden)
      port.report({ name: 'call-rejected', reason: 'overridden', path, value }, `${address} ${textOf(value)}`);
    if (collision !== undefined && !this.#hasCollision) port.report(collision);
    this.#hasCollision = collision !== undefined;
    for (const { error, change } of faults.filter((fault) => !this.#faulty.has(fault.change.id))) {
      const peer = change.context.by && { peer: change.context.by };
      port.report({ name: 'migration-failed', ...peer, error, value: change.id });
    }
    this.#faulty = new Set(faults.map(({ change }) => change.id));
  }

  #take(outcome: Outcome, hasOwnCopy: boolean): void {
    const { log, port } = this.#parts;
    const { rebuilt, faults, changes, samples } = outcome;
    this.#report(outcome);
    const lacksMost = faults.length > MAX_LEFT_OUT || faults.some(({ change }) => change.position === 0);
    this.failure = hasOwnCopy && lacksMost ? faults[0]?.error : undefined;
    if (this.failure !== undefined) return;
    const end = log.resumeFrom(rebuilt);
    // Late changes may arrive faster than rebuilds end, and the store must move all the same.
    if (log.settled.history !== log.ordered.history) log.settleAt(end, changes);
    this.#unsaved = { rebuilt, samples };
    port.tellTabs(rebuilt);
  }

  *#rebuild(): Work<Outcome> {
    const { log, store } = this.#parts;
    const { current } = store.versions;
    log.needsRebuild = false;
    log.hasFailed = false;
    const { changes, histories } = yield* this.#read();
    const length = snapshotLength(changes, current);
    const met: (readonly [LoggedChange, readonly Problem[]])[] = [];
    const visit: Visitor = (change, problems) => void (problems.length > 0 && met.push([change, problems]));
    const whole = new VersionReplay(store.versions, changes.slice(0, length));
    const samples: StepSample[] = [];
    let collision: AgentEvent | undefined;
    const result = (from: number, given: Tree, value: unknown): void => {
      samples.push(sampleOf(from, given, value));
      collision ??= collisionIn(store.versions, from, given, value);
    };
    const { replay, tree, faults } = yield* whole.lastGood(current, visit, { result });
    const isFaulty = faults.length > 0;
    // A change that builds on one that is left out is not lost.
    yield* replay.apply(tree, current, isFaulty ? undefined : visit);
    met.sort(([a], [b]) => a.position - b.position);
    const overridden: OverriddenWrite[] = [];
    for (let version = 1; version <= current && !isFaulty; version += 1)
      for (const write of yield* overriddenWrites(replay, version)) overridden.push(write);
    const refusals = met.reduce<Rebuilt['snapshot']['refusals']>((all, one) => withRefusals(all, ...one), []);
    const snapshot = { tree: encodeTree(tree), refusals, count: changes[length - 1]?.context.count ?? 0 };
    const isPartial = isFaulty || collision !== undefined;
    const history = histories[length - 1] ?? '';
    const rebuilt = { history, snapshot, tail: changes.slice(length), isPartial, results: resultsOf(samples) };
    return { rebuilt, faults, changes, samples, problems: met.slice(-MAX_PROBLEMS), overridden, collision };
  }

  *#read(): Work<Reading> {
    const { log, port } = this.#parts;
    const read = changeReader();
    const changes: LoggedChange[] = [];
    const histories: string[] = [];
    const add = (change: LoggedChange): void => {
      changes.push(change);
      histories.push(link({ history: histories.at(-1) ?? '' }, change).history);
    };
    for (const call of port.calls()) {
      const change = call && read(call);
      if (change !== undefined) add(change);
      yield costOf(change);
    }
    // The rest of a burst has arrived during the reading.
    const { from, rest } = pathTo(log.ordered, (history) => history === histories.at(-1));
    for (const { change } of from.history === histories.at(-1) ? rest : [])
      if (change?.context !== undefined)
        add({ ...change, context: change.context, position: changes.length, version: versionOf(change.text) });
    return { changes, histories };
  }
}

/** Whether this release can read a saved rebuild, whatever steps and schemas have made it. */
function isReadable(format: string): boolean {
  return format.startsWith(CACHE_FORMAT) && format.endsWith(` ${CHANGE_FORMAT}`);
}

/** The number of changes before the tail, which has none of an earlier version. */
function snapshotLength(changes: readonly LoggedChange[], version: number): number {
  let cost = 0;
  const last = changes.findLastIndex((change) => {
    cost += costOf(change);
    return change.version < version || cost > MAX_TAIL_BYTES;
  });
  return last + 1;
}
