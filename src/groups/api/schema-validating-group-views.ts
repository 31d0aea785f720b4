/**
 * Gives each caller of `node.group` a facade: a view of the group whose `send` and `edit` validate by that caller's
 * schema. No schema ever replaces another.
 *
 * React code may make a new schema at each render, and renders again whenever it gets a new object. To end that loop,
 * schemas with equal fingerprints (serialisations of their structure) share a facade. Such schemas may still behave
 * differently, so the facade applies all of them, and sends only data on which they agree.
 */
import type { StandardSchemaV1 as Schema } from '@standard-schema/spec';
import { variantOf } from '../../base/util/public-api-facade.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { checkToSend } from '../../marks/strip-undeclared-fields.ts';
import { compareOutputs } from '../../marks/deep-equality-of-parsed-values.ts';
import type { Group } from '../group-types.ts';

/**
 * Bounds the memory that an app can use up by opening a group with ever new schemas (our choice). Each schema gets a
 * facade, a `Group` object whose `send` validates by it, and schemas of equal structure can share one. The bound
 * applies to each of:
 * - the schemas that share one facade;
 * - the distinct schema structures that are cached;
 * - the separate facades for schemas of equal structure that contain functions. Beyond it, such schemas are assumed to
 *   come from a React render loop, and share a facade.
 */
const MAX_SCHEMAS = 16;

interface Writer {
  sendAs(schema: Schema, ...given: Parameters<Group['send']>): Promise<void>;
  editAs(schema: Schema, ...given: Parameters<Group['edit']>): Promise<void>;
}

interface SharedFacade {
  readonly facade: Group;
  readonly schemas: Schema[];
  /**
   * `node.group` returns a `Group` object that validates messages against the app's schema. Schemas with the same
   * structure normally share one such object, but a schema that contains functions gets its own, since the functions
   * may behave differently. This counts the objects created so far for one structure, so that their number can be
   * limited.
   */
  readonly count: number;
}

export class SchemaValidatingGroupViews {
  readonly #bySchema = new WeakMap<Schema, Group>();
  readonly #byFingerprint = new Map<unknown, SharedFacade>();
  #latest: Group | undefined;

  /**
   * Returns a `Group` object whose `send` and `edit` validate their data against the given schema. Without a schema, it
   * returns the same object as the previous call, or `first` if there was none.
   * @param writer the group's handle, which does the sending
   * @param first the handle's original `Group` object. The first time that a schema is given, the validating methods
   *   are set on this object. Objects for later schemas are derived from it
   */
  for(writer: Writer, first: Group, schema: Schema | undefined): Group {
    if (schema === undefined) return this.#latest ?? first;
    return (this.#latest = this.#bySchema.get(schema) ?? this.#add(writer, first, schema));
  }

  #add(writer: Writer, first: Group, schema: Schema): Group {
    const { look, hasCode } = fingerprintOf(schema);
    let shared = this.#byFingerprint.get(look);
    // Callers of `node.group` get a `Group` object that validates outgoing messages by their schema. Schemas with the
    // same structure normally share one such object. A schema that contains functions gets its own, up to `MAX_SCHEMAS`
    // objects for one structure, because functions with equal source text may close over different values.
    if (shared === undefined || shared.schemas.length >= MAX_SCHEMAS || (hasCode && shared.count < MAX_SCHEMAS)) {
      const schemas: Schema[] = [];
      const own: Pick<Group, 'send' | 'edit'> = {
        send: (data, options) => writer.sendAs(guardOf(schemas, data), data, options),
        edit: (id, data) => writer.editAs(guardOf(schemas, data), id, data),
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

/**
 * An app may open a group several times with separate schema objects of equal structure, and get the same `Group`
 * object back. It is then unknown which of those schemas applies to a `send` or an `edit`, so this runs them all on the
 * outgoing data.
 * @returns the first schema if none of the others gives a different result, or else a schema that rejects the data
 */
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

/**
 * Computes a fingerprint of a validation schema (`look`), which is equal for schemas of equal structure. `hasCode` is
 * true if the schema may contain functions, such as custom checks. Two such schemas can have the same fingerprint and
 * yet accept different values.
 */
function fingerprintOf(schema: Schema): { readonly look: unknown; readonly hasCode: boolean } {
  const seen = new Map<unknown, number>();
  // Only zod 4, whose schemas have the property `_zod`, is known to expose a schema's whole behaviour as data. Assume
  // that a schema of any other library contains functions.
  let hasCode = !('_zod' in schema);
  const shown = (key: string, given: unknown): unknown => {
    // Replace each part of the schema by the data that define it. zod 4 has them in `_zod.def`, for each schema and
    // check. zod 3 returns the fields of an object schema from a function named `shape`.
    const value: unknown =
      key === 'shape' && typeof given === 'function'
        ? (given as () => unknown)()
        : ((given as { _zod?: { def: unknown } } | undefined)?._zod?.def ?? given);
    // Record whether the schema contains functions, since two such schemas can have the same structure and yet validate
    // differently. A field's default value is treated like a function, because it may be computed anew at each access.
    // As the default may thus vary, it is also left out of the JSON text by which schemas are compared.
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
