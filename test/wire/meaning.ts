/**
 * What messages say, in a form that JSON can hold: bytes are text that begins with `0x`. Each `read…` has a `write…`
 * that makes the same bytes again.
 */
import {
  RumorFrameReader,
  RumorFrameWriter,
  OFFER,
  recordOf,
  RUMOR,
  WANT,
} from '../../src/runtime/exchange/rumor-frame-format.ts';
import { decodePayload, encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { GESTURE, HELLO, readGesture, readHello, readRedeem, REDEEM } from '../../src/pals/messages.ts';
import { makeAddressRecord, readAddressRecord } from '../../src/network/peers/addresses/address-record.ts';
import { decodeOverlay, decodeStrangers } from '../../src/network/peers/overlays/overlay-codec.ts';
import { decodeMessage, encodeMessage, type NodeMessage } from '../../src/network/peers/wire/messages.ts';
import type { Identity } from '../../src/transport/identity.ts';
import { encodeRumor, parseRumor } from '../../src/marks/rumor-format.ts';

type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };
export type Said = { readonly type: NodeMessage['type'] } & Readonly<Record<string, Json>>;
interface ExchangeRecord {
  readonly kind: number;
  readonly hops: number;
  /** Of an Ack or a Lost: the count. */
  readonly length: number;
  readonly id: Uint8Array;
  readonly mark?: string;
  readonly payload?: unknown;
}

/** The field of each type that has a form of its own. */
const FIELDS: Partial<Record<NodeMessage['type'], string>> = {
  Fact: 'payload',
  Poke: 'payload',
  Overlay: 'payload',
  Record: 'record',
  Rumors: 'records',
  Receipts: 'records',
};
/** What a `pals` agent reads, by mark. */
const POKES: Readonly<Record<string, (data: unknown) => unknown>> = {
  [GESTURE]: readGesture,
  [HELLO]: readHello,
  [REDEEM]: readRedeem,
};

/** @throws if today's code does not take it */
export function readMessage(bytes: Uint8Array, nowMs: number): Said {
  const decoded = decodeMessage(bytes);
  if (!decoded.ok) throw new Error(decoded.reason);
  const { message } = decoded;
  const field = FIELDS[message.type];
  return toJson(field === undefined ? message : { ...message, [field]: readField(message, nowMs) }) as Said;
}

export function writeMessage(said: Said, sender: Identity): Uint8Array {
  const message = fromJson(said) as NodeMessage & Record<string, unknown>;
  const field = FIELDS[message.type];
  return encodeMessage(
    field === undefined ? message : { ...message, [field]: writeField(message.type, message[field], sender) },
  );
}

export function toJson(value: unknown): Json {
  if (value instanceof Uint8Array) return `0x${Buffer.from(value).toString('hex')}`;
  if (Array.isArray(value)) return value.map(toJson);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, toJson(one)]));
  return value as Json;
}

export function fromJson(value: Json): unknown {
  if (typeof value === 'string')
    return value.startsWith('0x') ? new Uint8Array(Buffer.from(value.slice(2), 'hex')) : value;
  if (Array.isArray(value)) return value.map(fromJson);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, fromJson(one)]));
  return value;
}

export function valueOf(payload: Uint8Array): unknown {
  const decoded = decodePayload(payload);
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}

function readField(message: NodeMessage, nowMs: number): unknown {
  switch (message.type) {
    case 'Record': {
      const read = readAddressRecord(message.record, nowMs);
      return read.ok ? read.record : read.reason;
    }
    case 'Overlay':
      return decodeOverlay(message.payload).ok || decodeStrangers(message.payload)
        ? valueOf(message.payload)
        : 'malformed';
    case 'Poke': {
      const data = valueOf(message.payload);
      const reader = POKES[message.mark];
      return reader === undefined ? data : reader(data);
    }
    case 'Fact':
      return valueOf(message.payload);
    case 'Rumors':
    case 'Receipts':
      return readRecords(message.records);
    default:
      return undefined;
  }
}

function writeField(type: NodeMessage['type'], value: unknown, sender: Identity): Uint8Array {
  if (type === 'Record') return makeAddressRecord(sender, value as Parameters<typeof makeAddressRecord>[1]);
  return type === 'Rumors' || type === 'Receipts'
    ? writeRecords(value as readonly ExchangeRecord[])
    : encodePayload(value);
}

function readRecords(bytes: Uint8Array): readonly ExchangeRecord[] {
  const reader = new RumorFrameReader();
  const records: ExchangeRecord[] = [];
  reader.open(bytes);
  while (reader.next()) {
    const { kind, hops, length } = reader;
    const hasId = kind === RUMOR || kind === OFFER || kind === WANT;
    const rumor = kind === RUMOR ? parseRumor(bytes.slice(reader.bodyAt, reader.end), length) : undefined;
    if (typeof rumor === 'string') throw new Error(rumor);
    records.push({
      kind,
      hops,
      length,
      id: hasId ? reader.id : new Uint8Array(0),
      ...(rumor && { mark: rumor.mark, payload: valueOf(rumor.payload) }),
    });
  }
  return records;
}

function writeRecords(records: readonly ExchangeRecord[]): Uint8Array {
  const writer = new RumorFrameWriter();
  for (const { kind, hops, length, id, mark, payload } of records) {
    if (mark !== undefined) writer.rumor(recordOf(id, encodeRumor(mark, encodePayload(payload)).bytes), hops);
    else if (id.length > 0) writer.head(kind, hops, length, id);
    else writer.count(kind | (hops << 8), length);
  }
  return writer.take();
}
