/** Tells a store's persisted copy that is only in another version's form from one with data that the log lacks. */
import { atOnce } from '../layer/slices.ts';
import { kindOf, textOf } from '../layer/values.ts';
import { changesData, diff } from './diff.ts';
import { IdAliases } from './id-aliases.ts';
import type { SharedStore } from './shared-store.ts';
import { StateSchemas } from './state-schemas.ts';
import { decodeTree } from './tree-codec.ts';
import { applyLines } from './tree-follower.ts';
import { valueOf } from './tree-node.ts';
import type { Tree } from './tree.ts';
import type { VersionReplay } from './version-replay.ts';
import type { Rebuilt } from './versioned-log.ts';

/** What the last session knew. */
export interface LastSession {
  readonly replay: VersionReplay;
  /** Its steps may since have been corrected or rolled back, so that no replay gives their results. */
  readonly rebuilt: Rebuilt | undefined;
}

/** Whether some version of the app has shown these data. The store's own `migrate` may have converted them since. */
export function isCopyOfLog(held: unknown, last: LastSession, store: SharedStore, newKey: () => string): boolean {
  for (const tree of formsOf(last, store.versions.current)) if (hasAll(tree, held, store, newKey)) return true;
  return false;
}

/** The likeliest come first, since most take a replay. */
function* formsOf({ replay, rebuilt }: LastSession, current: number): Generator<Tree> {
  if (rebuilt !== undefined) {
    const tree = decodeTree(rebuilt.snapshot.tree);
    const anything = new StateSchemas({}, undefined);
    for (const { context, text } of replay.changes)
      if (context.count > (rebuilt.snapshot.count ?? 0)) applyLines(tree, anything, text);
    yield tree;
  }
  for (let shown = current; shown >= 0; shown -= 1) {
    const known = replay.keeping(0, ({ version }) => version <= shown);
    for (const form of new Set([shown, current])) yield atOnce(known.endOf(form));
  }
}

function hasAll(tree: Tree, held: unknown, { initial, keepsIdsApart }: SharedStore, newKey: () => string): boolean {
  if (tree.root === undefined || tree.root.kind !== kindOf(held)) return false;
  const logged = valueOf(tree.root);
  const copy = kindOf(held) === 'object' ? { ...(logged as object), ...withoutDefaults(held, initial) } : held;
  // A store that persists as JSON has its dates as text.
  if (JSON.stringify(copy) === JSON.stringify(logged) && isJson(held)) return true;
  if (keepsIdsApart) new IdAliases().align(tree, copy);
  return !changesData(tree, diff(tree, copy, { isOlder: true, newKey }));
}

function isJson(value: unknown): boolean {
  return textOf(JSON.parse(JSON.stringify(value))) === textOf(value);
}

/** A store fills the fields that the earlier form lacked from its `initial`. */
function withoutDefaults(held: unknown, initial: unknown): object {
  const defaults = new Map(Object.entries(Object(initial) as object));
  const isDefault = (name: string, value: unknown): boolean =>
    defaults.has(name) && textOf(defaults.get(name)) === textOf(value);
  return Object.fromEntries(Object.entries(held as object).filter(([name, value]) => !isDefault(name, value)));
}
