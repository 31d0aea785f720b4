/** The options of `withGossip` for an object that is no agent: their types, and their checks. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { expect, HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Argument } from '../../../marks/define-agent.ts';
import { isMark } from '../../../marks/name-validation.ts';
import { isSchema, type InputOf, type Schema } from '../../../marks/schema-validation.ts';
import type { Layer } from './layer.ts';

export type SchemaFor<Data> = StandardSchemaV1<unknown, Data> | ((value: unknown) => Data);
/** Every object literal has these, so they would be taken for schemas of a class that overrides them. */
export type Inherited = 'toString' | 'toLocaleString' | 'valueOf';
type AuthorIf<By> = By extends true ? [by: PeerId] : [];

/**
 * For each method of `T` whose calls are replicated, the schema of its one argument. `By` is the value of the option
 * `by`: if it is true, a method may take the call's author as a second argument.
 * @beta
 */
export type Methods<T, By extends boolean = false> = {
  readonly [K in keyof T as Exclude<K, Inherited>]?: T[K] extends (data: infer Data, ...rest: AuthorIf<By>) => unknown
    ? SchemaFor<Data>
    : never;
};

/**
 * `app.call`: each function resolves with the method's local result, once the call is on disk. The caller names the
 * result's type, as in `app.call.add<number>(item)`, so that code which expects `Promise<void>` compiles.
 * @beta
 */
export type Calls<M> = {
  readonly [K in keyof M]: <Result = void>(...data: Argument<InputOf<M[K]>>) => Promise<Result>;
};

/**
 * Saves and loads the object's state, so that a node can start from a snapshot instead of replaying all calls. A
 * snapshot never leaves the node.
 * @beta
 */
export interface SnapshotOptions<State = unknown> {
  /**
   * Returns all shared state, as plain data, `Date`s, `Map`s and `Set`s. The order of keys, `undefined`, and objects
   * that it refers to twice are preserved. A `Buffer`, an instance of a class or an array with holes makes the snapshot
   * fail.
   */
  save(): State;
  /** Gives that state to the object, right after `reset`. */
  load(state: State): void;
  /**
   * Optional: a string or a number. Change it when a method, a schema or the form of the state changes. The next start
   * then replays all calls.
   */
  readonly version?: string | number;
}

/**
 * The options of `withGossip` that say how it applies replicated method calls to a plain object, and how it rebuilds
 * that object's state.
 * @beta
 */
export interface ObjectRules<By extends boolean = boolean, State = unknown> {
  /**
   * Returns the object to its state before any call. It runs at each start, and before each replay, as when a call
   * arrives that sorts before others. With it, nodes that have the same calls have the same state. Without it, calls
   * stay in the order of arrival until the next start. Needs `adopt` or `existing`.
   */
  readonly reset?: () => unknown;
  /**
   * [`SnapshotOptions`](../../../../docs/extensions/classes/reference.md#snapshotoptions), which keep starts and
   * replays short. Needs `reset`.
   */
  readonly snapshot?: SnapshotOptions<State>;
  /**
   * Returns the calls that rebuild the object's [earlier
   * data](../../../../docs/extensions/classes/reference.md#earlier-data), as an iterable of `[method, argument]`. It
   * runs at a device's first start of the app. Needs `reset`.
   */
  readonly adopt?: () => Iterable<readonly [method: string, data?: unknown]>;
  /** `'discard'`, in place of `adopt`, lets the first `reset` erase the earlier data. Needs `reset`. */
  readonly existing?: 'discard';
  /**
   * `false` is for an object with its own database: hearsay replays no calls. Among friends, hearsay then keeps no log
   * of calls, so a new subscriber gets no history. Excludes `reset`.
   * @defaultValue `true`
   */
  readonly replay?: boolean;
  /**
   * With `true`, each method gets the id of the calling device as its second argument, proven by a signature. In a
   * group it is the id of the person. Excludes `pass`.
   * @defaultValue `false`
   */
  readonly by?: By;
}

/** A wrapped object with its validated options. */
export interface CheckedObject {
  readonly object: object;
  readonly schemas: ReadonlyMap<string, Schema>;
  /**
   * The methods as they were when the object was wrapped: the app may later overwrite them with those of `app.call`.
   */
  readonly methods: ReadonlyMap<string, (...given: readonly unknown[]) => unknown>;
  readonly reset: (() => unknown) | undefined;
  readonly snapshot: SnapshotOptions | undefined;
  readonly replay: boolean;
  readonly by: boolean;
  /** Returns the calls that stand for the object's earlier data. Runs at a device's first start, before `reset`. */
  readonly adopt?: (() => Iterable<readonly [method: string, data?: unknown]>) | undefined;
  readonly layer?: Layer;
}

/**
 * Validates the options of `withGossip` for an object, and keeps references to the methods that are to be replicated.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function targetOf(object: object, given: unknown, rules: ObjectRules): CheckedObject {
  expectMethodMap(given);
  const schemas = new Map(Object.entries(given as Readonly<Record<string, Schema>>));
  const methods = new Map([...schemas].map(([name, schema]) => [name, methodOf(object, name, schema)]));
  const { reset, snapshot, adopt, replay = true, by = false } = rules;
  expect(reset === undefined || typeof reset === 'function', 'reset', 'to be a function', reset);
  expect(typeof replay === 'boolean', 'replay', 'to be true or false', replay);
  expect(typeof by === 'boolean', 'by', 'to be true or false', by);
  expect(replay || reset === undefined, 'reset', 'to be left out with `replay: false`', reset);
  if (snapshot !== undefined) expectSnapshot(snapshot, reset);
  expect(adopt === undefined || typeof adopt === 'function', 'adopt', 'to be a function', typeof adopt);
  expect(adopt === undefined || reset !== undefined, 'reset', 'to be given with `adopt`', reset);
  expectChoiceOnEarlierData(rules);
  return { object, schemas, methods, reset, snapshot, adopt, replay, by };
}

/** An object may keep its data where nobody can see them, as in private fields or a file. So the app must decide. */
export function expectChoiceOnEarlierData(rules: Partial<Record<'reset' | 'adopt' | 'existing', unknown>>): void {
  const { reset, adopt, existing } = rules;
  if (existing !== undefined) {
    expect(existing === 'discard', 'existing', "to be 'discard'. To share a class's data, give `adopt`", existing);
    expect(adopt === undefined, 'existing', 'to be left out with `adopt`', existing);
    expect(reset !== undefined, 'reset', 'to be given with `existing`', reset);
  } else if (reset !== undefined && adopt === undefined)
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'adopt',
      message:
        "`reset` would erase the data that the object has at its first start. Give `adopt`, which returns the calls that rebuild and share them, or `existing: 'discard'` to let them go.",
    });
}

/** Whether unsigned calls are invalid, so that `pass` must stay off. */
export function needsAuthors({ by, layer }: CheckedObject): boolean {
  return by || layer?.allowsPass === false;
}

function methodOf(object: object, name: string, schema: unknown): (...given: readonly unknown[]) => unknown {
  const field = `methods.${name}`;
  const method: unknown = Reflect.get(object, name);
  expect(isMark(name), field, 'to have a name of 1 to 64 bytes that does not start with gossip-', name);
  expect(typeof method === 'function', field, 'to name a method of the object', typeof method);
  expect(!('argumentSchemas' in Object(schema)), 'inPlace', `to be true for the \`args\` of \`${name}\``, undefined);
  expect(isSchema(schema), field, 'to be a Standard Schema or a function', typeof schema);
  return (...given): unknown => Reflect.apply(method, object, given);
}

export function expectMethodMap(given: unknown): asserts given is object {
  const isMap = typeof given === 'object' && given !== null && !Array.isArray(given) && Object.keys(given).length > 0;
  expect(isMap, 'methods', 'to give the schema of each shared method, as in { add: z.string() }', given);
}

export function expectSnapshot(snapshot: SnapshotOptions, reset: unknown): void {
  const isWhole = typeof snapshot?.save === 'function' && typeof snapshot.load === 'function';
  expect(isWhole, 'snapshot', 'to have the functions `save` and `load`', snapshot);
  const { version = '' } = snapshot;
  expect(['string', 'number'].includes(typeof version), 'snapshot.version', 'to be a string or a number', version);
  expect(reset !== undefined, 'reset', 'to be given with `snapshot`', reset);
}
