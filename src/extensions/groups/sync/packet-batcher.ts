/**
 * Batches the anti-entropy messages of one event into packets, for each neighbour: an app that opens a thousand
 * documents requests them all at once.
 */
import type { PeerId } from '../../../base/ids.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { PART_BYTES } from './summaries.ts';
import type { SyncMessage } from './anti-entropy.ts';
import { packetOf } from '../messages/wire-format-codecs.ts';

export interface PacketsPort {
  /**
   * Encrypts and queues a packet, and returns whether it could.
   * @param hasDelta if true, call {@link PacketBatcher.delivered} once it has arrived
   */
  send(to: PeerId, content: Uint8Array, hasDelta: boolean): boolean;
}

interface Packet {
  readonly messages: Uint8Array[];
  bytes: number;
  parts: number;
}

/** Bytes reserved for the framing of each message in a packet. */
const OVERHEAD_BYTES = 64;

export class PacketBatcher {
  readonly #port: PacketsPort;
  /** The unsent packet of each neighbour. Call {@link send} for each at the end of an event. */
  readonly waiting: Map<PeerId, Packet> = new Map<PeerId, Packet>();
  /** For each neighbour, the number of delta parts in each unacknowledged packet, oldest first. */
  readonly #partsInFlight = new Map<PeerId, number[]>();

  constructor(port: PacketsPort) {
    this.#port = port;
  }

  add(to: PeerId, message: SyncMessage, hasDelta: boolean = message.type === 'give'): void {
    const bytes = encodePayload(message);
    const before = this.waiting.get(to);
    if (before !== undefined && before.bytes + bytes.length > PART_BYTES) this.send(to);
    const next = this.waiting.get(to) ?? { messages: [], bytes: 0, parts: 0 };
    this.waiting.set(to, next);
    next.messages.push(bytes);
    next.bytes += bytes.length + OVERHEAD_BYTES;
    if (hasDelta) next.parts += 1;
  }

  /** Notes that the oldest packet with delta parts has arrived. @returns the number of its parts */
  delivered(to: PeerId): number {
    return this.#partsInFlight.get(to)?.shift() ?? 1;
  }

  left(peer: PeerId): void {
    this.#partsInFlight.delete(peer);
  }

  send(to: PeerId): void {
    const { messages, parts } = this.waiting.get(to)!;
    this.waiting.delete(to);
    const isSent = this.#port.send(to, packetOf(messages), parts > 0);
    if (isSent && parts > 0) this.#partsInFlight.set(to, [...(this.#partsInFlight.get(to) ?? []), parts]);
  }
}
