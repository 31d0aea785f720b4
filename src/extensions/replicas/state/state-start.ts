/**
 * The start of a shared store: what becomes of the data that it holds, and whether this version may go on from where
 * the last session left off.
 */
import { HearsayError } from '../../../base/errors.ts';
import type { Entry } from '../layer/change-log.ts';
import { publicError, type ReplicaPort } from '../layer/replica.ts';
import type { Edit, LogCall } from '../../../base/unsaved.ts';
import { atOnce } from '../layer/slices.ts';
import { decode, hash, parse, textOf } from '../layer/values.ts';
import { adoptionOf, newFields, outlineOf, type Outline, type Unshared } from './adoption.ts';
import { applyChange, CHANGE_FORMAT, defaultsFor, stamped } from './changes.ts';
import { isSame } from './comparison.ts';
import { changesData } from './diff.ts';
import { EarlierVersion } from './earlier-version.ts';
import type { LocalTree } from './local-tree.ts';
import { isCopyOfLog } from './outside-edits.ts';
import { callsOf } from './parts-with-files.ts';
import type { Rebuilder } from './rebuilder.ts';
import type { SharedStore } from './shared-store.ts';
import { encodeTree } from './tree-codec.ts';
import { MAX_REFUSALS, type Refusal, type StateChange, type TreeFollower } from './tree-follower.ts';
import { valueOf } from './tree-node.ts';
import { Tree, type Step } from './tree.ts';
import type { VersionedLog } from './versioned-log.ts';

const REPLACED =
  "The log has replaced the store's own copy. If the store's `migrate` had changed its form, list that step in `migrations`, too.";

/** Saved: how far this device has applied the log, and under which schemas and steps. 0.4 saved no format. */
export type Progress = readonly [history: string, count: number, fingerprint: string, format?: number, steps?: string];

export class StateStart {
  /** The store's data before this start, without the edits since. */
  held: unknown;
  readonly #store: SharedStore;
  readonly #port: ReplicaPort;
  readonly #log: VersionedLog;
  /** The entry that the last session had reached, if the log still passes it. */
  #leftOff: Entry<StateChange> | undefined;
  #isFirst = false;
  #isCorrected = false;

  constructor(store: SharedStore, port: ReplicaPort, log: VersionedLog) {
    store.get(); // A reset replaces the cache.
    [this.held, this.#store, this.#port, this.#log] = [store.cache, store, port, log];
    store.wasResetEarly = false;
  }

  /** Whether the replay is yet to reach the entry of the last session, to which the tree must be able to return. */
  get isSeeking(): boolean {
    return this.#progress[0] !== undefined && this.#leftOff === undefined;
  }

  adopt(): readonly LogCall[] {
    if (this.#store.loadError !== undefined) throw this.#store.loadError;
    this.#isFirst = true;
    this.#resolveIds(() => new Tree());
    return this.#adoption(new Tree(), { initial: this.#store.initial, held: this.held })?.calls ?? [];
  }

  /** The replay has reached another entry. */
  staged(): void {
    if (this.#log.isReachable && this.#log.staged.history === this.#progress[0]) this.#leftOff = this.#log.staged;
  }

  check(follower: TreeFollower, rebuilder: Rebuilder): void {
    if (!this.#isFirst) this.#resolveIds((version) => atOnce(rebuilder.replay().endOf(version)));
    this.#isCorrected = rebuilder.isCorrected;
    rebuilder.start(this.#hasOtherSteps && textOf(this.held) !== textOf(this.#store.initial));
    if (rebuilder.failure !== undefined) return this.#keepOwnCopy();
    const [port, { settled }] = [this.#port, this.#log];
    const tree = follower.follow(settled);
    this.#expectNothingHidden(follower.refusalsAt(settled.history)!);
    // `existing` also decides about a field that an update shares, and about an app that ran in another form.
    const all = { initial: this.#store.initial, held: this.held };
    const [now, before] = [outlineOf(all.initial), port.read('fields') as Outline | undefined];
    // Release 0.12 took such items for defaults, and logged them only with a first edit.
    const isUnlogged = this.#store.inferred !== undefined && tree.root === undefined;
    if (JSON.stringify(now) === JSON.stringify(before) && !isUnlogged) return;
    let data = this.#isFirst
      ? undefined
      : before === undefined || isUnlogged
        ? all
        : newFields(all, now, before, tree.root);
    // The store's copy of a field that a migration has made is no existing data.
    if (data && tree.root && this.#hasOtherSteps) data = newFields(data, now, outlineOf(valueOf(tree.root)), tree.root);
    const adoption = data && this.#adoption(tree, data);
    if (adoption === undefined) return port.write('fields', now);
    // If it cannot be saved, it stays pending: the store keeps those data, and the next start tries again.
    this.#log.propose(adoption.change);
    port.send(adoption.calls, (error) =>
      error ? port.refuse({ reason: 'not-saved', error }) : port.write('fields', now),
    );
  }

  missing(edits: readonly Edit[]): readonly Edit[] {
    const left = [...edits];
    // A store that persists itself has them still. Against the earlier data, they are edits again.
    const isHeld = ([, after, version = 0]: Edit): boolean =>
      version === this.#store.versions.current && after === textOf(this.held);
    while (left.slice(-1).some(isHeld)) this.held = decode(parse(left.pop()![0]));
    return left;
  }

  /** Hands over data that the log is about to replace. Leaves the tree at the tip of the log, equal to {@link held}. */
  finish(local: LocalTree, rebuilder: Rebuilder, bring: (value: unknown) => Step[]): void {
    this.#store.get();
    if (this.#store.wasResetEarly) this.held = this.#store.cache;
    const previous = this.held;
    const differsAt = (entry: Entry<StateChange>): boolean => {
      const tree = local.at(entry);
      if (isSame(tree.root!, previous, this.#store.isImmutable)) return false;
      // A store that persists as JSON has its dates as text.
      const persisted = JSON.parse(JSON.stringify(valueOf(tree.root!))) as unknown;
      return changesData(tree, bring(previous)) && textOf(persisted) !== textOf(previous);
    };
    // A copy that only lacks what arrived while the app was closed loses nothing.
    const text = textOf(previous);
    local.showsInitial = text === textOf(this.#store.initial);
    const isKnown =
      this.#isAsAtFirst(text) ||
      this.#isFirst ||
      local.showsInitial ||
      (!this.#mayHaveOtherForm && this.#leftOff && !differsAt(this.#leftOff));
    if (isKnown) {
      local.at(this.#log.tip);
      bring(previous);
    } else if (differsAt(this.#log.tip)) this.#handBack(previous, rebuilder);
    for (const path of this.#store.unknownPaths) this.#port.report({ name: 'unknown-path', path });
    for (const event of this.#store.takeWarnings(true)) this.#port.report(event);
  }

  /** Whether the store has the initial state whose items an earlier start has dealt with. */
  #isAsAtFirst(text: string): boolean {
    const { inferred } = this.#store;
    if (inferred === undefined) return false;
    const first = this.#port.read('inferred');
    if (first === undefined) this.#port.write('inferred', inferred);
    return hash(text) === (first ?? inferred);
  }

  #handBack(previous: unknown, rebuilder: Rebuilder): void {
    const port = this.#port;
    if (!this.#mayHaveOtherForm) port.report({ name: 'state-replaced', previous, detail: REPLACED });
    else if (!isCopyOfLog(previous, rebuilder.lastSession(this.#progress[0]), this.#store, () => port.newId()))
      port.report({ name: 'state-replaced', reason: 'migration', previous });
  }

  get #mayHaveOtherForm(): boolean {
    return this.#hasOtherSteps || this.#log.isPartial;
  }

  /** Whether the last session had other migrations, as before an update or a rollback. */
  get #hasOtherSteps(): boolean {
    return this.#isCorrected || (this.#progress[4] ?? '') !== this.#store.versions.fingerprint;
  }

  get #progress(): Partial<Progress> {
    return (this.#port.read('progress') as Progress | undefined) ?? [];
  }

  #resolveIds(treeOf: (version: number) => Tree): void {
    const store = this.#store;
    if (store.converted === undefined) return;
    const [version, copy] = store.converted;
    store.lastingIds = new EarlierVersion(version, treeOf(version), store, this.#port).idsFor(copy);
    this.held = store.withLastingIds(this.held);
  }

  #keepOwnCopy(): void {
    const tree = new Tree();
    applyChange(tree, undefined, defaultsFor(tree, this.held).text);
    this.#log.settleAt({ history: 'own copy', snapshot: { tree: encodeTree(tree), refusals: [] } });
  }

  #adoption(tree: Tree, data: Unshared): { change: StateChange; calls: LogCall[] } | undefined {
    try {
      const lines = adoptionOf(data, this.#store);
      for (const line of lines) applyChange(tree, this.#store.schemas, line);
      const change = { id: this.#port.newId(), text: stamped(lines.join('\n'), this.#store.versions.current) };
      return lines.length === 0 ? undefined : { change, calls: callsOf(change, this.#port.maxTextBytes, tree) };
    } catch (error) {
      throw publicError(error, 'state');
    }
  }

  #expectNothingHidden(refusals: readonly Refusal[]): void {
    const { schemas, narrowed } = this.#store;
    const [, through = -1, fingerprint, format] = this.#progress;
    // Under the same schemas, a change that arrived while the app was closed can invalidate a later one.
    if (narrowed === 'hide' || (fingerprint === schemas.fingerprint && this.#leftOff === undefined)) return;
    // A late change or another step can invalidate newer changes, too.
    if (this.#hasOtherSteps || (fingerprint === schemas.fingerprint && this.#store.versions.current > 0)) return;
    const known = (this.#port.read('refusals') ?? []) as readonly (readonly [id: string, count: number])[];
    const after = known.length === MAX_REFUSALS ? known[0]![1] : -1;
    const wasApplied = ({ id, count, hasText }: Refusal): boolean =>
      after < count && count <= through && !known.some(([one]) => one === id) && (format === CHANGE_FORMAT || !hasText);
    const hidden = refusals.find(wasApplied);
    if (hidden !== undefined) throw wouldHide(hidden);
  }
}

function wouldHide({ path, message }: Refusal): HearsayError {
  return new HearsayError('HEARSAY_BAD_CONFIG', {
    field: `schemas.${path}`,
    message: `The schema of \`${path}\` refuses a change that this device had applied (${message}). Add a step to \`migrations\` with the earlier schemas, widen the schema, or set \`narrowed\` to 'hide' to go on without such changes.`,
  });
}
