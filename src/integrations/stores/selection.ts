/** The fields of a store that an adapter shares. */
import { expect, HearsayError } from '../../base/errors.ts';
import { isShared, kindOf } from '../../extensions/replicas/layer/values.ts';

export type Data = Record<string, unknown>;
type FieldOf<State> = unknown extends State ? string : (keyof State & string) | `${keyof State & string}.${string}`;

/**
 * The shared fields of a store: a list of names, whose initial values come from the store, or an object with the
 * initial value of each name. `'todos.items'` names a nested field. A name that the store lacks throws
 * `HEARSAY_BAD_CONFIG`, unless its value is given as `undefined`.
 * @beta
 */
export type Fields<State = unknown> = readonly FieldOf<State>[] | { readonly [Name in FieldOf<State>]?: unknown };

export class Selection {
  readonly paths: readonly (readonly string[])[];
  readonly #values: readonly unknown[] | undefined;

  constructor(fields: unknown) {
    const names: unknown = kindOf(fields) === 'object' ? Object.keys(fields as object) : fields;
    const isList = Array.isArray(names) && names.length > 0 && names.every((name) => typeof name === 'string');
    expect(isList, 'fields', "to name the shared fields, as in ['todos'] or { todos: [] }", fields);
    this.paths = names.map((name) => name.split('.'));
    this.#values = names === fields ? undefined : Object.values(fields as object);
  }

  get hasOnlyNames(): boolean {
    return this.#values === undefined;
  }

  /** Checks the names against the store, and returns the data of a new installation. */
  initial(current: unknown, defaults: (() => unknown) | undefined): Data {
    for (const path of this.paths) {
      const parent = Object(valueAt(current, path.slice(0, -1))) as Data;
      const isData = path.at(-1)! in parent && typeof parent[path.at(-1)!] !== 'function';
      expect(isData || this.#isOptional(path), 'fields', 'to name data of the store', path.join('.'));
    }
    if (this.#values) return this.paths.reduce((all, path, at) => withValue(all, path, this.#values![at]), {});
    expect(defaults !== undefined, 'fields', 'to give the values of a new installation, as in { todos: [] }', 'a list');
    return this.pick(defaults());
  }

  pick(state: unknown): Data {
    return this.paths.reduce((all, path) => withValue(all, path, valueAt(state, path)), {});
  }

  /** A copy of `state` with the shared fields of `next`, or `state` itself if it has them. */
  merge(state: unknown, next: Data): Data {
    const differs = (path: readonly string[]): boolean => !Object.is(valueAt(state, path), valueAt(next, path));
    return this.paths.filter(differs).reduce((all, path) => withValue(all, path, valueAt(next, path)), state as Data);
  }

  #isOptional(path: readonly string[]): boolean {
    return this.#values !== undefined && !isShared(this.#values[this.paths.indexOf(path)]);
  }
}

/** For a `set` without effect, which would otherwise pass for the store's own repair. */
export function setIgnored(advice: string): HearsayError {
  const message = `The store ignored a friend's change, and does not show it. ${advice}`;
  return new HearsayError('HEARSAY_BAD_CONFIG', { field: 'store', message });
}

export function valueAt(state: unknown, path: readonly string[]): unknown {
  return path.reduce((value, key) => (value as Data | undefined)?.[key], state);
}

export function withValue(state: unknown, [key, ...rest]: readonly string[], value: unknown): Data {
  return { ...(state as Data), [key!]: rest.length === 0 ? value : withValue(valueAt(state, [key!]), rest, value) };
}
