/** Validates the options with which an app opens a group: its name, its schema, and its retention. */
import { expectOptions, optionsOf } from '../../../base/argument-checks.ts';
import { HearsayError } from '../../../base/errors.ts';
import { refuseRemovedOptions } from '../../../base/removed-options.ts';
import { isName, MAX_NAME_BYTES } from '../../../marks/name-validation.ts';
import { isSchema } from '../../../marks/schema-validation.ts';
import { KEEP_ALL, type Retention } from '../messages/retention.ts';
import type { GroupOptions } from '../group-types.ts';

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function expectName(field: string, name: unknown): void {
  if (typeof name !== 'string' || !isName(name))
    throw bad(field, `to be the name of a group, 1 to ${MAX_NAME_BYTES} bytes`, name);
}

/** The options that hold further ones, with the names of those. */
export const NESTED_OPTIONS = { retention: ['messages', 'bytes'], files: ['load', 'quota'] } as const;
const KNOWN = ['schema', 'retention', 'latest', 'files'];
/** Options of the command, the page and `share`, which an error does not offer. */
const INTERNAL = ['claim', 'mustSend'];

/**
 * Reads the options of `node.group` and `node.accept`. A misplaced schema is an error, or nothing would be validated.
 * @param own the options that only this call has
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function groupOptionsOf<Options extends GroupOptions>(
  given: Options | undefined,
  own: readonly (keyof Options & string)[],
): Partial<Options> {
  if (isSchema(given)) throw bad('options', 'to be written as `{ schema }`', 'a schema');
  refuseRemovedOptions('group', given);
  const internal = INTERNAL.filter((name) => name in Object(given));
  const options = optionsOf(given, [...KNOWN, ...own, ...internal] as (keyof Options & string)[]);
  for (const name of ['retention', 'files'] as const)
    if (options[name] !== undefined) expectOptions(options[name], NESTED_OPTIONS[name], name);
  return options;
}

/**
 * Validates a group's options.
 * @returns the retention that they set, if any
 * @param maxBytes the highest allowed value of `retention.bytes`
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function retentionOf<T>(options: GroupOptions<T>, maxBytes: number): Retention | undefined {
  const { schema, retention = {}, latest, files = {} } = options;
  if (schema !== undefined && !isSchema(schema))
    throw bad('schema', 'to be a Standard Schema, such as one of zod', schema);
  if (latest !== undefined) expectCount('latest', latest);
  for (const [field, value] of Object.entries(files))
    if (!Number.isSafeInteger(value) || value < 0) throw bad(`files.${field}`, 'to be a number of bytes', value);
  for (const [field, value] of Object.entries(retention)) {
    const max = field === 'bytes' ? maxBytes : Number.MAX_SAFE_INTEGER;
    if (!Number.isSafeInteger(value) || value < 1 || value > max)
      throw bad(`retention.${field}`, `to be a whole number from 1 to ${max}`, value);
  }
  return options.retention && { ...KEEP_ALL, ...retention };
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function expectCount(field: string, value: number): void {
  if (!Number.isSafeInteger(value) || value < 1) throw bad(field, 'to be a whole number from 1', value);
}

function bad(field: string, rule: string, value: unknown): HearsayError {
  return new HearsayError('HEARSAY_BAD_CONFIG', { field, rule, value });
}
