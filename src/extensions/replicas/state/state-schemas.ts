/** The option `schemas`: validates each value with a schema at, above or below something that a change wrote. */
import { expect } from '../../../base/errors.ts';
import { isSchema, validate, type Schema } from '../../../marks/schema-validation.ts';
import { hash, Invalid, kindOf, type Kind } from '../layer/values.ts';
import {
  addressOf,
  agrees,
  isAlive,
  isGone,
  keyedMembers,
  lineOf,
  pathOf,
  patternOf,
  valueOf,
  type TreeNode,
} from './tree-node.ts';
import type { Tree, Write } from './tree.ts';

const MAX_DESCRIBED_PARTS = 50_000;

/** A change that this version's schemas refuse, and that others may accept. */
export class Mismatch extends Invalid {
  /** The value that a schema refused. Absent if a branch has the wrong type. */
  readonly refused: { readonly value: unknown } | undefined;

  constructor(path: readonly string[], message: string, refused?: Mismatch['refused']) {
    super(message);
    this.path = path;
    this.refused = refused;
  }
}

export class StateSchemas {
  /** Changes with `version`, and with the schemas unless they differ only in what a function closes over. */
  readonly fingerprint: string;
  readonly #schemas: ReadonlyMap<string, Schema>;
  /** The types that `initial` gives the root and the branches on the way to a schema, by address. */
  readonly #kinds = new Map<string, Kind>();

  /** @param initial `undefined` for an earlier version, whose defaults are not known */
  constructor(schemas: Readonly<Record<string, Schema>>, initial: unknown, version?: string | number) {
    this.#schemas = new Map(Object.entries(schemas));
    const types = new Set<string>();
    const learn = (value: unknown, address: string, [next, ...rest]: readonly string[]): void => {
      this.#kinds.set(address, kindOf(value));
      types.add(`${kindOf(value)} ${next} ${rest.join()}`);
      for (const [key, member] of rest.length > 0 ? keyedMembers(value) : [])
        if (next === '*' || next === String(key)) learn(member, addressOf(address, key), rest);
    };
    for (const path of initial === undefined ? [] : ['', ...this.#schemas.keys()])
      learn(initial, addressOf('', 'state'), patternOf(path));
    this.fingerprint = hash(
      [...types, ...describe([...this.#schemas]), ...(version === undefined ? [] : [version])].join('\n'),
    );
  }

  get isEmpty(): boolean {
    return this.#schemas.size === 0;
  }

  accepts(path: string, value: unknown): boolean {
    const schema = this.#schemas.get(path);
    return schema === undefined || validate(schema, value).ok;
  }

  /** @throws Mismatch */
  check(tree: Tree, writes: readonly Write[]): void {
    if (tree.root && !this.#hasItsKind(tree.root)) throw new Mismatch([], 'The state has another type than `initial`.');
    for (const [path, schema] of this.#schemas) {
      const pattern = patternOf(path);
      for (const node of this.#affected(tree, pattern, writes)) {
        const value = node && valueOf(node);
        const result = validate(schema, value);
        if (!result.ok) throw new Mismatch(pattern, result.reason, { value });
      }
    }
  }

  /** The nodes that match a pattern and have changed. `undefined` stands for a named field that was removed. */
  #affected(tree: Tree, pattern: readonly string[], writes: readonly Write[]): Set<TreeNode | undefined> {
    const [due, visited] = [new Set<TreeNode | undefined>(), new Set<TreeNode>()];
    const needWay = (holds: boolean): void => {
      if (!holds) throw new Mismatch(pattern, 'A branch on the way to this schema is missing, or has another type.');
    };
    const descend = (node: TreeNode, depth: number): void => {
      if (depth === pattern.length) return void due.add(node);
      if (visited.has(node)) return;
      visited.add(node);
      const next = pattern[depth];
      needWay(node.kids !== undefined && this.#hasItsKind(node) && (next === '*' || node.kind !== 'list'));
      for (const kid of node.kids!) if (next === '*' || next === String(kid.key)) descend(kid, depth + 1);
    };
    for (const { node, former = node, lostItem } of writes) {
      const path = pathOf(node);
      const isOnTheWay = path.length < pattern.length;
      if (!isAlive(node.parent) || !agrees(pattern, path) || (lostItem && isOnTheWay)) continue;
      needWay(!isOnTheWay || former.kind === node.kind);
      if (path.length > pattern.length) due.add(lineOf(node)[pattern.length]);
      else if (!isGone(node)) descend(node, path.length);
      else if (pattern[path.length - 1] !== '*') {
        const now = tree.nodes.get(node.address);
        needWay(!isOnTheWay || (isAlive(now) && now!.kind === node.kind));
        if (!isAlive(now)) due.add(undefined);
      }
    }
    return due;
  }

  #hasItsKind({ address, kind }: TreeNode): boolean {
    return kind === (this.#kinds.get(address) ?? kind);
  }
}

export function isPath(path: unknown): boolean {
  return typeof path === 'string' && patternOf(path).every((key) => /^(\*|[^*[\]]+)$/.test(key));
}

export function checkSchemas(field: string, schemas: unknown): void {
  const rule = "to give schemas by path, as in { 'todos.*': todo }";
  expect(kindOf(schemas) === 'object' && !isSchema(schemas), field, rule, typeof schemas);
  for (const [path, schema] of Object.entries(schemas as object)) {
    expect(isPath(path), field, rule, path);
    expect(isSchema(schema), `${field}.${path}`, 'to be a Standard Schema or a function', typeof schema);
  }
}

/** Standard Schema has no introspection, so this lists the fields and function texts of the schemas' objects. */
function describe(schemas: unknown): string[] {
  const [queue, seen, parts] = [[schemas], new Map<unknown, number>(), [] as string[]];
  for (const part of queue) {
    if (queue.length > MAX_DESCRIBED_PARTS) break;
    const { _zod, _def, expression } = Object(part) as { _zod?: { def: object }; _def?: object; expression?: string };
    if (typeof part !== 'object' || part === null || part instanceof RegExp) parts.push(String(expression ?? part));
    else if (seen.has(part)) parts.push(`@${seen.get(part)}`);
    else {
      seen.set(part, seen.size);
      // zod 4 computes a default at each read, and zod 3 keeps an object's fields behind a function.
      const fields = Object.entries(_zod?.def ?? _def ?? part).filter(([key]) => key !== 'defaultValue');
      parts.push(fields.map(([key]) => key).join());
      for (const [key, field] of fields)
        queue.push(_def && key === 'shape' && typeof field === 'function' ? field() : field);
    }
  }
  return parts;
}
