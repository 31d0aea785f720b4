/**
 * Gives each caller of `node.group` a facade: a view of the group whose `send` and `edit` validate by that caller's
 * schema. No schema ever replaces another.
 *
 * React code may make a new schema at each render, and renders again whenever it gets a new object. To end that loop,
 * schemas with equal fingerprints (serialisations of their structure) share a facade. Such schemas may still behave
 * differently, so the facade applies all of them, and sends only data on which they agree.
 */
import type { StandardSchemaV1 as Schema } from '@standard-schema/spec';
import { variantOf } from '../../../base/util/public-api-facade.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { checkToSend } from '../../../marks/strip-undeclared-fields.ts';
import { compareOutputs } from '../../../marks/compare-outputs.ts';
import type { Group } from '../group-types.ts';
import type { Sending } from './sending.ts';

/**
 * Bounds three counts (our choice): the schemas that share a facade, the cached fingerprints, and the schemas with
 * equal code that get a facade each before they are taken for a render loop.
 */
const MAX_SCHEMAS = 16;

interface SharedFacade {
  readonly facade: Group;
  readonly schemas: Schema[];
  /** The number of facades so far for schemas with this fingerprint. */
  readonly count: number;
}

export class SchemaValidatingGroupViews {
  readonly #bySchema = new WeakMap<Schema, Group>();
  readonly #byFingerprint = new Map<unknown, SharedFacade>();
  #latest: Group | undefined;

  /**
   * The facade for a schema, or without one the latest facade.
   * @param first the existing facade of the group, which takes the first schema
   */
  for(sending: Pick<Sending<unknown>, 'send' | 'edit'>, first: Group, schema: Schema | undefined): Group {
    if (schema === undefined) return this.#latest ?? first;
    return (this.#latest = this.#bySchema.get(schema) ?? this.#add(sending, first, schema));
  }

  #add(sending: Pick<Sending<unknown>, 'send' | 'edit'>, first: Group, schema: Schema): Group {
    const { look, hasCode } = fingerprintOf(schema);
    let shared = this.#byFingerprint.get(look);
    // Equal code says nothing of the values that it closes over.
    if (shared === undefined || shared.schemas.length >= MAX_SCHEMAS || (hasCode && shared.count < MAX_SCHEMAS)) {
      const schemas: Schema[] = [];
      const own: Pick<Group, 'send' | 'edit'> = {
        send: (data, options) => sending.send(guardOf(schemas, data), data, options),
        edit: (id, data) => sending.edit(guardOf(schemas, data), id, data),
      };
      const facade = this.#latest ? variantOf(first, own) : Object.assign(first, own);
      shared = { facade, schemas, count: (shared?.count ?? 0) + 1 };
      keepNewest(this.#byFingerprint.set(look, shared), MAX_SCHEMAS);
    }
    shared.schemas.push(schema);
    this.#bySchema.set(schema, shared.facade);
    return shared.facade;
  }
}

/** @returns the first schema if all would send the same, or else a schema that refuses the data */
function guardOf([first, ...others]: readonly Schema[], data: unknown): Schema {
  const sentBy = (schema: Schema): unknown => {
    try {
      const checked = checkToSend(schema, data);
      return checked.ok && [checked.toSend];
    } catch {
      return false;
    }
  };
  const sent = others.length > 0 && sentBy(first!);
  if (others.every((schema) => compareOutputs(sent, sentBy(schema), sent) !== 'different')) return first!;
  const issues = [{ message: 'schemas that look alike disagree on these data. Make each schema only once' }];
  return { '~standard': { version: 1, vendor: '', validate: () => ({ issues }) } };
}

/** A text that is equal for schemas of equal structure, and whether the schema includes functions. */
function fingerprintOf(schema: Schema): { readonly look: unknown; readonly hasCode: boolean } {
  const seen = new Map<unknown, number>();
  // Only zod 4 is known to describe all that a schema does.
  let hasCode = !('_zod' in schema);
  const shown = (key: string, given: unknown): unknown => {
    // zod 4 describes each schema and each check here. zod 3 has the fields behind a function.
    const value: unknown =
      key === 'shape' && typeof given === 'function'
        ? (given as () => unknown)()
        : ((given as { _zod?: { def: unknown } } | undefined)?._zod?.def ?? given);
    // A default value may be computed anew at each access, so it is left out.
    hasCode ||= typeof value === 'function' || value === 'custom' || key === 'defaultValue';
    if (key === 'defaultValue') return 0;
    if (typeof value !== 'object' || value === null || value instanceof RegExp) return typeof value + String(value);
    if (seen.has(value)) return seen.get(value);
    seen.set(value, seen.size);
    return value;
  };
  try {
    return { look: JSON.stringify(schema, shown), hasCode };
  } catch {
    return { look: '', hasCode: true };
  }
}
