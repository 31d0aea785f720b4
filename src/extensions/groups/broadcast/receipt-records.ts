/**
 * Codec of the Receipt and Delivered records, which only group members put into frames of rumors. A node sends them
 * only to a subscriber whose last Ack said that it understands them, with the flag {@link READS_RECEIPTS}. See
 * docs/protocol/topics.md. Sans-I/O.
 *
 * A Receipt tells an author that the sender has stored the author's messages. Its body is the id of the last one that
 * arrived (16 bytes), followed by content that the group defines.
 *
 * A Delivered record tells an author's neighbours which peers have sent a Receipt for one of its messages. Its body is
 * the id of that message (16 bytes), followed by the ids of those peers (32 bytes each).
 */
import { HALF_ID_BYTES, readHex, writeHex, type PeerId } from '../../../base/ids.ts';

export const RECEIPT = 6;
export const DELIVERED = 7;
/** Flag of an Ack: its sender understands the two record kinds of delivery receipts, Receipt and Delivered. */
export const READS_RECEIPTS = 2;
/** Flag of a Receipt: sent at once, after a second without Receipts. Only such Receipts trigger a Delivered. */
export const PROMPT = 1;
/**
 * The most peers that an author can list in one Delivered record as having its message. Only groups of up to this many
 * devices use receipts.
 */
export const MAX_DELIVERED = 16;
const PEER_BYTES = 32;

/** The body of a received Receipt or Delivered. `rest` is a view of the frame. */
export interface RecordBody {
  /** The first 16 bytes of the 32-byte id of the rumor that this Receipt or Delivered record is about, in hex. */
  readonly id: string;
  readonly rest: Uint8Array;
}

export function receiptBody(id: string, content: Uint8Array): Uint8Array {
  const body = new Uint8Array(HALF_ID_BYTES + content.length);
  writeHex(id, body, 0, HALF_ID_BYTES);
  body.set(content, HALF_ID_BYTES);
  return body;
}

export function deliveredBody(id: string, peers: readonly PeerId[]): Uint8Array {
  const rest = new Uint8Array(PEER_BYTES * peers.length);
  peers.forEach((peer, i) => writeHex(peer, rest, PEER_BYTES * i));
  return receiptBody(id, rest);
}

/** @throws RangeError if the body is too short for an id */
export function readBody(body: Uint8Array): RecordBody {
  if (body.length < HALF_ID_BYTES) throw new RangeError('malformed receipt');
  return { id: readHex(body, 0, HALF_ID_BYTES), rest: body.subarray(HALF_ID_BYTES) };
}

/** Reads the ids of the peers that a Delivered record lists as having a message, up to {@link MAX_DELIVERED}. */
export function peersIn({ rest }: RecordBody): readonly PeerId[] {
  const length = Math.min(MAX_DELIVERED, Math.floor(rest.length / PEER_BYTES));
  return Array.from({ length }, (_, i) => readHex(rest, PEER_BYTES * i) as PeerId);
}
