/**
 * One ciphertext for many readers, with the structure of saltpack v2: each reader's tag covers the whole ciphertext, so
 * no reader can forge an envelope for another. Nothing is signed. docs/protocol/outboxes.md has the bytes. Sans-I/O.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { deriveKey, transcript, uintBytes, uintIn } from '../../../base/crypto/labelled-keys.ts';
import { assert } from '../../../base/errors.ts';
import { concat } from '../../../base/util/concat.ts';

export interface Slot {
  /** The pair key from the writer to this reader. */
  readonly key: Uint8Array;
  /** 32 bits that only this reader learns. */
  readonly count: number;
}

export interface Sealing {
  readonly slots: readonly Slot[];
  /** Names the chain or the mailbox, so that an envelope counts nowhere else. */
  readonly context: string;
  readonly serial: number;
  readonly content: Uint8Array;
}

export interface Opened {
  readonly serial: number;
  readonly count: number;
  readonly content: Uint8Array;
}

const VERSION = 1;
const SALT_BYTES = 16;
const SECRET_BYTES = 16;
const HEADER_BYTES = 1 + SALT_BYTES + 2;
const WRAP_BYTES = SECRET_BYTES + 4;
const TAG_BYTES = 16;
const SERIAL_BYTES = 8;
/** The slots are padded to a multiple of this, so the relay learns only the rough size of the audience. */
const PAD_TO = 16;
const MAX_SLOTS = 4_096;
/** Each key encrypts one message. */
const NONCE = new Uint8Array(12);
const NOTHING = new Uint8Array(0);

export function envelopeBytes(readers: number, contentBytes: number): number {
  return HEADER_BYTES + padded(readers) * (WRAP_BYTES + TAG_BYTES) + SERIAL_BYTES + contentBytes + TAG_BYTES;
}

/** @param draw gives unpredictable bytes */
export function seal({ slots, context, serial, content }: Sealing, draw: (length: number) => Uint8Array): Uint8Array {
  const size = padded(slots.length);
  assert(size > 0 && size <= MAX_SLOTS, 'an envelope has from 1 to 4,096 readers');
  const secret = draw(SECRET_BYTES);
  const salt = draw(SALT_BYTES);
  const wraps = Array.from({ length: size }, (_, at) => {
    const slot = slots[at];
    const wrap = slot ? masked(concat([secret, uintBytes(slot.count, 4)]), slot.key, salt) : draw(WRAP_BYTES);
    return { key: slot?.key, wrap };
  });
  wraps.sort((a, b) => compare(a.wrap, b.wrap));
  const plain = concat([uintBytes(serial, SERIAL_BYTES), content]);
  const body = primitives().seal(deriveKey(secret, 'outbox body', salt), NONCE, plain, NOTHING);
  const covered = concat([Uint8Array.of(VERSION), salt, uintBytes(size, 2), ...wraps.map(({ wrap }) => wrap), body]);
  const digest = digestOf(context, covered);
  return concat([covered, ...wraps.map(({ key }) => (key === undefined ? draw(TAG_BYTES) : tagOf(key, digest)))]);
}

/** Decrypts nothing before a tag has matched. All failures look alike. */
export function open(key: Uint8Array, context: string, envelope: Uint8Array): Opened | undefined {
  if (envelope.length < HEADER_BYTES || envelope[0] !== VERSION) return undefined;
  const salt = envelope.subarray(1, 1 + SALT_BYTES);
  const size = uintIn(envelope.subarray(1 + SALT_BYTES, HEADER_BYTES));
  const bodyAt = HEADER_BYTES + size * WRAP_BYTES;
  const tagsAt = envelope.length - size * TAG_BYTES;
  if (size > MAX_SLOTS || tagsAt - bodyAt < SERIAL_BYTES + TAG_BYTES) return undefined;
  const at = indexOf(tagOf(key, digestOf(context, envelope.subarray(0, tagsAt))), envelope.subarray(tagsAt));
  if (at < 0) return undefined;
  const slot = masked(envelope.subarray(HEADER_BYTES + at * WRAP_BYTES).subarray(0, WRAP_BYTES), key, salt);
  const bodyKey = deriveKey(slot.subarray(0, SECRET_BYTES), 'outbox body', salt);
  const plain = primitives().open(bodyKey, NONCE, envelope.subarray(bodyAt, tagsAt), NOTHING);
  const serial = plain && uintIn(plain.subarray(0, SERIAL_BYTES));
  if (plain === undefined || serial === undefined || !Number.isSafeInteger(serial)) return undefined;
  return { serial, count: uintIn(slot.subarray(SECRET_BYTES)), content: plain.subarray(SERIAL_BYTES) };
}

function padded(readers: number): number {
  return PAD_TO * Math.ceil(readers / PAD_TO);
}

function masked(bytes: Uint8Array, key: Uint8Array, salt: Uint8Array): Uint8Array {
  const mask = deriveKey(key, 'outbox wrap', salt);
  return Uint8Array.from(bytes, (byte, at) => byte ^ (mask[at] ?? 0));
}

function digestOf(context: string, covered: Uint8Array): Uint8Array {
  return primitives().sha256(transcript('outbox digest', context, covered));
}

function tagOf(key: Uint8Array, digest: Uint8Array): Uint8Array {
  return deriveKey(key, 'outbox tag', digest).subarray(0, TAG_BYTES);
}

/** Compares every byte of every tag, so the time says nothing about a near miss. */
function indexOf(tag: Uint8Array, tags: Uint8Array): number {
  let found = -1;
  for (let at = 0; at < tags.length; at += TAG_BYTES) {
    let difference = 0;
    for (let i = 0; i < TAG_BYTES; i += 1) difference |= (tag[i] ?? 0) ^ (tags[at + i] ?? 0);
    if (difference === 0) found = at / TAG_BYTES;
  }
  return found;
}

function compare(a: Uint8Array, b: Uint8Array): number {
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return (a[at] ?? 0) - (b[at] ?? 0);
}
