/** Applies a whole log by version: all changes of version 0, the first migration, all of version 1, and so on. */
import { assert } from '../../../base/errors.ts';
import { CALL_OVERHEAD_BYTES, SLICE_BYTES, type Work } from '../layer/slices.ts';
import type { CallContext, StoredCall } from '../object/layer.ts';
import { joinPart } from './change-parts.ts';
import { versionOf, type StatePart } from './changes.ts';
import { MigrationFailed, type StepListener, type Versions } from './migrations.ts';
import { decodeTree, encodeTree } from './tree-codec.ts';
import { applyLines, type Problem, type StateChange } from './tree-follower.ts';
import { Tree } from './tree.ts';

/** The changes that are left out one by one, because a migration fails on them (our choice). */
export const MAX_LEFT_OUT = 8;
/** Copies of version 0's tree, from which a second replay goes on, and the least changes between two. */
const MAX_MARKS = 16;
const MIN_MARK_SPACING = 2_048;

export interface LoggedChange extends StateChange {
  readonly context: CallContext;
  /** Its place in the log. */
  readonly position: number;
  readonly version: number;
}

/** Hears a change that has just been applied. */
export type Visitor = (change: LoggedChange, problems: readonly Problem[], tree: Tree) => void;

export interface Fault {
  readonly error: MigrationFailed;
  /** The migrations succeed up to this change, and fail with it. */
  readonly change: LoggedChange;
}

export interface GoodReplay {
  readonly replay: VersionReplay;
  /** At the start of the version. */
  readonly tree: Tree;
  readonly faults: readonly Fault[];
}

interface Mark {
  /** The tree has the changes before this position. */
  readonly position: number;
  readonly tree: Uint8Array;
}

/** Returns a function that takes the log's calls in order, and gives each change at its last part. */
export function changeReader(): (call: StoredCall) => LoggedChange | undefined {
  const waiting = new Map<string, string[]>();
  let position = -1;
  return ([data, context]) => {
    const text = joinPart(waiting, data as StatePart, context.by);
    if (text === undefined) return undefined;
    position += 1;
    return { id: (data as StatePart).id, text, context, position, version: versionOf(text) };
  };
}

export function costOf(change: StateChange | undefined): number {
  return CALL_OVERHEAD_BYTES + (change?.text.length ?? 0);
}

export class VersionReplay {
  /** In the log's order. */
  readonly changes: readonly LoggedChange[];
  readonly #versions: Versions;
  #marks: Mark[] = [];

  constructor(versions: Versions, changes: readonly LoggedChange[]) {
    this.#versions = versions;
    this.changes = changes;
  }

  /** The same log, with only some of its changes from a position on. */
  keeping(from: number, keeps: (change: LoggedChange) => boolean): VersionReplay {
    return this.#variant(
      from,
      this.changes.filter((change) => change.position < from || keeps(change)),
    );
  }

  /** The tree before a version's first change. @throws MigrationFailed */
  *startOf(version: number, visit?: Visitor, listener?: StepListener): Work<Tree> {
    if (version === 0) return new Tree();
    const tree = version === 1 ? yield* this.#endOfFirst(visit) : yield* this.startOf(version - 1, visit, listener);
    if (version > 1) yield* this.apply(tree, version - 1, visit);
    const next = this.#versions.migrate(tree, version - 1, listener);
    yield SLICE_BYTES;
    return next;
  }

  /** The tree as a release of that version shows it. */
  *endOf(version: number): Work<Tree> {
    const { tree } = yield* this.lastGood(version);
    yield* this.apply(tree, version);
    return tree;
  }

  *apply(tree: Tree, version: number, visit?: Visitor): Work<void> {
    for (const change of this.changes) if (change.version === version) yield this.#applyOne(tree, change, visit);
  }

  /**
   * As {@link startOf}, without the changes on which a migration fails. If those are too many, the earlier versions end
   * before the next one. The result depends only on the log and the steps, so devices with one release agree.
   * @param listener hears the first attempt, as `visit` does
   */
  *lastGood(version: number, visit?: Visitor, listener?: StepListener): Work<GoodReplay> {
    const faults: Fault[] = [];
    let replay = this.#variant(Infinity, this.changes);
    let result = yield* replay.attempt(version, visit, listener);
    while (result instanceof MigrationFailed) {
      const fault: Fault = yield* replay.#findFault(version, result);
      const { position } = fault.change;
      const isKnown = faults.some(({ change }) => change.position === position);
      const givesUp = isKnown || faults.length === MAX_LEFT_OUT;
      if (!isKnown) faults.push(fault);
      replay = givesUp
        ? replay.keeping(position, (change) => change.version >= version)
        : replay.#without(fault.change);
      result = yield* replay.attempt(version);
      // Only a step that is not pure fails on changes that it has just converted.
      if (givesUp && result instanceof MigrationFailed) result = new Tree();
    }
    return { replay, tree: result, faults };
  }

  *attempt(version: number, visit?: Visitor, listener?: StepListener): Work<Tree | MigrationFailed> {
    try {
      return yield* this.startOf(version, visit, listener);
    } catch (error) {
      if (!(error instanceof MigrationFailed)) throw error;
      yield SLICE_BYTES;
      return error;
    }
  }

  /** An exponential search from the end, since the log may have had odd items that are long gone. */
  *#findFault(version: number, failure: MigrationFailed): Work<Fault> {
    const earlier = this.changes.filter((change) => change.version < version);
    let error = failure;
    let good = 0;
    let bad = earlier.length;
    for (let stride = 1; bad - good > 1; stride *= 2) {
      const count = Math.max(bad - stride, (good + bad) >> 1);
      const result = yield* this.keeping(earlier[count]?.position ?? Infinity, () => false).attempt(version);
      if (result instanceof Tree) good = count;
      else {
        bad = count;
        error = result;
      }
    }
    const change = earlier[good];
    assert(change !== undefined, 'no migration runs on an empty log');
    return { error, change };
  }

  /** Keeps the change's defaults, on which its author's next changes build. */
  #without(odd: LoggedChange): VersionReplay {
    const defaults = { ...odd, text: odd.text.slice(0, Math.max(0, odd.text.indexOf('\n'))) };
    return this.#variant(
      odd.position,
      this.changes.map((change) => (change === odd ? defaults : change)),
    );
  }

  #variant(differsAt: number, changes: readonly LoggedChange[]): VersionReplay {
    const variant = new VersionReplay(this.#versions, changes);
    variant.#marks = this.#marks.filter(({ position }) => position <= differsAt);
    return variant;
  }

  *#endOfFirst(visit: Visitor | undefined): Work<Tree> {
    const mark = this.#marks.at(-1);
    const tree = mark === undefined ? new Tree() : decodeTree(mark.tree);
    const spacing = Math.max(MIN_MARK_SPACING, Math.ceil(this.changes.length / MAX_MARKS));
    const due = this.changes.filter(({ version, position }) => version === 0 && position >= (mark?.position ?? 0));
    for (const [at, change] of due.entries()) {
      if (at > 0 && at % spacing === 0) this.#marks.push({ position: change.position, tree: encodeTree(tree) });
      yield this.#applyOne(tree, change, visit);
    }
    return tree;
  }

  /** @returns its cost */
  #applyOne(tree: Tree, change: LoggedChange, visit: Visitor | undefined): number {
    const problems = applyLines(tree, this.#versions.schemasOf(change.version), change.text);
    visit?.(change, problems, tree);
    tree.journal.length = 0;
    return costOf(change);
  }
}
