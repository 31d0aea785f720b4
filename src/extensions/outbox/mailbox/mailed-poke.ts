/**
 * A poke for one device, friend or not, that travels outside the chains which all friends download. Its payload is a
 * body, and the sender's introductions list a ticket for it until the recipient gives a receipt. Sans-I/O.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { transcript } from '../../../base/crypto/labelled-keys.ts';
import type { PeerId } from '../../../base/ids.ts';
import { concat } from '../../../base/util/concat.ts';
import { BODY_KEY_BYTES } from '../format/body.ts';

/** Once its app no longer lists a poke, the body is erased. The callbacks may be called again after a crash. */
export interface MailedPoke {
  /** Unique within its app, and the same after a restart. */
  readonly id: string;
  readonly to: PeerId;
  readonly mark: string;
  readonly untilMs: number;
  /** Its message has another way, so this copy does not count as unconfirmed. */
  readonly isSpare?: boolean;
  payload(): Uint8Array;
  /** A relay has the body and a box that lists it. */
  left?(): void;
  /** The recipient's app has handled it. */
  taken?(isRefused: boolean): void;
}

const TAG_BYTES = 4;
export const TICKET_BYTES: number = BODY_KEY_BYTES + TAG_BYTES;

/** The tag lets a recipient leave a body alone that none of its apps would take. */
export function tagOf(topic: string, mark: string): Uint8Array {
  return primitives()
    .sha256(transcript('mailed poke', topic, mark))
    .subarray(0, TAG_BYTES);
}

export function ticketOf(key: Uint8Array, tag: Uint8Array): Uint8Array {
  return concat([key, tag]);
}

export function keyIn(ticket: Uint8Array): Uint8Array {
  return ticket.subarray(0, BODY_KEY_BYTES);
}

export function hasTag(ticket: Uint8Array, tag: Uint8Array): boolean {
  return tag.every((byte, at) => byte === ticket[BODY_KEY_BYTES + at]);
}

export function receiptOf(ticket: Uint8Array): number {
  return new DataView(ticket.buffer, ticket.byteOffset).getUint32(0);
}
