/** Own work in the form of an earlier version: the reversal of an old change, and what an old page has left behind. */
import type { ReplicaPort } from '../layer/replica.ts';
import type { Edit } from '../../../base/unsaved.ts';
import { decode, parse } from '../layer/values.ts';
import { applyChange, changeText, defaultsFor, stamped } from './changes.ts';
import { diff } from './diff.ts';
import { IdAliases } from './id-aliases.ts';
import { MigrationFailed } from './migrations.ts';
import { callsOf } from './parts-with-files.ts';
import type { SharedStore } from './shared-store.ts';
import { Rank } from './tree-node.ts';
import { MAX_CHANGE_WORK, type Step, type Tree } from './tree.ts';

/** An earlier version, and its tree at the end of the log. */
export class EarlierVersion {
  readonly #version: number;
  readonly #tree: Tree;
  readonly #store: SharedStore;
  readonly #port: ReplicaPort;

  constructor(version: number, tree: Tree, store: SharedStore, port: ReplicaPort) {
    this.#version = version;
    this.#tree = tree;
    this.#store = store;
    this.#port = port;
  }

  /** Logs steps as a late change. It is never pending, since only a rebuild can show it. @throws Invalid */
  send(steps: readonly Step[], defaults: readonly string[] = []): void {
    if (steps.length === 0) return;
    const port = this.#port;
    const lines = [...defaults, changeText(Rank.edit, steps)];
    this.#tree.undo();
    for (const line of lines) applyChange(this.#tree, this.#store.versions.schemasOf(this.#version), line);
    const change = { id: port.newId(), text: stamped(lines.join('\n'), this.#version) };
    const calls = callsOf(change, port.maxTextBytes, this.#tree);
    port.send(calls, (error) => error && port.refuse({ reason: 'not-saved', error }));
  }

  /** Shares an edit that a page of this version made before its start. @throws Invalid */
  redo([before, after]: Edit): void {
    const { counters, unique, atomic } = this.#store;
    const defaults = this.#goBackTo(decode(parse(before)));
    const options = {
      counters,
      unique,
      atomic,
      maxWork: MAX_CHANGE_WORK,
      newKey: () => this.#port.newId(),
    };
    this.send(diff(this.#tree, decode(parse(after)), options), defaults);
  }

  /** The results of `idOf`, in order, while a copy of this version's data is migrated. */
  idsFor(copy: unknown): string[] {
    const { versions } = this.#store;
    const ids: string[] = [];
    this.#goBackTo(copy);
    try {
      let tree = this.#tree;
      for (let from = this.#version; from < versions.current; from += 1)
        tree = versions.migrate(tree, from, { id: (id) => ids.push(id) });
    } catch (error) {
      if (!(error instanceof MigrationFailed)) throw error; // The rebuild reports it.
    }
    return ids;
  }

  /** @returns the copy as a line of defaults, if the log has nothing of this version */
  #goBackTo(copy: unknown): string[] {
    const defaults = this.#tree.root === undefined ? [defaultsFor(this.#tree, copy).text] : [];
    for (const line of defaults) applyChange(this.#tree, undefined, line);
    new IdAliases().align(this.#tree, copy);
    diff(this.#tree, copy, { isOlder: true, newKey: () => this.#port.newId() });
    return defaults;
  }
}
