/** The schemas of the arguments of an event, or of a method under `inPlace`. */
import { expect } from '../base/errors.ts';
import { isSchema, type Schema } from '../marks/schema-validation.ts';

/** The result of {@link args}. @category Advanced */
export interface Args<Schemas extends readonly unknown[] = readonly Schema[]> {
  /** One schema for each argument, in order. */
  readonly argumentSchemas: Schemas;
}

/**
 * Declares the arguments of an event, or of a method under `inPlace`, with one schema for each.
 * @category Basics
 * @example
 * withGossip(map, { methods: { set: args(z.string(), z.number()) }, reset: () => map.clear(), inPlace: true });
 */
export function args<const Schemas extends readonly Schema[]>(...schemas: Schemas): Args<Schemas> {
  expect(
    schemas.every(isSchema),
    'schemas',
    'to be Standard Schemas or functions',
    schemas.map((one) => typeof one),
  );
  return { argumentSchemas: schemas };
}

export function isArgs(value: unknown): value is Args {
  return Array.isArray((value as Partial<Args> | undefined)?.argumentSchemas);
}
