/** The option `migrations`: its types, its checks, and one step from a version's tree to the next. */
import { assert, expect, HearsayError } from '../../../base/errors.ts';
import type { Schema } from '../../../marks/schema-validation.ts';
import { build, hash, Invalid, isBranch, kindOf, need, textOf, type Member } from '../layer/values.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';
import { graft, lastingIdOf } from './graft.ts';
import { checkSchemas, StateSchemas } from './state-schemas.ts';
import { valueOf, type TreeNode } from './tree-node.ts';
import type { Tree } from './tree.ts';

/** The step from one version of an app's data to the next. @beta */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- An app need not keep the types of its earlier forms.
export interface Migration<New = unknown, Old = any> {
  /**
   * Returns the shared data in the next form, synchronously. It must be pure, since each device runs it, and again
   * after each late edit. hearsay runs it twice, and refuses two different results.
   * @param data a copy of the log's data, without `local` fields and without defaults that no change has sent
   * @param idOf gives an object or a list of `data` an id that is equal on all devices, and survives late edits: 16
   *   characters of base64url. It throws for a copy of such a part
   */
  up(data: Old, idOf: (part: object) => string): New;
  /** The `schemas` of the version before. Required if the app has any: `{}` says that this version had none. */
  readonly schemas?: Readonly<Record<string, Schema>>;
}

/** All steps, oldest first. The last one returns the store's data, unless the list's type has no last element. @beta */
export type Migrations<State = unknown> =
  readonly [...Migration[], Migration<State>] | (readonly Migration[] & Partial<Record<0, never>>);

/** An adapter's data have no type of their own, and are some of the store's fields. */
export type DataOf<Store, State> = string extends keyof State
  ? Store extends { getState(): infer Whole }
    ? FieldsOf<Whole>
    : Store extends { readonly $state: infer Whole }
      ? FieldsOf<Whole>
      : State
  : State;

type FieldsOf<Whole> = string extends keyof Whole
  ? Whole
  : Whole extends Iterable<unknown> | Date
    ? Whole
    : { readonly [Name in keyof Whole]?: FieldsOf<Whole[Name]> };

/** A step has thrown, or its result is invalid. */
export class MigrationFailed extends HearsayError {
  constructor(step: number, cause: unknown) {
    const field = `migrations.${step}`;
    const place = cause instanceof Invalid && cause.path.length > 0 ? ` at \`${cause.path.join('.')}\`` : '';
    const message = `\`${field}\` failed${place} (${errorOf(cause).message}). The log is whole: correct the step, or revert the change that it cannot convert.`;
    super('HEARSAY_BAD_CONFIG', { field, cause, message });
  }
}

/** Hears what a step does. */
export interface StepListener {
  /** Each result of `idOf`. */
  readonly id?: (id: string) => void;
  /** Each result of `up`, with the tree that it got. */
  readonly result?: (from: number, tree: Tree, value: unknown) => void;
}

export class Versions {
  /** The number of steps. */
  readonly current: number;
  /** Changes with the text and the schemas of each step. Empty without steps. */
  readonly fingerprint: string;
  readonly #steps: readonly Migration[];
  readonly #schemas: readonly StateSchemas[];

  /** @param schemas those of the current version */
  constructor(steps: readonly Migration[], schemas: StateSchemas) {
    checkSteps(steps, !schemas.isEmpty);
    const earlier = steps.map((step) => new StateSchemas(step.schemas ?? {}, undefined, step.up.toString()));
    this.current = steps.length;
    this.fingerprint = steps.length === 0 ? '' : hash(earlier.map(({ fingerprint }) => fingerprint).join());
    this.#steps = [...steps];
    this.#schemas = [...earlier, schemas];
  }

  schemasOf(version: number): StateSchemas {
    const schemas = this.#schemas[version];
    assert(schemas !== undefined, 'nobody applies a change of a newer version');
    return schemas;
  }

  /**
   * A tree of the version after `from`.
   * @throws MigrationFailed
   */
  migrate(tree: Tree, from: number, listener?: StepListener): Tree {
    const step = this.#steps[from];
    assert(step !== undefined, 'the current version is the last');
    if (tree.root === undefined) return tree;
    try {
      const first = textOf(run(step, tree.root).value);
      const { value, origins } = run(step, tree.root, listener?.id);
      need(textOf(value) === first, 'It gave two results for the same data. Use no clock, and take ids from `idOf`.');
      const next = graft(tree, value, origins);
      this.schemasOf(from + 1).check(next, next.root ? [{ node: next.root }] : []);
      listener?.result?.(from, tree, value);
      return next;
    } catch (cause) {
      throw new MigrationFailed(from, cause);
    }
  }

  /** The unchecked result of a step for a tree. `undefined` if it throws. */
  resultOf({ root }: Tree, from: number): unknown {
    const step = this.#steps[from];
    try {
      return step && root && run(step, root).value;
    } catch {
      return undefined;
    }
  }
}

function run(
  step: Migration,
  root: TreeNode,
  onId?: (id: string) => void,
): { value: unknown; origins: Map<unknown, TreeNode> } {
  const origins = new Map<unknown, TreeNode>();
  const copy = (node: TreeNode): unknown => {
    if (node.kids === undefined) return valueOf(node);
    const members = node.kids.map((kid): Member => [kid.key, copy(kid)]);
    const branch = build(node.kind, members);
    origins.set(branch, node);
    return branch;
  };
  const value = step.up(copy(root), (part) => {
    const node = origins.get(part);
    need(node !== undefined, '`idOf` takes an object or a list of the given data, and no copy.');
    onId?.(lastingIdOf(node));
    return lastingIdOf(node);
  });
  need(isBranch(kindOf(value)), 'It must return the data, and no promise.');
  return { value, origins };
}

function checkSteps(steps: unknown, needsSchemas: boolean): void {
  expect(Array.isArray(steps), 'migrations', 'to list steps, as in [{ up: (data) => data }]', typeof steps);
  for (const [at, step] of (steps as unknown[]).entries()) {
    const field = `migrations.${at}`;
    const { up, schemas, ...others } = Object(step) as Record<string, unknown>;
    expect(typeof up === 'function', `${field}.up`, 'to be a function', typeof up);
    for (const name of Object.keys(others)) expect(false, field, 'to have only `up` and `schemas`', name);
    const rule = 'to be the schemas of the version before, or {} if that had none';
    expect(schemas !== undefined || !needsSchemas, `${field}.schemas`, rule, schemas);
    if (schemas !== undefined) checkSchemas(`${field}.schemas`, schemas);
  }
}
