/** The types of the shared methods under `inPlace`. Types only. */
import type { PeerId } from '../../../base/ids.ts';
import type { InputOf, Inputs } from '../../../marks/schema-validation.ts';
import type { Args } from '../../../wrapper/args.ts';
import type { Inherited, SchemaFor } from '../object/options.ts';

type Declared<P extends unknown[], By> = [By, P] extends [true, [...infer Own, infer Last]]
  ? PeerId extends Last
    ? Own | P
    : P
  : P;
type SchemasFor<P> = P extends unknown[]
  ? | Args<Readonly<{ [K in keyof P]: SchemaFor<P[K]> }>>
    | ([P[0]] extends P ? SchemaFor<P[0]> : P extends [] ? SchemaFor<undefined> : never)
  : never;

/** For each shared method of `T` under `inPlace`: the schema of its one argument, or `args`. @beta */
export type InPlaceMethods<T, By extends boolean = false> = {
  readonly [K in keyof T as Exclude<K, Inherited>]?: T[K] extends (...given: infer P) => unknown
    ? SchemasFor<Declared<P, By>>
    : never;
};

export type ShownMarks<M> = {
  [K in keyof M]: (value: unknown) => M[K] extends Args<infer S> ? Inputs<S> : InputOf<M[K]>;
};

/** `app.call` under `inPlace`: each calls its method, and resolves with its result once the call is on disk. @beta */
export type InPlaceCalls<M> = {
  readonly [K in keyof M]: <Result = void>(
    ...given: Inputs<M[K] extends Args<infer S> ? S : [M[K]]>
  ) => Promise<Result>;
};
