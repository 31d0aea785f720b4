/** The option `existing`: the data that a store had before it, or one of its fields, was shared. */
import { HearsayError } from '../../../base/errors.ts';
import { idOf, kindOf, membersOf, textOf } from '../layer/values.ts';
import { applyChange, changeText, defaultsFor } from './changes.ts';
import { isSame } from './comparison.ts';
import { countHints } from './count-hints.ts';
import { changesData, diff } from './diff.ts';
import type { SharedStore } from './shared-store.ts';
import { Rank, type TreeNode } from './tree-node.ts';
import { MAX_CHANGE_WORK, Tree, type Step } from './tree.ts';

type Data = Record<string, unknown>;

/** The names of the shared fields, each with those inside it. */
export type Outline = readonly (readonly [name: string, inner: Outline])[];
const OUTLINE_DEPTH = 4;
const IF_SAMPLES =
  ' If they are the samples of every installation, give the adapter their values in place of names, as in `{ cards: SAMPLES }`.';

export interface Unshared {
  readonly initial: unknown;
  readonly held: unknown;
}

export function outlineOf(initial: unknown, depth = 0): Outline {
  if (kindOf(initial) !== 'object' || depth === OUTLINE_DEPTH) return [];
  const fields = membersOf(initial).filter(([name, field]) => idOf(field)?.toString() !== name);
  return fields.map(([name, field]) => [String(name), outlineOf(field, depth + 1)]);
}

/** The fields that were not shared before, and hold something else than their defaults or the log. */
export function newFields(
  all: Unshared,
  now: Outline,
  before: Outline,
  logged: TreeNode | undefined,
): Unshared | undefined {
  const [found, known] = [{ initial: {} as Data, held: {} as Data }, new Map(before)];
  const kids = new Map(now.length > 0 ? logged?.kids?.map((kid) => [kid.key, kid]) : []);
  for (const [name, inner] of kindOf(all.held) === 'object' ? now : []) {
    const [field, node] = [{ initial: (all.initial as Data)[name], held: (all.held as Data)[name] }, kids.get(name)];
    const hasData = (): boolean =>
      field.held !== undefined && textOf(field.held) !== textOf(field.initial) && !(node && isSame(node, field.held));
    const part = known.has(name) ? newFields(field, inner, known.get(name)!, node) : hasData() && field;
    if (part) [found.initial[name], found.held[name]] = [part.initial, part.held];
  }
  return Object.keys(found.held).length > 0 ? found : undefined;
}

/**
 * The changes that share such data: their defaults, and the difference. None if there is nothing to share.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if the app has not said what becomes of them
 */
export function adoptionOf({ initial, held }: Unshared, { existing, atomic, inferred }: SharedStore): string[] {
  if (existing === 'discard') return [];
  const tree = new Tree();
  const defaults = defaultsFor(tree, initial).text;
  applyChange(tree, undefined, defaults);
  const steps = diff(tree, held, { atomic, maxWork: existing && MAX_CHANGE_WORK });
  if (existing === undefined && changesData(tree, steps))
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'existing',
      message: `The store already has data. Set \`existing\` to 'share' to send them to your friends, or to 'discard' to delete them.${inferred ? IF_SAMPLES : ''}`,
    });
  const hintsOf = countHints(tree, steps, 'existing');
  const hinted = steps.map((step): Step => [...step, ...hintsOf(step)]);
  return existing === undefined || steps.length === 0 ? [] : [defaults, changeText(Rank.adopted, hinted)];
}
