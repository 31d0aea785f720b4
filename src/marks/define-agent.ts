/** `defineAgent`: an agent that declares its pokes and peeks, so that both its handlers and its app are typed. */
import { refuse, type Agent, type Bowl, type Effects, type Mark, type MarkedData, type Path } from '../base/agent.ts';
import { expectObject } from '../base/argument-checks.ts';
import { expect, HearsayError } from '../base/errors.ts';
import { isMark } from './name-validation.ts';
import { isSchema, validate, type InputOf, type OutputOf, type Schema } from './schema-validation.ts';

/** The schema of each poke's data, by mark. */
export type PokeSchemas = Readonly<Record<Mark, Schema>>;
/** The function that answers each peek, by path. */
export type PeekReaders = Readonly<Record<Path, (bowl: Bowl) => unknown>>;

/**
 * A poke whose data have been validated against the schema for its mark. The type is a discriminated union with one
 * member for each mark in `P`, the agent's table of schemas.
 * @category Advanced
 */
export type Poked<P> = { readonly [M in keyof P]: { readonly mark: M; readonly data: OutputOf<P[M]> } }[keyof P];

/**
 * The argument of {@link defineAgent}: an agent that declares a schema for each poke and a function for each peek. All
 * handlers except `onPoke` and `onPeek` are the same as in an ordinary `Agent`.
 * @category Agents
 */
export interface AgentDefinition<P, R> extends Omit<Agent, 'onPoke' | 'onPeek'> {
  /** A schema for each mark. Give both `pokes` and `onPoke`, or neither. */
  readonly pokes?: P;
  /** For each path, a function from the bowl to its value. */
  readonly peeks?: R & PeekReaders;
  /**
   * Receives only declared pokes whose data match their schema, from the local app or from a peer. Any other poke of a
   * peer is refused with `bad-form`, or with `forbidden` if `open.pokes` does not list its mark.
   */
  readonly onPoke?: (command: Poked<P>, bowl: Bowl) => Effects;
}

declare const declared: unique symbol;

/**
 * An agent from {@link defineAgent}. The property that lists its pokes and peeks exists only for the compiler, not at
 * run time.
 * @category Agents
 */
export interface DeclaredAgent<P, R> extends Agent {
  readonly [declared]: { readonly pokes: P; readonly peeks: R };
}

/** A final parameter that is optional if its type includes `undefined`. */
export type Argument<Data> = undefined extends Data ? [data?: Data] : [data: Data];

/**
 * The typed `poke` and `peek` of the app that `node.run` returns for an agent from {@link defineAgent}.
 * @category Agents
 */
export interface DeclaredApp<P, R> {
  /**
   * Gives the agent a command, whose data must match the schema declared for the mark.
   * @throws HearsayError as `App.poke` does, `HEARSAY_UNKNOWN_MARK`, `HEARSAY_BAD_DATA`
   */
  poke<M extends keyof P & Mark>(mark: M, ...data: Argument<InputOf<P[M]>>): Promise<void>;
  /** Returns the result of the function that `peeks` has for this path. */
  peek<At extends keyof R & Path>(path: At): R[At] extends (bowl: Bowl) => infer Value ? Value : never;
}

/**
 * Makes an agent whose pokes are checked against schemas, and whose app has typed `poke` and `peek`, also under
 * `withGossip`.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 * @category Agents
 * @example
 * const counter = defineAgent({
 *   pokes: { add: z.number() },
 *   peeks: { '/count': ({ saved }) => Number(saved.get('count') ?? 0) },
 *   onPoke: ({ data }, { saved }) => save('count', Number(saved.get('count') ?? 0) + data),
 * });
 */
export function defineAgent<P extends PokeSchemas = Record<never, never>, R = Record<never, never>>(
  definition: AgentDefinition<P, R>,
): DeclaredAgent<P, R> {
  expectObject('definition', definition);
  const { pokes = {}, peeks = {}, onPoke, ...handlers } = definition;
  expectObject('pokes', pokes);
  expectObject('peeks', peeks);
  // These are Maps, because a peer's mark may be called `constructor`.
  const schemas = new Map<Mark, Schema>(Object.entries(pokes));
  const readers = new Map<Path, PeekReaders[Path]>(Object.entries(peeks));
  for (const [mark, schema] of schemas)
    expect(isMark(mark) && isSchema(schema), `pokes.${mark}`, 'to be a schema, under a valid mark', typeof schema);
  for (const [path, read] of readers) expect(typeof read === 'function', `peeks.${path}`, 'to be a function', read);
  expect(schemas.size > 0 === (onPoke !== undefined), 'onPoke', 'to be given together with `pokes`', onPoke);
  expect(!('onPeek' in handlers), 'onPeek', 'to be left out, since `peeks` answers', 'both');
  const agent: Agent = {
    ...handlers,
    onPoke: ({ mark, data }, bowl) => {
      const command = checked(schemas, mark, data);
      if (!(command instanceof HearsayError)) return onPoke?.(command as Poked<P>, bowl);
      // A peer's invalid poke is refused, and does not count as a failure of this agent.
      if (bowl.src !== bowl.our) return refuse('bad-form');
      throw command;
    },
    onPeek: (path, bowl) => readers.get(path)?.(bowl),
  };
  return agent as DeclaredAgent<P, R>;
}

function checked(schemas: ReadonlyMap<Mark, Schema>, mark: Mark, data: unknown): MarkedData | HearsayError {
  const schema = schemas.get(mark);
  if (schema === undefined) {
    const rule = `to be one of ${[...schemas.keys()].join(', ') || 'none'}`;
    return new HearsayError('HEARSAY_UNKNOWN_MARK', { field: 'mark', rule, value: mark });
  }
  const result = validate(schema, data);
  if (result.ok) return { mark, data: result.value };
  const message = `The data of the poke \`${mark}\` do not fit its schema: ${result.reason}`;
  return new HearsayError('HEARSAY_BAD_DATA', { field: 'data', message });
}
