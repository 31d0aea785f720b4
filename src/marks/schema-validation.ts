/** Runs an app's schemas: any Standard Schema v1, such as zod, valibot or arktype, or a function that throws. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { HearsayError } from '../base/errors.ts';
import { oneLine } from './name-validation.ts';
import { parseSynchronously, type ZodSchema } from './zod-promise-guard.ts';

/**
 * A function that returns the value, perhaps changed, or throws if it is invalid. Its return type is the type of the
 * data. A predicate is refused, since receivers would get its answer in place of the data.
 */
export type Check = (value: unknown) => unknown;

/** Validates data and gives them a type. It must be synchronous. @category Basics */
export type Schema = StandardSchemaV1 | Check;

/** The type of the data that you publish: the schema's input. For a function, its return type. @category Advanced */
export type InputOf<S> = S extends StandardSchemaV1
  ? StandardSchemaV1.InferInput<S>
  : S extends (value: unknown) => infer Output
    ? Output
    : never;

/**
 * The type of a message's data as the receiving app gets them, after validation: the output type of the schema `S`.
 * @category Advanced
 */
export type OutputOf<S> = S extends StandardSchemaV1
  ? StandardSchemaV1.InferOutput<S>
  : S extends (value: unknown) => infer Output
    ? Output
    : never;

/** The schema's output, or why the value is invalid. */
export type Validated =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly reason: string };

/** The longest reason for a failed validation. Our choice: one line of a log. */
const MAX_REASON_CHARACTERS = 200;
/** Matches the errors of zod's `safeParse` and Yup's `validateSync` for an asynchronous check. */
const ASYNC_CHECK = /encountered .*during synchronous parse|returned a Promise during a synchronous validate/i;

/** Whether `value` can serve as a schema. A function with `~standard`, as in arktype, is a Standard Schema. */
export function isSchema(value: unknown): value is Schema {
  return typeof value === 'function' || (typeof value === 'object' && value !== null && isStandard(value));
}

/**
 * Runs a schema. If it throws, the value is invalid. The reason is the schema's first complaint with its path, in one
 * line of at most 200 characters. hearsay adds no part of the value to it.
 * @throws HearsayError `HEARSAY_ASYNC_VALIDATOR` if the schema answers with a promise. A peer's data can trigger this
 *   error, so catch it when validating received data.
 */
export function validate(schema: Schema, value: unknown): Validated {
  try {
    // Yup's Standard Schema answers with a promise even if all checks are synchronous.
    if (isYup(schema)) return { ok: true, value: schema.validateSync(value) };
    // When a check throws, zod's Standard Schema tries again asynchronously, and that of zod 3 can stay so for good.
    if (isZod(schema)) {
      const { success, data, error } = parseSynchronously(schema, value);
      return readResult(success ? { value: data } : { issues: error?.issues ?? [] });
    }
    const answer = isStandard(schema) ? schema['~standard'].validate(value) : schema(value);
    if (!isThenable(answer))
      return isStandard(schema) ? readResult(answer as StandardSchemaV1.Result<unknown>) : readAnswer(answer, value);
    // The schema's promise is never awaited, and its unhandled rejection would end the process.
    Promise.resolve(answer).catch(() => undefined);
  } catch (error) {
    if (!ASYNC_CHECK.test(messageOf(error))) return { ok: false, reason: reasonOf(messageOf(error)) };
  }
  throw new HearsayError('HEARSAY_ASYNC_VALIDATOR', {
    field: 'schema',
    message:
      'A schema answered with a promise. Use a schema without asynchronous checks. If its library always returns a promise, pass a function that validates synchronously.',
  });
}

function isYup(schema: Schema): schema is StandardSchemaV1 & { validateSync(value: unknown): unknown } {
  return 'validateSync' in schema && isStandard(schema) && schema['~standard'].vendor === 'yup';
}

function isZod(schema: Schema): schema is StandardSchemaV1 & ZodSchema {
  return 'safeParse' in schema && isStandard(schema) && schema['~standard'].vendor === 'zod';
}

function isStandard(schema: object): schema is StandardSchemaV1 {
  const standard: unknown = (schema as { readonly '~standard'?: unknown })['~standard'];
  return (
    typeof standard === 'object' &&
    standard !== null &&
    typeof (standard as { readonly validate?: unknown }).validate === 'function'
  );
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return (
    typeof value === 'object' && value !== null && typeof (value as { readonly then?: unknown }).then === 'function'
  );
}

/** A boolean in place of `undefined` is a default. */
function readAnswer(answer: unknown, value: unknown): Validated {
  if (typeof answer !== 'boolean' || answer === value || value === undefined) return { ok: true, value: answer };
  return { ok: false, reason: `the schema's function answered ${answer}. It must return the value, or throw` };
}

function readResult(result: StandardSchemaV1.Result<unknown>): Validated {
  if (!result.issues) return { ok: true, value: result.value };
  const [issue] = result.issues;
  if (issue === undefined) return { ok: false, reason: 'refused' };
  const path = (issue.path ?? []).map((step) => String(typeof step === 'object' ? step.key : step)).join('.');
  return { ok: false, reason: reasonOf(path === '' ? issue.message : `${path}: ${issue.message}`) };
}

function messageOf(error: unknown): string {
  return error instanceof Error && error.message !== '' ? error.message : 'refused';
}

/** Replaces control characters: reasons end up in logs and terminals, and a path may contain a peer's keys. */
function reasonOf(text: string): string {
  // Truncate first, because that may leave half of a surrogate pair, which `oneLine` then replaces.
  const cut = text.length > MAX_REASON_CHARACTERS ? `${text.slice(0, MAX_REASON_CHARACTERS - 1)}…` : text;
  return oneLine(cut, ' ');
}

/** The parameters for a list of schemas. The last ones are optional if their schemas allow `undefined`. */
export type Inputs<S> = S extends readonly [infer First, ...infer Rest]
  ? [undefined, []] extends [InputOf<First>, Inputs<Rest>]
    ? [InputOf<First>?, ...Inputs<Rest>]
    : [InputOf<First>, ...Inputs<Rest>]
  : [];

/** A schema as it is, or the schema of the list that `args` stands for. */
export type ShapeSchema<Shape> = Shape extends { readonly argumentSchemas: infer All extends readonly unknown[] }
  ? StandardSchemaV1<Inputs<All>, { -readonly [K in keyof All]: OutputOf<All[K]> }>
  : Extract<Shape, Schema>;
