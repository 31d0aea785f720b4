/**
 * Gives each opener of a group a `send` and an `edit` that apply that opener's schema. Openers whose schemas are built
 * alike get the same object, since React code makes a new schema at each render and compares the result.
 */
import type { StandardSchemaV1 as Schema } from '@standard-schema/spec';
import { variantOf } from '../face.ts';
import { keepNewest } from '../keep-newest.ts';
import type { Group } from './group.ts';

/** Different schemas of a group whose objects we hand out again (our choice). Older objects keep working. */
const MAX_SCHEMAS = 16;

/** Parts of a schema whose fields come from a function. Equal code says nothing of the values that it closes over. */
const COMPUTED = /"(type|typeName|kind)":"string(Zod)?(lazy|transform|preprocess|custom)/i;

interface Writer {
  /** That of the first face. */
  schema: Schema | undefined;
  sendAs(schema: Schema, ...given: Parameters<Group['send']>): Promise<void>;
  editAs(schema: Schema, ...given: Parameters<Group['edit']>): Promise<void>;
}

interface Opener {
  schema: Schema | undefined;
  readonly face: Group;
}

export class SchemaFaces {
  /** By {@link shapeOf}. */
  readonly #openers = new Map<unknown, Opener>();
  #latest: Group | undefined;

  /** @param first the face of `writer`. It takes the first schema, and a call without one gets the latest face */
  for(writer: Writer, first: Group, schema: Schema | undefined): Group {
    if (schema === undefined) return this.#latest ?? first;
    const shape = [...this.#openers].find(([, one]) => one.schema === schema)?.[0] ?? shapeOf(schema);
    const own: Pick<Group, 'send' | 'edit'> = {
      send: (data, options) => writer.sendAs(opener.schema!, data, options),
      edit: (id, data) => writer.editAs(opener.schema!, id, data),
    };
    const opener: Opener = this.#openers.get(shape) ?? { schema, face: this.#latest ? variantOf(first, own) : first };
    opener.schema = schema;
    if (opener.face === first) writer.schema = schema;
    keepNewest(this.#openers.set(shape, opener), MAX_SCHEMAS);
    return (this.#latest = opener.face);
  }
}

/** @returns the same text for schemas that are built alike; the schema itself if it does not show how it is built */
function shapeOf(schema: Schema): unknown {
  const seen = new Map<unknown, number>();
  const shown = (key: string, given: unknown): unknown => {
    // zod 3 has the fields behind a function.
    const value: unknown = key === 'shape' && typeof given === 'function' ? (given as () => unknown)() : given;
    if (key === '~standard') return undefined;
    if (typeof value !== 'object' || value === null || value instanceof RegExp) return typeof value + String(value);
    if (seen.has(value)) return seen.get(value);
    seen.set(value, seen.size);
    return value;
  };
  try {
    const text = JSON.stringify(schema, shown);
    return /[[{].*[[{]/.test(text) && !COMPUTED.test(text) ? text : schema;
  } catch {
    return schema;
  }
}
