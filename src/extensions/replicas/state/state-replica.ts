/**
 * Keeps a store equal to its change log. These invariants hold between calls, once the store is attached:
 *
 * 1. The store holds the tree at `#shown`, then `#unshared`, then the edits that are not captured yet.
 * 2. The tree mirrors the store without those edits, so a diff finds only them, and names what their author saw.
 * 3. Only `#leave` suspends 2. `#baseline` then holds the mirrored value, until `#capture` has brought the tree back.
 */
import type { AgentEvent } from '../../../base/agent.ts';
import { assert, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { link, ORIGIN, type Entry } from '../layer/change-log.ts';
import { publicError, type MayHold, type Replica, type ReplicaPort } from '../layer/replica.ts';
import type { Edit, LogCall } from '../../../base/unsaved.ts';
import { atOnce } from '../layer/slices.ts';
import type { GoneTarget, StateHistory } from '../layer/state-history.ts';
import { decode, Invalid, need, parse, sizeOf, textOf } from '../layer/values.ts';
import type { CallContext } from '../object/layer.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';
import { outlineOf } from './adoption.ts';
import { Author } from './author.ts';
import { currentComposition } from './carets.ts';
import { joinPart } from './change-parts.ts';
import { CHANGE_FORMAT, versionOf, withDigests, type StatePart } from './changes.ts';
import { isSame } from './comparison.ts';
import { changedBy, counterStartsOf, diff, groundworkOf, type DiffOptions } from './diff.ts';
import { Drafts } from './drafts.ts';
import { EarlierVersion } from './earlier-version.ts';
import { IdAliases } from './id-aliases.ts';
import { Reversal, type Inverse } from './inverse.ts';
import { LocalTree } from './local-tree.ts';
import { historyOf, inversesOf, stateBefore, type Inverted } from './log-reader.ts';
import { LostCreations } from './lost-creations.ts';
import { expectUnambiguous, namesakesIn } from './namesakes.ts';
import { present, shallowCopy } from './present.ts';
import { Rebuilder } from './rebuilder.ts';
import type { SharedStore } from './shared-store.ts';
import { StateStart, type Progress } from './state-start.ts';
import { TreeFollower, type Problem, type Refusal, type StateChange, type TreeSnapshot } from './tree-follower.ts';
import { valueOf } from './tree-node.ts';
import { MAX_CHANGE_WORK, type Step, type Tree } from './tree.ts';
import { UndoStack, type Direction } from './undo-stack.ts';
import { VersionedLog, type Rebuilt } from './versioned-log.ts';

/** The edits of a newer version's pages that wait for its return after a rollback (our choice). */
const MAX_NEWER_EDITS = 32;
const HIDDEN_DATA = 'An edit could overwrite data that only a newer version shows. Update the app first.';
const CROWDED_OUT = 'Too many large changes were made at the same time. Make this one again.';
const RESET =
  'The store was reset to its initial state, so the app has closed, and friends keep their data. At a logout, close the app first. To clear the data for everybody, write new empty values, such as `{ cards: [] }`.';
const DUPLICATE_ID = 'Two items have one id. Unless it names one thing, make ids at random.';

/** It has no tree where only a rebuild can make one. */
interface Snapshot extends Partial<TreeSnapshot> {
  /** Whether the log has a change of a newer version. */
  readonly hasNewer?: true;
  /** Whether its first change is one. */
  readonly beganNewer?: true;
  /** Whether a migration has failed, which the next start tries again. */
  readonly isPartial?: true;
  /** With migrations: as {@link Rebuilt.results}. */
  readonly results?: string;
  readonly history: string;
  readonly count: number;
  readonly waiting: readonly (readonly [string, readonly string[]])[];
  /** The session that saved it, under the same schemas. */
  readonly session: string;
}

export class StateReplica implements Replica<Snapshot> {
  readonly log: VersionedLog;
  readonly history: StateHistory;
  hasGap = false;
  readonly #store: SharedStore;
  readonly #port: ReplicaPort;
  readonly #follower: TreeFollower;
  readonly #local: LocalTree;
  readonly #drafts: Drafts;
  readonly #rebuilder: Rebuilder;
  readonly #session: string;
  readonly #author: Author;
  readonly #undos = new UndoStack();
  readonly #aliases = new Map<string, string>();
  readonly #lost: LostCreations;
  readonly #accepted = new Set<string>();
  /** Until `attach`. */
  #start: StateStart | undefined;
  #ids = new IdAliases();
  #waiting = new Map<string, string[]>();
  #shown: Entry<StateChange> = ORIGIN;
  /** The steps by which the store differed from the value that `set` gave it. */
  #unshared: readonly Step[] = [];
  #baseline: unknown;
  /** Whether the store must be set even if the log has not changed. */
  #isStale = true;
  /** `set` runs at each start, since it may fill in a copy that equals the log. */
  #isFirstShow = true;
  #hasNewer = false;
  /** The store then shows its defaults in place of the shared records, which may have the same ids. */
  #beganNewer = false;
  #isOutdated = false;
  #hasToldReset = false;
  #newerEdits: readonly Edit[] = [];
  /** Whether the store has notified since the last capture. */
  #isEdited = false;
  /** A copy of the store for the events of one update. */
  #previous: unknown;
  #recorded: { readonly history: string; readonly refusals: readonly Refusal[] } | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(store: SharedStore, port: ReplicaPort) {
    const { schemas, versions } = store;
    const log = new VersionedLog(versions.current);
    const report = (change: StateChange, problem: Problem): void => this.#report(change, problem);
    this.log = log;
    [this.#store, this.#port, this.#session] = [store, port, port.newId()];
    this.#author = new Author(this.#session, () => port.hasUnconfirmed());
    this.#start = new StateStart(store, port, log);
    this.#follower = new TreeFollower(versions, report);
    this.#rebuilder = new Rebuilder({ log, store, port, report });
    this.#local = new LocalTree(this.#follower, store, port);
    this.#drafts = new Drafts({
      log,
      local: this.#local,
      schemas,
      counters: store.counters,
      version: versions.current,
      port,
      refuse: (error) => this.#refuse(error),
    });
    this.#lost = new LostCreations({
      log,
      port,
      versions,
      logged: () => this.#rebuilder.replay().changes,
      handBack: ({ note: { address, path, value } }) => {
        const node = this.#follower.tree.nodes.get(address);
        if (node !== undefined && isSame(node, value)) return;
        port.report({ name: 'call-rejected', reason: 'superseded', path, value, previous: this.#copyOfStore() });
      },
    });
    const undos = this.#undos;
    this.history = {
      undo: () => port.act(() => this.#step('undo')),
      redo: () => port.act(() => this.#step('redo')),
      get canUndo() {
        return undos.has('undo');
      },
      get canRedo() {
        return undos.has('redo');
      },
      history: (options) => historyOf(port, store, options),
      stateBefore: (id) => stateBefore(port, store, id),
      revert: (id) => this.#revert(id),
    };
  }

  get heldCount(): number {
    return this.#drafts.count;
  }

  heldCalls(): readonly LogCall[] {
    return this.#drafts.asOne(this.#follower.tree);
  }

  copy(): unknown {
    return this.#store.copy();
  }

  adopt(): readonly LogCall[] {
    return this.#starting.adopt();
  }

  append(_mark: string, data: unknown, context: CallContext): void {
    const text = joinPart(this.#waiting, data as StatePart, context.by, (id, by) => this.#dropped(id, by, context));
    const isFirst = this.log.staged.history === ORIGIN.history;
    if (text !== undefined) this.log.append({ id: (data as StatePart).id, text, context });
    this.#hasNewer ||= text !== undefined && versionOf(text) > this.#store.versions.current;
    this.#beganNewer ||= isFirst && this.#hasNewer;
    this.#start?.staged();
  }

  rewind(snapshot?: Snapshot): void {
    this.#waiting = new Map(snapshot?.waiting.map(([key, texts]) => [key, [...texts]]));
    this.#hasNewer = snapshot?.hasNewer === true;
    this.#beganNewer = snapshot?.beganNewer === true;
    this.#rebuilder.restore();
    this.log.rewind(snapshot ? { history: snapshot.history, snapshot } : ORIGIN);
    this.#start?.staged();
  }

  save(): Snapshot {
    const { staged } = this.log;
    this.#leave();
    const [waiting, count] = [[...this.#waiting], countOf(staged)];
    return {
      ...(this.log.isReachable && this.#follower.save(staged)),
      history: staged.history,
      count,
      waiting,
      session: this.#session,
      ...(this.#hasNewer && { hasNewer: true }),
      ...(this.#beganNewer && { beganNewer: true }),
      ...(this.log.isPartial && { isPartial: true }),
      ...(this.#store.versions.current > 0 && { results: this.log.results }),
    };
  }

  cut(): boolean {
    if (this.#store.versions.current > 0 || this.#start?.isSeeking === true) return false;
    this.#leave();
    this.#follower.follow(this.log.staged, 1);
    this.log.cut();
    return true;
  }

  accepts(snapshot: Snapshot): boolean {
    if (snapshot.session === this.#session || this.#accepted.has(snapshot.history)) return true;
    const { tree, refusals = [], isPartial } = snapshot;
    if (tree === undefined) return true;
    this.#rebuilder.restore();
    if (this.#store.versions.current > 0 && snapshot.results !== this.log.results) return false;
    return !isPartial && this.#follower.accepts({ tree, refusals }) && !!this.#accepted.add(snapshot.history);
  }

  rebuilt(state: unknown): void {
    this.log.resumeFrom(state as Rebuilt);
    this.#rebuilder.failure = undefined;
    this.#port.schedule();
  }

  check(): void {
    this.#starting.check(this.#follower, this.#rebuilder);
  }

  missing(edits: readonly Edit[]): readonly Edit[] {
    return this.#starting.missing(edits);
  }

  attach(): void {
    this.#local.loggedDefaults = this.#port.read('defaults');
    const aliased = this.#port.read('aliased') as string[] | undefined;
    this.#ids = new IdAliases(aliased, (now) => this.#port.writeTelling('aliased', now));
    this.#starting.finish(this.#local, this.#rebuilder, (value) => {
      this.#ids.align(this.#follower.tree, value);
      return this.#diff(value);
    });
    this.#ids.claimAll(this.#follower.tree);
    [this.#start, this.#shown, this.#previous] = [undefined, this.log.tip, undefined];
    const noticed = (): void => {
      this.#isEdited = true;
      this.#port.noticed();
    };
    this.#unsubscribe = this.#store.subscribe(noticed, () => this.#baseline ?? valueOf(this.#follower.tree.root!));
    this.#newerEdits = (this.#port.read('newer-edits') ?? []) as Edit[];
    if (this.#newerEdits.length > 0) this.redo([]);
  }

  changeOf(calls: readonly LogCall[]): StateChange | undefined {
    const parts = calls.map(([, data]) => Object(data) as StatePart);
    const isWhole = parts.every(
      ({ at, of, text }, index) => at === index && of === parts.length && typeof text === 'string',
    );
    if (!isWhole) return undefined;
    const change = { id: parts[0]!.id, text: parts.map(({ text }) => text).join('') };
    // A page of another version has left it. It shows once it is in the log.
    return versionOf(change.text) === this.#store.versions.current ? change : undefined;
  }

  handBack(changes: readonly (readonly LogCall[])[]): void {
    const whole = changes.flatMap((calls) => this.changeOf(calls) ?? []);
    for (const { id } of whole) this.#drafts.dropped(id);
    this.#leave();
    // They are applied once more, since the store may never have shown them in this run.
    const { root } = this.#local.at(whole.reduce<Entry<StateChange>>(link, this.log.tip));
    const rest = changes.filter((calls) => this.changeOf(calls) === undefined).flat();
    this.#port.report({
      name: 'call-rejected',
      reason: 'revoked',
      count: changes.length,
      previous: root && valueOf(root),
      ...(rest.length > 0 && { value: rest.map(([, data]) => (Object(data) as StatePart).text).join('') }),
    });
  }

  wiped(): void {
    this.#local.loggedDefaults = undefined;
    this.#port.write('fields', outlineOf(this.#store.initial));
  }

  redo(edits: readonly Edit[]): void {
    this.#leave();
    const isNewer = ([, , version = 0]: Edit): boolean => version > this.#store.versions.current;
    const all = [...this.#newerEdits, ...edits];
    const newer = all.filter(isNewer);
    for (const edit of newer.splice(0, newer.length - MAX_NEWER_EDITS)) this.#port.report(surplusEditReport(edit));
    if (newer.length + this.#newerEdits.length > 0) this.#port.write('newer-edits', newer);
    this.#newerEdits = newer;
    for (const edit of all) if (!isNewer(edit)) this.#redo(edit);
  }

  update(mayHold: MayHold = false, isScheduled = false): void {
    assert(this.#start === undefined, 'a store is attached before its first update');
    this.#previous = undefined;
    this.#rebuilder.update();
    this.#follower.tree.nextMoment();
    const sends = (): boolean => this.#drafts.isDue(mayHold);
    const shows = (): boolean => sends() || this.#isStale || this.#shown.history !== this.log.tip.history;
    if (!isScheduled || this.#isEdited || this.#baseline !== undefined || shows()) this.#capture();
    const shown = this.#shown;
    if (shows()) {
      // This may throw, so it comes before the tree moves.
      const old = this.#store.get();
      if (sends()) this.#drafts.send();
      this.#show(old);
    }
    if (this.#lost.isDue) this.#mendCreations(shown);
    this.#previous = undefined;
    if (this.#hasNewer && !this.#isOutdated) this.#port.report({ name: 'outdated' });
    this.#isOutdated ||= this.#hasNewer;
    if (this.#store.isReset && !this.#hasToldReset) this.#port.report({ name: 'reset', reason: RESET });
    this.#hasToldReset = this.#store.isReset;
    this.#record();
    for (const event of this.#store.takeWarnings(false)) this.#port.report(event);
  }

  detach(): void {
    if (this.#unsubscribe === undefined) return;
    this.#unsubscribe();
    this.#leave();
    this.#store.leave(this.#baseline);
    for (const direction of ['undo', 'redo'] as const) this.#undos.clear(direction);
  }

  get #starting(): StateStart {
    assert(this.#start !== undefined, 'a store starts once');
    return this.#start;
  }

  /** Lets the tree move outside an update. */
  #leave(): void {
    if (this.#start === undefined) this.#baseline ??= valueOf(this.#follower.tree.root!);
  }

  #redo(edit: Edit): void {
    const [before, after, version = 0] = edit;
    const store = this.#store;
    if (version === store.versions.current)
      return this.#share(this.log.tip, () => {
        this.#local.at(this.log.tip);
        this.#goBackTo(store.withLastingIds(decode(parse(before))));
        return store.withLastingIds(decode(parse(after)));
      });
    try {
      new EarlierVersion(version, atOnce(this.#rebuilder.replay().endOf(version)), store, this.#port).redo(edit);
    } catch (thrown) {
      this.#refuse(thrown);
    }
  }

  #capture(): void {
    const isEcho = this.#store.takeEchoTest();
    this.#isEdited = false;
    const before = this.#store.takeBefore();
    if (this.#baseline !== undefined) {
      this.#isStale = true;
      if (before === undefined && this.#isUnedited()) return void (this.#baseline = undefined);
      this.#ids.restore(this.#local.at(this.#shown));
      this.#diff(this.#baseline);
      this.#baseline = undefined;
    }
    assert(this.#follower.history === this.#shown.history, 'the tree is at the entry that the store shows');
    this.#share(this.#shown, () => this.#store.get(), before, isEcho);
    this.#isStale ||= this.#author.hasMerged || before !== undefined;
    this.#author.hasMerged = false;
  }

  #dropEcho(): void {
    this.#isStale = true;
    this.#port.report({ name: 'state-replaced', reason: 'tab-sync', previous: this.#copyOfStore() });
  }

  #isUnedited(): boolean {
    try {
      const [value, size] = [this.#store.get(), sizeOf(this.#baseline, Infinity)];
      return sizeOf(value, size) === size && textOf(value) === textOf(this.#baseline);
    } catch {
      return false; // The diff reports it.
    }
  }

  /**
   * Drafts the difference between a value and the tree, which is at `seen`.
   * @param before the older copy that was edited. Whatever has changed since is not removed, since nobody saw that here
   */
  #share(seen: Entry<StateChange>, read: () => unknown, before?: unknown, isEcho?: (tree: Tree) => boolean): void {
    try {
      const unseen = before === undefined ? undefined : changedBy(this.#goBackTo(before), this.#follower.tree);
      const namesakes = before === undefined ? this.#ids.namesakes : namesakesIn(this.#follower.tree);
      const found = this.#diff(read(), { maxWork: MAX_CHANGE_WORK, ids: this.#ids });
      const { tree } = this.#follower;
      const edit = found.filter(([verb, address]) => verb !== 'remove' || unseen?.has(address) !== true);
      if (edit.length === 0) return;
      if (isEcho?.(tree) === true) return this.#dropEcho();
      expectUnambiguous(tree, found, namesakes);
      if (this.#rebuilder.failure !== undefined) throw this.#rebuilder.failure;
      // Any change logs this version's defaults, which the migrations would put in place of the shared data.
      need(!this.#beganNewer || !this.#local.hasDefaultValues, HIDDEN_DATA, 'unknown-format');
      this.#ids.claim(tree, edit);
      this.#store.edited(edit, tree);
      const steps = [...groundworkOf(tree, edit, this.#unshared), ...edit];
      const starts = counterStartsOf(tree, edit, this.#unshared);
      const inverses = this.#drafts.add(
        withDigests(steps, () => this.#local.at(seen)),
        starts,
        new Set(this.#unshared.flatMap(([verb, address]) => (verb === 'remove' ? address : []))),
      );
      this.#undos.edited(inverses, this.#port.now(), currentComposition());
    } catch (thrown) {
      this.#refuse(thrown);
    }
  }

  #mendCreations(shown: Entry<StateChange>): void {
    this.#leave();
    try {
      this.#lost.mend(this.#local.at(this.log.tip), shown, (steps) => this.#drafts.add(steps));
      this.#drafts.send();
    } catch (thrown) {
      this.#refuse(thrown);
    }
    this.#show(this.#store.get());
  }

  #show(old: unknown): void {
    const store = this.#store;
    [this.#isStale, this.#unshared] = [true, []];
    try {
      const tree = this.#local.at(this.log.tip);
      const root = tree.root!;
      [this.#shown, this.#isStale] = [this.log.tip, false];
      this.#ids.apply(tree, this.#follower.takeWritten());
      // `old` has lasting ids where the store may have provisional ones.
      const mustSet = this.#isFirstShow || store.lastingIds.length > 0;
      if (isSame(root, old, store.isImmutable) && !mustSet) return;
      this.#isFirstShow = false;
      this.#author.showing(tree);
      const duplicate = (path: string, value: unknown): void =>
        this.#port.report({ name: 'duplicate-id', path, value, detail: DUPLICATE_ID }, `${path} ${String(value)}`);
      const next = present(root, old, { duplicate, replacing: (node, text) => this.#author.replacing(node, text) });
      // A `set` that empties its collection and fills it again must not be given that collection.
      store.set(next === old ? shallowCopy(old) : next, old);
    } catch (thrown) {
      this.#port.report({ name: 'call-failed', reason: 'set-failed', error: errorOf(thrown) });
    }
    this.#follower.tree.nextMoment();
    // If this throws, the baseline stays, and no later diff can mistake the difference for an edit.
    this.#baseline = store.get();
    this.#unshared = this.#diff(this.#baseline);
    this.#baseline = undefined;
  }

  /** Brings the tree to an older copy, so that the next diff finds only what was changed in that copy. */
  #goBackTo(copy: unknown): Step[] {
    this.#ids.align(this.#follower.tree, copy);
    return this.#diff(copy, { isOlder: true });
  }

  #diff(value: unknown, options?: Pick<DiffOptions, 'maxWork' | 'isOlder' | 'ids'>): Step[] {
    const { tree } = this.#follower;
    if (isSame(tree.root!, value, this.#store.isImmutable)) return [];
    const { counters, unique, atomic, text } = this.#store;
    return diff(tree, value, {
      counters,
      unique,
      atomic,
      text,
      ...options,
      author: this.#author,
      newKey: () => this.#port.newId(),
    });
  }

  /** Takes back one step, also if friends have left nothing of it: its user expects no older work to go. */
  #step(direction: Direction): boolean {
    const step = this.#undos.pop(direction);
    if (step === undefined) return false;
    try {
      const steps = this.#takeBack(step, direction === 'undo' ? 'redo' : 'undo');
      this.#author.tookBack(steps);
      return steps.length > 0;
    } catch (thrown) {
      if (!(thrown instanceof Invalid)) this.#undos.push(direction, step);
      this.#refuse(thrown);
      return false;
    }
  }

  async #revert(ids: string | readonly string[] | GoneTarget): Promise<boolean> {
    let hasChanged = false;
    for (const inverted of await inversesOf(this.#port, this.#store, ids))
      hasChanged = (await this.#revertIn(inverted)) || hasChanged;
    return hasChanged;
  }

  async #revertIn({ inverses, earlier }: Inverted): Promise<boolean> {
    const takeBack = (): boolean => {
      if (earlier === undefined)
        return this.#takeBack(inverses, 'undo').length > 0 && (this.#undos.clear('redo'), true);
      const { steps } = new Reversal(earlier.tree, inverses, new Map(), true);
      new EarlierVersion(earlier.version, earlier.tree, this.#store, this.#port).send(steps);
      return steps.length > 0;
    };
    let hasChanged: boolean;
    try {
      hasChanged = this.#port.act(takeBack);
    } catch (thrown) {
      throw publicError(thrown, 'state');
    }
    if (hasChanged) await this.#port.saved();
    if (hasChanged && earlier !== undefined) await this.#rebuilder.done();
    return hasChanged;
  }

  #takeBack(inverses: readonly Inverse[], into: Direction): readonly Step[] {
    const { tip } = this.log;
    if (this.#rebuilder.failure !== undefined) throw this.#rebuilder.failure;
    this.#leave();
    const { steps, superseded } = new Reversal(this.#local.at(tip), inverses, this.#aliases, this.#hasNewer);
    if (superseded > 0) this.#port.report({ name: 'call-rejected', reason: 'superseded', count: superseded });
    if (steps.length > 0) this.#undos.push(into, this.#drafts.add(withDigests(steps, () => this.#local.at(tip))));
    return steps;
  }

  #record(): void {
    const { settled } = this.log;
    this.hasGap = (this.#follower.gapsAt(settled.history) ?? (this.hasGap && 'found')) === 'found';
    const [{ history }, refusals] = [settled, this.#follower.refusalsAt(settled.history)];
    if (refusals === undefined || history === this.#recorded?.history || this.#rebuilder.failure !== undefined) return;
    const steps = this.#store.versions.fingerprint;
    const progress: Progress = [history, countOf(settled), this.#store.schemas.fingerprint, CHANGE_FORMAT];
    this.#port.write('progress', steps === '' ? progress : [...progress, steps]);
    if (refusals !== this.#recorded?.refusals)
      this.#port.write(
        'refusals',
        refusals.map(({ id, count }) => [id, count]),
      );
    this.#recorded = { history, refusals };
  }

  /** Undoes an own edit that will never be logged. */
  #refuse(thrown: unknown): void {
    this.#isStale = true;
    const details = thrown instanceof Invalid ? detailsOf(thrown) : { reason: 'not-saved' };
    this.#port.refuse({ error: publicError(thrown, 'state'), ...details, previous: this.#copyOfStore() });
  }

  /** @param context that of the part which has pushed the change out */
  #dropped(id: string, author: string, context: CallContext): void {
    const by = author === '' ? undefined : (author as PeerId);
    const isMine = by === this.#port.me() || this.#port.isOwn(id);
    this.#report({ id, text: '', context: { ...context, by, isMine } }, new Invalid(CROWDED_OUT, 'too-large'));
    if (isMine) this.#drafts.dropped(id);
  }

  #report(change: StateChange, problem: Problem): void {
    const [port, { id, context }] = [this.#port, change];
    const isMine = context === undefined || context.isMine || port.isOwn(id);
    const peer = context?.by && { peer: context.by };
    if (context === undefined) this.#drafts.reported(change);
    if (problem instanceof Invalid) {
      const details = { ...peer, ...detailsOf(problem), error: publicError(problem, 'state') };
      if (isMine) port.report({ name: 'call-rejected', ...details, previous: this.#copyOfStore() }, id);
      else port.report({ name: 'call-failed', ...details }, id);
      return;
    }
    const { reason, path, value, address } = problem;
    const key = reason === 'superseded' ? `${id} ${address}` : id;
    if (isMine && this.#lost.note(id, problem)) return;
    if (reason === 'duplicate-id') port.report({ name: reason, reason, path, value, detail: DUPLICATE_ID }, id);
    else if (reason === 'text' || reason === 'counter' || reason === 'removed')
      port.report({ name: 'state-replaced', ...peer, reason, path, previous: value, value: id }, `${id} ${address}`);
    else if (isMine) port.report({ name: 'call-rejected', reason, path, value, previous: this.#copyOfStore() }, key);
  }

  /** The store as it is before the update that takes an own change out of it. */
  #copyOfStore(): unknown {
    return (this.#previous ??= this.#store.copy());
  }
}

function surplusEditReport([, after]: Edit): AgentEvent {
  const message = `Only ${MAX_NEWER_EDITS} edits of a newer version wait for its return. Save this event's \`value\` yourself.`;
  const error = new HearsayError('HEARSAY_OVERLOADED', { field: 'state', message });
  return { name: 'call-rejected', reason: 'not-saved', error, value: decode(parse(after)) };
}

function countOf({ change, snapshot }: Entry<StateChange>): number {
  return change?.context?.count ?? (snapshot as Snapshot | undefined)?.count ?? 0;
}

function detailsOf({ reason, path }: Invalid): { reason: string; path: string } {
  return { reason, path: path.join('.') };
}
