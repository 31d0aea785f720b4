/**
 * Codec of the Receipt and Delivered records, which only group members put into frames of rumors. A node sends them
 * only to a subscriber whose last Ack had {@link READS_RECEIPTS}. See docs/protocol/topics.md. Sans-I/O.
 *
 *     Receipt    id 16 · content   The sender has stored the receiver's own messages, of which this rumor came last.
 *     Delivered  id 16 · peers     These peers have sent a Receipt for this rumor of the sender's, 32 bytes each.
 */
import { HALF_ID_BYTES, readHex, writeHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';

export const RECEIPT = 6;
export const DELIVERED = 7;
/** Flag of an Ack: its sender understands Receipt and Delivered records. */
export const READS_RECEIPTS = 2;
/**
 * Flag of a Receipt: it was sent without delay, because its sender had sent no other Receipt for a second. Only
 * Receipts with this flag trigger a Delivered record.
 */
export const PROMPT = 1;
/** The most peers in one Delivered record: only groups of up to this many devices use receipts. */
export const MAX_DELIVERED = 16;
const PEER_BYTES = 32;

/** The body of a received Receipt or Delivered. `rest` is a view of the frame. */
export interface RecordBody {
  /** The first half of a rumor's id, in hex. */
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

/** Reads the peer ids in a Delivered record, up to {@link MAX_DELIVERED}. */
export function peersIn({ rest }: RecordBody): readonly PeerId[] {
  const length = Math.min(MAX_DELIVERED, Math.floor(rest.length / PEER_BYTES));
  return Array.from({ length }, (_, i) => readHex(rest, PEER_BYTES * i) as PeerId);
}
