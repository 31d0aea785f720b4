/**
 * The binary format of an id record: one entry of the seen-set, as the journal and the seen-log store it.
 *
 *     32 bytes  the rumor's id
 *     1 byte    bits 7-4: the most hops that any copy of the rumor had left; bit 3: reserved, zero; bit 2: wide;
 *               bit 1: this node has published or forwarded the rumor; bit 0: the agent has received it
 *     2 bytes   hash of the peer that sent the rumor, see sender-hash-tags.ts
 *     1 byte    a number that stands for the agent that saw the rumor, see agent-state-persistence.ts
 *
 * A *wide* record is of an agent whose number is above 255. Its last three bytes are that number, with the high byte
 * last. After a restart, fair eviction therefore takes such an agent for the one sender of its ids. Sans-I/O.
 */
import type { Seen } from '../../base/agent.ts';
import { assert } from '../../base/errors.ts';
import { ID_BYTES, readHex, writeHex, type RumorId } from '../../base/ids.ts';

export const ID_RECORD_BYTES: number = ID_BYTES + 4;

/** The highest number of an agent whose records are not wide. */
export const MAX_NARROW_AGENT = 255;

const MAX_HOPS = 15;
const DELIVERED = 1;
const RELAYED = 2;
const WIDE = 4;
const RESERVED = 8;
const HOPS = 0xf0;

// All 256 states, so that reading one allocates nothing.
const STATES: readonly Seen[] = Array.from({ length: 256 }, (_, state) =>
  Object.freeze({ hops: state >>> 4, delivered: (state & DELIVERED) !== 0, relayed: (state & RELAYED) !== 0 }),
);

/** Packs a seen-set entry into its state byte. */
export function packSeen({ hops, delivered, relayed }: Seen): number {
  assert(Number.isInteger(hops) && hops >= 0 && hops <= MAX_HOPS, 'remembered hops are whole and from 0 to 15');
  return (hops << 4) | (relayed ? RELAYED : 0) | (delivered ? DELIVERED : 0);
}

/** The reverse of {@link packSeen}; one frozen object for each state. */
export function unpackSeen(state: number): Seen {
  return STATES[state & 0xff]!;
}

/** Merges two state bytes: the higher hop count wins, and flags stay set. The record of `a` keeps its layout. */
export function mergeStates(a: number, b: number): number {
  return Math.max(a & HOPS, b & HOPS) | ((a | b) & (DELIVERED | RELAYED)) | (a & WIDE);
}

/** Encodes one id record at offset `at`. `tag` is the sender's 16-bit hash, and `agent` the agent's one-byte number. */
export function writeIdRecord(
  into: Uint8Array,
  at: number,
  id: RumorId,
  state: number,
  tag: number,
  agent: number,
): void {
  writeHex(id, into, at);
  into[at + ID_BYTES] = state;
  into[at + ID_BYTES + 1] = tag >>> 8;
  into[at + ID_BYTES + 2] = tag;
  into[at + ID_BYTES + 3] = agent;
}

/** Reads the 16-bit hash of the peer that sent the rumor, from the id record at offset `at`. */
export function tagAt(bytes: Uint8Array, at: number): number {
  return (bytes[at + ID_BYTES + 1]! << 8) | bytes[at + ID_BYTES + 2]!;
}

/** Sets the sender's hash in the id record at offset `at` to 0, which this node's own rumors also have. */
export function eraseTag(bytes: Uint8Array, at: number): void {
  bytes.fill(0, at + ID_BYTES + 1, at + ID_BYTES + 3);
}

/** Makes the id record at offset `at` a wide one, which has the agent's number in place of the sender's hash. */
export function widen(bytes: Uint8Array, at: number, agent: number): void {
  bytes.set([bytes[at + ID_BYTES]! | WIDE, agent >>> 8, agent, agent >>> 16], at + ID_BYTES);
}

/** Reads the number of the rumor's agent (see agent-state-persistence.ts) from the id record at offset `at`. */
export function agentAt(bytes: Uint8Array, at: number): number {
  const last = bytes[at + ID_BYTES + 3]!;
  return (bytes[at + ID_BYTES]! & WIDE) === 0 ? last : (last << 16) | tagAt(bytes, at);
}

/** Whether `value` is one or more whole id records, none of which has a reserved bit set. */
export function isPackedIds(value: Uint8Array): boolean {
  if (value.length === 0 || value.length % ID_RECORD_BYTES !== 0) return false;
  for (let at = ID_BYTES; at < value.length; at += ID_RECORD_BYTES) if ((value[at]! & RESERVED) !== 0) return false;
  return true;
}

/** Reads the rumor id of the id record at offset `at`. */
export function readId(bytes: Uint8Array, at: number): RumorId {
  return readHex(bytes, at) as RumorId;
}
