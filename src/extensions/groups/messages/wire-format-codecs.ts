/**
 * Codecs for the messages of a group: stored ones of v1 and v2, ephemeral ones, and those of anti-entropy. Malformed
 * input yields `undefined`, and no decoder throws.
 *
 * Members run different releases. So unknown fields are ignored, and signed bytes are never re-encoded.
 */
import * as z from 'zod/mini';
import { readHex, type PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { beforeDecoding, denseDataOf, withDenseData, type DenseData } from '../../../marks/dense-data.ts';
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { bodyOf as messageBody, messageFieldsIn, type Entry, type MessageFields } from './message-log.ts';
import { authorOf, bodyOf, hasValidSignature, isLinkTo, LINK_BYTES, linkTo } from '../keys/keyring.ts';
import { isRecord } from '../sync/summaries.ts';
import type { SyncMessage } from '../sync/anti-entropy.ts';

export const natural: z.ZodMiniType<number> = z.int().check(z.minimum(0));
const HASH = /^[0-9a-f]{32}$/;
export const hash: z.ZodMiniType<string> = z.string().check(z.regex(HASH));

const message = z.discriminatedUnion('type', [
  z.object({ type: z.literal('hello'), hash, status: z.unknown(), tips: z.optional(z.unknown()) }),
  z.object({ type: z.literal('have'), summaries: z.custom<Readonly<Record<string, unknown>>>(isRecord) }),
  z.object({ type: z.literal('want'), name: z.string(), summary: z.unknown() }),
  z.object({
    type: z.literal('give'),
    name: z.string(),
    part: natural,
    of: natural,
    bytes: z.custom<Uint8Array>(isBytes),
  }),
]) satisfies z.ZodMiniType<SyncMessage, unknown>;

export const MAX_KIND_CHARACTERS = 80;
/** The cap on a Lamport counter: more messages than any group has, and later than any time in ms since 1970. */
const MAX_ORDER: number = 2 ** 42;
/** The hex digits of its target's hash in a v2 change: enough to tell two messages with one number apart. */
const CHANGE_HASH_DIGITS = 8;

/** The position of a new message in its author's log and in the group's order. */
interface Position {
  readonly author: PeerId;
  readonly number: number;
  readonly order: number;
  readonly at: number;
  /** The entry that precedes the new message in its author's log, if this device stores that entry. */
  readonly before: Entry | undefined;
}

/** The format of stored messages in one version of the group protocol. */
export interface MessageCodec {
  /** Reads a message that was verified before. */
  entryOf(signed: Uint8Array): Entry | undefined;
  /**
   * Reads the messages that their authors signed, and leaves out all others.
   * @param contexts the prefix of this version's signatures, and then those from before an upgrade
   */
  entriesIn(list: readonly Uint8Array[], contexts: readonly Uint8Array[]): readonly Entry[];
  /** Signs a new message. */
  signed(position: Position, fields: MessageFields, sign: (body: unknown) => Uint8Array): Entry;
}

/** The format of v2, which adds a Lamport timestamp and the optional {@link MessageFields}. It also reads v1's. */
export const COUNTED_MESSAGES: MessageCodec = {
  entryOf: countedEntryOf,
  entriesIn: (list, contexts) => provenIn(list, countedEntryOf, (bytes) => hasValidSignature(contexts, bytes)),
  signed: (position, fields, sign) => inlineEntry(capped(position), withShortChange(fields), sign, position.order),
};

function countedEntryOf(signed: Uint8Array): Entry | undefined {
  const heapBefore = beforeDecoding(signed);
  const body = bodyOf(signed);
  if (!Array.isArray(body)) return undefined;
  const entry = entryIn(body, body[2], signed, LINK_BYTES);
  if (entry === undefined) return undefined;
  const dense = entry.isUnreadable === true ? undefined : denseDataOf(signed, heapBefore, inlineDecoderOf);
  return withDense(entry, dense?.keep(entry.data));
}

function inlineDecoderOf(signed: Uint8Array): () => unknown {
  return () => (bodyOf(signed) as readonly unknown[])[2];
}

/** Lets a new entry hold its data as bytes, if they are dense. A history's retention counts only bytes. */
export function withDense(entry: Entry, dense: DenseData | undefined): Entry {
  return dense === undefined ? entry : withDenseData(Object.assign(entry, { dense }), dense);
}

type Writable<T> = { -readonly [Field in keyof T]: T[Field] };

/**
 * A class, because V8 pretenures an object literal whose objects have mostly survived, as those of a download do. The
 * short-lived entries of the replay that follows would then fill the old generation, with all their data.
 */
class DecodedEntry implements Entry {
  readonly author: PeerId;
  readonly number: number;
  readonly at: number;
  readonly order: number;
  readonly data: unknown;
  readonly link: string;
  readonly signed: Uint8Array;
  follows: Entry['follows'] = undefined;

  constructor(fields: Omit<Entry, 'link'>, link: Uint8Array) {
    this.author = fields.author;
    this.number = fields.number;
    this.at = fields.at;
    this.order = fields.order;
    this.data = fields.data;
    this.link = readHex(link, 0, link.length);
    this.signed = fields.signed;
  }
}

/**
 * Parses the signed fields of a message. It uses no schema, which would double the time that a newcomer needs for
 * 10,000 messages.
 */
export function entryIn(
  body: readonly unknown[],
  data: unknown,
  signed: Uint8Array,
  linkBytes: number,
): Entry | undefined {
  const [number, at, , link, count] = body;
  if (!isNatural(number) || number === 0) return undefined;
  const author = authorOf(signed);
  if (!isNatural(at) || !isBytes(link) || (link.length !== 0 && link.length !== linkBytes))
    return { author, number, at: 0, order: 0, data: undefined, link: '', signed, isUnreadable: true };
  // A body of four fields was signed under v1, before the group's upgrade, and sorts by its time.
  const order = body.length === 4 ? at : orderOf(count, at);
  const entry: Writable<Entry> = new DecodedEntry({ author, number, at, order, data, signed }, link);
  if (body.length <= 5) return entry;
  // `Object.assign` would take V8's slow path for each entry of a history.
  const { changes, previousApp, origin } = messageFieldsIn(body, data);
  if (changes !== undefined) entry.changes = changes;
  if (previousApp !== undefined) entry.previousApp = previousApp;
  if (origin !== undefined) entry.origin = origin;
  return entry;
}

/**
 * The sort key of a signed Lamport counter. A message with an inflated counter must not sort last for ever. So counters
 * are capped, and messages at the cap sort by their time.
 */
function orderOf(count: unknown, at: number): number {
  return isNatural(count) && count < MAX_ORDER ? count : MAX_ORDER + at;
}

/** Gives a new message of group protocol v2 or v3 the sort key that its receivers will compute. */
export function capped(position: Position): Position {
  return { ...position, order: orderOf(position.order, position.at) };
}

/** Signs a message whose data are among its signed fields. */
function inlineEntry(
  position: Position,
  fields: MessageFields,
  sign: (body: unknown) => Uint8Array,
  ...count: number[]
): Entry {
  const { number, at, before } = position;
  const link = linkTo(before?.signed);
  const signed = sign(messageBody(number, at, fields.data, fields, link, ...count));
  return ownEntry(position, fields, link, signed, COUNTED_MESSAGES);
}

/** The entry of a message that this device has just signed. A spread of `fields` would take V8's slow path. */
export function ownEntry(
  position: Position,
  said: MessageFields,
  link: Uint8Array,
  signed: Uint8Array,
  codec: MessageCodec,
): Entry {
  const { author, number, order, at, before } = position;
  const fields = { author, number, at, order, link: readHex(link, 0, link.length), signed, follows: before?.signed };
  const hasParts = typeof said.data === 'object' && !isBytes(said.data);
  return withDense(Object.assign({}, said, fields), hasParts ? codec.entryOf(signed)?.dense : undefined);
}

/** A change of v2 has only the start of its target's hash, and not the target's origin. */
function withShortChange(fields: MessageFields): MessageFields {
  if (fields.changes === undefined) return fields;
  const { id, isTakenBack, hash } = fields.changes;
  return {
    ...fields,
    changes: { id, isTakenBack, ...(hash !== undefined && { hash: hash.slice(0, CHANGE_HASH_DIGITS) }) },
  };
}

/** Verifies a list of messages. Each names the one before by hash, so one signature proves an author's whole run. */
export function provenIn(
  list: readonly Uint8Array[],
  entryOf: (signed: Uint8Array) => Entry | undefined,
  isSigned: (signed: Uint8Array) => boolean,
): readonly Entry[] {
  const entries: Entry[] = [];
  let next: Entry | undefined;
  for (const bytes of [...list].reverse()) {
    const entry = entryOf(bytes);
    const isLinked = entry !== undefined && next?.author === entry.author && isLinkTo(next.link, bytes);
    if (isLinked) next!.follows = bytes;
    next = entry !== undefined && (isLinked || isSigned(bytes)) ? entry : undefined;
    if (next !== undefined) entries.push(next);
  }
  return entries.reverse();
}

/**
 * A message for the members who are online, which none of them stores: an app's message, a heartbeat, or a change of
 * shared data.
 */
export interface EphemeralMessage {
  readonly author: PeerId;
  readonly kind: string;
  /** A timestamp that rises with each ephemeral message of the author. */
  readonly number: number;
  readonly data: unknown;
  /** The message as its author signed it. */
  readonly signed?: Uint8Array;
}

/** Decodes an ephemeral message. It does not verify the signature. */
export function ephemeralOf(signed: Uint8Array): EphemeralMessage | undefined {
  const body = bodyOf(signed);
  if (!Array.isArray(body) || body.length < 3) return undefined;
  const [kind, number, data] = body as readonly unknown[];
  if (typeof kind !== 'string' || kind.length > MAX_KIND_CHARACTERS || !isNatural(number)) return undefined;
  return { author: authorOf(signed), kind, number, data, signed };
}

function isNatural(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Packs several encoded sync messages into one. A single message stays bare. */
export function packetOf(messages: readonly Uint8Array[]): Uint8Array {
  return messages.length === 1 ? messages[0]! : encodePayload({ type: 'packet', messages });
}

/** Decodes one anti-entropy message, or a packet of them. Unknown and malformed ones are skipped. */
export function syncMessagesOf(bytes: Uint8Array): readonly SyncMessage[] {
  const data = dataIn(bytes);
  const { type, messages } = (data ?? {}) as Readonly<Record<string, unknown>>;
  const list = type === 'packet' && Array.isArray(messages) ? messages.filter(isBytes).map(dataIn) : [data];
  return list.flatMap((one) => message.safeParse(one).data ?? []);
}

/** Decodes a list of byte strings. Any other input yields an empty list. */
export function listOf(bytes: Uint8Array, decode: (bytes: Uint8Array) => unknown = dataIn): readonly Uint8Array[] {
  const list = decode(bytes);
  return Array.isArray(list) && list.every(isBytes) ? list : [];
}
