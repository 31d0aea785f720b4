/** Keeps a tree at an entry of the change log. A recent change is undone; further back, a checkpoint is loaded. */
import { pathTo, type Change, type Entry } from '../layer/change-log.ts';
import { decode, Invalid, textOf } from '../layer/values.ts';
import type { CallContext } from '../object/layer.ts';
import { applyChange, linesOf, versionOf } from './changes.ts';
import { gapsAfter, type Gaps } from './gaps.ts';
import type { Versions } from './migrations.ts';
import { Mismatch, type StateSchemas } from './state-schemas.ts';
import { decodeTree, encodeTree } from './tree-codec.ts';
import type { TreeNode } from './tree-node.ts';
import { Tree, type Note, type Undo } from './tree.ts';

export const MAX_REFUSALS = 256;
const MAX_WITNESS_LENGTH = 4_096;
const MAX_UNDOABLE_CHANGES = 2_048;
const MAX_UNDO_RECORDS = 65_536;
const MAX_WRITTEN = 4_096;

export interface StateChange extends Change {
  /** Absent while the change is pending. */
  readonly context?: CallContext;
}

export type Problem = Note | Invalid;

/** A change that the schemas refused. */
export interface Refusal {
  readonly id: string;
  readonly count: number;
  readonly path: string;
  readonly message: string;
  /** The refused value, by which a later start notices a wider schema. */
  readonly witness: string | undefined;
  /** Whether the change edits text. A position that 0.4 saved has skipped such a change. */
  readonly hasText: boolean;
}

export interface TreeSnapshot {
  readonly tree: Uint8Array;
  /** Absent after a migration, and in the checkpoints of 0.12. */
  readonly gaps?: Gaps | undefined;
  readonly refusals: readonly Refusal[];
}

interface Applied {
  readonly history: string;
  readonly journal: Undo[];
  readonly gaps: Gaps;
  /** The newest refusals up to here. */
  readonly refusals: readonly Refusal[];
}

export class TreeFollower {
  /** Its journal holds only what the caller has put on top, which the next `follow` undoes. */
  tree: Tree = new Tree();
  readonly #schemas: StateSchemas;
  readonly #version: number;
  readonly #report: (change: StateChange, problem: Problem) => void;
  /** After the change that was applied last. */
  #gaps: Gaps = [];
  readonly #applied: Applied[] = [];
  readonly #byHistory = new Map<string, Applied>();
  #records = 0;
  #written: TreeNode[] | undefined;

  constructor(versions: Versions, report: (change: StateChange, problem: Problem) => void) {
    this.#version = versions.current;
    this.#schemas = versions.schemasOf(versions.current);
    this.#report = report;
  }

  /** The entry that the tree is at. */
  get history(): string | undefined {
    return this.#applied.at(-1)?.history;
  }

  /** `undefined` unless the tree has passed that entry lately. */
  refusalsAt(history: string): readonly Refusal[] | undefined {
    return this.#byHistory.get(history)?.refusals;
  }

  /** `undefined` unless the tree has passed that entry lately. */
  gapsAt(history: string): Gaps | undefined {
    return this.#byHistory.get(history)?.gaps;
  }

  /** @param maxUndoable a longer way need not be undoable, since a checkpoint follows */
  follow(end: Entry<StateChange>, maxUndoable: number = Infinity): Tree {
    const { from, rest } = pathTo(end, (history) => this.#byHistory.has(history));
    this.tree.undo();
    if (!this.#byHistory.has(from.history)) this.#load(from);
    while (this.#applied.at(-1)!.history !== from.history) {
      this.tree.journal = this.#drop(this.#applied.pop()!);
      this.tree.undo();
    }
    if (rest.length > maxUndoable) this.#fastForward(rest.splice(0, rest.length - 1));
    for (const { history, change } of rest) this.#push(history, this.#apply(change!));
    return this.tree;
  }

  /** The nodes that changes have written since the last call. `undefined` if any may be. */
  takeWritten(): readonly TreeNode[] | undefined {
    const written = this.#written;
    this.#written = [];
    return written;
  }

  save(end: Entry<StateChange>): TreeSnapshot {
    const tree = encodeTree(this.follow(end, MAX_UNDOABLE_CHANGES));
    return { tree, refusals: this.refusalsAt(end.history)!, gaps: this.gapsAt(end.history) };
  }

  /** Whether the schemas still accept a checkpoint's state, and still refuse what they refused before it. */
  accepts({ tree: bytes, refusals }: TreeSnapshot): boolean {
    if (refusals.some(({ path, witness }) => witness && this.#schemas.accepts(path, decode(JSON.parse(witness)))))
      return false;
    const tree = decodeTree(bytes);
    try {
      if (tree.root) this.#schemas.check(tree, [{ node: tree.root }]);
      return true;
    } catch (error) {
      if (error instanceof Mismatch) return false;
      throw error;
    }
  }

  /** Applies changes for good. Their undo records would live just long enough to fill the heap's old generation. */
  #fastForward(entries: readonly Entry<StateChange>[]): void {
    this.#byHistory.clear();
    this.#records = 0;
    for (const { history, change } of entries) {
      if (change === undefined) continue;
      this.#applied.splice(0, Infinity, { history, refusals: this.#apply(change), gaps: this.#gaps, journal: [] });
      this.tree.journal = [];
    }
  }

  #load({ history, snapshot }: Entry<StateChange>): void {
    const saved = snapshot as TreeSnapshot | undefined;
    for (const applied of this.#applied.splice(0)) this.#drop(applied);
    this.#written = undefined;
    this.tree = saved ? decodeTree(saved.tree) : new Tree();
    this.#gaps = saved ? (saved.gaps ?? 'unknowable') : [];
    this.#push(history, saved?.refusals ?? []);
  }

  #apply(change: StateChange): readonly Refusal[] {
    const { refusals, gaps } = this.#applied.at(-1)!;
    this.#gaps = gaps === 'found' ? gaps : 'unknowable';
    if (versionOf(change.text) !== this.#version) return refusals;
    const problems = applyLines(this.tree, this.#schemas, change.text, () => this.#noteWrites());
    for (const problem of problems) this.#report(change, problem);
    this.#gaps = gapsAfter(gaps, this.tree, change.text, problems);
    return withRefusals(refusals, change, problems);
  }

  #noteWrites(): void {
    const { writes } = this.tree;
    if ((this.#written?.length ?? 0) + writes.length > MAX_WRITTEN) this.#written = undefined;
    for (const { node, lostItem } of writes) if (!lostItem) this.#written?.push(node);
  }

  #push(history: string, refusals: readonly Refusal[]): void {
    const applied = { history, refusals, gaps: this.#gaps, journal: this.tree.journal.splice(0) };
    this.#applied.push(applied);
    this.#byHistory.set(history, applied);
    this.#records += applied.journal.length;
    while (this.#applied.length > (this.#records > MAX_UNDO_RECORDS ? 2 : MAX_UNDOABLE_CHANGES))
      this.#drop(this.#applied.shift()!);
  }

  #drop({ history, journal }: Applied): Undo[] {
    this.#byHistory.delete(history);
    this.#records -= journal.length;
    return journal;
  }
}

/** Applies each valid line of a text. */
export function applyLines(tree: Tree, schemas: StateSchemas, text: string, applied?: () => void): Problem[] {
  const problems: Problem[] = [];
  const attempt = (run: () => unknown): void => {
    try {
      run();
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      problems.push(error);
    }
  };
  attempt(() => {
    for (const line of linesOf(text))
      attempt(() => {
        problems.push(...applyChange(tree, schemas, line));
        applied?.();
      });
  });
  return problems;
}

export function withRefusals(
  before: readonly Refusal[],
  change: StateChange,
  problems: readonly Problem[],
): readonly Refusal[] {
  let refusals = before;
  for (const problem of problems)
    if (problem instanceof Mismatch) refusals = [...refusals, refusalOf(change, problem)].slice(-MAX_REFUSALS);
  return refusals;
}

function refusalOf(change: StateChange, { path, message, refused }: Mismatch): Refusal {
  const text = refused && textOf(refused.value);
  const witness = text !== undefined && text.length <= MAX_WITNESS_LENGTH ? text : undefined;
  const hasText = /\["(type|cut)",/.test(change.text);
  return { id: change.id, count: change.context?.count ?? 0, path: path.join('.'), message, witness, hasText };
}
