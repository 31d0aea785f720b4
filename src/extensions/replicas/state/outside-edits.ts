/** Tells a store's persisted copy that is only in another version's form from one with data that the log lacks. */
import { atOnce } from '../layer/slices.ts';
import { kindOf, membersOf, textOf } from '../layer/values.ts';
import { changesData, diff } from './diff.ts';
import { IdAliases } from './id-aliases.ts';
import type { SharedStore } from './shared-store.ts';
import { StateSchemas } from './state-schemas.ts';
import { decodeTree } from './tree-codec.ts';
import { applyLines } from './tree-follower.ts';
import { valueOf } from './tree-node.ts';
import { Tree } from './tree.ts';
import type { VersionReplay } from './version-replay.ts';
import type { Rebuilt } from './versioned-log.ts';

/** The log and the saved rebuild, as of the app's last run. */
export interface LastSession {
  /** The log as far as it had noted its progress. It may have ended before its last note, so the whole log follows. */
  readonly replays: readonly VersionReplay[];
  /** Its steps may since have been corrected or rolled back, so that no replay gives their results. */
  readonly rebuilt: Rebuilt | undefined;
}

/** Whether some version of the app has shown these data. The store's own `migrate` may have converted them since. */
export function isCopyOfLog(held: unknown, last: LastSession, store: SharedStore, newKey: () => string): boolean {
  for (const replay of last.replays)
    for (const tree of formsOf(replay, last.rebuilt, store.versions.current))
      if (hasAll(tree, held, store, newKey)) return true;
  return false;
}

/** The likeliest come first, since most take a replay. */
function* formsOf(replay: VersionReplay, rebuilt: Rebuilt | undefined, current: number): Generator<Tree> {
  // A log that a newer version began has needed no rebuild there.
  if (rebuilt !== undefined || replay.changes.some(({ version }) => version > current)) {
    const tree = rebuilt === undefined ? new Tree() : decodeTree(rebuilt.snapshot.tree);
    const anything = new StateSchemas({}, undefined);
    for (const { context, text } of replay.changes)
      if (context.count > (rebuilt?.snapshot.count ?? 0)) applyLines(tree, anything, text);
    yield tree;
  }
  for (let shown = current; shown >= 0; shown -= 1) {
    const known = replay.keeping(0, ({ version }) => version <= shown);
    for (const form of new Set([shown, current])) yield atOnce(known.endOf(form));
  }
}

function hasAll(tree: Tree, held: unknown, { initial }: SharedStore, newKey: () => string): boolean {
  if (tree.root === undefined || tree.root.kind !== kindOf(held)) return false;
  const logged = valueOf(tree.root);
  const copy = withoutDefaults(held, initial, logged);
  // A store that persists as JSON has its dates as text.
  if (JSON.stringify(copy) === JSON.stringify(logged) && isJson(held)) return true;
  new IdAliases().align(tree, copy);
  return !changesData(tree, diff(tree, copy, { isOlder: true, newKey }));
}

function isJson(value: unknown): boolean {
  return textOf(JSON.parse(JSON.stringify(value))) === textOf(value);
}

/** A store fills the fields that the earlier form lacked from its `initial`, and drops those that it does not know. */
function withoutDefaults(held: unknown, initial: unknown, logged: unknown, isRoot = true): unknown {
  if (![held, initial, logged].every((value) => kindOf(value) === 'object')) return held;
  const defaults = new Map(membersOf(initial));
  const known = new Map(membersOf(logged));
  const fields = new Map(isRoot ? known : []);
  for (const [name, value] of membersOf(held)) {
    const isDefault = defaults.has(name) && textOf(defaults.get(name)) === textOf(value);
    if (isDefault && (isRoot || !known.has(name))) continue;
    fields.set(name, withoutDefaults(value, defaults.get(name), known.get(name), false));
  }
  return Object.fromEntries(fields);
}
