/** Reads a store's past, by applying the stored calls to a tree of its own. */
import { expectOptions, expectText } from '../../../base/argument-checks.ts';
import { expect, HearsayError } from '../../../base/errors.ts';
import type { ReplicaPort } from '../layer/replica.ts';
import { inSlices, SLICE_BYTES } from '../layer/slices.ts';
import type { GoneTarget, HistoryOptions, PastChange } from '../layer/state-history.ts';
import { Invalid } from '../layer/values.ts';
import { ItemTracker } from './changed-item.ts';
import { applyChange, defaultsFor, isDefaultsLine, linesOf } from './changes.ts';
import { LossTracker, type Loss, type Writers } from './gone-values.ts';
import { addInverse, applyInverting, type Inverse } from './inverse.ts';
import type { SharedStore } from './shared-store.ts';
import { idOfNode, valueOf, type TreeNode } from './tree-node.ts';
import { Tree, type Step } from './tree.ts';
import { changeReader, costOf, VersionReplay, type LoggedChange } from './version-replay.ts';

/** The most changes that `history` returns at once (our choice). */
export const MAX_HISTORY_PAGE = 10_000;

type Log = Pick<ReplicaPort, 'storedCalls' | 'pause'>;

export async function historyOf(log: Log, store: SharedStore, options: HistoryOptions = {}): Promise<PastChange[]> {
  expectOptions(options, ['before', 'limit']);
  const { before, limit = MAX_HISTORY_PAGE } = options;
  if (before !== undefined) expectText('before', before);
  const isLimit = Number.isInteger(limit) && limit >= 1 && limit <= MAX_HISTORY_PAGE;
  expect(isLimit, 'limit', `to be an integer from 1 to ${MAX_HISTORY_PAGE}`, limit);
  const page: PastChange[] = [];
  for await (const change of inLogOrder(log, store)) {
    if (change.id === before) return page.slice(-limit);
    if (page.push(change) === 2 * limit) page.splice(0, limit);
  }
  if (before !== undefined) throw noSuchChange('before');
  return page.slice(-limit);
}

export async function stateBefore(log: Log, store: SharedStore, id: string): Promise<unknown> {
  const found = await find(log, store, id);
  found.tree.undo();
  const earlier = found.replay?.keeping(found.logged.position, () => false);
  const tree = earlier ? await inSlices(earlier.endOf(store.versions.current), log) : found.tree;
  attempt(() => applyChange(tree, store.schemas, defaultsFor(tree, store.initial).text));
  return valueOf(tree.root!);
}

/** The inverses of changes of one version. */
export interface Inverted {
  readonly inverses: Inverse[];
  /** For an earlier version: that version, and its tree at the end of the log. */
  readonly earlier?: { readonly version: number; readonly tree: Tree };
}

/** Reads the log once. @returns the newest version first */
export async function inversesOf(
  log: Log,
  store: SharedStore,
  target: string | readonly string[] | GoneTarget,
): Promise<Inverted[]> {
  const { id, address } = isGoneTarget(target) ? target : { id: target, address: undefined };
  const wanted = checkedIds(id);
  if (isGoneTarget(target)) expectText('address', address);
  const versions = new Map<number, { readonly inverses: Inverse[]; readonly replay: VersionReplay | undefined }>();
  for await (const { tree, lines, logged, replay, losses } of changesIn(log, store)) {
    if (wanted.delete(logged.id)) {
      const inverses = versions.get(logged.version)?.inverses ?? [];
      const own =
        address === undefined
          ? invert(tree, lines)
          : losses.filter(({ gone }) => gone.address === address).map(({ inverse }) => inverse());
      for (const one of own) addInverse(inverses, one);
      versions.set(logged.version, { inverses, replay });
    }
    if (wanted.size === 0) break;
  }
  if (wanted.size > 0) throw noSuchChange('id');
  const all: Inverted[] = [];
  for (const [version, { inverses, replay }] of versions)
    if (replay === undefined || version === store.versions.current) all.unshift({ inverses });
    else all.unshift({ inverses, earlier: { version, tree: await inSlices(replay.endOf(version), log) } });
  return all;
}

function isGoneTarget(target: unknown): target is GoneTarget {
  return typeof target === 'object' && target !== null && !Array.isArray(target);
}

/** @param tree has just had the lines */
function invert(tree: Tree, lines: readonly string[]): Inverse[] {
  const inverses: Inverse[] = [];
  tree.undo();
  for (const line of lines) applyChange(tree, undefined, line, (step) => applyInverting(tree, step, inverses));
  return inverses;
}

function checkedIds(given: string | readonly string[]): Set<string> {
  const ids = [given].flat();
  expect(ids.length <= MAX_HISTORY_PAGE, 'id', `to list at most ${MAX_HISTORY_PAGE} changes`, ids.length);
  for (const id of ids) expectText('id', id);
  return new Set(ids);
}

/** A change, and the tree to which it applies. */
interface Due {
  readonly logged: LoggedChange;
  readonly tree: Tree;
  readonly writers: Writers;
  /** With migrations: the whole log. */
  readonly replay?: VersionReplay | undefined;
}

/** A change that has just been applied. The tree's journal holds its valid lines, apart from the defaults. */
interface Applied extends Due {
  readonly change: PastChange;
  readonly lines: readonly string[];
  readonly losses: readonly Loss[];
}

async function find(log: Log, store: SharedStore, id: string): Promise<Applied> {
  expectText('id', id);
  for await (const applied of changesIn(log, store)) if (applied.change.id === id) return applied;
  throw noSuchChange('id');
}

async function* inLogOrder(log: Log, store: SharedStore): AsyncGenerator<PastChange> {
  const held: (readonly [position: number, change: PastChange])[] = [];
  for await (const { change, logged, replay } of changesIn(log, store))
    if (replay === undefined) yield change;
    else held.push([logged.position, change]);
  for (const [, change] of held.sort(([a], [b]) => a - b)) yield change;
}

/** In the order in which they apply. Only an app with migrations holds the log in memory for that. */
async function* changesIn(log: Log, store: SharedStore): AsyncGenerator<Applied> {
  const read = changeReader();
  const tree = new Tree();
  const writers: Writers = new Map();
  const all: LoggedChange[] = [];
  for await (const call of log.storedCalls()) {
    const logged = read(call);
    if (logged === undefined || logged.version > store.versions.current) continue;
    if (store.versions.current > 0) all.push(logged);
    else for (const applied of applyCounting({ logged, tree, writers }, store)) yield applied;
  }
  if (all.length > 0) yield* byVersion(new VersionReplay(store.versions, all), log, store);
}

async function* byVersion(replay: VersionReplay, log: Log, store: SharedStore): AsyncGenerator<Applied> {
  const writers: Writers = new Map();
  let spent = 0;
  for (let version = 0; version <= store.versions.current; version += 1) {
    const { tree } = await inSlices(replay.lastGood(version), log);
    for (const logged of replay.changes.filter((change) => change.version === version)) {
      yield* applyCounting({ logged, tree, writers, replay }, store);
      spent += costOf(logged);
      if (spent < SLICE_BYTES) continue;
      spent = 0;
      await log.pause();
    }
  }
}

/** @returns nothing for an invalid change */
function applyCounting({ tree, logged, writers, replay }: Due, { versions }: SharedStore): Applied[] {
  const schemas = versions.schemasOf(logged.version);
  const all = attempt(() => linesOf(logged.text)) ?? [];
  const [defaults] = all[0] !== undefined && isDefaultsLine(all[0]) ? all.splice(0, 1) : [];
  if (defaults !== undefined) attempt(() => applyChange(tree, schemas, defaults));
  tree.journal.length = 0;
  const change = { id: logged.id, by: logged.context.by, at: logged.context.count, added: 0, removed: 0, changed: 0 };
  const tracker = new ItemTracker();
  const lossTracker = new LossTracker(tree, writers);
  const apply = (step: Step): void => {
    if (!Array.isArray(step)) return tree.step(step); // It refuses the change.
    const written = tree.writes.length;
    if (step[0] === 'remove') change.removed += countOf([tree.nodes.get(step[1])]);
    const isPlacing = step[0] === 'move' && lossTracker.hasCreated(step[1]);
    lossTracker.before(step);
    tracker.step(tree, step);
    lossTracker.after(step, tree.writes.slice(written));
    if (step[0] === 'put') change.added += countOf(tree.writes.slice(written).map(({ node }) => node));
    else if (step[0] !== 'remove' && !isPlacing) change.changed += 1;
  };
  const lines = all.filter((line) => attempt(() => applyChange(tree, schemas, line, apply)));
  if (lines.length === 0) return [];
  const { item } = tracker;
  const losses = lossTracker.end(change.by);
  const gone = losses.filter(({ isListed }) => isListed).map((loss) => loss.gone);
  return [{ logged, tree, writers, replay, lines, losses, change: Object.assign(change, item && { item }, { gone }) }];
}

/** An item counts once, and a field as the items in it, so that a whole list does not look like one thing. */
function countOf(nodes: readonly (TreeNode | undefined)[]): number {
  const itemsIn = (node: TreeNode | undefined): number =>
    node !== undefined && (node.parent!.kind === 'list' || idOfNode(node) !== undefined) ? 1 : sum(node?.kids ?? []);
  const sum = (all: typeof nodes): number => all.reduce((count, node) => count + itemsIn(node), 0);
  return Math.max(1, sum(nodes));
}

function attempt<T>(apply: () => T): T | undefined {
  try {
    return apply();
  } catch (error) {
    if (error instanceof Invalid) return undefined;
    throw error;
  }
}

function noSuchChange(field: string): HearsayError {
  const message = `The log has no change with this id. Take \`${field}\` from \`app.history()\`.`;
  return new HearsayError('HEARSAY_BAD_CONFIG', { field, message });
}
