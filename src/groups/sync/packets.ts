/** Puts together what each neighbour gets after one event: whoever opens a thousand documents asks for all at once. */
import type { PeerId } from '../../base/ids.ts';
import { encodePayload } from '../../marks/payload.ts';
import { PART_BYTES } from './summaries.ts';
import type { SyncMessage } from './anti-entropy.ts';
import { packetOf } from '../messages/wire.ts';

export interface PacketsPort {
  /** A neighbour with the first version reads one message at a time. */
  isLegacy(peer: PeerId): boolean;
  /** @param isGift call {@link Packets.delivered} once it is there */
  send(to: PeerId, content: Uint8Array, hasDelta: boolean): boolean;
}

interface Packet {
  readonly messages: Uint8Array[];
  bytes: number;
  parts: number;
}

/** Room for everything around a message. */
const OVERHEAD_BYTES = 64;

export class Packets {
  readonly #port: PacketsPort;
  /** Call {@link send} for each at the end of an event. */
  readonly waiting: Map<PeerId, Packet> = new Map<PeerId, Packet>();
  /** How many differences are in each packet that is on its way. */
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
    if (this.#port.isLegacy(to)) this.send(to);
  }

  /** @returns how many differences have arrived */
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
