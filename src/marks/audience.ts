/** Calls a mark's option `audience`, and gives its result a canonical form. */
import type { Mark } from '../base/agent.ts';
import { HearsayError, threw } from '../base/errors.ts';
import { isPeerId, type PeerId } from '../base/ids.ts';
import { MAX_HOPS } from '../base/limits.ts';
import type { ItemAudience, RuledMark } from './mark-schemas.ts';
import { isName } from './name-validation.ts';
import { isPlain, kindOf } from './payload-cbor-encoder.ts';
import { validate } from './schema-validation.ts';
import { withDroppedFields } from './with-dropped-fields.ts';

export type Readers = NonNullable<ItemAudience['to']>;
export type Reader = Readers[number];

/** The arguments of a call beyond those that its event declares. */
export interface Surplus {
  readonly values: readonly unknown[];
  /** The number of declared arguments under `args`, where the data are their list. */
  readonly arity: number | undefined;
}

/** With these, an item's secret still fits a lasting poke. */
export const MAX_READERS = 64;

/** @throws HearsayError `HEARSAY_AGENT_FAILED` if `choose` throws, and `HEARSAY_BAD_DATA` for any unknown result */
export function chooseAudience(
  mark: Mark,
  choose: (data: never) => unknown,
  data: unknown,
): { readonly audience: ItemAudience; readonly hasUndefinedTo: boolean } {
  let given: unknown;
  try {
    given = choose(data as never);
  } catch (error) {
    throw threw(`${mark}.audience`, error);
  }
  const audience = parseAudience(given);
  if (audience !== undefined) return { audience, hasUndefinedTo: audience.to === undefined && 'to' in Object(given) };
  // Nobody awaits it, and its rejection would end the process.
  if (given instanceof Promise) given.catch(() => undefined);
  const rule = `of \`${mark}\` to return { to?, hops? }, with at most ${MAX_READERS} of { label } or { person } in \`to\`, and 1 to 15 hops`;
  const [value, fault] = faultIn(given);
  const message = `Expected \`audience\` ${rule}, but ${fault}.`;
  throw new HearsayError('HEARSAY_BAD_DATA', { field: 'audience', rule, message, value });
}

/**
 * What `audience` says of the data, also if they do not fit the schema. `undefined` if it fails, and for an item, whose
 * `audience` runs only when the node stores it.
 */
export function answerOf(mark: Mark, rule: RuledMark | undefined, data: unknown): ItemAudience | undefined {
  if (rule?.audience === undefined || rule.key !== undefined) return undefined;
  try {
    const checked = validate(rule.schema, data);
    return chooseAudience(mark, rule.audience, checked.ok ? checked.value : data).audience;
  } catch {
    return undefined;
  }
}

/**
 * @param given a result that `parseAudience` refuses
 * @returns the offending part, and a clause that describes it without its value, which may stem from a payload
 */
function faultIn(given: unknown): readonly [part: string, clause: string] {
  if (kindOf(given) !== 'an object') return [kindOf(given), `it returned ${kindOf(given)}`];
  const { to, hops, ...rest } = given as Readonly<Record<string, unknown>>;
  const [unknown] = Object.keys(rest);
  if (unknown === 'person' || unknown === 'label') return [unknown, `\`${unknown}\` stands outside \`to\``];
  if (unknown !== undefined) return ['an unknown field', 'the result has another field'];
  if (hops !== undefined && !isHops(hops)) return ['hops', '`hops` is not such a number'];
  if (!Array.isArray(to)) return ['to', `\`to\` is ${kindOf(to)}, and no array`];
  const at = to.findIndex((reader) => parseReader(reader) === undefined);
  if (at < 0) return ['to', `\`to\` has ${to.length} entries`];
  const reader: unknown = to[at];
  if (kindOf(reader) !== 'an object') return [`to[${at}]`, `\`to[${at}]\` is ${kindOf(reader)}`];
  const fields = Object.keys(reader as object).join();
  if (fields === 'person') return [`to[${at}].person`, `\`to[${at}].person\` is no id of 64 lower-case hex digits`];
  if (fields === 'label') return [`to[${at}].label`, `\`to[${at}].label\` is no text of 1 to 64 bytes`];
  return [`to[${at}]`, `\`to[${at}]\` has other fields`];
}

/**
 * Keeps a message that named readers from becoming a broadcast. Call it if `choose` names nobody for `output`.
 * @param output what the schema has made of `given`
 * @returns the refusal, if `choose` names readers once it also gets what the schema or the event has dropped
 */
export function droppedReaders(
  mark: Mark,
  choose: (data: never) => unknown,
  output: unknown,
  given: unknown,
  surplus?: Surplus,
): HearsayError | undefined {
  const refusal = (cause: string, value: string): HearsayError =>
    new HearsayError('HEARSAY_BAD_DATA', {
      field: 'audience',
      message: `Nobody gets this \`${mark}\`: ${cause}`,
      value,
    });
  try {
    const whole = withDroppedFields(output, given);
    if (whole !== output && namesReaders(choose, [whole]))
      return refusal('its schema drops the field by which `audience` names the readers. Declare it.', 'dropped-field');
    if (surplus !== undefined && namesReaders(choose, argumentsWith(whole, surplus)))
      return refusal(
        '`audience` names the readers by an argument that the event does not declare. Declare all with `args`.',
        'dropped-argument',
      );
  } catch {
    // The function is written for the schema's output, which may have another form than the app's data.
  }
  return undefined;
}

function namesReaders(choose: (data: never) => unknown, given: readonly unknown[]): boolean {
  return (Object(Reflect.apply(choose, undefined, given)) as ItemAudience).to !== undefined;
}

function argumentsWith(data: unknown, { values, arity }: Surplus): readonly unknown[] {
  if (arity === undefined || !Array.isArray(data)) return [data, ...values];
  return [[...Array.from({ length: arity }, (_, at): unknown => data[at]), ...values]];
}

/**
 * A copy in which equal audiences look alike. `undefined` for anything unknown, since a misspelt `to`
 * would mean everybody.
 */
export function parseAudience(value: unknown): ItemAudience | undefined {
  if (typeof value !== 'object' || value === null || !isPlain(value)) return undefined;
  const { to, hops, ...rest } = value as Readonly<Record<string, unknown>>;
  if (Object.keys(rest).length > 0 || (hops !== undefined && !isHops(hops))) return undefined;
  if (to === undefined) return hops === undefined ? {} : { hops };
  const readers = parseReaders(to);
  return readers && { to: readers, hops: hops ?? 1 };
}

export function peopleIn({ to = [] }: ItemAudience = {}): readonly PeerId[] {
  return to.flatMap((reader) => ('person' in reader ? (reader.person as PeerId) : []));
}

export function canonical(readers: Readers): Readers {
  if (readers.length < 2) return readers;
  const byName = new Map(readers.map((reader) => [JSON.stringify(reader), reader]));
  return [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, reader]) => reader);
}

function parseReaders(to: unknown): Readers | undefined {
  if (!Array.isArray(to) || to.length > MAX_READERS) return undefined;
  const readers = Array.from(to, parseReader);
  return readers.every((reader) => reader !== undefined) ? canonical(readers) : undefined;
}

function parseReader(value: unknown): Reader | undefined {
  const fields = Object(value) as Readonly<Record<string, unknown>>;
  const { label, person } = fields;
  if (Object.keys(fields).length !== 1) return undefined;
  if (isName(label)) return { label };
  return isPeerId(person) ? { person } : undefined;
}

function isHops(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= MAX_HOPS;
}
