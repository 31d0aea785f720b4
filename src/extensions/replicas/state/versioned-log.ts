/**
 * A store's change log. A change of an earlier version applies beneath a migration, so no tree can follow the chain
 * past it. The log then stays settled where it was, with own changes on top, until a rebuild supplies the tree.
 */
import { ChangeLog, link, ORIGIN, pathTo, type Entry } from '../layer/change-log.ts';
import { versionOf } from './changes.ts';
import type { StateChange, TreeSnapshot } from './tree-follower.ts';

/** The result of a rebuild, as plain data for the disk and for other tabs. */
export interface Rebuilt {
  readonly history: string;
  readonly snapshot: TreeSnapshot & { readonly count: number };
  /** The changes after the snapshot. A concurrent change that sorts among them needs no rebuild. */
  readonly tail: readonly StateChange[];
  /** Whether the snapshot lacks changes on which a migration fails, or items that one drops. */
  readonly isPartial: boolean;
  /** A hash of what the steps returned. */
  readonly results: string;
}

export class VersionedLog extends ChangeLog<StateChange> {
  /** Whether a tree can follow the chain to {@link staged}. */
  isReachable = true;
  /** Set when the log could not settle. A rebuild clears it as it begins. */
  needsRebuild = false;
  isRebuilding = false;
  /** The last rebuild has thrown, as when the disk failed. The next change or start tries again. */
  hasFailed = false;
  /** As of the last rebuild. */
  isPartial = false;
  /** Likewise. Empty if no step has had a part in the tree. */
  results = '';
  readonly #version: number;
  /** By history: the entries of the last rebuild. */
  #rebuilt = new Map<string, Entry<StateChange>>();

  constructor(version: number) {
    super();
    this.#version = version;
  }

  override get isBehind(): boolean {
    return this.needsRebuild || this.isRebuilding || this.hasFailed;
  }

  override rewind(to: Entry<StateChange>): void {
    const hasTree = to === ORIGIN || (to.snapshot as Partial<TreeSnapshot> | undefined)?.tree !== undefined;
    const reachable = hasTree ? to : this.#rebuilt.get(to.history);
    this.isReachable = reachable !== undefined;
    super.rewind(reachable ?? this.#linked(to));
  }

  override append(change: StateChange): void {
    super.append(change);
    if (this.#version === 0) return;
    if (versionOf(change.text) < this.#version) this.isReachable = false;
    if (!this.isReachable && this.#rebuilt.has(this.staged.history)) this.rewind(this.staged);
  }

  override settle(): void {
    this.ordered = this.staged;
    this.needsRebuild = !this.isReachable;
    if (this.isReachable) super.settle();
  }

  /** Continues the chain from a rebuild, and settles if that reaches its end. @returns the end of the rebuild */
  resumeFrom({ history, snapshot, tail, isPartial, results }: Rebuilt): Entry<StateChange> {
    let end: Entry<StateChange> = { history, snapshot };
    this.isPartial = isPartial;
    this.results = results;
    this.#rebuilt = new Map([[history, end]]);
    for (const change of tail) {
      end = link(end, change);
      this.#rebuilt.set(end.history, end);
    }
    if (!this.isReachable) this.#relink();
    return end;
  }

  #relink(): void {
    const { from, rest } = pathTo(this.staged, (history) => this.#rebuilt.has(history));
    if (!this.#rebuilt.has(from.history)) return;
    this.rewind(from);
    for (const { change } of rest) {
      if (change !== undefined) this.append(change);
      if (this.isReachable) this.#rebuilt.set(this.staged.history, this.staged);
    }
    if (this.staged.history === this.ordered.history) this.settle();
  }

  /** A checkpoint cuts the chain, but a rebuild under way must find in it what came since its reading. */
  #linked(checkpoint: Entry<StateChange>): Entry<StateChange> {
    if (!this.isRebuilding) return checkpoint;
    const { from } = pathTo(this.staged, (history) => history === checkpoint.history);
    return from.history === checkpoint.history ? from : checkpoint;
  }
}
