/**
 * Reads what members sign and send to each other. A bad one is `undefined`; nothing here throws.
 *
 * Members have different versions. So fields that we do not know do no harm, and whatever a member signed stays as it
 * is. Release 8aa7245 is stricter: it refuses what has another field. {@link Entry.isExtended} marks what it cannot read.
 */
import * as z from 'zod/mini';
import { readHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { dataIn, encodePayload } from '../../marks/payload.ts';
import { bodyOf as messageBody, messageFieldsIn } from './log.ts';
import type { Entry, MessageFields } from './log.ts';
import { authorOf, bodyOf, hasValidSignature, isLinkTo, LINK_BYTES, linkTo } from '../keys/group-crypto.ts';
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
/** More messages than anybody writes, and later than any time in ms since 1970. */
const MAX_ORDER: number = 2 ** 42;
/** Enough to tell two messages with one number apart. */
const CHANGE_HASH_DIGITS = 8;

/** Where a new message stands. */
interface Position {
  readonly author: PeerId;
  readonly number: number;
  readonly order: number;
  readonly at: number;
  /** The author's message before it. */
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

/** The format of group protocol v1: number, time, data and link. The time is also the place in the order. */
export const TIMED_MESSAGES: MessageCodec = {
  entryOf: timedEntryOf,
  entriesIn: (list, contexts) => provenIn(list, timedEntryOf, (bytes) => hasValidSignature(contexts, bytes)),
  signed: (position, fields, sign) => inlineEntry({ ...position, at: position.order }, fields, sign),
};

/** The format of v2, which adds a Lamport timestamp and the optional fields of {@link MessageFields}. It also reads v1's. */
export const COUNTED_MESSAGES: MessageCodec = {
  entryOf: countedEntryOf,
  entriesIn: (list, contexts) => provenIn(list, countedEntryOf, (bytes) => hasValidSignature(contexts, bytes)),
  signed: (position, fields, sign) => inlineEntry(position, withShortChange(fields), sign, position.order),
};

function timedEntryOf(signed: Uint8Array): Entry | undefined {
  const body = bodyOf(signed);
  if (!Array.isArray(body)) return undefined;
  const entry = entryIn(body, body[2], signed, LINK_BYTES);
  return entry === undefined || body.length === 4 ? entry : { ...entry, order: entry.at, isExtended: true };
}

function countedEntryOf(signed: Uint8Array): Entry | undefined {
  const body = bodyOf(signed);
  return Array.isArray(body) ? entryIn(body, body[2], signed, LINK_BYTES) : undefined;
}

/**
 * Reads the signed fields of a message. By hand, since a schema takes as long as everything else that a newcomer does
 * with 10,000 messages.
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
    return { author, number, at: 0, order: 0, data: undefined, link: '', signed, isExtended: true, isUnreadable: true };
  // Somebody who counts too far cannot be the last one for ever: from there on, the time decides.
  const counted = isNatural(count) && count < MAX_ORDER ? count : MAX_ORDER + at;
  // Somebody may have said it under v1, and the group has moved since.
  const order = body.length === 4 ? at : counted;
  const entry: Entry = {
    author,
    number,
    at,
    order,
    data,
    link: readHex(link, 0, link.length),
    signed,
    follows: undefined,
  };
  return body.length > 5 ? Object.assign(entry, messageFieldsIn(body, data)) : entry;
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
  return ownEntry(position, fields, link, sign(messageBody(number, at, fields.data, fields, link, ...count)));
}

/** The entry of a message that this device has just signed. A spread of `said` would take V8's slow path. */
export function ownEntry(position: Position, said: MessageFields, link: Uint8Array, signed: Uint8Array): Entry {
  const { author, number, order, at, before } = position;
  const fields = { author, number, at, order, link: readHex(link, 0, link.length), signed, follows: before?.signed };
  return Object.assign({}, said, fields);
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

/** Each message names the one before it, so one signature proves a whole run of its author. */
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
 * Something that a member says to those who are online: a message that nobody keeps, a sign of life, a change of shared
 * data.
 */
export interface EphemeralMessage {
  readonly author: PeerId;
  readonly kind: string;
  /** Rises with each one of its author. */
  readonly number: number;
  readonly data: unknown;
  /** As its author signed it. */
  readonly signed?: Uint8Array;
}

/** Reads its kind, its number and its data. Check the signature as well. */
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

/** Several messages of one moment, each in bytes. The first version reads one at a time. */
export function packetOf(messages: readonly Uint8Array[]): Uint8Array {
  return messages.length === 1 ? messages[0]! : encodePayload({ type: 'packet', messages });
}

/** Reads one message, or a packet of them. Those that only later versions know are left out. */
export function syncMessagesOf(bytes: Uint8Array): readonly SyncMessage[] {
  const data = dataIn(bytes);
  const { type, messages } = (data ?? {}) as Readonly<Record<string, unknown>>;
  const list = type === 'packet' && Array.isArray(messages) ? messages.filter(isBytes).map(dataIn) : [data];
  return list.flatMap((one) => message.safeParse(one).data ?? []);
}

/** Reads a list of signed bytes. Empty if it is none. */
export function listOf(bytes: Uint8Array): readonly Uint8Array[] {
  const list = dataIn(bytes);
  return Array.isArray(list) && list.every(isBytes) ? list : [];
}
