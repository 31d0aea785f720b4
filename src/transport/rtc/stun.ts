/**
 * The subset of STUN (RFC 8489) for ICE connectivity checks (RFC 8445) and for a minimal STUN server. For Node. A
 * connectivity check proves that its sender knows the receiver's ICE password.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { isInRange, parseIp, type Ip } from '../address/ip.ts';

const REQUEST = 0x0001;
const SUCCESS = 0x0101;
const COOKIE = 0x2112a442;
const HEAD_BYTES = 20;
export const TRANSACTION_BYTES = 12;

const USERNAME = 0x0006;
const INTEGRITY = 0x0008;
const INTEGRITY_BYTES = 20;
const PRIORITY = 0x0024;
const MAPPED = 0x0020;
const FINGERPRINT = 0x8028;
const FINGERPRINT_MASK = 0x5354554e;
const CONTROLLED = 0x8029;

/** The STUN server's rate limit (our choice: a peer asks once or twice for each connection attempt). */
const MAX_ANSWERS_PER_SECOND = 100;

export interface BindingRequest {
  readonly transaction: Buffer;
  /** The receiver's and the sender's ICE username fragments, joined by a colon. */
  readonly username: string;
}

/** Parses an ICE connectivity check. Never throws. @returns `undefined` unless it is authenticated by `password` */
export function readRequest(packet: Buffer, password: string): BindingRequest | undefined {
  const attributes = attributesOf(packet, REQUEST);
  const username = attributes?.get(USERNAME)?.toString('latin1');
  return username !== undefined && isGenuine(packet, attributes?.get(INTEGRITY), password)
    ? { transaction: transactionOf(packet), username }
    : undefined;
}

/** @returns the transaction that a success response answers. Never throws. */
export function readSuccess(packet: Buffer): Buffer | undefined {
  return attributesOf(packet, SUCCESS) === undefined ? undefined : transactionOf(packet);
}

/** Writes a plain binding request, which asks a {@link StunResponder} for this node's public address. */
export function writeBindingRequest(transaction: Buffer): Buffer {
  return withLength(head(REQUEST, transaction), HEAD_BYTES);
}

/** Writes an ICE connectivity check. @param password the receiver's ICE password */
export function writeRequest({ transaction, username }: BindingRequest, password: string): Buffer {
  const attributes = [
    attribute(USERNAME, Buffer.from(username, 'latin1')),
    attribute(PRIORITY, Buffer.of(0x7e, 0, 0, 0xff)),
    attribute(CONTROLLED, transaction.subarray(0, 8)),
  ];
  const body = Buffer.concat([head(REQUEST, transaction), ...attributes]);
  const sealed = Buffer.concat([body, attribute(INTEGRITY, integrityOf(body, password))]);
  const packet = Buffer.concat([sealed, attribute(FINGERPRINT, fingerprintOf(sealed))]);
  return withLength(packet, packet.length);
}

/**
 * A rate-limited STUN server. It answers binding requests that have no username with the sender's public address, which
 * peers behind NATs need for hole punching.
 */
export class StunResponder {
  #second = 0;
  #count = 0;

  /** The response to a plain binding request. Rate-limited: the source may be spoofed, and the response is larger. */
  to(packet: Buffer, { host, port }: { readonly host: string; readonly port: number }): Buffer | undefined {
    const attributes = attributesOf(packet, REQUEST);
    const ip = parseIp(host);
    if (attributes === undefined || attributes.has(USERNAME) || ip === undefined || !this.#isWithinRate())
      return undefined;
    const answer = Buffer.concat([
      head(SUCCESS, transactionOf(packet)),
      attribute(MAPPED, mappedAddress(ip, port, packet)),
    ]);
    return withLength(answer, answer.length);
  }

  #isWithinRate(): boolean {
    const second = Math.floor(performance.now() / 1000);
    if (second !== this.#second) this.#count = 0;
    this.#second = second;
    this.#count += 1;
    return this.#count <= MAX_ANSWERS_PER_SECOND;
  }
}

/** Encodes XOR-MAPPED-ADDRESS, which is masked so that no NAT on the path rewrites it (RFC 8489, 14.2). */
function mappedAddress(ip: Ip, port: number, packet: Buffer): Buffer {
  // IPv4 comes in its mapped form, ::ffff:0:0/96.
  const groups = isInRange(ip, [0, 0, 0, 0, 0, 0xffff, 0, 0], 96) ? ip.slice(6) : ip;
  const value = Buffer.alloc(4 + groups.length * 2);
  value[1] = groups.length === 2 ? 1 : 2;
  value.writeUInt16BE(port ^ packet.readUInt16BE(4), 2);
  groups.forEach((group, i) => value.writeUInt16BE(group ^ packet.readUInt16BE(4 + 2 * i), 4 + 2 * i));
  return value;
}

/** The first value of each attribute type, or `undefined` if the packet is no STUN message of the given type. */
function attributesOf(packet: Buffer, type: number): ReadonlyMap<number, Buffer> | undefined {
  if (
    packet.length < HEAD_BYTES ||
    packet.readUInt16BE(0) !== type ||
    packet.readUInt32BE(4) !== COOKIE ||
    packet.readUInt16BE(2) !== packet.length - HEAD_BYTES
  )
    return undefined;
  const attributes = new Map<number, Buffer>();
  for (let at = HEAD_BYTES; at < packet.length;) {
    if (at + 4 > packet.length) return undefined;
    const [name, length] = [packet.readUInt16BE(at), packet.readUInt16BE(at + 2)];
    if (at + 4 + length > packet.length) return undefined;
    if (!attributes.has(name)) attributes.set(name, packet.subarray(at + 4, at + 4 + length));
    at += 4 + Math.ceil(length / 4) * 4;
  }
  return attributes;
}

function transactionOf(packet: Buffer): Buffer {
  return packet.subarray(8, HEAD_BYTES);
}

function isGenuine(packet: Buffer, integrity: Buffer | undefined, password: string): boolean {
  if (integrity?.length !== INTEGRITY_BYTES) return false;
  const before = packet.subarray(0, integrity.byteOffset - packet.byteOffset - 4);
  return timingSafeEqual(integrityOf(before, password), integrity);
}

/** MESSAGE-INTEGRITY: an HMAC of all preceding bytes, whose length field includes the attribute (RFC 8489, 14.5). */
function integrityOf(before: Buffer, password: string): Buffer {
  return createHmac('sha1', password)
    .update(withLength(before, before.length + 4 + INTEGRITY_BYTES))
    .digest();
}

function fingerprintOf(before: Buffer): Buffer {
  const value = Buffer.alloc(4);
  value.writeUInt32BE((crc32(withLength(before, before.length + 8)) ^ FINGERPRINT_MASK) >>> 0);
  return value;
}

function withLength(before: Buffer, length: number): Buffer {
  const copy = Buffer.from(before);
  copy.writeUInt16BE(length - HEAD_BYTES, 2);
  return copy;
}

function head(type: number, transaction: Buffer): Buffer {
  const bytes = Buffer.alloc(HEAD_BYTES);
  bytes.writeUInt16BE(type, 0);
  bytes.writeUInt32BE(COOKIE, 4);
  transaction.copy(bytes, 8);
  return bytes;
}

function attribute(type: number, value: Buffer): Buffer {
  const bytes = Buffer.alloc(4 + Math.ceil(value.length / 4) * 4);
  bytes.writeUInt16BE(type, 0);
  bytes.writeUInt16BE(value.length, 2);
  value.copy(bytes, 4);
  return bytes;
}
