/** The saved form of a message that waits in the inbox. */
import { save, type Effect, type Mark, type Rumor } from '../../base/agent.ts';
import { ruleOf, type MarkCodec } from '../../marks/define-marks.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import { schemaInputOf } from '../../marks/schema-inputs.ts';
import { validate } from '../../marks/schema-validation.ts';
import { isCopy } from '../effects/is-copy.ts';
import { UNKNOWN_SENDER } from '../inner-agent.ts';

/** Outside `/~/gossip/`, which an app in a group does not see. The rest of a key is the message's number. */
const PREFIX = '/~/inbox/message/';

/**
 * `input`: `bytes` encode an input of the schema, so that an update's schema judges them. `data`: they encode data that
 * the schema would not make again, which are `undefined` without them. `lost`: `incoming` has made data that are not
 * plain, so only a report is possible.
 */
interface Content {
  readonly form: 'data' | 'input' | 'lost';
  readonly bytes?: Uint8Array;
}

type SavedMessage = Omit<Rumor, 'data'> & Content & Pick<Waiting, 'blockEpoch' | 'sentMs'>;

export interface Waiting {
  readonly number: number;
  readonly message: Rumor;
  readonly blockEpoch: number;
  /** Set for a message with an age, which grows while it waits. */
  readonly sentMs?: number | undefined;
}

export interface Restored extends Omit<Waiting, 'message'> {
  /** `undefined` if its data were not saved, or if the app's schema no longer accepts them. */
  readonly message: Rumor | undefined;
}

export function keyOf(number: number): string {
  return `${PREFIX}${number}`;
}

/** @param isDiscreet under `pass`, the disk names no sender and no time */
export function saveMessage(
  { number, message: { id, mark, data, hops, src, by, person }, blockEpoch, sentMs }: Waiting,
  isDiscreet: boolean,
  marks: MarkCodec,
): { readonly effect: Effect; readonly isWhole: boolean } {
  const content = contentOf(data, (input) => isCopy(parsed(marks, mark, input)?.data, data));
  const origin = isDiscreet ? { src: UNKNOWN_SENDER } : { src, sentMs };
  const saved = { id, mark, hops, ...origin, by, person, blockEpoch, ...content };
  return { effect: save(keyOf(number), saved), isWhole: content.form !== 'lost' };
}

export function isInboxKey(key: string): boolean {
  return key.startsWith(PREFIX);
}

/** Oldest first. */
export function restoreMessages(saved: ReadonlyMap<string, unknown>, marks: MarkCodec): readonly Restored[] {
  return [...saved.keys()]
    .filter(isInboxKey)
    .map((key) => restoreMessage(key, saved.get(key), marks))
    .sort((one, other) => one.number - other.number);
}

export function restoreMessage(key: string, value: unknown, marks: MarkCodec): Restored {
  const { form, bytes, blockEpoch, sentMs, ...fields } = value as SavedMessage;
  const found = form === 'input' ? parsed(marks, fields.mark, dataIn(bytes)) : { data: dataIn(bytes) };
  const message = form === 'lost' ? undefined : found && { ...fields, ...found };
  return { number: Number(key.slice(PREFIX.length)), message, blockEpoch, sentMs };
}

/** @param isMadeOf whether the schema makes the data of an input */
function contentOf(data: unknown, isMadeOf: (input: unknown) => boolean): Content {
  if (data === undefined) return { form: 'data' };
  const bytes = encoded(data);
  const given = schemaInputOf(data);
  // `incoming` may have changed plain data in place.
  const input = given !== undefined && (bytes === undefined || isMadeOf(given)) ? encoded(given) : undefined;
  if (input !== undefined) return { form: 'input', bytes: input };
  return bytes === undefined ? { form: 'lost' } : { form: isMadeOf(data) ? 'input' : 'data', bytes };
}

function encoded(value: unknown): Uint8Array | undefined {
  try {
    return encodePayload(value);
  } catch {
    // The value is not plain, or too large.
    return undefined;
  }
}

function parsed(marks: MarkCodec, mark: Mark, input: unknown): { readonly data: unknown } | undefined {
  const schema = ruleOf(marks, mark)?.schema;
  try {
    const checked = schema && validate(schema, input);
    return checked?.ok === true ? { data: checked.value } : undefined;
  } catch {
    // The schema has become asynchronous, which each new message reports.
    return undefined;
  }
}
